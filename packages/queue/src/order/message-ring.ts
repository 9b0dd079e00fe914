/**
 * A FIFO ring of messages in index order, in typed arrays: 20 bytes per message, and 8 more once one has a deadline.
 * Removing a message from the middle leaves a hole. The first slot is never a hole.
 */
import type { PositionBatch } from '@warren/kernel'
import { metaBytes } from '../messages/message-meta.ts'

/** V8 keeps typed arrays of up to 64 bytes in its heap, where they are much cheaper to create. */
const SLOTS_INITIAL = 4
/** Shared by all rings until their first message. */
const UNALLOCATED = new Float64Array(0)
const UNALLOCATED_METAS = new Uint32Array(0)
/** A queue that was busy once keeps 80 KB. Copying this many slots to a larger ring takes less than 0.1 ms. */
const SLOTS_MAX = 4096
/** The deadline of a message that does not expire. */
export const NO_DEADLINE = Number.POSITIVE_INFINITY
/** The position that marks a hole. */
const HOLE = -1

/** The cached sums of a ring that no longer grows. They are valid while the ring has this size. */
export interface CountedRing {
  readonly size: number
  readonly messages: number
  readonly bytes: number
}

export class MessageRing {
  // The length stays a power of two, so that a mask replaces the modulo.
  #indexes = UNALLOCATED
  #positions = UNALLOCATED
  #metas = UNALLOCATED_METAS
  /** Undefined until a message has a deadline. */
  #deadlines: Float64Array | undefined = undefined
  #nextDeadlineMs = NO_DEADLINE
  #head = 0
  /** The number of used slots, holes included. */
  #span = 0
  #holes = 0
  /** The message that `take`, `pull`, `find` or `read` found last. */
  takenIndex = 0
  takenPosition = 0
  takenMeta = 0
  takenDeadlineMs = NO_DEADLINE
  /** Maintained by `RingsCursor`. */
  counted: CountedRing | undefined = undefined

  /** `isLarge` allocates the maximum size at once, for a ring that is expected to fill up. */
  constructor(isLarge = false) {
    if (isLarge) this.#resize(SLOTS_MAX)
  }

  get size(): number {
    return this.#span - this.#holes
  }

  get isFull(): boolean {
    return this.#span === SLOTS_MAX
  }

  /** Requires a non-empty ring. */
  get firstIndex(): number {
    return this.#indexes[this.#head] as number
  }

  /** Requires a non-empty ring. */
  get firstPosition(): number {
    return this.#positions[this.#head] as number
  }

  /** True if the indexes are consecutive. Requires a non-empty ring. */
  get isOneRun(): boolean {
    const lastIndex = this.#indexes[(this.#head + this.#span - 1) & (this.#indexes.length - 1)] as number
    return this.#holes === 0 && lastIndex - this.firstIndex === this.#span - 1
  }

  /** A lower bound for the deadlines in the ring. */
  get nextDeadlineMs(): number {
    return this.#nextDeadlineMs
  }

  /** Empties the ring and keeps its capacity. */
  clear(): void {
    this.#head = 0
    this.#span = 0
    this.#holes = 0
    this.#deadlines = undefined
    this.#nextDeadlineMs = NO_DEADLINE
  }

