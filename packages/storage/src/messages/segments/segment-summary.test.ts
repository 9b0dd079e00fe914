import { expect, test } from 'vitest'
import { damaged, noteEntry, settleEntry, TestMemory, testSegment } from '../../../test-support/messages/test-memory.ts'
import { QUEUE_ENTRY_BYTES, viewOf } from '../entries/entry.ts'
import { forEachRecord, readSummary, SegmentSummary } from './segment-summary.ts'
import { SpillFile } from './spill-file.ts'

const { owner } = testSegment()
const BLOCKS = { end: 1_000_000, blocks: 3, lastBlockAt: 900, firstSequence: 5, lastSequence: 7 }
const encode = (summary: SegmentSummary) => Buffer.concat(summary.encode(BLOCKS, owner))
const noteAt = (offset: number, valueBytes: number) => noteEntry(7, offset, 'k', String(offset).padEnd(valueBytes, '.'))

function recordsIn(bytes: Buffer) {
  const records = []
  forEachRecord(bytes, (offset, at) =>
    records.push({ offset, entry: bytes.toString('hex', at, at + bytes.readUInt32BE(at)) }),
  )
  return records
}

test.each([
  ['in order', [600, 700, 800], 6],
  ['in reverse', [800, 700, 600], 6],
  ['interleaved', [600, 900, 1000, 700, 800, 1100, 650], 6],
  ['twice', [600, 700, 600, 700], 6],
  ['with large values', [600, 40_000, 20_000], 3000],
  ['with very large values', [600, 40_000], 20_000],
])('entries that are added %s are stored in the order of their offsets', (_, offsets, valueBytes) => {
  const summary = new SegmentSummary()

  for (const offset of offsets) {
    const page = Buffer.concat([Buffer.alloc(8), noteAt(offset, valueBytes)])
    summary.addEntry(viewOf(page), 8, page.length, offset)
  }

  const sorted = offsets.toSorted((a, b) => a - b)
  expect(recordsIn(encode(summary))).toEqual(
    sorted.map((offset) => ({ offset, entry: noteAt(offset, valueBytes).toString('hex') })),
  )
})

test('a last index is stored as a settle without ranges', () => {
  const summary = new SegmentSummary()

  summary.addLastIndex(7, 1, 42)

  expect(recordsIn(encode(summary))).toEqual([{ offset: 0xffffffff, entry: settleEntry(7, 42).toString('hex') }])
})

test('an encoded summary ignores further entries and pages', () => {
  const summary = new SegmentSummary()
  encode(summary)

  summary.addEntry(viewOf(settleEntry(7, 1)), 0, QUEUE_ENTRY_BYTES, 600)

  expect(summary.addPage(new TestMemory().addPage(testSegment()))).toBe(false)
  expect(recordsIn(encode(summary))).toEqual([])
})

test('a spilled page is not added, because its offsets belong to another file', () => {
  const segment = testSegment()
  const page = new TestMemory().addPage(segment)
  page.spill = new SpillFile(segment, () => {})

  expect(new SegmentSummary().addPage(page)).toBe(false)
})

test('a summary without records still describes the blocks', () => {
  expect(readSummary(encode(new SegmentSummary()), owner)).toEqual(BLOCKS)
})

test.each([
  ['another magic', (bytes) => damaged(bytes, 0)],
  ['another version', (bytes) => damaged(bytes, 5)],
  ['an incomplete header', (bytes) => bytes.subarray(0, 8)],
])('a summary with %s is ignored (SUMMARY-2)', (_, change) => {
  expect(readSummary(change(encode(new SegmentSummary())), owner)).toBeUndefined()
})
