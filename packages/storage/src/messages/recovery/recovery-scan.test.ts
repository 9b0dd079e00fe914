import { EPOCH_INDEXES, PositionTable } from '@warren/kernel'
import { expect, test, vi } from 'vitest'
import { segmentName } from '../../../test-support/messages/test-log.ts'
import {
  blankEntry,
  blockOf,
  damaged,
  fileOf,
  messageEntry,
  noteEntry,
  settleEntry,
  testSegment,
} from '../../../test-support/messages/test-memory.ts'
import { NO_PAUSE, STEP_BYTES } from '../../pause.ts'
import { KIND_MESSAGE, KIND_NOTE, KIND_SETTLE, viewOf } from '../entries/entry.ts'
import type { Segment } from '../segments/segment.ts'
import { SegmentSummary } from '../segments/segment-summary.ts'
import { locationOffset, RecoveryScan } from './recovery-scan.ts'

const [FIRST, SECOND, THIRD] = [1, 2, 3].map((id) => testSegment(id))
/** The offset of a segment's first entry. */
const ENTRIES = 512 + 24
const SPAN = 2 ** 24

const message = (index: number, epoch = 1): Buffer => messageEntry([[7, index, epoch]], 100)
const indexesOf = (scan: RecoveryScan): number[] => [...(scan.live.get(7)?.sortedIndexes() ?? [])]

/** The file ends with its last block. */
function scanFile(scan: RecoveryScan, segment: Segment, blocks: readonly Buffer[], pause = NO_PAUSE) {
  const bytes = Buffer.concat([fileOf(segment).subarray(0, 512), ...blocks])
  const { owner, layout } = segment
  return scan.scan({ fileName: segmentName(segment.id), bytes, usedBytes: bytes.length, owner, layout }, pause)
}

async function scanBlocks(...blocks: readonly Buffer[]): Promise<RecoveryScan> {
  const scan = new RecoveryScan()
  await scanFile(scan, FIRST, blocks)
  return scan
}

/** A summary of one block with one entry. The segment's blocks end at byte 4000. */
function scanSummary(scan: RecoveryScan, { id, owner }: Segment, sequence: number, entry = settleEntry(7, 5)) {
  const summary = new SegmentSummary()
  summary.addEntry(viewOf(entry), 0, entry.length, ENTRIES)
  const blocks = { end: 4000, blocks: 1, lastBlockAt: 512, firstSequence: sequence, lastSequence: sequence }
  const bytes = Buffer.concat(summary.encode(blocks, owner))
  return scan.scanSummary({ fileName: segmentName(id), id }, bytes, blocks, NO_PAUSE)
}

test.each([
  ['a range of live messages', [4, 2], [3, 6, 10]],
  ['a range larger than the queue', [4, 6], [3, 10]],
  ['a range without live messages', [11, 1000], [3, 4, 5, 6, 10]],
  ['a purge of four billion indexes', [1, 2 ** 32 - 1], []],
] as const)('a settle removes exactly its indexes: %s (LOG-4)', async (_, range, left) => {
  const messages = [3, 4, 5, 6, 10].map((index) => message(index))
  expect(indexesOf(await scanBlocks(blockOf(FIRST, 1, ...messages, settleEntry(7, 0, range))))).toEqual(left)
})

test('a later copy of a message replaces the earlier one (COMPACT-1)', async () => {
  const scan = await scanBlocks(blockOf(FIRST, 1, message(1), message(1)))
  const messages = scan.live.get(7)
  messages.take(1)
  expect([locationOffset(messages.takenPosition), messages.size]).toEqual([ENTRIES + 100, 0])
})

test('a last index is attributed to its segment, whether the segment or its summary is read (LOG-6)', async () => {
  const scan = await scanBlocks(blockOf(FIRST, 1, settleEntry(6, 1)))
  await scanSummary(scan, SECOND, 2, settleEntry(7, 1))
  await scanFile(scan, THIRD, [blockOf(THIRD, 3, settleEntry(8, 1))])
  expect([0, 1, 2, 3].map((id) => scan.queues.uidsRecordedUpTo(id))).toEqual([[], [6], [6, 7], [6, 7, 8]])
})

test('a note of the log itself creates no queue', async () => {
  const scan = await scanBlocks(blockOf(FIRST, 1, noteEntry(7, 3, 'a', 'b'), noteEntry(0, 0, 'key', 'value')))
  expect([[...scan.queues.uids()], scan.notes.of(0)]).toEqual([[7], new Map([['key', 'value']])])
})

