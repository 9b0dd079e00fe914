import {
  checkChunk,
  chunkBytes,
  chunkEndIndex,
  chunkFirstIndex,
  chunkFirstOffset,
  chunkTracking,
  cutChunk,
  type EntryCursor,
} from '@warren/codec'
import type { Crc32 } from '../../block.ts'

/**
 * Splits bytes from another replica into chunks, and keeps the part from `firstIndex` to `endIndex`. A chunk can reach
 * across either bound if only one of the two replicas has compacted it. Returns undefined if a chunk is invalid.
 */
export function chunksInRange(bytes: Buffer, firstIndex: number, endIndex: number, crc32: Crc32): Buffer[] | undefined {
  const chunks: Buffer[] = []
  let previousEnd = 0
  for (let at = 0; at < bytes.length; at += chunkBytes(bytes, at)) {
    if (checkChunk(bytes, at, bytes.length, crc32) !== 'valid') return undefined
    const first = chunkFirstIndex(bytes, at)
    if (first < previousEnd) return undefined
    previousEnd = chunkEndIndex(bytes, at)
    if (first >= firstIndex && previousEnd <= endIndex) chunks.push(bytes.subarray(at, at + chunkBytes(bytes, at)))
    else if (first < endIndex && previousEnd > firstIndex) chunks.push(...clip(bytes, at, firstIndex, endIndex, crc32))
  }
  return chunks
}

function clip(bytes: Buffer, at: number, firstIndex: number, endIndex: number, crc32: Crc32): Buffer[] {
  const shift = chunkFirstIndex(bytes, at) - chunkFirstOffset(bytes, at)
  const keeps = (entry: EntryCursor): boolean => entry.offset + shift >= firstIndex && entry.offset + shift < endIndex
  const tracking = chunkEndIndex(bytes, at) <= endIndex ? chunkTracking(bytes, at) : []
  return cutChunk(bytes, at, { keeps, tracking }, crc32)
}
