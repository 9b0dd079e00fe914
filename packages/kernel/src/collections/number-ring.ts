/**
 * First-in-first-out numbers (positions, tags) in a typed array. `push` and `shift` are amortised O(1). The numbers that do
 * not fit into the largest ring wait in chunks, so that millions of them are never copied.
 */
import { assert, present } from '../assert.ts'

/** V8 keeps typed arrays of up to 64 bytes in its heap, where they are much cheaper. */
const SLOTS_INITIAL = 4
/** The size of the largest ring and of a chunk. Copying it takes less than a millisecond. */
const SLOTS_MAX = 65_536
/** Shared by all rings until their first `push`. Every queue has several rings that stay empty. */
const UNALLOCATED = new Float64Array(0)

/** The numbers behind those of the ring. Every chunk but the last is full. */
interface Overflow {
  readonly chunks: Float64Array<ArrayBuffer>[]
  size: number
}

export class NumberRing {
  #slots = UNALLOCATED // The length stays a power of two, so that a mask replaces the modulo.
  #head = 0
  /** The numbers in `#slots`. It is not 0 while there is an overflow. */
  #size = 0
  #overflow: Overflow | undefined = undefined

  get size(): number {
    return this.#overflow === undefined ? this.#size : this.#size + this.#overflow.size
  }

  push(value: number): void {
    if (this.#overflow !== undefined || this.#size === SLOTS_MAX) {
      this.#pushToOverflow(value)
      return
    }
    if (this.#size === this.#slots.length) this.#resize(Math.max(SLOTS_INITIAL, this.#size * 2))
    this.#slots[(this.#head + this.#size) & (this.#slots.length - 1)] = value
    this.#size += 1
  }

  shift(): number {
    assert(this.#size > 0, 'shift from an empty ring')
    const value = this.#slots[this.#head] as number // Within bounds: #head < length.
    this.#head = (this.#head + 1) & (this.#slots.length - 1)
    this.#size -= 1
    if (this.#overflow !== undefined) {
      if (this.#size === 0) this.#takeChunk(this.#overflow)
    } else if (this.#slots.length > 4096 && this.#size < this.#slots.length >>> 3) {
      this.#resize(this.#slots.length >>> 2) // A drained ring must not retain the memory of its peak.
    }
    return value
  }

  /** Returns the element at `offset` from the head. */
  at(offset: number): number {
    assert(offset >= 0 && offset < this.size, 'ring offset out of bounds')
    if (offset >= this.#size) return this.#chunkAt(offset)[(offset - this.#size) % SLOTS_MAX] as number
    return this.#slots[(this.#head + offset) & (this.#slots.length - 1)] as number // Checked above.
  }

  /** Replaces the element at `offset` from the head. */
  set(offset: number, value: number): void {
    assert(offset >= 0 && offset < this.size, 'ring offset out of bounds')
    if (offset >= this.#size) this.#chunkAt(offset)[(offset - this.#size) % SLOTS_MAX] = value
    else this.#slots[(this.#head + offset) & (this.#slots.length - 1)] = value
  }

  clear(): void {
    this.#slots = UNALLOCATED
    this.#head = 0
    this.#size = 0
    this.#overflow = undefined
  }

  #pushToOverflow(value: number): void {
    this.#overflow ??= { chunks: [], size: 0 }
    const overflow = this.#overflow
    const slot = overflow.size % SLOTS_MAX
    if (slot === 0) overflow.chunks.push(new Float64Array(SLOTS_MAX))
    this.#chunkAt(this.#size + overflow.size)[slot] = value
    overflow.size += 1
  }

  /** The first chunk becomes the ring. */
  #takeChunk(overflow: Overflow): void {
    this.#slots = present(overflow.chunks.shift(), 'an overflow has a chunk')
    this.#head = 0
    this.#size = Math.min(overflow.size, SLOTS_MAX)
    overflow.size -= this.#size
    if (overflow.size === 0) this.#overflow = undefined
  }

  #chunkAt(offset: number): Float64Array {
    return present(this.#overflow?.chunks[Math.floor((offset - this.#size) / SLOTS_MAX)], 'the offset is in a chunk')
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
