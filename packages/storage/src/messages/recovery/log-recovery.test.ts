import { type MessageRef, NO_TTL } from '@warren/kernel'
import { expect, test } from 'vitest'
import { RecordingDisk } from '../../../test-support/messages/recording-disk.ts'
import {
  append,
  flush,
  logOptions,
  maintain,
  openTestLog,
  QUEUE,
  SEGMENT_BYTES,
  segmentName,
} from '../../../test-support/messages/test-log.ts'
import { blockOf, damaged, fileOf, messageEntry, testSegment } from '../../../test-support/messages/test-memory.ts'
import { viewOf, writeTarget } from '../entries/entry.ts'
import { openLog } from './log-recovery.ts'

const [FIRST, SECOND, THIRD] = [1, 2, 3].map((id) => testSegment(id))
const [OLD_FIRST, OLD_SECOND] = [1, 2].map((id) => testSegment(id, SEGMENT_BYTES, 1))
const DAMAGED = 'part of the message log is damaged'
/** The size of a block with one message. */
const BLOCK = 24 + 256
const WITH_SUMMARIES = { memoryBytes: Number.MAX_SAFE_INTEGER }

const message = (index: number): Buffer => messageEntry([[QUEUE, index]])

function diskWith(...files: readonly Buffer[]): RecordingDisk {
  const disk = new RecordingDisk()
  for (const [i, bytes] of files.entries()) disk.files.set(segmentName(i + 1), bytes)
  return disk
}

function twoSegments(): RecordingDisk {
  return diskWith(
    fileOf(FIRST, blockOf(FIRST, 1, message(1))),
    fileOf(SECOND, blockOf(SECOND, 2, message(2)), blockOf(SECOND, 3, message(3))),
  )
}

async function start(disk: RecordingDisk, options = {}) {
  const opened = await openTestLog(disk, options)
  return { ...opened, indexes: [...(opened.recovered.get(QUEUE)?.indexes ?? [])] }
}

test('a start writes and syncs the last block again, and continues behind it in the only open file', async () => {
  const { log, disk } = await start(twoSegments())
  expect(disk.takeCalls(/^(?!open|read)/)).toEqual([
    `write 2.segment at ${512 + BLOCK}`,
    'sync 2.segment',
    'close 1.segment',
  ])
  expect([log.appendedSequence, log.nodeNotes().size]).toEqual([0, 0])
  append(log, 4)
  await flush(log)
  expect(disk.takeCalls()[0]).toBe(`write 2.segment at ${512 + 2 * BLOCK}`)
})

test('segments that were only prepared are retired, newest first', async () => {
  const { disk, errors } = await start(
    diskWith(fileOf(FIRST, blockOf(FIRST, 1, message(1))), fileOf(SECOND), fileOf(THIRD)),
  )
  expect(disk.takeCalls(/^write/)).toEqual(['write 1.segment at 512', 'write 3.segment at 0', 'write 2.segment at 0'])
  expect(errors).toEqual([])
})

test.each([
  {
    fault: 'a segment without blocks before one with blocks',
    files: [fileOf(OLD_FIRST), fileOf(OLD_SECOND, blockOf(OLD_SECOND, 5))],
    offset: 512,
    reason: 'the first block is unreadable, but there are later segments',
  },
  {
    fault: 'a damaged block before a valid one',
    files: [fileOf(OLD_FIRST, blockOf(OLD_FIRST, 1), damaged(blockOf(OLD_FIRST, 2)), blockOf(OLD_FIRST, 3))],
    offset: 536,
    reason: 'invalid block before valid block 3 at byte 560',
  },
  {
    fault: 'a damaged first block',
    files: [fileOf(OLD_FIRST, damaged(blockOf(OLD_FIRST, 1)), blockOf(OLD_FIRST, 2)), fileOf(OLD_SECOND)],
    offset: 512,
    reason: 'invalid block before valid block 2 at byte 536',
  },
  {
    fault: 'a damaged block at the end of a full segment',
    files: [
      fileOf(OLD_FIRST, blockOf(OLD_FIRST, 1), damaged(blockOf(OLD_FIRST, 2))),
      fileOf(OLD_SECOND, blockOf(OLD_SECOND, 3)),
    ],
    offset: 536,
    reason: `block 2 is unreadable, but ${segmentName(2)} has block 3`,
  },
])('a format 1 log with $fault is refused, and the offset is logged', async ({ files, offset, reason }) => {
  const { options, errors } = logOptions(diskWith(...files))
  const file = segmentName(1)
  const text = `${file} is corrupt at byte ${offset}: ${reason}`
  await expect(openLog(options)).rejects.toThrow(text)
  expect(errors).toEqual([{ text: 'message log is corrupt', file, offset, reason: text }])
})

