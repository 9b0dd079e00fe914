import { crc32 } from 'node:zlib'
import { ChunkBuilder } from '@warren/codec'
import { expect, test } from 'vitest'
import { STREAM_FORMAT } from './segment.ts'
import { StreamState } from './stream-state.ts'

/** Applies a chunk with one message, in an epoch of its own. */
function applyChunk(state: StreamState, ...tracking): StreamState {
  const builder = new ChunkBuilder()
  builder.addMessage(Buffer.from('m'), 0, 1)
  for (const entry of tracking) builder.track(entry)
  const { index, offset } = state
  state.apply(builder.seal({ epoch: index + 1, firstIndex: index, firstOffset: offset, timeMs: 500 }, crc32), 0)
  return state
}

const head = (value: bigint) => ({ kind: 'head', name: '', value }) as const
const twoHeads = () => applyChunk(applyChunk(new StreamState(), head(1n)), head(2n))

test.each([
  ['a copy', (state) => state.copy()],
  ['a decoded state', (state) => StreamState.decode(state.encode(crc32), crc32)],
])('%s has the same boundary, epochs and head truncations', (_, duplicate) => {
  expect(duplicate(twoHeads())).toMatchObject({
    index: 2,
    timeMs: 500,
    lastChunkOffset: 1,
    epochs: [
      { epoch: 1, firstIndex: 0 },
      { epoch: 2, firstIndex: 1 },
    ],
    heads: [
      { endIndex: 1, offset: 1 },
      { endIndex: 2, offset: 2 },
    ],
  })
})

test('a rewound state has only the head truncations up to its boundary', () => {
  expect(twoHeads().rewoundTo({ index: 1, offset: 1, timeMs: 500 }).committedHead(2)).toBe(1)
})

test('a head truncation is never obsolete, so compaction keeps it', () => {
  expect(twoHeads().agreesWith(head(1n))).toBe(true)
})

test('a state with a changed byte is not decoded', () => {
  expect(StreamState.decode(twoHeads().encode(crc32).fill(9, 15, 16), crc32)).toBeUndefined()
})

test.each([
  ['a later format', STREAM_FORMAT + 1, undefined],
  ['too few bytes', STREAM_FORMAT, 39],
])('a state with %s is not decoded, despite a correct checksum', (_, format, length) => {
  const bytes = twoHeads().encode(crc32).subarray(0, length)
  bytes.writeUInt32BE(format, 4)
  bytes.writeUInt32BE(crc32(bytes.subarray(4)))

  expect(StreamState.decode(bytes, crc32)).toBeUndefined()
})

test.each([
  ['sequence', 5n, 200],
  ['offset', 5n, 200],
  ['state', 'v'.repeat(500), 700],
])('the memory of a tracked %s counts until its deletion', (kind, value, textBytes) => {
  const name = 'n'.repeat(200)
  const state = applyChunk(new StreamState(), { kind, name, value })
  expect(state.trackedBytes).toBeGreaterThan(textBytes)

  applyChunk(state, { kind, name, value: undefined })

  expect(state.trackedBytes).toBe(0)
})
