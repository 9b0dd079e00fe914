import { crc32 } from 'node:zlib'
import { expect, test } from 'vitest'
import {
  checkChunk,
  chunkBytes,
  chunkDeliveredBytes,
  chunkEndIndex,
  chunkEndOffset,
  chunkFirstIndex,
  copyDeliveredHeader,
} from './chunk.ts'
import { ChunkBuilder } from './chunk-builder.ts'
import { cutChunk } from './cut-chunk.ts'
import { EntryCursor } from './entry-cursor.ts'
import { chunkTracking, type TrackingEntry } from './tracking-entry.ts'

const LOCATION = { epoch: 7, firstIndex: 105, firstOffset: 100, timeMs: 0x0102030405 }
const TRACKING: TrackingEntry[] = [
  { kind: 'sequence', name: 'größe', value: 2n ** 64n - 1n },
  { kind: 'offset', name: 'gone', value: undefined },
  { kind: 'state', name: 'billing', value: '{"é":1}' },
  { kind: 'head', name: '', value: 3n },
]

/** A message such as `a=red` has the filter value `red`. */
function chunkOf(messages: string[], tracking: TrackingEntry[] = [], builder = new ChunkBuilder()) {
  for (const message of messages) {
    const bytes = Buffer.from(message)
    builder.addMessage(bytes, 0, bytes.length)
    if (message.includes('=')) builder.setFilter(bytes, 2, bytes.length)
  }
  for (const entry of tracking) builder.track(entry)
  return builder.seal(LOCATION, crc32)
}

function entriesOf(chunk: Buffer) {
  const found = []
  for (const entry = new EntryCursor().open(chunk); entry.next(); ) {
    found.push([entry.offset, chunk.toString('utf8', entry.start, entry.end), entry.filterValue()])
  }
  return found
}

test('the delivered part of a chunk has the layout of the stream protocol', () => {
  const chunk = chunkOf(['a=b'], TRACKING)
  const delivered = Buffer.from(chunk.subarray(0, chunkDeliveredBytes(chunk)))
  copyDeliveredHeader(chunk, 0, delivered, 0)
  const entries = '00000003613d62'
  const crc = crc32(Buffer.from(entries, 'hex')).toString(16).padStart(8, '0')
  const header = `5000 0001 00000001 0000000102030405 0000000000000007 0000000000000064 ${crc} 00000007 00000000 00000000`
  expect(delivered.toString('hex')).toBe(header.replaceAll(' ', '') + entries)
})

test('entries keep their offsets and filter values, and a sub-batch takes one offset per record', () => {
  const builder = new ChunkBuilder()
  builder.addEntry(Buffer.from('90000300000009000000027a7a', 'hex'), 0, 13)
  const chunk = chunkOf(['a', 'b=red', 'c=', 'd'], TRACKING, builder)
  expect(entriesOf(chunk)).toEqual([
    [100, 'zz', undefined],
    [103, 'a', undefined],
    [104, 'b=red', 'red'],
    [105, 'c=', undefined],
    [106, 'd', undefined],
  ])
  expect([chunkEndOffset(chunk), chunkEndIndex(chunk), chunkBytes(chunk)]).toEqual([107, 112, chunk.length])
  expect(chunkTracking(chunk)).toEqual(TRACKING)
})

test('a chunk without messages takes an index but no offset', () => {
  const chunk = chunkOf([], TRACKING)
  expect([chunkEndOffset(chunk), chunkEndIndex(chunk)]).toEqual([100, 106])
})

test('a sealed chunk does not change when its builder is used again', () => {
  const builder = new ChunkBuilder()
  const messages = ['a', 'b'.repeat(9000), 'c'.repeat(9000), 'd']
  const chunks = messages.map((message) => chunkOf([message], [], builder))
  expect(chunks.map((chunk) => entriesOf(chunk)[0][1])).toEqual(messages)
})

test('a flipped bit anywhere in a chunk is detected', () => {
  const chunk = chunkOf(['a=red', 'b'], TRACKING)
  expect(checkChunk(chunk, 0, chunk.length, crc32)).toBe('valid')
  expect(checkChunk(chunk, 0, chunk.length - 1, crc32)).toBe('incomplete')
  for (let at = 0; at < chunk.length; at += 1) {
    const damaged = Buffer.from(chunk)
    damaged[at] ^= 4
    expect(checkChunk(damaged, 0, damaged.length, crc32)).not.toBe('valid')
  }
})

test('a chunk is cut at the entries that are left out', () => {
  const chunk = chunkOf(['a', 'b=red', 'c', 'd', 'e=blue', 'f'])
  const keeps = (entry) => [101, 102, 104].includes(entry.offset)
  const pieces = cutChunk(chunk, 0, { keeps, tracking: TRACKING, keepsStart: true }, crc32)
  expect(pieces.map((piece) => [chunkFirstIndex(piece), entriesOf(piece).join(' ')])).toEqual([
    [105, ''],
    [106, '101,b=red,red 102,c,'],
    [109, '104,e=blue,blue'],
    [110, ''],
  ])
  expect(chunkTracking(pieces[3])).toEqual(TRACKING)
  expect(chunkEndOffset(pieces[3])).toBe(106)
  for (const piece of pieces) expect(checkChunk(piece, 0, piece.length, crc32)).toBe('valid')
  expect(cutChunk(chunk, 0, { keeps: () => false }, crc32)).toEqual([])
})
