/**
 * Decodes the LZ4 frame format. The JavaScript libraries for it check no bounds, so a small hostile input would keep them
 * busy for a long time. Checksums are skipped, because the stream's chunks have their own.
 */

const MAGIC = 0x184d2204
const HAS_DICTIONARY = 0x01
const HAS_CONTENT_SIZE = 0x08
const HAS_BLOCK_CHECKSUMS = 0x10
const UNCOMPRESSED_BLOCK = 0x80000000
const MATCH_BYTES_MIN = 4

/** Throws on invalid input, and when the output would exceed `bytesMax`. */
export function decompressLz4(frame: Buffer, bytesMax: number): Buffer {
  const flags = frame.readUInt8(4)
  if (frame.readUInt32LE(0) !== MAGIC || (flags & HAS_DICTIONARY) !== 0) throw new Error('not an LZ4 frame')
  const plain = Buffer.allocUnsafe(bytesMax)
  let bytes = 0
  let at = (flags & HAS_CONTENT_SIZE) === 0 ? 7 : 15
  for (let size = frame.readUInt32LE(at); size !== 0; size = frame.readUInt32LE(at)) {
    const block = frame.subarray(at + 4, at + 4 + (size % UNCOMPRESSED_BLOCK))
    if (size < UNCOMPRESSED_BLOCK) bytes = decodeBlock(block, plain, bytes)
    else {
      plain.set(block, bytes)
      bytes += block.length
    }
    at += 4 + block.length + ((flags & HAS_BLOCK_CHECKSUMS) === 0 ? 0 : 4)
  }
  return plain.subarray(0, bytes)
}

/** Appends to the first `start` bytes of `plain`, to which a match may refer, and returns the new length. */
function decodeBlock(block: Buffer, plain: Buffer, start: number): number {
  let at = 0
  let end = start
  const readLength = (first: number): number => {
    let length = first
    for (let more = first === 15; more; at += 1) {
      length += block.readUInt8(at)
      more = block[at] === 255
    }
    return length
  }
  while (at < block.length) {
    const token = block.readUInt8(at)
    at += 1
    const literals = readLength(token >> 4)
    if (at + literals > block.length || end + literals > plain.length) throw new Error('a literal is out of bounds')
    end += block.copy(plain, end, at, at + literals)
    at += literals
    if (at === block.length) break
    const distance = block.readUInt16LE(at)
    at += 2
    const matchEnd = end + MATCH_BYTES_MIN + readLength(token & 15)
    if (distance === 0 || distance > end || matchEnd > plain.length) throw new Error('a match is out of bounds')
    for (; end < matchEnd; end += 1) plain[end] = plain[end - distance] as number
  }
  return end
}
