/**
 * A chunk is the unit in which a stream is stored, replicated and delivered. The header and the entries have the format
 * of the RabbitMQ stream protocol. The trailer is Warren's own and is not sent to clients.
 *
 *   header    0 u8 0x50 | 1 u8 0 | 2 u16 entries | 4 u32 records | 8 i64 timeMs | 16 u64 epoch | 24 u64 firstOffset
 *             | 32 u32 CRC-32 of the entries | 36 u32 entriesBytes | 40 u32 trailerBytes | 44 u32 0
 *   entry     u32 length (top bit 0) | message
 *             or a sub-batch: u8 0x80 + (compression << 4) | u16 records | u32 plain length | u32 length | data
 *   trailer   0 u32 CRC-32 of the header and the rest of the trailer | 4 u64 firstIndex | 12 u32 filterBytes
 *             | filter values | tracking entries
 *   filter    u16 length (0xffff: none) | UTF-8, for each entry up to the last one that has a value
 *
 * An offset numbers a message. An index numbers a slot in the log: each message takes one index, and so does each chunk
 * without messages. Tracking data therefore has a slot in the log but uses up no offset.
 *
 * The accessors take a buffer and the position of a chunk in it, and check no bounds. Use `checkChunk` first on bytes
 * that come from a disk or from another node.
 */
import { readU16, readU32, readU64 } from '../bytes/integers.ts'

export type ChunkCrc32 = (bytes: Uint8Array, seed?: number) => number

export const CHUNK_MAGIC = 0x50
export const CHUNK_HEADER_BYTES = 48
export const TRAILER_FIXED_BYTES = 16
/** The header counts entries in 16 bits. */
export const CHUNK_ENTRIES_MAX = 0xffff
export const SIMPLE_ENTRY_HEADER_BYTES = 4
export const SUB_BATCH_HEADER_BYTES = 11
/** The longest string of the stream protocol. */
export const FILTER_VALUE_BYTES_MAX = 0x7fff
export const NO_FILTER_VALUE = 0xffff

export function chunkEntries(buffer: Buffer, at = 0): number {
  return readU16(buffer, at + 2)
}

/** The number of messages, including those inside sub-batches. Chunks with none must not be sent to clients. */
export function chunkRecords(buffer: Buffer, at = 0): number {
  return readU32(buffer, at + 4)
}

export function chunkTimeMs(buffer: Buffer, at = 0): number {
  return readU64(buffer, at + 8)
}

export function chunkEpoch(buffer: Buffer, at = 0): number {
  return readU64(buffer, at + 16)
}

export function chunkFirstOffset(buffer: Buffer, at = 0): number {
  return readU64(buffer, at + 24)
}

/** The offset after the last message. */
export function chunkEndOffset(buffer: Buffer, at = 0): number {
  return readU64(buffer, at + 24) + readU32(buffer, at + 4)
}

/** The length of the header and the entries, which is the part that a stream client receives. */
export function chunkDeliveredBytes(buffer: Buffer, at = 0): number {
  return CHUNK_HEADER_BYTES + readU32(buffer, at + 36)
}

/** The whole length, including the trailer. */
export function chunkBytes(buffer: Buffer, at = 0): number {
  return CHUNK_HEADER_BYTES + readU32(buffer, at + 36) + readU32(buffer, at + 40)
}

export function chunkFirstIndex(buffer: Buffer, at = 0): number {
  return readU64(buffer, at + chunkDeliveredBytes(buffer, at) + 4)
}

export function chunkEndIndex(buffer: Buffer, at = 0): number {
  return chunkFirstIndex(buffer, at) + Math.max(1, chunkRecords(buffer, at))
}

/** The length of the filter values. It is 0 if no entry has one. */
export function chunkFilterBytes(buffer: Buffer, at = 0): number {
  return readU32(buffer, at + chunkDeliveredBytes(buffer, at) + 12)
}

/** Copies the header as a client must receive it: with a trailer length of 0. */
export function copyDeliveredHeader(buffer: Buffer, at: number, target: Buffer, targetAt: number): void {
  for (let i = 0; i < 40; i += 1) target[targetAt + i] = buffer[at + i] as number
  for (let i = 40; i < CHUNK_HEADER_BYTES; i += 1) target[targetAt + i] = 0
}

/** The checksum that the first four bytes of the trailer hold. */
export function envelopeChecksum(buffer: Buffer, at: number, crc32: ChunkCrc32): number {
  const trailer = buffer.subarray(at + chunkDeliveredBytes(buffer, at) + 4, at + chunkBytes(buffer, at))
  return crc32(trailer, crc32(buffer.subarray(at, at + CHUNK_HEADER_BYTES)))
}

/**
 * `incomplete`: the chunk extends beyond the available bytes. `damagedEntries`: the header and the trailer are intact,
 * so the accessors work. `invalid`: nothing can be trusted.
 */
type ChunkCheck = 'valid' | 'incomplete' | 'damagedEntries' | 'invalid'

/** Verifies the chunk that starts at `at`, using only the bytes before `end`. */
export function checkChunk(buffer: Buffer, at: number, end: number, crc32: ChunkCrc32): ChunkCheck {
  if (end - at < CHUNK_HEADER_BYTES) return 'incomplete'
  if (buffer[at] !== CHUNK_MAGIC || readU32(buffer, at + 40) < TRAILER_FIXED_BYTES) return 'invalid'
  if (at + chunkBytes(buffer, at) > end) return 'incomplete'
  const trailerAt = at + chunkDeliveredBytes(buffer, at)
  if (envelopeChecksum(buffer, at, crc32) !== readU32(buffer, trailerAt)) return 'invalid'
  const entries = buffer.subarray(at + CHUNK_HEADER_BYTES, trailerAt)
  return crc32(entries) === readU32(buffer, at + 32) ? 'valid' : 'damagedEntries'
}

export function isSubBatch(buffer: Buffer, entryAt: number): boolean {
  return (buffer[entryAt] as number) >= 0x80
}

/** The length of an entry including its header. The caller checks that the header is within bounds. */
export function entryBytes(buffer: Buffer, entryAt: number): number {
  return isSubBatch(buffer, entryAt)
    ? SUB_BATCH_HEADER_BYTES + readU32(buffer, entryAt + 7)
    : SIMPLE_ENTRY_HEADER_BYTES + readU32(buffer, entryAt)
}

export function entryRecords(buffer: Buffer, entryAt: number): number {
  return isSubBatch(buffer, entryAt) ? readU16(buffer, entryAt + 1) : 1
}
