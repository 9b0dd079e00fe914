import { fail, ok } from '@warren/kernel'
import { expect, test } from 'vitest'
import { ByteWriter } from '../bytes/byte-writer.ts'
import { ChunkBuilder } from './chunk-builder.ts'
import { EntryCursor } from './entry-cursor.ts'
import { SUB_BATCH_PLAIN_BYTES_MAX, unpackSubBatch } from './sub-batch.ts'

/** One simple entry of five bytes. */
const PLAIN = Buffer.of(0, 0, 0, 1, 0x61)

function gzipBatch(plainBytes: number): Buffer {
  const writer = new ByteWriter()
  writer.u8(0x90) // The sub-batch flag, and compression 1 (gzip).
  writer.u16(1) // The number of messages.
  writer.u32(plainBytes)
  writer.longstr('compressed')
  return writer.toBuffer()
}

test('a compressed sub-batch is refused without a decompressor', () => {
  expect(unpackSubBatch(gzipBatch(5), 0, undefined)).toEqual(fail('unsupported compression 1'))
})

test.each([
  [SUB_BATCH_PLAIN_BYTES_MAX, 'cannot decompress gzip: corrupt'],
  [SUB_BATCH_PLAIN_BYTES_MAX + 1, 'more than the limit'],
])('decompression is attempted only up to the size limit: %i bytes', (bytes, error) => {
  expect(unpackSubBatch(gzipBatch(bytes), 0, () => fail('corrupt')).error).toContain(error)
})

test('a sub-batch may announce at most twice its real size', () => {
  expect(unpackSubBatch(gzipBatch(10), 0, () => ok(PLAIN))).toEqual(ok(PLAIN))
  expect(unpackSubBatch(gzipBatch(11), 0, () => ok(PLAIN)).error).toContain('far smaller')
})

test('a cursor reports the compression and the announced size of a sub-batch', () => {
  const batch = gzipBatch(1234)
  const builder = new ChunkBuilder()
  builder.addEntry(batch, 0, batch.length)
  const cursor = new EntryCursor().open(builder.seal({ epoch: 1, firstIndex: 1, firstOffset: 0, timeMs: 0 }, () => 0))

  cursor.next()

  expect(cursor.compression).toBe(1)
  expect(cursor.plainBytes).toBe(1234)
})