test.each([
  ['a message that ends with its targets', blankEntry(12, KIND_MESSAGE, 0)],
  ['a note without a value', noteEntry(7, 0, 'key', '')],
  ['an empty entry of an optional kind', blankEntry(12, 128)],
])('%s is accepted', async (_, entry) => {
  expect(indexesOf(await scanBlocks(blockOf(FIRST, 1, message(1), entry)))).toEqual([1])
})

test.each([
  ['a message with more targets than bytes', blankEntry(31, KIND_MESSAGE, 1)],
  ['a settle with more ranges than bytes', blankEntry(43, KIND_SETTLE, 1)],
  ['a note with a key longer than the entry', blankEntry(34, KIND_NOTE, 3)],
  ['an entry of an unknown kind that is not optional', blankEntry(12, 127)],
])('%s is refused, although its block is valid', async (_, entry) => {
  await expect(scanBlocks(blockOf(FIRST, 1, entry, message(1)))).rejects.toThrow(
    `${segmentName(1)} is corrupt at byte ${ENTRIES}: an entry of a valid block is malformed`,
  )
})

test.each([
  ['a remainder shorter than a length', [0, 0]],
  ['an entry shorter than a prefix', [0, 0, 0, 7, 128, 0, 0, 0]],
  ['an entry longer than its block', [0, 0, 0, 9, 128, 0, 0, 0]],
])('a format 1 block with %s is refused', async (_, bytes) => {
  const old = testSegment(1, 8192, 1)
  await expect(scanFile(new RecoveryScan(), old, [blockOf(old, 1, Buffer.from(bytes))])).rejects.toThrow(
    `at byte ${ENTRIES}: an entry of a valid block is malformed`,
  )
})

test('a summary with a malformed entry is refused in the name of its segment', async () => {
  await expect(scanSummary(new RecoveryScan(), SECOND, 1, blankEntry(12, 127))).rejects.toThrow(
    `${segmentName(2)} is corrupt at byte ${ENTRIES}`,
  )
})

const broken = (sequence: number): Buffer => damaged(blockOf(FIRST, sequence))

test.each([
  ['without damage', [blockOf(FIRST, 1), blockOf(FIRST, 3)], 'byte 536: block 2 is missing: found block 3'],
  [
    'later than the damage',
    [blockOf(FIRST, 1), broken(2), blockOf(FIRST, 3), blockOf(FIRST, 5)],
    'byte 584: block 4 is missing: found block 5',
  ],
  [
    'backwards behind damage',
    [blockOf(FIRST, 5), broken(6), blockOf(FIRST, 2)],
    'byte 560: block 6 is missing: found block 2',
  ],
])('a jump in the block sequence %s is refused', async (_, blocks, reason) => {
  await expect(scanBlocks(...blocks)).rejects.toThrow(`${segmentName(1)} is corrupt at ${reason}`)
})

test('a missing block between segments is reported at the end of the last segment with blocks', async () => {
  const reason = (end: number) =>
    `${segmentName(1)} is corrupt at byte ${end}: block 2 is unreadable, but ${segmentName(3)} has block 3`
  const scanned = await scanBlocks(blockOf(FIRST, 1))
  await scanFile(scanned, SECOND, [])
  await expect(scanSummary(scanned, THIRD, 3)).rejects.toThrow(reason(536))
  const summarized = new RecoveryScan()
  await scanSummary(summarized, FIRST, 1)
  await expect(scanFile(summarized, THIRD, [blockOf(THIRD, 3)])).rejects.toThrow(reason(4000))
})

test('the scan pauses after every 2 MiB of blocks', async () => {
  const sizes = [STEP_BYTES - 512 - 100, 100, 100, STEP_BYTES - 100]
  const scan = new RecoveryScan()
  const pausedAfter: number[] = []
  const pause = vi.fn(async () => void pausedAfter.push(scan.blockSequence))
  const blocks = sizes.map((bytes, i) => blockOf(FIRST, i + 1, blankEntry(bytes - 24, 128)))
  await scanFile(scan, FIRST, blocks, pause)
  expect(pausedAfter).toEqual([2, 4])
})

/** The second of three blocks has one message, whose content is damaged. */
function scanDamaged(before: readonly Buffer[], entry: Buffer): Promise<RecoveryScan> {
  return scanBlocks(blockOf(FIRST, 1, ...before), damaged(blockOf(FIRST, 2, entry)), blockOf(FIRST, 3))
}

