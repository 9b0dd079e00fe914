import { DiskFullError } from '@warren/kernel'
import { describe, expect, test, vi } from 'vitest'
import { isPending, nextTurn, type RecordingDisk } from '../../../test-support/messages/recording-disk.ts'
import {
  append,
  flush,
  maintain,
  openTestLog,
  PAGE_BYTES,
  segmentName,
  settle,
} from '../../../test-support/messages/test-log.ts'
import { damaged } from '../../../test-support/messages/test-memory.ts'
import { BLOCK_HEADER_BYTES } from '../../block.ts'
import { FILE_HEADER_BYTES } from '../../file-header.ts'
import { QUEUE_ENTRY_BYTES, RANGE_BYTES } from '../entries/entry.ts'

/** Seven messages fill a segment, and two a page. */
async function withMessages(count: number, overrides = {}) {
  const opened = await openTestLog(undefined, overrides)
  const positions = Array.from({ length: count }, (_, i) => append(opened.log, i + 1, 1000))
  await flush(opened.log)
  return { ...opened, positions }
}

/** Whether the first file is gone, or its header no longer has the segment id 1. */
const isRetired = (disk: RecordingDisk) => disk.files.get(segmentName(1))?.readUInt32BE(12) !== 1

describe('the last block', () => {
  test('one empty entry follows the last message, after a whole idle period', async () => {
    const { log } = await withMessages(1)

    await maintain(log)
    expect(log.durableSequence).toBe(1)

    await maintain(log, 5)
    expect(log.durableSequence).toBe(2)
  })

  test.each([0, 1])('a log that is recovered with %i blocks gets as many empty entries', async (count) => {
    const { disk } = await withMessages(count)
    const { log } = await openTestLog(disk)

    await maintain(log, 3)

    expect(log.durableSequence).toBe(count)
  })
})

describe('after a sync', () => {
  test('messages beyond the budget are paged out, and can be read from their place in the block', async () => {
    const { log, positions } = await withMessages(15, { memoryBytes: 0 })

    const { buffer, contentStart } = await log.readSingle(positions[5])

    expect(buffer.toString('utf8', contentStart)).toMatch(/^message 6 /)
    expect(log.paging.isReading).toBe(false)
  })

  test('the file of a full segment is closed', async () => {
    const { disk } = await withMessages(8)

    expect(disk.takeCalls(/^close/)).toEqual(['close 1.segment'])
  })

  test('a mostly dead segment is compacted and retired', async () => {
    const { log, disk, positions } = await withMessages(8, { diskSlackBytes: 0 })
    for (const position of positions.slice(1)) log.release(position)

    settle(log, 2, 7)
    await flush(log)

    expect(isRetired(disk)).toBe(true)
  })
})

describe('periodic work', () => {
  test('an idle log compacts a mostly dead segment, and later removes its file', async () => {
    const { log, disk, positions } = await withMessages(8)
    for (const position of positions.slice(1)) log.release(position)

    await maintain(log, 15)

    expect(disk.files.has(segmentName(1))).toBe(false)
  })

  test('compaction appends nothing while the disk is full', async () => {
    const { log, disk, positions } = await withMessages(8, { diskSlackBytes: 0 })
    disk.failOnce(/^write/, new DiskFullError('full'))
    settle(log, 2, 7)
    await flush(log)
    for (const position of positions.slice(1)) log.release(position)

    await maintain(log)

    expect(log.unsyncedBytes).toBe(QUEUE_ENTRY_BYTES + RANGE_BYTES)
  })

  test('an idle log pages out messages that fit its budget, and closes the files that it has read', async () => {
    const { log, disk, positions } = await withMessages(7, { memoryBytes: 8 * PAGE_BYTES })
    const { openFiles } = disk

    await maintain(log, 3)
    expect(await log.readSingle(positions[0])).toBeDefined()

    await maintain(log, 2)
    expect(disk.openFiles).toBe(openFiles)
  })

  test('a drained log returns all its memory within a minute', async () => {
    const { log, positions } = await withMessages(5)
    for (const position of positions) log.release(position)

    await maintain(log, 60)

    expect(log.memoryBytes).toBe(0)
  })

  test('a reader that waits for a damaged message is called back at the next report (DAMAGE-2)', async () => {
    const { log, disk, positions } = await withMessages(15, { memoryBytes: 0 })
    damaged(disk.files.get(segmentName(1)), 1000)
    await new Promise<void>((resolve) => log.fetch(positions[0], resolve))
    const arrived = vi.fn()
    log.fetch(positions[0], arrived)
    await nextTurn()

    await maintain(log)

    expect(arrived).toHaveBeenCalledTimes(1)
  })
})

describe('summaries', () => {
  /** The first segment has two blocks: a note and a dead message of queue 8, and then seven live messages. */
  async function summarized() {
    const { log, disk } = await openTestLog(undefined, { memoryBytes: 1e9 })
    log.appendNote(8, 1, 0, 'key', 'value')
    log.release(append(log, 42, 100, 8))
    log.appendSettle(8, 1, 0, Float64Array.of(42), Float64Array.of(1), 1)
    await flush(log)
    for (let index = 1; index <= 8; index += 1) append(log, index, 1000)
    await maintain(log, 6)
    await log.close()
    return disk
  }

  test('a start from a summary recovers the messages, the notes and the last index of a drained queue', async () => {
    const { log, recovered } = await openTestLog(await summarized(), { memoryBytes: 1e9 })

    expect(log.paging.pagedOutMessages).toBe(7)
    expect(log.liveBytes).toBe(8000)
    expect(recovered.get(8).lastIndex).toBe(42)
    expect(log.notesOf(8).get('key')).toBe('value')
  })

  test('a start without a memory budget ignores and removes the summaries', async () => {
    const { log, disk } = await openTestLog(await summarized())

    expect(log.hasPagedOut).toBe(false)
    expect(disk.takeCalls(/^remove .*summary/)).toEqual(['remove 1.summary'])
  })
})

test('a paged-out message is found if its block began in the middle of the previous page', async () => {
  const { log } = await withMessages(1, { memoryBytes: 0 })
  const positions = [2, 3, 4, 5].map((index) => append(log, index, 1000))

  await maintain(log, 3)

  expect(log.paging.locationOnDisk(positions[1]).offset).toBe(FILE_HEADER_BYTES + 2 * BLOCK_HEADER_BYTES + 2000)
})

test('a summary that waits for a sync is written after that sync (SUMMARY-1)', async () => {
  const { log, disk } = await withMessages(8, { memoryBytes: 1e9 })
  const proceed = disk.delayOnce(/^sync/)
  settle(log, 8)
  await maintain(log, 5)
  expect(disk.takeCalls(/summary/)).toEqual([])

  proceed()
  await nextTurn()

  expect(disk.takeCalls(/summary/)).toEqual(['replace 1.summary'])
})

test('closing waits for a change of the lag marker', async () => {
  const { log, disk } = await openTestLog()
  const proceed = disk.delayOnce(/^create log/)
  log.lag.mark(0)

  const closed = log.close()
  expect(await isPending(closed)).toBe(true)

  proceed()
  expect(await isPending(closed)).toBe(false)
})
