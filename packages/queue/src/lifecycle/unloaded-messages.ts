/**
 * The ready messages that have yet to enter the order of a queue that has just been opened or reordered: those that it
 * inherited, followed by those that were published since. The host loads them in slices, and does not pump until all
 * are loaded.
 *
 * UNLOADED-1 Messages are loaded in index order, so a new message never overtakes an inherited one.
 * UNLOADED-2 An unloaded message counts as held and as ready. An operation that reads messages first loads up to them.
 * UNLOADED-3 A message that is about to leave the order is loaded alone. It enters the order as a requeued message does.
 */
import { NumberRing, type PositionBatch } from '@warren/kernel'
import { mergeFeeds } from '../messages/merged-feeds.ts'
import { MessageFeed, part } from '../messages/message-feed.ts'
import { MESSAGE_REDELIVERED } from '../messages/message-meta.ts'
import { TableSource } from '../messages/table-source.ts'
import { IndexRuns } from '../mirror/index-runs.ts'
import { type LoggedSums, TableCursor } from '../order/message-cursor.ts'
import type { PriorityOf } from '../order/order-choice.ts'
import { OrderSource } from '../order/order-source.ts'
import type { ReadyOrder } from '../order/ready-order.ts'
import { ReturnableMessages } from './returnable-messages.ts'

export class UnloadedMessages {
  #inherited: MessageFeed
  #adopt: (batch: PositionBatch) => void
  readonly #published = new ReturnableMessages()
  readonly #publishedOrder = new NumberRing()
  /** All messages up to this index have been loaded. */
  loadedIndex = 0
  /** True while `adopt` is called for a message that is loaded alone (UNLOADED-3). */
  isLoadingAlone = false
  /** The message that `find` found. An inherited message counts as redelivered until it is loaded. */
  takenPosition = 0
  takenMeta = 0

  /** `adopt` adds a batch of inherited messages to the order. */
  constructor(inherited: MessageFeed, adopt: (batch: PositionBatch) => void) {
    this.#inherited = inherited
    this.#adopt = adopt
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
    const source = isInherited ? this.#inherited : this.#published.table
    if (!isInherited && !source.find(index)) return false
    this.takenPosition = source.takenPosition
    this.takenMeta = (source.takenMeta | (isInherited ? MESSAGE_REDELIVERED : 0)) >>> 0
    return true
  }

  runs(): IndexRuns {
    return this.#inherited.runs().with(IndexRuns.gather((take) => this.#published.table.forEachRun(take)))
  }

  /** Adds the logged messages to `sums`. Returns false, without effect, if they must be loaded to be counted. */
  countLogged(sums: LoggedSums): boolean {
    const inherited = this.#inherited
    if (!inherited.isAllLogged) return false
    sums.messages += inherited.size
    sums.bytes += inherited.bytes
    new TableCursor(this.#published.table).countLogged(sums)
    return true
  }

  /** Loads at most `max` messages into `ready`, and returns their number. */
  load(max: number, ready: ReadyOrder): number {
    const published = this.#published
    let count = this.#inherited.pass(max, (batch) => {
      this.#adopt(batch)
      this.loadedIndex = batch.indexes.at(-1) ?? this.loadedIndex
    })
    while (count < max && this.#publishedOrder.size > 0) {
      this.loadedIndex = this.#publishedOrder.shift()
      if (!published.take(this.loadedIndex)) continue // It was loaded alone.
      count += 1
      const { takenPosition, takenMeta } = published.table
      ready.push(this.loadedIndex, takenPosition, takenMeta, published.takenPriority, published.takenDeadlineMs)
    }
    return count
  }

  /** Loads this message into `ready`, if it is unloaded. The caller must take it out at once (UNLOADED-3). */
  loadAlone(index: number, ready: ReadyOrder): void {
    const [inherited, published] = [this.#inherited, this.#published]
    if (published.take(index)) {
      const { takenPosition, takenMeta } = published.table
      ready.giveBack(index, takenPosition, takenMeta, published.takenPriority, published.takenDeadlineMs)
    } else if (inherited.remove(index)) {
      this.isLoadingAlone = true
      this.#adopt({
        indexes: Float64Array.of(index),
        positions: Float64Array.of(inherited.takenPosition),
        metas: Uint32Array.of(inherited.takenMeta),
      })
      this.isLoadingAlone = false
    }
  }

  /**
   * Makes the messages of the order `former` unloaded again, because the queue has a new order. `adoptFormer` adds a
   * batch of them to that order.
   */
  takeBack(former: ReadyOrder, adoptFormer: (batch: PositionBatch) => void): void {
    // UNLOADED-1. A published message that was loaded alone and requeued still has its entry in `#publishedOrder`.
    const early = this.#publishedOrder.size === 0 ? [] : former.near(this.#publishedOrder.at(0), false, former.size)
    for (const index of early) {
      former.pull(index)
      this.#published.add(index, former.takenPosition, former.takenMeta, 0, former.takenDeadlineMs)
    }

    const adoptInherited = this.#adopt
    this.#inherited = mergeFeeds([new MessageFeed(new OrderSource(former)), this.#inherited])
    this.loadedIndex = 0
    this.#adopt = (batch) => {
      const isFormerAt = (slot: number): boolean => former.has(batch.indexes[slot] as number) // slot < length.
      for (let from = 0, to = 0; from < batch.indexes.length; from = to) {
        const isFormer = isFormerAt(from)
        while (to < batch.indexes.length && isFormerAt(to) === isFormer) to += 1
        const adopt = isFormer ? adoptFormer : adoptInherited
        adopt(part(batch, from, to))
      }
    }
  }

  /** See `ReturnableMessages.reorder`. */
  reorderPublished(priorityOf: PriorityOf, lastIndex: number): void {
    this.#published.reorder(priorityOf, lastIndex)
  }

  /** Gives up all messages in O(1). This object must not be used afterwards. */
  takeAll(): readonly MessageFeed[] {
    return [this.#inherited, new MessageFeed(new TableSource(this.#published.table, 0))]
  }
}