test('an I/O error fails the start without reporting corruption', async () => {
  const disk = twoSegments()
  disk.failOnce(/^sync/, new Error('EIO'))
  const { options, errors } = logOptions(disk)
  await expect(openLog(options)).rejects.toThrow('EIO')
  expect(errors).toEqual([])
})

test('the time of the first recovery of format 1 is noted once', async () => {
  const disk = diskWith(fileOf(OLD_FIRST, blockOf(OLD_FIRST, 1)))
  await (await start(disk, { nowMs: 1000 })).log.close()
  const { log } = await start(disk, { nowMs: 2000 })
  expect([log.appendedSequence, [...log.nodeNotes().values()]]).toEqual([0, ['1000']])
})

test('a start fails if data becomes unreadable after the first pass', async () => {
  const disk = twoSegments()
  disk.isUnreadable = (name) => name === segmentName(1) && disk.syncs > 0
  await expect(start(disk)).rejects.toThrow(segmentName(1))
})

test('a start fails instead of writing back a last block that has changed since the first pass', async () => {
  const disk = diskWith(fileOf(FIRST, blockOf(FIRST, 1, message(1))), fileOf(SECOND))
  disk.isUnreadable = (name, _, end) => {
    if (name === segmentName(2) && end > SEGMENT_BYTES / 2) disk.files.get(segmentName(1)).fill(1, 600, 610)
    return false
  }
  await expect(start(disk)).rejects.toThrow('the last block has changed since it was read')
  expect(disk.takeCalls(/^write/)).toEqual([])
})

test.each([
  ['truncated', (file: Buffer) => file.subarray(0, 512 + BLOCK)],
  ['zeroed', (file: Buffer) => file.fill(0, 512 + BLOCK)],
])('the lost end of a %s segment is reported once', async (_, harm) => {
  const first = harm(fileOf(FIRST, blockOf(FIRST, 1, message(1)), blockOf(FIRST, 2, message(2))))
  const { indexes, errors } = await start(diskWith(first, fileOf(SECOND, blockOf(SECOND, 3, message(3)))))
  expect(indexes).toEqual([1, 3])
  expect(errors).toEqual([
    { text: DAMAGED, file: segmentName(1), offset: 512 + BLOCK, bytes: SEGMENT_BYTES - 512 - BLOCK },
  ])
})

test('damage to one message in a block that ends with its segment costs nothing else', async () => {
  const last = blockOf(FIRST, 2, message(2), messageEntry([[QUEUE, 3]], SEGMENT_BYTES - 512 - 2 * BLOCK))
  const { indexes, errors } = await start(
    diskWith(fileOf(FIRST, blockOf(FIRST, 1, message(1)), damaged(last)), fileOf(SECOND, blockOf(SECOND, 3))),
  )
  expect([indexes, errors]).toEqual([[1, 2, 3], []])
})

/** One message in each of three segments. The first two segments have summaries. */
async function summarized(): Promise<RecordingDisk> {
  const { log, disk } = await openTestLog(new RecordingDisk(), WITH_SUMMARIES)
  for (const index of [1, 2, 3]) append(log, index, 5000)
  await maintain(log, 7)
  await log.close()
  expect(disk.takeCalls(/^replace/)).toEqual(['replace 1.summary', 'replace 2.summary'])
  return disk
}

test('a start reads a summary instead of its segment, and keeps only the summaries of its segments', async () => {
  const disk = await summarized()
  disk.files.set('messages-000009.summary', Buffer.alloc(10))
  disk.isUnreadable = (name, _, end) => [1, 2].map(segmentName).includes(name) && end > 512 // All but the header.
  const { indexes, errors } = await start(disk, WITH_SUMMARIES)
  const missing = { text: 'message log segment missing: its messages are lost', file: segmentName(9) }
  expect([indexes, errors]).toEqual([[1, 2, 3], [missing]])
  expect(disk.takeCalls(/^remove/)).toEqual(['remove 9.summary'])
})

