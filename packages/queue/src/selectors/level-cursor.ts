/**
 * One selector's progress through one level of the ready messages. Every ready message of the level that the selector
 * has not rejected is either above `#readTo`, or in `#pending` or `passed`, or in the part of the requeue log that is still unread.
 */
import { MinHeap } from '@warren/kernel'
import type { ScanLevel } from '../messages/scan-level.ts'

/** The indexes that are read from the level at a time. */
const BATCH_SIZE = 128

export class LevelCursor {
  /** The index that the selector has matched, and that still waits for delivery. */
  matchedIndex = 0
  /** Matches whose message group was not available. They are ascending, precede `first`, and may no longer be ready. */
  passed: number[] = []
  readonly #level: ScanLevel
  /** No entry is above `#readTo`. Entries may be repeated, and may no longer be ready. */
  #pending = new MinHeap()
  #readTo = 0
  #nextRequeue: number

  constructor(level: ScanLevel) {
    this.#level = level
    this.#nextRequeue = level.requeues.end
  }

  /** The lowest index that has been read but not examined, if any. */
  get first(): number | undefined {
    return this.#pending.peek()
  }

  /** Returns the index of the message at a value of `first`. */
  indexAt(key: number): number {
    return this.#level.indexAt?.(key) ?? key
  }

  pop(): void {
    this.#pending.pop()
  }

  /**
   * Adds the messages that have returned behind the cursor, and returns the number of requeues that it has read. With
   * more than `max` of them pending, the cursor moves back instead.
   */
  readRequeues(max: number): number {
    const { requeues } = this.#level
    const [from, { start, end }] = [this.#nextRequeue, requeues]
    this.#nextRequeue = end
    // A requeued message may precede these.
    if (from < end && this.passed.length > 0) for (const index of this.passed.splice(0)) this.#pending.push(index)
    if (from < start) {
      this.#rewind(0)
      return 0
    }
    for (let number = from; number < end; number += 1) {
      const index = requeues.at(number)
      if (index > this.#readTo) continue
      this.#pending.push(index)
      if (this.#pending.size > BATCH_SIZE + max) this.#rewind((this.first ?? index) - 1)
    }
    return end - from
  }

  /** Reads further indexes. Returns false if the level had been read up to `lastIndex`, the queue's highest. */
  readMore(lastIndex: number): boolean {
    if (this.#readTo === lastIndex) return false
    const indexes = this.#level.near(this.#readTo + 1, false, BATCH_SIZE)
    for (const index of indexes) this.#pending.push(index)
    this.#readTo = indexes[BATCH_SIZE - 1] ?? lastIndex
    return true
  }

  #rewind(readTo: number): void {
    this.#pending = new MinHeap()
    this.#readTo = readTo
  }
}
