/**
 * A channel's unacknowledged deliveries in tag order: the tag, the index in the queue's log, and the source slot, in a
 * ring of three typed arrays.
 *
 * Settling leaves a hole. Holes at the head are dropped at once, and the others when the ring is full. `push` and
 * settling are amortised O(1). Finding a tag is O(1) while tags are dense, and O(log n) when no-ack deliveries leave
 * gaps.
 */
import { assert } from '@warren/kernel'

const SLOTS_INITIAL = 16
const COMPACT_SIZE_MIN = 64
/** A larger ring shrinks when it is mostly empty. */
const SLOTS_KEPT = 4_096
/** The source slot of a settled entry. */
const HOLE = -1
/** Shared until the first delivery, which saves a channel that only publishes about 1 KiB. */
const NO_NUMBERS = new Float64Array(0)
const NO_SOURCES = new Int32Array(0)

export class Unacked {
  #tags = NO_NUMBERS
  #indexes = NO_NUMBERS
  #sources = NO_SOURCES
  #head = 0
  #span = 0
  #count = 0

  get count(): number {
    return this.#count
  }

  /** The number of slots. It only grows while at least half of them are in use. */
  get capacity(): number {
    return this.#tags.length
  }

  /** The number of entries, including holes. An `offset` counts from the head, and is below this number. */
  get span(): number {
    return this.#span
  }

  /** `tag` must be larger than all earlier tags. */
  push(tag: number, index: number, source: number): void {
    if (this.#span === this.#tags.length) this.#ensureCapacity()
    const slot = (this.#head + this.#span) & (this.#tags.length - 1)
    this.#tags[slot] = tag
    this.#indexes[slot] = index
    this.#sources[slot] = source
    this.#span += 1
    this.#count += 1
  }

  /** The newest outstanding tag, or 0. */
  get lastTag(): number {
    let offset = this.#span - 1
    while (offset >= 0 && this.sourceAt(offset) === HOLE) offset -= 1
    return offset < 0 ? 0 : this.tagAt(offset)
  }

  /** The offset of an outstanding tag, or -1. Valid until the next `push`, `remove` or `trim`. */
  find(tag: number): number {
    const span = this.#span
    if (span === 0) return -1
    const mask = this.#tags.length - 1
    const first = this.#tags[this.#head] as number // span > 0.
    let offset = tag - first
    if (offset < 0) return -1
    if (offset >= span || this.#tags[(this.#head + offset) & mask] !== tag) {
      offset = this.#search(tag)
      if (offset === span || this.tagAt(offset) !== tag) return -1
    }
    if (this.#sources[(this.#head + offset) & mask] === HOLE) return -1
    return offset
  }

  /** The offset of the first outstanding tag that is at least `tag`, or `span`. Valid as for `find`. */
  findFrom(tag: number): number {
    if (this.#span === 0) return 0
    let offset = Math.max(0, tag - this.tagAt(0))
    if (offset > 0 && (offset >= this.#span || this.tagAt(offset) !== tag)) offset = this.#search(tag)
    while (offset < this.#span && this.sourceAt(offset) === HOLE) offset += 1
    return offset
  }

  indexAt(offset: number): number {
    return this.#indexes[(this.#head + offset) & (this.#tags.length - 1)] as number // Within bounds by the mask.
  }

  tagAt(offset: number): number {
    return this.#tags[(this.#head + offset) & (this.#tags.length - 1)] as number // Within bounds by the mask.
  }

  /** The source slot given to `push`, or -1 for a hole. */
  sourceAt(offset: number): number {
    return this.#sources[(this.#head + offset) & (this.#tags.length - 1)] as number // Within bounds by the mask.
  }

  /** Leaves a hole, so that other offsets remain valid. */
  remove(offset: number): void {
    const slot = (this.#head + offset) & (this.#tags.length - 1)
    assert(this.#sources[slot] !== HOLE, 'a delivery is settled once')
    this.#sources[slot] = HOLE
    this.#count -= 1
  }

  /**
   * Hot. Removes the entry at `offset` and those that directly follow it with the same source, at most `max`. Copies their
   * indexes to `into`, and returns their number. With `hasDenseTags`, a gap in the tags ends the run too.
   */
  removeRun(offset: number, max: number, hasDenseTags: boolean, into: Float64Array): number {
    const tags = this.#tags
    const indexes = this.#indexes
    const sources = this.#sources
    const mask = tags.length - 1
    const source = this.sourceAt(offset)
    const firstTag = this.tagAt(offset)
    const limit = Math.min(max, this.#span - offset, into.length)
    assert(source !== HOLE, 'a delivery is settled once')

    let count = 0
    for (; count < limit; count += 1) {
      const slot = (this.#head + offset + count) & mask
      if (sources[slot] !== source || (hasDenseTags && tags[slot] !== firstTag + count)) break
      into[count] = indexes[slot] as number // Within bounds by the mask.
      sources[slot] = HOLE
    }
    this.#count -= count
    return count
  }

  /** Drops the holes at the head; call it after the last `remove` of a run. */
  trim(): void {
    if (this.#count === 0) {
      this.#head = 0
      this.#span = 0
      if (this.#tags.length > SLOTS_KEPT) this.#resize(SLOTS_INITIAL)
      return
    }
    if (this.#tags.length > SLOTS_KEPT && this.#count < this.#tags.length >>> 3) {
      this.#resize(this.#tags.length >>> 2)
      return
    }
    const mask = this.#tags.length - 1
    while (this.#sources[this.#head] === HOLE) {
      this.#head = (this.#head + 1) & mask
      this.#span -= 1
    }
  }

  clear(): void {
    this.#tags = NO_NUMBERS
    this.#indexes = NO_NUMBERS
    this.#sources = NO_SOURCES
    this.#head = 0
    this.#span = 0
    this.#count = 0
  }

  /** The offset of the first entry whose tag is at least `tag`. */
  #search(tag: number): number {
    const mask = this.#tags.length - 1
    let low = 0
    let high = this.#span - 1
    while (low <= high) {
      const middle = (low + high) >>> 1
      const found = this.#tags[(this.#head + middle) & mask] as number // Within bounds by the mask.
      if (found === tag) return middle
      if (found < tag) low = middle + 1
      else high = middle - 1
    }
    return low
  }

  #ensureCapacity(): void {
    const isSparse = this.#span >= COMPACT_SIZE_MIN && this.#count * 2 < this.#span
    this.#resize(isSparse ? this.#tags.length : Math.max(SLOTS_INITIAL, this.#tags.length * 2))
  }

  /** Copies the outstanding entries, without holes, to arrays of `length`. */
  #resize(length: number): void {
    const tags = new Float64Array(length)
    const indexes = new Float64Array(length)
    const sources = new Int32Array(length)
    const mask = this.#tags.length - 1
    let filled = 0
    for (let offset = 0; offset < this.#span; offset += 1) {
      const slot = (this.#head + offset) & mask
      if (this.#sources[slot] === HOLE) continue
      tags[filled] = this.#tags[slot] as number // Within bounds by the mask.
      indexes[filled] = this.#indexes[slot] as number
      sources[filled] = this.#sources[slot] as number
      filled += 1
    }
    this.#tags = tags
    this.#indexes = indexes
    this.#sources = sources
    this.#head = 0
    this.#span = filled
  }
}
