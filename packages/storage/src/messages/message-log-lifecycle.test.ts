/** The log's accounting, its background work, and its behaviour after a failure and while it closes. */

import { writeMessage } from '@warren/fakes'
import type { Epoch, LogIndex, QueueUid } from '@warren/kernel'
import { expect, test } from 'vitest'
import { isPending, nextTurn, RecordingDisk } from '../../test-support/messages/recording-disk.ts'
import {
  append,
  flush,
  maintain,
  openTestLog,
  QUEUE,
  SEGMENT_BYTES,
  segmentName,
  settle,
} from '../../test-support/messages/test-log.ts'
import type { MessageLog } from './message-log.ts'

const OTHER = 8 as QueueUid
/** Two such entries do not fit into one segment. */
const LARGE = 5000

/** Fills one segment per message of `OTHER`, and releases the messages. */
async function fillSegments(log: MessageLog, count: number): Promise<void> {
  for (let index = 1; index <= count; index += 1) {
    log.release(append(log, index, LARGE, OTHER))
    await flush(log)
  }
}

test('unsynced bytes count messages, settles and notes until they are durable', async () => {
  const { log } = await openTestLog()
  append(log, 1, 100)
  append(log, 2, 200)
  settle(log, 1)
  log.appendNodeNote('key', 'value')
  expect(log.unsyncedBytes).toBe(100 + 200 + 44 + 40)
  await flush(log)
  expect(log.unsyncedBytes).toBe(0)
})

test('node notes are readable at once and after a restart', async () => {
  const { log, disk } = await openTestLog()
  log.appendNodeNote('key', 'value')
  expect(log.nodeNotes()).toEqual(new Map([['key', 'value']]))
  await log.close()
  expect((await openTestLog(disk)).log.nodeNotes()).toEqual(new Map([['key', 'value']]))
})

test("a large message is stored in memory from the log's buffer pool", async () => {
  const { log } = await openTestLog()
  log.locate(append(log, 1, LARGE))
  expect(log.buffers.pin(log.located.buffer)).toBe(true)
})

test('a content has a position only if it is the one that was located last', async () => {
  const { log } = await openTestLog()
  append(log, 1)
  const position = append(log, 2)
  log.locate(position)
  const { buffer, contentStart } = log.located
  expect(log.positionOfLocated(buffer, contentStart)).toBe(position)
  expect(log.positionOfLocated(buffer, contentStart - 256)).toBeUndefined()
  expect(log.positionOfLocated(Buffer.from(buffer), contentStart)).toBeUndefined()
})

test('a group stays in one block beyond the end of its segment, and the next entry starts a new segment', async () => {
  const { log, disk } = await openTestLog()
  disk.takeCalls()
  log.beginGroup()
  append(log, 1, LARGE)
  append(log, 2, LARGE)
  log.endGroup()
  append(log, 3)
  await flush(log)
  expect(disk.takeCalls(/^write .* at [^0]/)).toEqual(['write 1.segment at 512', 'write 2.segment at 512'])
})

test('the index of the last message survives the retirement of its segment (LOG-6)', async () => {
  const { log, disk } = await openTestLog()
  log.release(append(log, 41))
  await fillSegments(log, 3)
  await log.close()
  expect((await openTestLog(disk)).recovered.get(QUEUE)).toMatchObject({ lastIndex: 41, indexes: new Float64Array() })
})

test('the notes of a released queue disappear with their segment', async () => {
  const { log, disk } = await openTestLog()
  log.appendNote(QUEUE, 1 as Epoch, 1 as LogIndex, 'key', 'value')
  log.releaseQueue(QUEUE)
  await fillSegments(log, 3)
  await log.close()
  expect([...(await openTestLog(disk)).recovered.keys()]).toEqual([OTHER])
})

/** The first segment has only the returned message. */
async function twoSegments(options = {}) {
  const opened = await openTestLog(new RecordingDisk(), options)
  const first = append(opened.log, 1, LARGE)
  append(opened.log, 2, LARGE)
  await flush(opened.log)
  return { ...opened, first }
}

test('the file of a full segment is closed when its last block is durable', async () => {
  const { disk } = await twoSegments()
  expect(disk.takeCalls(/^close/)).toEqual(['close 1.segment'])
})

test('a flush retires an empty segment although there is nothing to write', async () => {
  const { log, disk, first } = await twoSegments()
  disk.takeCalls()
  log.release(first)
  await flush(log)
  expect(disk.takeCalls()).toEqual(['open 1.segment', 'write 1.segment at 0', 'sync 1.segment'])
})

