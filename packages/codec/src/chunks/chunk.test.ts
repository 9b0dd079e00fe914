import { crc32 } from 'node:zlib'
import { expect, test } from 'vitest'
import { ByteWriter } from '../bytes/byte-writer.ts'
import {
  CHUNK_HEADER_BYTES,
  checkChunk,
  chunkBytes,
  chunkDeliveredBytes,
  chunkEndIndex,
  chunkEndOffset,
  chunkFirstIndex,
  copyDeliveredHeader,
  TRAILER_FIXED_BYTES,
} from './chunk.ts'
import { ChunkBuilder } from './chunk-builder.ts'
import { cutChunk } from './cut-chunk.ts'
import { EntryCursor } from './entry-cursor.ts'
import { chunkTracking, readTrackingEntries, type TrackingEntry, writeTrackingEntry } from './tracking-entry.ts'

const TRAILER_LENGTH_OFFSET = 40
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
  for (const entry = new EntryCursor().open(chunk); entry.next();) {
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

test.each([
  ['a wrong magic byte', (chunk) => chunk.writeUInt8(0, 0)],
  ['a trailer that is too short', (chunk) => chunk.writeUInt32BE(TRAILER_FIXED_BYTES - 1, TRAILER_LENGTH_OFFSET)],
])('a header with %s is invalid as soon as it is complete', (_, damage) => {
  const chunk = chunkOf(['a'])
  damage(chunk)
  const file = Buffer.concat([Buffer.alloc(10), chunk])

  expect(checkChunk(file, 10, 10 + CHUNK_HEADER_BYTES - 1, crc32)).toBe('incomplete')
  expect(checkChunk(file, 10, 10 + CHUNK_HEADER_BYTES, crc32)).toBe('invalid')
})

test('copying a delivered header does not overwrite the first entry', () => {
  const target = Buffer.alloc(CHUNK_HEADER_BYTES + 1, 0x80)

  copyDeliveredHeader(chunkOf(['a']), 0, target, 0)

  expect(target.at(-1)).toBe(0x80)
})

test('a cancelled message leaves only the earlier messages in the builder', () => {
  const builder = new ChunkBuilder()
  builder.addMessage(Buffer.from('a'), 0, 1)

  builder.beginMessage().u32(7)
  builder.cancelMessage()

  expect(builder.isEmpty).toBe(false)
  expect(chunkOf(['b'], [], builder)).toEqual(chunkOf(['a', 'b']))
})

test('a chunk is built in a lent buffer even after a larger chunk', () => {
  const builder = new ChunkBuilder()
  const lent = Buffer.alloc(10_000)
  chunkOf(['a'.repeat(20_000)], [], builder)

  builder.useBuffer(lent)

  expect(chunkOf(['b'], [], builder).buffer === lent.buffer).toBe(true)
})

test('a chunk does not keep the memory of a much larger one', () => {
  const builder = new ChunkBuilder()
  chunkOf(['a'.repeat(500_000)], [], builder)

  expect(chunkOf(['b'.repeat(50_000)], [], builder).buffer.byteLength).toBeLessThan(250_000)
})

test('a builder that was given the size of its entries does not grow while they are added', () => {
  const builder = new ChunkBuilder()
  builder.expect(4 + 10_000) // An entry begins with its length.
  const writer = builder.beginMessage()
  const { buffer } = writer

  writer.bytes(Buffer.alloc(10_000))

  expect(writer.buffer === buffer).toBe(true)
})

test('a cut that keeps every entry gives the same chunk', () => {
  const chunk = chunkOf(['a', 'b'])

  expect(cutChunk(chunk, 0, { keeps: () => true }, crc32)).toEqual([chunk])
})

test('a cut that keeps only the start gives one empty chunk', () => {
  const pieces = cutChunk(chunkOf(['a', 'b', 'c']), 0, { keeps: () => false, keepsStart: true }, crc32)

  expect(pieces.map((piece) => chunkFirstIndex(piece))).toEqual([LOCATION.firstIndex])
})

test('an entry without a filter value does not inherit the bounds of the previous one', () => {
  const cursor = new EntryCursor().open(chunkOf(['a=red', 'b']))

  cursor.next()
  cursor.next()

  expect(cursor).toMatchObject({ filterStart: -1, filterEnd: -1 })
})

test('tracking entries are read up to the first unknown kind', () => {
  const entries = TRACKING.toReversed()
  const writer = new ByteWriter()
  for (const entry of entries) writeTrackingEntry(writer, entry)
  writer.bytes(Buffer.of(0x7f, 0, 0))

  expect(readTrackingEntries(writer.view(), 0, writer.length)).toEqual(entries)
})
