import { crc32 } from 'node:zlib'
import { ChunkBuilder, chunkEndIndex, chunkFirstIndex, chunkTracking } from '@warren/codec'
import { expect, test } from 'vitest'
import { chunksInRange } from './chunks-in-range.ts'

const TRACKED = { kind: 'sequence', name: 'publisher', value: 9n } as const

/** Has the indexes 10 to 13 and the offsets 7 to 10. */
function fourMessages(): Buffer {
  const builder = new ChunkBuilder()
  for (const message of 'abcd') builder.addMessage(Buffer.from(message), 0, 1)
  builder.track(TRACKED)
  return builder.seal({ epoch: 1, firstIndex: 10, firstOffset: 7, timeMs: 1 }, crc32)
}

test.each([
  [0, 10, [], []],
  [0, 12, ['10-12'], []],
  [11, 13, ['11-13'], []],
  [12, 14, ['12-14'], [TRACKED]],
  [14, 20, [], []],
])(
  'the range %i-%i keeps %j of a chunk, and its tracking entries only with its end',
  (first, end, ranges, tracking) => {
    const chunks = chunksInRange(fourMessages(), first, end, crc32)

    expect(chunks.map((chunk) => `${chunkFirstIndex(chunk)}-${chunkEndIndex(chunk)}`)).toEqual(ranges)
    expect(chunks.flatMap((chunk) => chunkTracking(chunk, 0))).toEqual(tracking)
  },
)

test('overlapping chunks are invalid', () => {
  expect(chunksInRange(Buffer.concat([fourMessages(), fourMessages()]), 0, 20, crc32)).toBeUndefined()
})
