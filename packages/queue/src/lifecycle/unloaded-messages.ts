/**
 * The ready messages that have yet to enter the order of a queue that has just been opened: those that it inherited,
 * followed by those that were published since. The host loads them in slices, and does not pump until all are loaded.
 *
 * UNLOADED-1 Messages are loaded in index order, so a new message never overtakes an inherited one.
 * UNLOADED-2 An unloaded message counts as held and as ready. An operation on single messages first loads up to them.
 */
import { NumberRing, type PositionBatch } from '@warren/kernel'
import type { MessageFeed } from '../messages/message-feed.ts'
import { MESSAGE_REDELIVERED } from '../messages/message-meta.ts'
import { IndexRuns } from '../mirror/index-runs.ts'
import type { ReadyOrder } from '../order/ready-order.ts'
import { ReturnableMessages } from './returnable-messages.ts'

export class UnloadedMessages {
  readonly #inherited: MessageFeed
  readonly #adopt: (batch: PositionBatch) => void
  readonly #published = new ReturnableMessages()
  readonly #publishedOrder = new NumberRing()
  /** The highest index that has been loaded. */
  loadedIndex = 0
  /** The message that `find` found. An inherited message counts as redelivered until it is loaded. */
  takenPosition = 0
  takenMeta = 0

  /** `adopt` adds a batch of inherited messages to the order. */
  constructor(inherited: MessageFeed, adopt: (batch: PositionBatch) => void) {
    this.#inherited = inherited
    this.#adopt = (batch) => {
      adopt(batch)
      this.loadedIndex = batch.indexes.at(-1) ?? this.loadedIndex
    }
  }

  get size(): number {
    return this.#inherited.size + this.#published.table.size
  }
  get bytes(): number {
    return this.#inherited.bytes + this.#published.table.bytes
  }

  push(index: number, position: number, meta: number, priority: number, deadlineMs: number): void {
    this.#published.add(index, position, meta, priority, deadlineMs)
    this.#publishedOrder.push(index)
  }

  find(index: number): boolean {
    const isInherited = this.#inherited.find(index)
    const place = isInherited ? this.#inherited : this.#published.table
    if (!isInherited && !place.find(index)) return false
    this.takenPosition = place.takenPosition
    this.takenMeta = (place.takenMeta | (isInherited ? MESSAGE_REDELIVERED : 0)) >>> 0
    return true
  }

  runs(): IndexRuns {
    return this.#inherited.runs().with(IndexRuns.gather((take) => this.#published.table.forEachRun(take)))
  }

  /** Loads at most `max` messages into `ready`, and returns their number. */
  load(max: number, ready: ReadyOrder): number {
    const published = this.#published
    let count = this.#inherited.pass(max, this.#adopt)
    for (; count < max && this.#publishedOrder.size > 0; count += 1) {
      this.loadedIndex = this.#publishedOrder.shift()
      published.take(this.loadedIndex)
      const { takenPosition, takenMeta } = published.table
      ready.push(this.loadedIndex, takenPosition, takenMeta, published.takenPriority, published.takenDeadlineMs)
    }
    return count
  }
}
