/** Decompresses a payload for `?raw&unpack=zstd`, because browsers do not support every encoding. */
import { pipeline, Readable, type Transform } from 'node:stream'
import * as zlib from 'node:zlib'
import { errorMessage } from '@warren/kernel'
import { badRequest } from '../../http/refusal.ts'

/** A small payload can expand to gigabytes, so the result is truncated. */
const UNPACKED_BYTES_MAX = 5_000_000

const UNPACKERS: Readonly<Record<string, (() => Transform) | undefined>> = {
  br: zlib.createBrotliDecompress,
  deflate: zlib.createInflate,
  gzip: zlib.createGunzip,
  zstd: zlib.createZstdDecompress, // Undefined before Node.js 22.15.
}

/** Returns at most `UNPACKED_BYTES_MAX` bytes. Throws HttpRefusal. */
export async function unpackedBody(parts: AsyncIterable<Buffer>, packing: string): Promise<Buffer> {
  const unpacker = Object.hasOwn(UNPACKERS, packing) ? UNPACKERS[packing]?.() : undefined
  if (unpacker === undefined) throw badRequest(`unpack must be one of: ${known().join(', ')}`)
  pipeline(Readable.from(parts), unpacker, () => undefined) // A failure ends the loop below.
  const found: Buffer[] = []
  let length = 0
  try {
    for await (const part of unpacker as AsyncIterable<Buffer>) {
      found.push(part)
      length += part.length
      if (length >= UNPACKED_BYTES_MAX) break
    }
  } catch (error) {
    throw badRequest(`the payload is not compressed with ${packing}: ${errorMessage(error)}`)
  }
  return Buffer.concat(found).subarray(0, UNPACKED_BYTES_MAX)
}

function known(): readonly string[] {
  return Object.keys(UNPACKERS).filter((name) => UNPACKERS[name] !== undefined)
}
