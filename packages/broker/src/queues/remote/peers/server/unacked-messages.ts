/** The unacknowledged messages that a peer holds of one local queue: index -> consumer id (0 for `basic.get`). */

import { readU32, readU64 } from '@warren/codec'
import { type LogIndex, PositionTable } from '@warren/kernel'
import type { LocalQueue } from '../../../leader/local-queue.ts'
import { RETURNED_MAX } from '../../../leader/pump/sliced-work.ts'
import { outcomeOf, RANGE_BYTES, RANGES_HEADER_BYTES, REQUEUE_VARIANTS } from '../../../records/wire/peer-codec.ts'

export class UnackedMessages {
  readonly queue: LocalQueue
  /** The table's position field stores the consumer id. */
  #indexes = new PositionTable()

  constructor(queue: LocalQueue) {
    this.queue = queue
  }

  get count(): number {
    return this.#indexes.size
  }

  add(index: LogIndex, consumerId: number): void {
    this.#indexes.take(index) // Replaces an earlier holder.
    this.#indexes.set(index, consumerId, 0)
  }

  /** Removes the message, and returns the consumer that held it. Returns -1 if the peer does not hold it. */
  take(index: LogIndex): number {
    return this.#indexes.take(index) ? this.#indexes.takenPosition : -1
  }

  /** Removes and returns all indexes, in ascending order. */
  takeAll(): Float64Array {
    const indexes = this.#indexes.sortedIndexes()
    this.#indexes = new PositionTable()
    return indexes
  }
}

/** No peer holds this many messages, so a longer range is cut off. */
const RANGE_LENGTH_MAX = 16_777_216

/**
 * Hot. Applies a settle record, from the offset after its uid. `credit` receives the number of settled messages of each
 * consumer.
 */
export function takeSettles(
  unacked: UnackedMessages,
  buffer: Buffer,
  start: number,
  end: number,
  credit: (consumerId: number, messages: number) => void,
): void {
  const known = outcomeOf(buffer[start] as number) // `isWellFormed` has checked the length.
  if (known === undefined) return
  if (known === 'requeue') unacked.queue.deliverNow()
  const ranges = start + 1 + RANGES_HEADER_BYTES
  const rangesEnd = ranges + readU32(buffer, start + 1) * RANGE_BYTES
  const outcome = rangesEnd < end ? (REQUEUE_VARIANTS[buffer[rangesEnd] as number] ?? 'release') : known
  // A consumer that has died or detached may return a million messages. The queue requeues those in slices, one per turn.
  const count = known === 'requeue' ? Math.min(countIn(buffer, ranges, rangesEnd), unacked.count) : 0
  const returned = count > RETURNED_MAX ? new Float64Array(count) : undefined
  let taken = 0
  let creditedId = 0
  let credited = 0
  for (let at = ranges; at < rangesEnd; at += RANGE_BYTES) {
    const first = readU64(buffer, at)
    const length = lengthAt(buffer, at)
    for (let index = first; index < first + length; index += 1) {
      const consumerId = unacked.take(index as LogIndex)
      if (consumerId < 0) continue
      if (returned === undefined) unacked.queue.settle(index as LogIndex, outcome)
      else returned[taken] = index
      if (consumerId !== creditedId) {
        credit(creditedId, taken - credited)
        creditedId = consumerId
        credited = taken
      }
      taken += 1
    }
  }
  if (returned !== undefined) unacked.queue.takeBack(returned.subarray(0, taken), outcome)
  credit(creditedId, taken - credited)
}

function countIn(buffer: Buffer, ranges: number, rangesEnd: number): number {
  let count = 0
  for (let at = ranges; at < rangesEnd; at += RANGE_BYTES) count += lengthAt(buffer, at)
  return count
}

function lengthAt(buffer: Buffer, range: number): number {
  return Math.min(readU32(buffer, range + 8), RANGE_LENGTH_MAX)
}