  push(index: number, position: number, meta: number, deadlineMs: number): void {
    if (this.#span === this.#indexes.length) this.#resize(Math.max(SLOTS_INITIAL, this.#span * 2))
    const slot = (this.#head + this.#span) & (this.#indexes.length - 1)
    this.#indexes[slot] = index
    this.#positions[slot] = position
    this.#metas[slot] = meta
    this.#span += 1
    if (deadlineMs !== NO_DEADLINE || this.#deadlines !== undefined) this.#setDeadline(slot, deadlineMs)
  }

  /** Removes the first message and sets the `taken` fields. Requires a non-empty ring. */
  take(): void {
    this.#load(this.#head)
    this.#head = (this.#head + 1) & (this.#indexes.length - 1)
    this.#span -= 1
    if (this.#holes > 0) this.#skipHoles()
  }

  /** Sets the `taken` fields without removing the message. Returns false for an unknown index. O(log n). */
  find(index: number): boolean {
    const slot = (this.#head + this.#offsetOf(index)) & (this.#indexes.length - 1)
    if (this.#span === 0 || this.#indexes[slot] !== index || this.#positions[slot] === HOLE) return false
    this.#load(slot)
    return true
  }

  /** Removes the message and sets the `taken` fields. Returns false for an unknown index. O(log n). */
  pull(index: number): boolean {
    if (!this.find(index)) return false
    const slot = (this.#head + this.#offsetOf(index)) & (this.#indexes.length - 1)
    this.#positions[slot] = HOLE
    if (this.#deadlines !== undefined) this.#deadlines[slot] = NO_DEADLINE
    this.#holes += 1
    this.#skipHoles()
    this.#fillHoles()
    return true
  }

  /**
   * Returns up to `max` indexes starting at `from`, inclusive: ascending, or descending with `isBackwards`. O(log n +
   * max).
   */
  near(from: number, isBackwards: boolean, max: number): number[] {
    const found: number[] = []
    const mask = this.#indexes.length - 1
    let at = this.#offsetOf(from)
    if (isBackwards && !(at < this.#span && this.#indexes[(this.#head + at) & mask] === from)) at -= 1
    for (; at >= 0 && at < this.#span && found.length < max; at += isBackwards ? -1 : 1) {
      const slot = (this.#head + at) & mask
      if (this.#positions[slot] !== HOLE) found.push(this.#indexes[slot] as number) // Within bounds by the mask.
    }
    return found
  }

  /** Moves the expired messages up to index `last` until `into` is full. Returns their body bytes. O(n). */
  moveDue(nowMs: number, last: number, into: MessageRing): number {
    const deadlines = this.#deadlines
    if (deadlines === undefined) return 0
    const mask = this.#indexes.length - 1
    let nextMs = NO_DEADLINE
    let bytes = 0
    for (let at = this.#head; at < this.#head + this.#span; at += 1) {
      const slot = at & mask
      const deadlineMs = deadlines[slot] as number // The mask keeps `slot` within bounds.
      if (deadlineMs > nowMs || (this.#indexes[slot] as number) > last || into.isFull) {
        if (deadlineMs < nextMs) nextMs = deadlineMs
        continue
      }
      this.#load(slot)
      into.push(this.takenIndex, this.takenPosition, this.takenMeta, deadlineMs)
      bytes += metaBytes(this.takenMeta)
      this.#positions[slot] = HOLE
      deadlines[slot] = NO_DEADLINE
      this.#holes += 1
    }
    this.#nextDeadlineMs = nextMs
    this.#skipHoles()
    this.#fillHoles()
    return bytes
  }

  /** Returns views of all messages, valid until the ring changes. O(1) if no message was removed. */
  inOrder(): PositionBatch {
    if (this.#head > 0 || this.#holes > 0) this.#resize(this.#indexes.length)
    const span = this.#span
    return {
      indexes: this.#indexes.subarray(0, span),
      positions: this.#positions.subarray(0, span),
      metas: this.#metas.subarray(0, span),
    }
  }

  /** The slot of the first message, for `read`. */
  get firstSlot(): number {
    return this.#head
  }

  /**
   * Sets the `taken` fields to the first message at or after `slot`. Returns the following slot, or -1 if no message
   * remains. The ring must not have changed since `firstSlot` was read.
   */
  read(slot: number): number {
    const mask = this.#indexes.length - 1
    const end = this.#head + this.#span
    for (let at = slot; at < end; at += 1) {
      if (this.#positions[at & mask] === HOLE) continue
      this.#load(at & mask)
      return at + 1
    }
    return -1
  }

  /** Returns the number of slots before `index`, counted from the head. */
  #offsetOf(index: number): number {
    const mask = this.#indexes.length - 1
    let low = 0
    let high = this.#span
    while (low < high) {
      const middle = (low + high) >>> 1
      if ((this.#indexes[(this.#head + middle) & mask] as number) < index)
        low = middle + 1 // Within bounds by the mask.
      else high = middle
    }
    return low
  }

  #load(slot: number): void {
    this.takenIndex = this.#indexes[slot] as number // `slot` is within bounds.
    this.takenPosition = this.#positions[slot] as number
    this.takenMeta = this.#metas[slot] as number
    this.takenDeadlineMs = this.#deadlines === undefined ? NO_DEADLINE : (this.#deadlines[slot] as number)
  }

  #setDeadline(slot: number, deadlineMs: number): void {
    this.#deadlines ??= new Float64Array(this.#indexes.length).fill(NO_DEADLINE)
    this.#deadlines[slot] = deadlineMs
    if (deadlineMs < this.#nextDeadlineMs) this.#nextDeadlineMs = deadlineMs
  }

  /** Compacts a ring that is mostly holes, so that a few messages do not pin the memory of thousands. */
  #fillHoles(): void {
    if (this.#holes > this.#span / 2) this.#resize(Math.max(SLOTS_INITIAL, 2 ** Math.ceil(Math.log2(this.size))))
  }

  #skipHoles(): void {
    const mask = this.#indexes.length - 1
    while (this.#holes > 0 && this.#positions[this.#head] === HOLE) {
      this.#head = (this.#head + 1) & mask
      this.#span -= 1
      this.#holes -= 1
    }
  }

  /** Also removes the holes. */
  #resize(length: number): void {
    const mask = this.#indexes.length - 1
    const [indexes, positions, metas] = [new Float64Array(length), new Float64Array(length), new Uint32Array(length)]
    const deadlines = this.#deadlines === undefined ? undefined : new Float64Array(length).fill(NO_DEADLINE)
    let filled = 0
    for (let at = this.#head; at < this.#head + this.#span; at += 1) {
      const slot = at & mask // Within bounds.
      if (this.#positions[slot] === HOLE) continue
      indexes[filled] = this.#indexes[slot] as number
      positions[filled] = this.#positions[slot] as number
      metas[filled] = this.#metas[slot] as number
      if (deadlines !== undefined) deadlines[filled] = (this.#deadlines as Float64Array)[slot] as number
      filled += 1
    }
    this.#indexes = indexes
    this.#positions = positions
    this.#metas = metas
    this.#deadlines = deadlines
    this.#head = 0
    this.#span = filled
    this.#holes = 0
  }
}
