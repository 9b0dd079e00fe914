import { crc32 } from 'node:zlib'
import { expect, test } from 'vitest'
import { STREAM_FORMAT, StreamSegment, segmentFormat, segmentHeader } from './segment.ts'

const segmentAt = (index: number, generation: number, through = index) =>
  new StreamSegment({ index, offset: index, timeMs: 0 }, generation, through)

test.each([
  [5, 1, true],
  [10, 1, true],
  [4, 1, false],
  [11, 1, false],
  [10, 2, false],
])(
  'generation 2 of the segments 5 to 10 replaces the segment at %i of generation %i: %s',
  (index, generation, expected) => {
    expect(segmentAt(5, 2, 10).replaces(segmentAt(index, generation))).toBe(expected)
  },
)

test('all generations of a segment share one state file', () => {
  expect(segmentAt(5, 2, 10).fileName('state')).toBe(segmentAt(5, 0).fileName('state'))
})

test('a segment starts with its magic and a checksummed format version', () => {
  const header = segmentHeader(crc32)

  expect(header.toString('latin1', 0, 4)).toBe('WSTR')
  expect(segmentFormat(header, crc32)).toBe(STREAM_FORMAT)
})
