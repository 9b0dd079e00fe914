/** What a peer holds unacknowledged of one queue here: index -> consumer id (0 for basic.get). */

import { readU32, readU64 } from '@warren/codec'
import { type LogIndex, PositionTable } from '@warren/kernel'
import type { LocalQueue } from '../../local/local-queue.ts'
import { RETURNED_MAX } from '../../local/pump/sliced-work.ts'
import { outcomeOf, RANGE_BYTES, RANGES_HEADER_BYTES } from '../../wire/peer-codec.ts'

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

/** Indexes in one range; more is nonsense, since nobody holds so many. */
const RANGE_LENGTH_MAX = 16_777_216

/** Hot. One record, from behind the uid of its queue. `credit`: so many of those that a consumer had are settled. */
export function takeSettles(
  held: HeldMessages,
  buffer: Buffer,
  start: number,
  end: number,
  credit: (consumerId: number, messages: number) => void,
): void {
  const known = outcomeOf(buffer[start] as number) // A record is as long as its length says.
  if (known === undefined) return
  if (known === 'requeue') held.queue.deliverNow()
  const ranges = start + 1 + RANGES_HEADER_BYTES
  const rangesEnd = ranges + readU32(buffer, start + 1) * RANGE_BYTES
  const outcome = rangesEnd < end ? 'release' : known
  // Of a consumer that has died there may be a million: the queue takes those back a part in each turn.
  const count = outcome === 'requeue' ? Math.min(countIn(buffer, ranges, rangesEnd), held.count) : 0
  const returned = count > RETURNED_MAX ? new Float64Array(count) : undefined
  let taken = 0
  let creditedId = 0
  let credited = 0
  for (let at = ranges; at < rangesEnd; at += RANGE_BYTES) {
    const first = readU64(buffer, at)
    const length = lengthAt(buffer, at)
    for (let index = first; index < first + length; index += 1) {
      const consumerId = held.take(index as LogIndex)
      if (consumerId < 0) continue
      if (returned === undefined) held.queue.settle(index as LogIndex, outcome)
      else returned[taken] = index
      if (consumerId !== creditedId) {
        credit(creditedId, taken - credited)
        creditedId = consumerId
        credited = taken
      }
      taken += 1
    }
  }
  if (returned !== undefined) held.queue.takeBack(returned.subarray(0, taken))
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
