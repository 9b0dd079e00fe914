/** A view of all messages of a queue, in every state, for replication, the log and message browsing. */
import type { LogIndex, Position, PositionBatch } from '@warren/kernel'
import { mergeFeeds } from '../messages/merged-feeds.ts'
import { MessageFeed } from '../messages/message-feed.ts'
import { MESSAGE_REDELIVERED } from '../messages/message-meta.ts'
import type { MessageContents, MessageTable } from '../messages/message-table.ts'
import { TableSource } from '../messages/table-source.ts'
import { IndexRuns } from '../mirror/index-runs.ts'
import {
  type LoggedSums,
  type MessageCursor,
  mergeMessages,
  mergeRuns,
  nearest,
  TableCursor,
} from '../order/message-cursor.ts'
import { NO_DEADLINE } from '../order/message-ring.ts'
import { OrderSource } from '../order/order-source.ts'
import type { ReadyOrder } from '../order/ready-order.ts'
import type { Endings } from './endings.ts'
import type { ReturnableMessages } from './returnable-messages.ts'
import { UnloadedMessages } from './unloaded-messages.ts'

/** `leaving`: ended and being dead-lettered. `delayed`: requeued and waiting for its retry delay. */
type StoredState = 'ready' | 'unacked' | 'leaving' | 'delayed'
const OTHER_STATES = ['unacked', 'leaving', 'delayed'] as const satisfies readonly StoredState[]

const SCAN_BATCH_SIZE = 4096
/** The messages that are loaded at a time in search of one. */
const LOAD_AHEAD = 64

export interface StoredMessage {
  readonly state: StoredState
  readonly position: Position
  /** The flag with which the message was delivered, or will be. */
  readonly isRedelivered: boolean
  /** Infinity if the message has no TTL or is not ready. */
  readonly deadlineMs: number
  /** The end of the retry delay. Infinity if the message is not delayed. */
  readonly delayedUntilMs: number
}

/** The part of `DelayedMessages` that the view uses. */
interface RetryDelays {
  untilMs(index: LogIndex): number | undefined
  emptied(): void
}

export class StoredMessages {
  ready: ReadyOrder
  /** Undefined once all ready messages are in `ready`. */
  unloaded: UnloadedMessages | undefined = undefined
  /** The tables of the states in `OTHER_STATES`, in that order. The last is added when the first message is delayed. */
  readonly #others: MessageTable[]
  readonly #leaving: MessageTable
  #delayed: RetryDelays | undefined = undefined
  /** The message that `find` or `takeOut` found. */
  foundPosition = 0 as Position
  foundMeta = 0

  constructor(ready: ReadyOrder, unacked: ReturnableMessages, endings: Endings) {
    this.ready = ready
    this.#leaving = endings.table
    this.#others = [unacked.table, this.#leaving]
  }

  /** Adds the delayed messages to the view. */
  include(delayed: RetryDelays, table: MessageTable): void {
    this.#delayed = delayed
    this.#others.push(table)
  }

  /** Loads at most `max` unloaded messages, and returns their number. */
  load(max = Number.POSITIVE_INFINITY): number {
    const count = this.unloaded?.load(max, this.ready) ?? 0
    if (this.unloaded?.size === 0) this.unloaded = undefined
    return count
  }

  /** Makes the messages of `ready` unloaded. The caller must replace `ready` by the order to which `adoptAll` adds. */
  unload(adoptAll: (batch: PositionBatch) => void): void {
    const { ready, unloaded } = this
    if (unloaded !== undefined) unloaded.takeBack(ready, adoptAll)
    else if (ready.size > 0) this.unloaded = new UnloadedMessages(new MessageFeed(new OrderSource(ready)), adoptAll)
  }

  /** Takes a ready message out of the order, loaded or not, and sets the order's `taken` fields. */
  pullReady(index: number): boolean {
    this.unloaded?.loadAlone(index, this.ready)
    return this.ready.pull(index)
  }

  /** O(log n). */
  has(index: LogIndex): boolean {
    return (
      this.#others.some((table) => table.has(index)) || this.ready.has(index) || this.unloaded?.find(index) === true
    )
  }

