/**
 * The unit of a synced write: one header and everything that was gathered while the write before it ran.
 *
 *   0  u32 magic            'WBLK'
 *   4  u32 blockBytes       this header included
 *   8  u32 crc32            of all that follows it in the block, continued from the seed of the file
 *  12  u32 owner            low 32 bits of the segment id (message log) or of the generation (Raft log)
 *  16  u64 blockSequence    +1 from block to block over all files of a log
 *  24  payload
 *
 * The seed is the checksum of the file's own header, which names the node, the file's current life and a random salt.
 * So what an earlier life left behind in a recycled file, or a block that a client placed inside a message body, is
 * not valid.
 * Numbers are big-endian, as in AMQP.
 */
import { type Pause, STEP_BYTES } from './pause.ts'

export const BLOCK_HEADER_BYTES = 24
const BLOCK_MAGIC = 0x57424c4b
const MAGIC_BYTES = Buffer.from('WBLK', 'latin1')
const CRC_OFFSET = 8
const CHECKED_OFFSET = 12
const TWO_32 = 4294967296
/** A file's present life comes first; a few more are for what a damaged block says. */
const OWNERS_MAX = 4

/** Which blocks are valid in a file. */
export interface BlockOwner {
  /** Taken modulo 2^32. */
  readonly id: number
  readonly seed: number
  readonly crc32: Crc32
  /** Whether a block is as it was written, where that is not told by a CRC of all its octets; its magic, length and owner are right. */
  readonly isIntact?: (bytes: Buffer, offset: number, blockBytes: number) => boolean
}

/** A file of blocks in memory. */
export interface BlockFile {
  readonly bytes: Buffer
  /** Behind these are only zeroes. */
  readonly usedBytes: number
  readonly owner: BlockOwner
}

/** Fills `header` for the payload parts that will follow it in the file. Cost: one checksum pass over the payload. */
export function sealBlock(
  header: Buffer,
  parts: readonly Uint8Array[],
  blockBytes: number,
  sequence: number,
  owner: BlockOwner,
): void {
  header.writeUInt32BE(BLOCK_MAGIC, 0)
  header.writeUInt32BE(blockBytes, 4)
  header.writeUInt32BE(owner.id % TWO_32, 12)
  header.writeUInt32BE(Math.floor(sequence / TWO_32), 16)
  header.writeUInt32BE(sequence % TWO_32, 20)
  let crc = owner.crc32(header.subarray(CHECKED_OFFSET, BLOCK_HEADER_BYTES), owner.seed)
  for (const part of parts) crc = owner.crc32(part, crc)
  header.writeUInt32BE(crc, CRC_OFFSET)
}

/** Bytes of the valid block at `offset`, or 0 when there is none that ends by `end`. */
export function validBlockBytes(bytes: Buffer, offset: number, end: number, owner: BlockOwner): number {
  const blockBytes = claimedBlockBytes(bytes, offset, end, owner)
  if (blockBytes === 0) return 0
  if (owner.isIntact !== undefined) return owner.isIntact(bytes, offset, blockBytes) ? blockBytes : 0
  const crc = owner.crc32(bytes.subarray(offset + CHECKED_OFFSET, offset + blockBytes), owner.seed)
  return crc === bytes.readUInt32BE(offset + CRC_OFFSET) ? blockBytes : 0
}

/** The same for blocks that may be large: they are checked in steps. */
export async function validLargeBlockBytes(
  bytes: Buffer,
  offset: number,
  owner: BlockOwner,
  pause: Pause,
): Promise<number> {
  const blockBytes = claimedBlockBytes(bytes, offset, bytes.length, owner)
  const end = offset + blockBytes
  let crc = owner.seed
  for (let at = offset + CHECKED_OFFSET; at < end; at += STEP_BYTES) {
    crc = owner.crc32(bytes.subarray(at, Math.min(at + STEP_BYTES, end)), crc)
    if (at + STEP_BYTES < end) await pause()
  }
  return blockBytes > 0 && crc === bytes.readUInt32BE(offset + CRC_OFFSET) ? blockBytes : 0
}

/** By its header, which may be anything; 0 when it cannot be one. */
function claimedBlockBytes(bytes: Buffer, offset: number, end: number, owner: BlockOwner): number {
  if (offset + BLOCK_HEADER_BYTES > end) return 0
  if (bytes.readUInt32BE(offset) !== BLOCK_MAGIC) return 0
  if (bytes.readUInt32BE(offset + 12) !== owner.id % TWO_32) return 0
  const blockBytes = bytes.readUInt32BE(offset + 4)
  return blockBytes < BLOCK_HEADER_BYTES || offset + blockBytes > end ? 0 : blockBytes
}

/** Whether a block of that file begins at `at`, by its first octets and its owner. */
export function isBlockHeader(bytes: Buffer, at: number, owner: BlockOwner): boolean {
  if (at + BLOCK_HEADER_BYTES > bytes.length || bytes.readUInt32BE(at) !== BLOCK_MAGIC) return false
  return bytes.readUInt32BE(at + 12) === owner.id % TWO_32
}

/** Whether there is anything in `bytes` that may be a block, valid or not, and ends behind them. */
export function isCutOff(bytes: Buffer): boolean {
  for (let at = bytes.indexOf(MAGIC_BYTES); at >= 0; at = bytes.indexOf(MAGIC_BYTES, at + 1)) {
    if (at + BLOCK_HEADER_BYTES > bytes.length || at + bytes.readUInt32BE(at + 4) > bytes.length) return true
  }
  return false
}

/** The owners of what looks like blocks, in the order in which they come: the first `OWNERS_MAX`, for a message may be full of such. */
export function ownersNamedIn(bytes: Buffer): ReadonlySet<number> {
  const ids = new Set<number>()
  const isLeft = (at: number): boolean => at >= 0 && at + BLOCK_HEADER_BYTES <= bytes.length && ids.size < OWNERS_MAX
  for (let at = bytes.indexOf(MAGIC_BYTES); isLeft(at); at = bytes.indexOf(MAGIC_BYTES, at + 1)) {
    ids.add(bytes.readUInt32BE(at + 12))
  }
  return ids
}

export function blockSequenceAt(bytes: Buffer, offset: number): number {
  return bytes.readUInt32BE(offset + 16) * TWO_32 + bytes.readUInt32BE(offset + 20)
}

/**
 * Offset of a valid block at or after `from`, or -1. Asked behind the place where the blocks end: only one block is
 * ever being written, so a valid one behind an invalid one means that synced bytes have changed.
 */
export async function findLaterBlock(file: BlockFile, from: number, pause: Pause): Promise<number> {
  const { bytes, usedBytes, owner } = file
  for (let start = from; start < usedBytes; start += STEP_BYTES) {
    const step = bytes.subarray(start, start + STEP_BYTES + MAGIC_BYTES.length - 1)
    for (let at = step.indexOf(MAGIC_BYTES); at >= 0; at = step.indexOf(MAGIC_BYTES, at + 1)) {
      if (validBlockBytes(bytes, start + at, bytes.length, owner) > 0) return start + at
    }
    await pause()
  }
  return -1
}

/** zlib's CRC-32 as a port: `seed` continues an earlier sum. The server passes node:zlib's, tests may as well. */
export type Crc32 = (bytes: Uint8Array, seed?: number) => number
