/**
 * A segment's index: a seek point every 64 KiB or so, and a last one for the end of the data.
 *
 *   u64 index | u64 offset | u64 timeMs | u32 position | u32 crc32 of the preceding 28 bytes
 *
 * A seek point is written only after the data before it is durable, so a valid seek point proves that invalid data
 * before it is damaged and not torn. Seek points do not cross sectors, and invalid ones are ignored.
 */
import { readU32, readU64, writeU32, writeU64 } from '@warren/codec'
import type { Crc32 } from '../../block.ts'
import { firstPast, type IsPast, type SeekPoint } from './seek-point.ts'

export const SEEK_POINT_BYTES = 32
const CHECKED_BYTES = 28

export function encodeSeekPoints(points: readonly SeekPoint[], crc32: Crc32): Buffer {
  const bytes = Buffer.allocUnsafe(points.length * SEEK_POINT_BYTES)
  for (const [slot, point] of points.entries()) {
    const at = slot * SEEK_POINT_BYTES
    writeU64(bytes, at, point.index)
    writeU64(bytes, at + 8, point.offset)
    writeU64(bytes, at + 16, point.timeMs)
    writeU32(bytes, at + 24, point.position)
    writeU32(bytes, at + CHECKED_BYTES, crc32(bytes.subarray(at, at + CHECKED_BYTES)))
  }
  return bytes
}

/** Decodes only the seek points that a search visits. */
export class SegmentIndex {
  readonly slots: number
  readonly #bytes: Buffer
  readonly #crc32: Crc32

  constructor(bytes: Buffer, crc32: Crc32) {
    this.slots = Math.floor(bytes.length / SEEK_POINT_BYTES)
    this.#bytes = bytes
    this.#crc32 = crc32
  }

  /** The number of slots before the first valid seek point that is past, not counting invalid slots just before it. */
  slotsBefore(isPast: IsPast): number {
    return firstPast(0, this.slots, (slot) => {
      const point = this.from(slot)
      return point === undefined || isPast(point)
    })
  }

  /** The first valid seek point in `slot` or after it. */
  from(slot: number): SeekPoint | undefined {
    const bytes = this.#bytes
    for (let at = slot * SEEK_POINT_BYTES; at >= 0 && at < this.slots * SEEK_POINT_BYTES; at += SEEK_POINT_BYTES) {
      if (this.#crc32(bytes.subarray(at, at + CHECKED_BYTES)) !== readU32(bytes, at + CHECKED_BYTES)) continue
      const position = readU32(bytes, at + 24)
      return { index: readU64(bytes, at), offset: readU64(bytes, at + 8), timeMs: readU64(bytes, at + 16), position }
    }
    return undefined
  }

  lastBefore(isPast: IsPast): SeekPoint | undefined {
    return this.from(this.slotsBefore(isPast) - 1)
  }

  last(): SeekPoint | undefined {
    return this.lastBefore(() => false)
  }
}
