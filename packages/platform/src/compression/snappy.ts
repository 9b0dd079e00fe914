/**
 * Decodes Snappy. The library `snappyjs` is not used for this, because it enters an infinite loop on a literal whose
 * length has its top bit set. Checksums are skipped, because the stream's chunks have their own.
 */

const STREAM_IDENTIFIER = Buffer.from('\xff\x06\x00\x00sNaPpY', 'latin1')
const COMPRESSED_CHUNK = 0
const UNCOMPRESSED_CHUNK = 1
/** A chunk's type and length, and the checksum of its data. */
const CHUNK_DATA_OFFSET = 8
const LITERAL = 0
const SHORT_COPY = 1
/** A longer literal has its length in the next one to four bytes. */
const SHORT_LITERAL_BYTES_MAX = 60

/**
 * Throws on invalid input, and when the output would exceed `bytesMax`. The Java and Go clients use the framing format.
 * Anything else is read as a single block.
 */
export function decompressSnappy(data: Buffer, bytesMax: number): Buffer {
  const plain = Buffer.allocUnsafe(bytesMax)
  const isFramed = data.subarray(0, STREAM_IDENTIFIER.length).equals(STREAM_IDENTIFIER)
  if (!isFramed) return plain.subarray(0, decodeBlock(data, plain))
  let bytes = 0
  for (let at = 0; at < data.length;) {
    const end = at + 4 + data.readUIntLE(at + 1, 3)
    if (end > data.length) throw new Error('truncated frame')
    const stored = data.subarray(at + CHUNK_DATA_OFFSET, end)
    if (data[at] === COMPRESSED_CHUNK) bytes += decodeBlock(stored, plain.subarray(bytes))
    else if (data[at] === UNCOMPRESSED_CHUNK) {
      plain.set(stored, bytes)
      bytes += stored.length
    }
    at = end
  }
  return plain.subarray(0, bytes)
}

/** Returns the number of bytes written. */
function decodeBlock(block: Buffer, plain: Buffer): number {
  let at = 0
  let end = 0
  const readInteger = (bytes: number): number => {
    at += bytes
    return block.readUIntLE(at - bytes, bytes)
  }
  let announced = 0
  for (let shift = 0, byte = 0x80; byte >= 0x80; shift += 7) {
    byte = readInteger(1)
    announced += (byte & 0x7f) * 2 ** shift
  }
  while (at < block.length) {
    const tag = readInteger(1)
    const kind = tag & 3
    const length = (tag >> 2) + 1
    if (kind === LITERAL) {
      const literals = length > SHORT_LITERAL_BYTES_MAX ? readInteger(length - SHORT_LITERAL_BYTES_MAX) + 1 : length
      if (at + literals > block.length || end + literals > plain.length) throw new Error('a literal is out of bounds')
      end += block.copy(plain, end, at, at + literals)
      at += literals
      continue
    }
    const copyEnd = end + (kind === SHORT_COPY ? ((tag >> 2) & 7) + 4 : length)
    const distance = kind === SHORT_COPY ? ((tag >> 5) << 8) | readInteger(1) : readInteger(kind === 2 ? 2 : 4)
    if (distance === 0 || distance > end || copyEnd > plain.length) throw new Error('a copy is out of bounds')
    for (; end < copyEnd; end += 1) plain[end] = plain[end - distance] as number
  }
  if (end !== announced) throw new Error('a block does not have its announced size')
  return end
}