test('a damaged summary is read only once', async () => {
  const disk = await summarized()
  damaged(disk.files.get('messages-000002.summary'))
  await start(disk, WITH_SUMMARIES)
  expect(disk.takeCalls(/^read .*summary/)).toEqual([1, 2, 1].map((id) => `read ${id}.summary at 0`))
})

test('a summary proves that its segment is complete, although the next block has a damaged sequence', async () => {
  const disk = await summarized()
  damaged(disk.files.get(segmentName(3)), 512 + 23)
  const { indexes, errors } = await start(disk, WITH_SUMMARIES)
  expect([indexes, errors]).toEqual([[1, 2, 3], []])
})

test('the summary of a segment is removed before the log appends to that segment again', async () => {
  const disk = await summarized()
  for (const number of [3, 4]) disk.files.delete(segmentName(number))
  const { log } = await start(disk, WITH_SUMMARIES)
  append(log, 9)
  await log.close()
  expect((await start(disk, WITH_SUMMARIES)).indexes).toEqual([1, 2, 9])
})

/** The first segment ends with `last`, and the write of the second segment's first block was torn. */
function beforeTornBlock(first: readonly Buffer[], last: Buffer): RecordingDisk {
  const torn = damaged(blockOf(SECOND, first.length + 2, message(99)))
  return diskWith(fileOf(FIRST, ...first, last), fileOf(SECOND, torn))
}

test.each([
  ['the last block', [blockOf(FIRST, 1, message(1))], [1, 2, 3]],
  ['the only block', [], [2, 3]],
])('damage in %s before a torn segment costs no intact message, at any later start', async (_, first, expected) => {
  const disk = beforeTornBlock(first, damaged(blockOf(FIRST, first.length + 1, message(2), message(3))))
  await (await start(disk)).log.close()
  const { log, indexes } = await start(disk)
  expect(indexes).toEqual(expected)
  append(log, 4, 7500)
  await log.close()
  const third = await start(disk)
  expect([third.indexes, third.errors]).toEqual([[...expected, 4], []])
})

test('a segment that has lost all its blocks before a torn segment is reported at every start', async () => {
  const disk = beforeTornBlock([], Buffer.alloc(0))
  const { log, errors } = await start(disk)
  append(log, 4)
  await log.close()
  expect(errors).toEqual([{ text: DAMAGED, file: segmentName(1), offset: 512, bytes: SEGMENT_BYTES - 512 }])
  expect(await start(disk)).toMatchObject({ indexes: [4], errors })
})

test('messages behind a lost block header before a torn segment survive later starts', async () => {
  const disk = beforeTornBlock([blockOf(FIRST, 1, message(1))], blockOf(FIRST, 2, message(2)).fill(0, 0, 24))
  const { log } = await start(disk)
  append(log, 3)
  await log.close()
  expect((await start(disk)).indexes).toEqual([1, 2, 3])
})

test('the block sequence continues without a gap if valid blocks follow the damage', async () => {
  const first = fileOf(FIRST, blockOf(FIRST, 1, message(1)), damaged(blockOf(FIRST, 2, message(2))))
  const { options } = logOptions(diskWith(first, fileOf(SECOND, blockOf(SECOND, 3))))
  const { blockSequence, segments } = await openLog(options)
  expect([blockSequence, segments.map(({ id }) => id)]).toEqual([3, [1, 2]])
})

test('format 1 messages stay in memory during a start, because their segment has another layout (PAGING-1)', async () => {
  const entry = Buffer.alloc(100)
  entry.writeUInt32BE(entry.length)
  entry.set([1, 1, 0, 1], 4) // A persistent message with one target.
  writeTarget(viewOf(entry), 24, QUEUE, 1, 1)
  const takeContent = (into: MessageRef, source: Buffer, from: number, to: number): void =>
    into.begin(source, from, to, true, to - from, 0, NO_TTL)
  const disk = diskWith(fileOf(OLD_FIRST, blockOf(OLD_FIRST, 1, entry)))
  const { log, indexes } = await start(disk, { memoryBytes: 0, takeContent })
  expect([indexes, log.hasPagedOut]).toEqual([[1], false])
})