test.each([
  ['is the first of its queue', [], 3 * SPAN, true],
  ['is near the last index', [2 * SPAN], 3 * SPAN - 1, true],
  ['is far from the last index', [2 * SPAN], 3 * SPAN, false],
  ['is near the start of a new epoch', [5], EPOCH_INDEXES + SPAN - 1, true],
  ['is far from the start of a new epoch', [5], EPOCH_INDEXES + SPAN, false],
  ['is the first of its queue, in the range of a later epoch', [], 2 * EPOCH_INDEXES, false],
  ['is at the start of the range of a later epoch', [EPOCH_INDEXES + 5], 2 * EPOCH_INDEXES, false],
  ['continues into a reserved range', [2 * EPOCH_INDEXES - 1], 2 * EPOCH_INDEXES, true],
  ['is near the last index in a reserved range', [9 * EPOCH_INDEXES + SPAN], 9 * EPOCH_INDEXES + SPAN + 1, true],
  ['is beyond the reserved ranges', [9 * EPOCH_INDEXES + SPAN], 11 * EPOCH_INDEXES, false],
])('a damaged message belongs to its queue only if its index is plausible: it %s', async (_, known, index, isKept) => {
  const before = known.map((each) => message(each))
  const scan = await scanDamaged(before, message(index))
  const offset = ENTRIES + 100 * known.length + 24
  expect([indexesOf(scan), scan.unreadable]).toEqual(
    isKept ? [[...known, index], []] : [known, [{ file: segmentName(1), offset, bytes: 100 }]],
  )
})

test('a damaged copy of an old message belongs to its queue, however many messages have followed it', async () => {
  const [old, last] = [EPOCH_INDEXES + 2 * SPAN, 3 * EPOCH_INDEXES + 1]
  const scan = await scanDamaged([message(last, 3)], message(old, 3))
  expect(indexesOf(scan)).toEqual([old, last])
  expect(scan.unreadable).toEqual([])
  expect(scan.queues.lastIndex(7)).toBe(last)
})

test.each([
  ['a later message', message(3 * SPAN + 1), [5, 3 * SPAN, 3 * SPAN + 1], 0],
  ['a settle of another message', settleEntry(7, 3 * SPAN, [5, 1]), [3 * SPAN], 0],
  ['its own settle', settleEntry(7, 3 * SPAN, [3 * SPAN, 1]), [5], 0],
  ['a message with the same index', message(3 * SPAN), [5, 3 * SPAN], 1],
  ['a message with a lower index', message(6), [5, 6], 1],
  ['a message of another queue', messageEntry([[8, 3 * SPAN + 1, 1]], 100), [5], 1],
])('a damaged message after a gap in the indexes is judged by %s', async (_, next, indexes, unreadableCount) => {
  const afterGap = damaged(blockOf(FIRST, 2, message(3 * SPAN)))
  const scan = await scanBlocks(blockOf(FIRST, 1, message(5)), afterGap, blockOf(FIRST, 3, next))
  expect(indexesOf(scan)).toEqual(indexes)
  expect(scan.unreadable).toHaveLength(unreadableCount)
})

test.each([
  ['the known epoch of its queue', [message(1, 3)], 3],
  ['its own epoch in an unknown queue', [], 9],
])('a damaged message advances the last index with %s', async (_, before, epoch) => {
  const { queues } = await scanDamaged(before, message(2, 9))
  expect([queues.lastIndex(7), queues.lastEpoch(7)]).toEqual([2, epoch])
})

test.each(['a segment', 'a summary'])(
  'a purge in %s is applied with pauses, and before the next entry',
  async (file) => {
    const scan = new RecoveryScan()
    const table = new PositionTable()
    for (let index = 1; index <= 250_000; index += 1) table.set(index, 0, 0)
    scan.live.set(7, table)
    const sizes = new Set<number>()
    const pause = async (): Promise<void> => void sizes.add(table.size)
    const entries = [settleEntry(7, 0, [2, 249_999]), message(250_000)]

    if (file === 'a segment') await scanFile(scan, FIRST, [blockOf(FIRST, 1, ...entries)], pause)
    else {
      const summary = new SegmentSummary()
      summary.addEntry(viewOf(entries[0]), 0, entries[0].length, ENTRIES)
      summary.addEntry(viewOf(entries[1]), 0, 46, ENTRIES + entries[0].length) // Up to the end of the head.
      const blocks = { end: 4000, blocks: 1, lastBlockAt: 512, firstSequence: 1, lastSequence: 1 }
      await scan.scanSummary({ fileName: '', id: 1 }, Buffer.concat(summary.encode(blocks, FIRST.owner)), blocks, pause)
    }

    expect([...sizes].slice(0, 2)).toEqual([150_000, 50_000])
    expect(indexesOf(scan)).toEqual([1, 250_000])
  },
)