  /**
   * Sets the `found` fields, or returns false for an unknown index. A message that is not ready counts as redelivered.
   * O(log n).
   */
  find(index: LogIndex): boolean {
    const other = this.#others.find((table) => table.find(index))
    const ready = this.unloaded?.find(index) ? this.unloaded : this.ready
    if (other === undefined && !ready.find(index)) return false
    const { takenPosition, takenMeta } = other ?? ready
    this.foundPosition = takenPosition as Position
    this.foundMeta = (takenMeta | (other === undefined ? 0 : MESSAGE_REDELIVERED)) >>> 0
    return true
  }

  /** Removes a ready or leaving message and sets the `found` fields. Returns false for any other message. */
  takeOut(index: LogIndex): boolean {
    const isReady = this.pullReady(index)
    if (!isReady && !this.#leaving.take(index)) return false
    const { takenPosition, takenMeta } = isReady ? this.ready : this.#leaving
    this.foundPosition = takenPosition as Position
    this.foundMeta = takenMeta
    return true
  }

  /** Returns undefined for an unknown index. O(log n). */
  peek(index: LogIndex): StoredMessage | undefined {
    if (this.unloaded?.find(index)) this.#loadUpTo(index)
    const slot = this.#others.findIndex((table) => table.find(index))
    const found = this.#others[slot] ?? this.ready
    if (found === this.ready && !this.ready.find(index)) return undefined
    return {
      state: OTHER_STATES[slot] ?? 'ready',
      position: found.takenPosition as Position,
      isRedelivered: (found.takenMeta & MESSAGE_REDELIVERED) !== 0,
      deadlineMs: slot < 0 ? this.ready.takenDeadlineMs : NO_DEADLINE,
      delayedUntilMs: this.#delayed?.untilMs(index) ?? NO_DEADLINE,
    }
  }

  /**
   * Returns up to `max` indexes starting at `from`, inclusive: ascending, or descending with `isBackwards`. For slow
   * paths.
   */
  near(from: number, isBackwards: boolean, max: number): readonly LogIndex[] {
    this.#loadUpTo(from)
    if (!isBackwards) this.load(max)
    const indexLists = [this.ready, ...this.#others].map((holder) => holder.near(from, isBackwards, max))
    return nearest(indexLists, isBackwards, max) as LogIndex[]
  }

  /** As `near` in ascending order, for the ready and delayed messages only. */
  waitingFrom(from: number, max: number): readonly LogIndex[] {
    this.#loadUpTo(from)
    this.load(max)
    const delayed = this.#others[OTHER_STATES.indexOf('delayed')]?.near(from, false, max) ?? []
    return nearest([this.ready.near(from, false, max), delayed], false, max) as LogIndex[]
  }

  /** As `near`, for the unacknowledged messages only. */
  unackedNear(from: number, isBackwards: boolean, max: number): readonly number[] {
    return this.#others[OTHER_STATES.indexOf('unacked')]?.near(from, isBackwards, max) ?? []
  }

  /** Returns the indexes of the messages at these positions. Scans from the oldest message, O(n log n) at worst. */
  indexesAt(positions: ReadonlySet<number>): readonly LogIndex[] {
    const found: LogIndex[] = []
    let from = 0
    while (found.length < positions.size) {
      const indexes = this.near(from, false, SCAN_BATCH_SIZE)
      for (const index of indexes) if (this.find(index) && positions.has(this.foundPosition)) found.push(index)
      const last = indexes.at(-1)
      if (last === undefined) break
      from = last + 1
    }
    return found
  }

  /** Returns the position of the oldest ready message, if any. */
  firstReady(): Position | undefined {
    return this.ready.size === 0 ? undefined : (this.ready.firstPosition as Position)
  }

  /** The position of the next message to deliver. Requires a ready message. */
  get nextPosition(): Position {
    return this.ready.nextPosition as Position
  }

  /** Requires a ready message. */
  isNextPagedOut(contents: MessageContents): boolean {
    const position = this.nextPosition
    return position >= 0 && !contents.isInMemory(position)
  }

  /** See `ReadyOrder.positionAhead`. */
  positionAhead(offset: number): Position | undefined {
    return this.ready.positionAhead(offset) as Position | undefined
  }

  /** Returns the lowest index in the queue, if any. O(m log m) for m messages that are not ready. */
  first(): LogIndex | undefined {
    this.load(1) // UNLOADED-1: the other unloaded messages have higher indexes.
    const first = Math.min(...this.#cursors().map(({ index }) => index))
    return first === Number.POSITIVE_INFINITY ? undefined : (first as LogIndex)
  }

  /**
   * Takes all messages out of a closed queue in O(1), with the meta of `find` unless they are unloaded. The caller must
   * replace `ready`.
   */
  takeAll(): MessageFeed {
    const unloaded = this.unloaded?.takeAll() ?? []
    this.unloaded = undefined
    const others = this.#others.map((table) => new MessageFeed(new TableSource(table, MESSAGE_REDELIVERED)))
    this.#delayed?.emptied()
    return mergeFeeds([new MessageFeed(new OrderSource(this.ready)), ...unloaded, ...others])
  }

  /**
   * Empties a closed queue, except for its leaving messages. Removes at most `readyMax` ready messages
   * and returns true if some remain. O(n).
   */
  clear(readyMax: number, take: (index: LogIndex, position: Position) => void): boolean {
    const ready = this.ready
    this.load(readyMax)
    for (let left = Math.min(ready.size, readyMax); left > 0; left -= 1) {
      ready.take()
      take(ready.takenIndex as LogIndex, ready.takenPosition as Position)
    }
    for (const table of this.#others) {
      if (table === this.#leaving) continue
      for (const index of table.sortedIndexes()) {
        table.take(index)
        take(index as LogIndex, table.takenPosition as Position)
      }
    }
    return ready.size > 0 || this.unloaded !== undefined
  }

  /**
   * Visits all messages in index order, with the same meta as `find`. `take` must not modify the queue. O(n + m log m)
   * for m messages that are not ready.
   */
  forEachMessage(take: (index: LogIndex, position: Position, meta: number) => void): void {
    this.load()
    mergeMessages(this.#cursors(), (index, position, meta) => take(index as LogIndex, position as Position, meta))
  }

  /**
   * Visits the messages that are not ready or were requeued. Returns false, without a visit, if there are more than
   * `max`.
   */
  forEachDelivered(max: number, take: (index: LogIndex) => void): boolean {
    const { ready } = this
    if (this.#others.reduce((sum, table) => sum + table.size, ready.size - ready.freshCount) > max) return false
    for (const cursor of this.#cursors()) {
      if (!(cursor instanceof TableCursor)) continue
      for (; cursor.index !== Number.POSITIVE_INFINITY; cursor.advance()) take(cursor.index as LogIndex)
    }
    return true
  }

  /** Returns all indexes. A backlog without gaps costs one step per ring. */
  runs(): IndexRuns {
    let loaded = IndexRuns.gather((take) => mergeRuns(this.ready.cursors(), take))
    for (const table of this.#others)
      if (table.size > 0) loaded = loaded.with(IndexRuns.gather((take) => table.forEachRun(take)))
    return this.unloaded === undefined ? loaded : loaded.with(this.unloaded.runs())
  }

  /**
   * Counts the logged messages and their bytes on demand. The rings in the middle of a backlog have their sums, and so
   * have unloaded messages that are all logged.
   */
  inLog(): Readonly<LoggedSums> {
    const sums = { messages: 0, bytes: 0 }
    if (this.unloaded?.countLogged(sums) === false) this.load()
    for (const cursor of this.#cursors()) cursor.countLogged(sums)
    return sums
  }

  #loadUpTo(index: number): void {
    while (this.unloaded !== undefined && this.unloaded.loadedIndex < index) this.load(LOAD_AHEAD)
  }

  #cursors(): readonly MessageCursor[] {
    const others = this.#others.filter((table) => table.size > 0)
    return [...this.ready.cursors(), ...others.map((table) => new TableCursor(table, MESSAGE_REDELIVERED))]
  }
}