test('a segment that empties during a write is retired after that write', async () => {
  const { log, disk, first } = await twoSegments()
  const proceed = disk.delayOnce(/^sync/)
  append(log, 3)
  await flush(log)
  disk.takeCalls()
  log.release(first)
  await flush(log)
  expect(disk.takeCalls()).toEqual([])
  proceed()
  await nextTurn()
  expect(disk.takeCalls(/^write/)).toEqual(['write 1.segment at 0'])
})

test('after a failure the log no longer changes the disk or appends entries (LOG-7)', async () => {
  const { log, disk, first, failures } = await twoSegments()
  disk.failOnce(/^create log/, new Error('EIO'))
  log.lag.mark(1)
  await nextTurn()
  disk.takeCalls()
  log.release(first)
  await flush(log)
  await maintain(log, 3)
  expect([disk.takeCalls(), log.appendedSequence, failures.length]).toEqual([[], 2, 1])
})

test('a closed log does no periodic work', async () => {
  const { log, disk, first } = await twoSegments()
  log.release(first)
  await flush(log)
  await log.close()
  disk.takeCalls()
  await maintain(log, 7)
  expect([disk.takeCalls(), log.appendedSequence]).toEqual([[], 2])
})

test('the last write before closing starts no retirement', async () => {
  const { log, disk, first } = await twoSegments()
  disk.takeCalls()
  log.release(first)
  settle(log, 1)
  await log.close()
  expect(disk.takeCalls(/^write/)).toEqual([`write 2.segment at ${512 + 24 + LARGE}`])
})

test.each([
  ['the lag marker', /^create log/, ({ log }) => log.lag.mark(1)],
  [
    'a retirement',
    /^write 1.segment at 0/,
    ({ log, first }) => {
      log.release(first)
      log.flush()
    },
  ],
  ['a summary', /^replace/, ({ log }) => maintain(log, 5)],
  ['a read', /^read/, ({ log, first }) => maintain(log, 2).then(() => log.fetch(first, () => {}))],
])('closing waits for %s and leaves no file open', async (_, call, start) => {
  const opened = await twoSegments({ memoryBytes: 0 })
  const proceed = opened.disk.delayOnce(call)
  await start(opened)
  const closing = opened.log.close()
  expect(await isPending(closing)).toBe(true)
  proceed()
  await closing
  expect([opened.disk.openFiles, opened.failures]).toEqual([0, []])
})

test('closing removes the spill files', async () => {
  const { log, disk } = await openTestLog(new RecordingDisk(), { memoryBytes: 0 })
  writeMessage(log, Buffer.alloc(LARGE), [])
  await maintain(log, 2)
  expect(await disk.list()).toEqual([segmentName(1), segmentName(2)])
  await log.close()
  expect(await disk.list()).toEqual([segmentName(1)])
})

/** Compaction waits for the read of the only live message, which is in the oldest of four segments. */
async function compactingPagedOut() {
  const opened = await openTestLog(new RecordingDisk(), { memoryBytes: 0, diskSlackBytes: 0 })
  const { log, disk } = opened
  const resume = log.pauseCompaction()
  append(log, 1, LARGE)
  await fillSegments(log, 3)
  resume()
  const endRead = disk.delayOnce(/^read/)
  await maintain(log)
  const copiedAfterRead = async (): Promise<number> => {
    const appended = log.appendedSequence
    endRead()
    await nextTurn()
    return log.appendedSequence - appended
  }
  return { ...opened, copiedAfterRead }
}

test('compaction copies and flushes a paged-out message as soon as it has been read', async () => {
  const { log, copiedAfterRead } = await compactingPagedOut()
  expect(await copiedAfterRead()).toBeGreaterThan(0)
  expect(log.unsyncedBytes).toBe(0)
})

test('a read for compaction flushes nothing if there is nothing to copy', async () => {
  const { log, copiedAfterRead } = await compactingPagedOut()
  log.pauseCompaction()
  append(log, 2)
  expect([await copiedAfterRead(), log.unsyncedBytes]).toEqual([0, 256])
})

test('compaction copies nothing after a failure', async () => {
  const { log, disk, copiedAfterRead } = await compactingPagedOut()
  disk.failOnce(/^sync/, new Error('EIO'))
  append(log, 2)
  await flush(log)
  expect(await copiedAfterRead()).toBe(0)
})

test('compaction copies nothing while the disk is full', async () => {
  const { log, disk, copiedAfterRead } = await compactingPagedOut()
  disk.bytesMax = 0
  log.release(append(log, 2, 2 * SEGMENT_BYTES))
  await flush(log)
  expect([log.isDiskFull, await copiedAfterRead()]).toEqual([true, 0])
})

test('compaction copies nothing while the log closes', async () => {
  const { log, disk, copiedAfterRead } = await compactingPagedOut()
  disk.delayOnce(/^sync/)
  append(log, 2)
  void log.close()
  expect(await copiedAfterRead()).toBe(0)
})
