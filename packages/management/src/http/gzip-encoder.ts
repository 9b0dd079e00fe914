/**
 * Compresses a response chunk by chunk on the main thread. Node's gzip streams run in libuv's thread pool, which a hung
 * disk can occupy completely, and the metrics must keep answering then.
 */
import { constants, crc32, deflateRawSync, gunzipSync, inflateRawSync } from 'node:zlib'

/** Deflate, without a file name or time (RFC 1952, section 2.3). */
export const GZIP_HEADER = Buffer.from([0x1f, 0x8b, 8, 0, 0, 0, 0, 0, 0, 0xff])
const EMPTY_FINAL_BLOCK = Buffer.from([3, 0])
/** A block that ends on a byte boundary and is not final, so that another can follow it. */
const OPEN_ENDED = { finishFlush: constants.Z_SYNC_FLUSH }

export interface Gzipped {
  readonly bytes: Buffer
  /** The lengths of the blocks after the header, each of which can be inflated alone. Small content needs none. */
  readonly blockLengths?: readonly number[]
}

/** The output is `GZIP_HEADER`, the blocks, and the trailer. */
export class GzipEncoder {
  #checksum = 0
  #plainBytes = 0

  block(text: string): Buffer {
    const plain = Buffer.from(text)
    if (plain.length > 0) this.#checksum = crc32(plain, this.#checksum)
    this.#plainBytes += plain.length
    // zlib returns a view of a much larger buffer.
    return Buffer.from(deflateRawSync(plain, OPEN_ENDED))
  }

  trailer(): Buffer {
    const totals = Buffer.alloc(8)
    totals.writeUInt32LE(this.#checksum, 0)
    totals.writeUInt32LE(this.#plainBytes % 2 ** 32, 4)
    return Buffer.concat([EMPTY_FINAL_BLOCK, totals])
  }
}

export async function gzipChunks(chunks: AsyncIterable<string>): Promise<Gzipped> {
  const encoder = new GzipEncoder()
  const blocks: Buffer[] = []
  for await (const chunk of chunks) blocks.push(encoder.block(chunk))
  return {
    bytes: Buffer.concat([GZIP_HEADER, ...blocks, encoder.trailer()]),
    blockLengths: blocks.map(({ length }) => length),
  }
}

export function* inflatedChunks({ bytes, blockLengths }: Gzipped): Iterable<Buffer> {
  if (blockLengths === undefined) {
    yield gunzipSync(bytes)
    return
  }
  let offset = GZIP_HEADER.length
  for (const length of blockLengths) {
    yield inflateRawSync(bytes.subarray(offset, offset + length), OPEN_ENDED)
    offset += length
  }
}
