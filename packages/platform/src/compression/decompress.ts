/** Decompresses the sub-batches of stream clients, with a limit on the output. */
import zlib from 'node:zlib'
import type { Compression, Decompress } from '@warren/codec'
import { errorMessage, fail, ok } from '@warren/kernel'
import { decompressLz4 } from './lz4-frame.ts'
import { decompressSnappy } from './snappy.ts'

/** Each throws on invalid input, and when the output would exceed `bytesMax`. */
const DECOMPRESSORS: Readonly<Record<Compression, (data: Buffer, bytesMax: number) => Buffer>> = {
  gzip: (data, maxOutputLength) => zlib.gunzipSync(data, { maxOutputLength }),
  snappy: decompressSnappy,
  lz4: decompressLz4,
  zstd: (data, maxOutputLength) => zlib.zstdDecompressSync(data, { maxOutputLength }),
}

export const decompress: Decompress = (compression, data, plainBytesMax) => {
  try {
    return ok(DECOMPRESSORS[compression](data, plainBytesMax))
  } catch (error) {
    return fail(errorMessage(error))
  }
}
