/** Decompresses the sub-batches of stream clients, with a limit on the output. */
/// <reference path="./snappyjs.d.ts" />
import zlib from 'node:zlib'
import type { Compression, Decompress } from '@warren/codec'
import { errorMessage, fail, ok } from '@warren/kernel'
import snappy from 'snappyjs'
import { decompressLz4 } from './lz4-frame.ts'

const SNAPPY_STREAM_IDENTIFIER = Buffer.from('\xff\x06\x00\x00sNaPpY', 'latin1')
const SNAPPY_COMPRESSED = 0
const SNAPPY_UNCOMPRESSED = 1
/** A chunk's type and length, and the checksum of its data. */
const SNAPPY_DATA_OFFSET = 8

/** Each throws on invalid input, and when the output would exceed `bytesMax`. */
const DECOMPRESSORS: Readonly<Record<Compression, (data: Buffer, bytesMax: number) => Buffer>> = {
  gzip: (data, maxOutputLength) => zlib.gunzipSync(data, { maxOutputLength }),
  snappy: decompressSnappy,
  lz4: decompressLz4,
  zstd: (data, maxOutputLength) => {
    if (!('zstdDecompressSync' in zlib)) throw new Error('zstd needs Node.js 22.15 or newer')
    return zlib.zstdDecompressSync(data, { maxOutputLength })
  },
}

export const decompress: Decompress = (compression, data, plainBytesMax) => {
  try {
    return ok(DECOMPRESSORS[compression](data, plainBytesMax))
  } catch (error) {
    return fail(errorMessage(error))
  }
}

/** The Java and Go clients use Snappy's framing format. Anything else is read as a single block. */
function decompressSnappy(data: Buffer, bytesMax: number): Buffer {
  if (!data.subarray(0, SNAPPY_STREAM_IDENTIFIER.length).equals(SNAPPY_STREAM_IDENTIFIER)) {
    return snappy.uncompress(data, bytesMax)
  }
  const plain = Buffer.allocUnsafe(bytesMax)
  let bytes = 0
  for (let at = 0; at < data.length; ) {
    const end = at + 4 + data.readUIntLE(at + 1, 3)
    if (end > data.length) throw new Error('truncated frame')
    if (data[at] === SNAPPY_COMPRESSED || data[at] === SNAPPY_UNCOMPRESSED) {
      const stored = data.subarray(at + SNAPPY_DATA_OFFSET, end)
      const block = data[at] === SNAPPY_COMPRESSED ? snappy.uncompress(stored, bytesMax - bytes) : stored
      if (block.length > bytesMax - bytes) throw new Error('the output is larger than announced')
      bytes += block.copy(plain, bytes)
    }
    at = end
  }
  return plain.subarray(0, bytes)
}
