/**
 * A segment's index: a mark every 64 KiB or so, and a last one for the end of the data.
 *
 *   u64 index | u64 offset | u64 timeMs | u32 position | u32 crc32 of the preceding 28 bytes
 *
 * A mark is written only after the data before it is durable, so a valid mark proves that invalid data before it is
 * damaged and not torn. Marks do not cross sectors, and invalid ones are ignored.
 */
import { readU32, readU64, writeU32, writeU64 } from '@warren/codec'
import type { Crc32 } from '../../block.ts'
import { firstPast, type IsPast, type Mark } from './mark.ts'

export const MARK_BYTES = 32
const CHECKED_BYTES = 28

export function encodeMarks(marks: readonly Mark[], crc32: Crc32): Buffer {
  const bytes = Buffer.allocUnsafe(marks.length * MARK_BYTES)
  for (const [slot, mark] of marks.entries()) {
    const at = slot * MARK_BYTES
    writeU64(bytes, at, mark.index)
    writeU64(bytes, at + 8, mark.offset)
    writeU64(bytes, at + 16, mark.timeMs)
    writeU32(bytes, at + 24, mark.position)
    writeU32(bytes, at + CHECKED_BYTES, crc32(bytes.subarray(at, at + CHECKED_BYTES)))
  }
  return bytes
}

/** Decodes only the marks that a search visits. */
export class SegmentIndex {
  readonly slots: number
  readonly #bytes: Buffer
  readonly #crc32: Crc32

  constructor(bytes: Buffer, crc32: Crc32) {
    this.slots = Math.floor(bytes.length / MARK_BYTES)
    this.#bytes = bytes
    this.#crc32 = crc32
  }

  /** The number of slots before the first valid mark that is past, not counting invalid slots just before it. */
  slotsBefore(isPast: IsPast): number {
    return firstPast(0, this.slots, (slot) => {
      const mark = this.from(slot)
      return mark === undefined || isPast(mark)
    })
  }

  /** The first valid mark in `slot` or after it. */
  from(slot: number): Mark | undefined {
    const bytes = this.#bytes
    for (let at = slot * MARK_BYTES; at >= 0 && at < this.slots * MARK_BYTES; at += MARK_BYTES) {
      if (this.#crc32(bytes.subarray(at, at + CHECKED_BYTES)) !== readU32(bytes, at + CHECKED_BYTES)) continue
      const position = readU32(bytes, at + 24)
      return { index: readU64(bytes, at), offset: readU64(bytes, at + 8), timeMs: readU64(bytes, at + 16), position }
    }
    return undefined
  }

  lastBefore(isPast: IsPast): Mark | undefined {
    return this.from(this.slotsBefore(isPast) - 1)
  }

  last(): Mark | undefined {
    return this.lastBefore(() => false)
  }
}
