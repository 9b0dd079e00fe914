/**
 * The compact form of a ring in the middle of a backlog: 4 bytes per message instead of 20. Indexes that are not
 * consecutive, and metas that are not all equal, take 4 more bytes each.
 */
import type { PositionBatch } from '@warren/kernel'
import { type CountedRing, type MessageRing, NO_DEADLINE } from './message-ring.ts'

const SPAN_MAX = 2 ** 32

/** A read-only counterpart of `MessageRing`, whose members of the same name document the contracts. */
export class PackedRing {
  readonly size: number
  readonly firstIndex: number
  /** The lowest position. `#positions` contains offsets from it. */
  readonly #origin: number
  readonly #positions: Uint32Array
  /** Offsets from `firstIndex`. Undefined if the indexes are consecutive. */
  readonly #indexes: Uint32Array | undefined
  /** A single number if all messages have the same meta. */
  readonly #metas: Uint32Array | number
  readonly firstSlot = 0
  readonly nextDeadlineMs = NO_DEADLINE
  takenIndex = 0
  takenPosition = 0
  takenMeta = 0
  readonly takenDeadlineMs = NO_DEADLINE
  counted: CountedRing | undefined = undefined

  /** Packs a non-empty ring. Returns undefined if it has deadlines, or if its offsets exceed 32 bits. O(n). */
  static of(ring: MessageRing): PackedRing | undefined {
    if (ring.nextDeadlineMs !== NO_DEADLINE) return undefined
    const batch = ring.inOrder()
    const { indexes, positions } = batch
    let lowest = Number.POSITIVE_INFINITY
    let highest = 0
    for (let i = 0; i < positions.length; i += 1) {
      const position = positions[i] as number // i < length.
      if (position < lowest) lowest = position
      if (position > highest) highest = position
    }
    const indexSpan = (indexes[indexes.length - 1] as number) - ring.firstIndex
    return highest - lowest >= SPAN_MAX || indexSpan >= SPAN_MAX ? undefined : new PackedRing(batch, lowest)
  }

  private constructor({ indexes, positions, metas }: PositionBatch, origin: number) {
    const size = indexes.length
    const firstIndex = indexes[0] as number // The batch is not empty.
    this.size = size
    this.firstIndex = firstIndex
    this.#origin = origin
    this.#positions = above(origin, positions)
    this.#indexes = (indexes[size - 1] as number) - firstIndex === size - 1 ? undefined : above(firstIndex, indexes)
    this.#metas = areEqual(metas) ? (metas[0] as number) : metas.slice()
  }

  get isOneRun(): boolean {
    return this.#indexes === undefined
  }

  /** Appends all messages to `ring`. */
  copyTo(ring: MessageRing): void {
    for (let slot = this.read(0); slot >= 0; slot = this.read(slot))
      ring.push(this.takenIndex, this.takenPosition, this.takenMeta, NO_DEADLINE)
  }

  find(index: number): boolean {
    const slot = this.#slotOf(index)
    if (slot === this.size || this.#indexAt(slot) !== index) return false
    this.read(slot)
    return true
  }

  near(from: number, isBackwards: boolean, max: number): number[] {
    const found: number[] = []
    let slot = this.#slotOf(from)
    if (isBackwards && !(slot < this.size && this.#indexAt(slot) === from)) slot -= 1
    for (; slot >= 0 && slot < this.size && found.length < max; slot += isBackwards ? -1 : 1)
      found.push(this.#indexAt(slot))
    return found
  }

  read(slot: number): number {
    if (slot >= this.size) return -1
    this.takenIndex = this.#indexAt(slot)
    this.takenPosition = this.#origin + (this.#positions[slot] as number) // slot < size.
    this.takenMeta = typeof this.#metas === 'number' ? this.#metas : (this.#metas[slot] as number)
    return slot + 1
  }

  #indexAt(slot: number): number {
    return this.firstIndex + (this.#indexes === undefined ? slot : (this.#indexes[slot] as number))
  }

  /** Returns the slot of the first message at or above `index`, or `size` if none exists. */
  #slotOf(index: number): number {
    let low = 0
    let high = this.size
    while (low < high) {
      const middle = (low + high) >>> 1
      if (this.#indexAt(middle) < index) low = middle + 1
      else high = middle
    }
    return low
  }
}

function above(origin: number, values: Float64Array): Uint32Array {
  const distances = new Uint32Array(values.length)
  for (let i = 0; i < values.length; i += 1) distances[i] = (values[i] as number) - origin // i < length.
  return distances
}

function areEqual(values: Uint32Array): boolean {
  for (let i = 1; i < values.length; i += 1) if (values[i] !== values[0]) return false
  return true
}
