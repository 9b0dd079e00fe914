/** Decompresses a payload for `?raw&unpack=zstd`, because browsers do not support every encoding. */
import { pipeline, Readable, type Transform } from 'node:stream'
import * as zlib from 'node:zlib'
import { errorMessage } from '@warren/kernel'
import { badRequest } from '../../http/http-error.ts'

/** A small payload can expand to gigabytes, so the result is truncated. */
const OUTPUT_BYTES_MAX = 5_000_000

const DECOMPRESSORS: Readonly<Record<string, () => Transform>> = {
  br: zlib.createBrotliDecompress,
  deflate: zlib.createInflate,
  gzip: zlib.createGunzip,
  zstd: zlib.createZstdDecompress,
}

/** Returns at most `OUTPUT_BYTES_MAX` bytes. Throws HttpError. */
export async function decompressPayload(parts: AsyncIterable<Buffer>, encoding: string): Promise<Buffer> {
  const decompressor = Object.hasOwn(DECOMPRESSORS, encoding) ? DECOMPRESSORS[encoding]?.() : undefined
  if (decompressor === undefined) throw badRequest(`unpack must be one of: ${Object.keys(DECOMPRESSORS).join(', ')}`)
  pipeline(Readable.from(parts), decompressor, () => undefined) // A failure ends the loop below.
  const found: Buffer[] = []
  let length = 0
  try {
    for await (const part of decompressor as AsyncIterable<Buffer>) {
      found.push(part)
      length += part.length
      if (length >= OUTPUT_BYTES_MAX) break
    }
  } catch (error) {
    throw badRequest(`the payload is not compressed with ${encoding}: ${errorMessage(error)}`)
  }
  return Buffer.concat(found).subarray(0, OUTPUT_BYTES_MAX)
}
