/** What a peer holds unacknowledged of one queue here: index -> consumer id (0 for basic.get). */
import { type LogIndex, PositionTable } from '@warren/kernel'
import type { LocalQueue } from '../../local/local-queue.ts'

export class HeldMessages {
  readonly queue: LocalQueue
  /** With the consumer in place of a position. */
  #indexes = new PositionTable()

  constructor(queue: LocalQueue) {
    this.queue = queue
  }

  get count(): number {
    return this.#indexes.size
  }

  add(index: LogIndex, consumerId: number): void {
    this.#indexes.take(index) // In place of whoever had it.
    this.#indexes.set(index, consumerId, 0)
  }

  /** The consumer that held it; -1 when the peer does not hold it (any more). */
  take(index: LogIndex): number {
    return this.#indexes.take(index) ? this.#indexes.takenPosition : -1
  }

  /** The session has ended. Ascending. O(n). */
  takeAll(): Float64Array {
    const indexes = this.#indexes.sortedIndexes()
    this.#indexes = new PositionTable()
    return indexes
  }
}
