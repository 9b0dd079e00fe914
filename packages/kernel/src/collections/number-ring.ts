/** First-in-first-out numbers (positions, tags) in one typed array. `push` and `shift` are amortised O(1). */
import { assert } from '../assert.ts'

/** V8 keeps typed arrays of up to 64 bytes in its heap, where they are much cheaper. */
const SLOTS_INITIAL = 4
/** Shared by all rings until their first `push`. Every queue has several rings that stay empty. */
const UNALLOCATED = new Float64Array(0)

export class NumberRing {
  #slots = UNALLOCATED // The length stays a power of two, so that a mask replaces the modulo.
  #head = 0
  #size = 0

  get size(): number {
    return this.#size
  }

  push(value: number): void {
    if (this.#size === this.#slots.length) this.#resize(Math.max(SLOTS_INITIAL, this.#size * 2))
    this.#slots[(this.#head + this.#size) & (this.#slots.length - 1)] = value
    this.#size += 1
  }

  shift(): number {
    assert(this.#size > 0, 'shift from an empty ring')
    const value = this.#slots[this.#head] as number // Within bounds: #head < length.
    this.#head = (this.#head + 1) & (this.#slots.length - 1)
    this.#size -= 1
    // Shrink, so that a drained ring does not retain the memory of its peak.
    if (this.#slots.length > 4096 && this.#size < this.#slots.length >>> 3) this.#resize(this.#slots.length >>> 2)
    return value
  }

  /** Returns the element at `offset` from the head. */
  at(offset: number): number {
    assert(offset >= 0 && offset < this.#size, 'ring offset out of bounds')
    return this.#slots[(this.#head + offset) & (this.#slots.length - 1)] as number // Checked above.
  }

  /** Replaces the element at `offset` from the head. */
  set(offset: number, value: number): void {
    assert(offset >= 0 && offset < this.#size, 'ring offset out of bounds')
    this.#slots[(this.#head + offset) & (this.#slots.length - 1)] = value
  }

  clear(): void {
    this.#slots = UNALLOCATED
    this.#head = 0
    this.#size = 0
  }

  #resize(length: number): void {
    const slots = new Float64Array(length)
    for (let i = 0; i < this.#size; i += 1) {
      slots[i] = this.#slots[(this.#head + i) & (this.#slots.length - 1)] as number // Within bounds by the mask.
    }
    this.#slots = slots
    this.#head = 0
  }
}
