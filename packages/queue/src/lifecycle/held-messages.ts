/** All messages of a queue, wherever they are in it: for its mirrors, its log and whoever looks into it. */
import type { LogIndex, Position } from '@warren/kernel'
import { MESSAGE_REDELIVERED } from '../messages/message-meta.ts'
import type { MessageContents, MessageTable } from '../messages/message-table.ts'
import {
  type LoggedSums,
  type MessageCursor,
  mergeMessages,
  mergeRuns,
  nearest,
  TableCursor,
} from '../order/message-cursor.ts'
import { NO_DEADLINE } from '../order/message-ring.ts'
import type { ReadyOrder } from '../order/ready-order.ts'
import type { Endings } from './endings.ts'
import type { RestingMessages } from './resting-messages.ts'
import type { ReturnableMessages } from './returnable-messages.ts'

/** `unacked`: handed out; `leaving`: it has ended, and its dead letter is under way; `delayed`: it came back, and rests. */
type HeldState = 'ready' | 'unacked' | 'leaving' | 'delayed'
const OTHER_STATES = ['unacked', 'leaving', 'delayed'] as const satisfies readonly HeldState[]

const SOUGHT_AT_ONCE = 4096

/** What a queue knows of one message, for who looks at it. */
export interface HeldMessage {
  readonly state: HeldState
  readonly position: Position
  /** As it was, or will be, handed out. */
  readonly isRedelivered: boolean
  /** Infinity for one that does not expire, or not while somebody has it. */
  readonly deadlineMs: number
  /** When it is ready again; Infinity for one that does not rest. */
  readonly restsUntilMs: number
}

export class HeldMessages {
  /** Those that wait for a consumer. */
  ready: ReadyOrder
  /** Those that were handed out, those that are leaving, and those that rest, if any ever have. */
  readonly #others: MessageTable[]
  readonly #leaving: MessageTable
  #resting: RestingMessages | undefined = undefined
  /** Of the message that `find` found. */
  foundPosition = 0 as Position
  foundMeta = 0

  constructor(ready: ReadyOrder, unacked: ReturnableMessages, endings: Endings) {
    this.ready = ready
    this.#leaving = endings.table
    this.#others = [unacked.table, this.#leaving]
  }

  /** From now on messages may rest. */
  include(resting: RestingMessages, table: MessageTable): void {
    this.#resting = resting
    this.#others.push(table)
  }

  /** O(log n). */
  has(index: LogIndex): boolean {
    return this.#others.some((table) => table.has(index)) || this.ready.has(index)
  }

  /** Where a message lies, in the `found` fields; false for one that is not here. What was handed out counts as redelivered. O(log n). */
  find(index: LogIndex): boolean {
    const place = this.#others.find((table) => table.find(index))
    if (place === undefined && !this.ready.find(index)) return false
    const { takenPosition, takenMeta } = place ?? this.ready
    this.foundPosition = takenPosition as Position
    this.foundMeta = (takenMeta | (place === undefined ? 0 : MESSAGE_REDELIVERED)) >>> 0
    return true
  }

  /** Takes out one that is ready or leaving; its facts are in the `found` fields. False for others. */
  takeOut(index: LogIndex): boolean {
    const isReady = this.ready.pull(index)
    if (!isReady && !this.#leaving.take(index)) return false
    const { takenPosition, takenMeta } = isReady ? this.ready : this.#leaving
    this.foundPosition = takenPosition as Position
    this.foundMeta = takenMeta
    return true
  }

  /** Undefined for one that is not here. O(log n). */
  peek(index: LogIndex): HeldMessage | undefined {
    const place = this.#others.findIndex((table) => table.find(index))
    const found = this.#others[place] ?? this.ready
    if (found === this.ready && !this.ready.find(index)) return undefined
    return {
      state: OTHER_STATES[place] ?? 'ready',
      position: found.takenPosition as Position,
      isRedelivered: (found.takenMeta & MESSAGE_REDELIVERED) !== 0,
      deadlineMs: place < 0 ? this.ready.takenDeadlineMs : NO_DEADLINE,
      restsUntilMs: this.#resting?.untilMs(index) ?? NO_DEADLINE,
    }
  }

  /** At most `max` of the indexes from `from` on, that one included: upwards, or downwards with `isBackwards`. For slow paths. */
  near(from: number, isBackwards: boolean, max: number): readonly LogIndex[] {
    const places = [this.ready, ...this.#others].map((place) => place.near(from, isBackwards, max))
    return nearest(places, isBackwards, max) as LogIndex[]
  }

  /** Of those that lie at these positions: from the oldest message on, until all are found. O(n log n) at worst. */
  indexesAt(positions: ReadonlySet<number>): readonly LogIndex[] {
    const found: LogIndex[] = []
    let from = 0
    while (found.length < positions.size) {
      const indexes = this.near(from, false, SOUGHT_AT_ONCE)
      for (const index of indexes) if (this.find(index) && positions.has(this.foundPosition)) found.push(index)
      const last = indexes.at(-1)
      if (last === undefined) break
      from = last + 1
    }
    return found
  }

  /** Where the oldest of those lies that wait for a consumer; undefined when there is none. */
  firstReady(): Position | undefined {
    return this.ready.size === 0 ? undefined : (this.ready.firstPosition as Position)
  }

  /** Of the message that goes out next. There must be one. */
  get nextPosition(): Position {
    return this.ready.nextPosition as Position
  }

  /** There must be one that is ready. */
  isNextPagedOut(contents: MessageContents): boolean {
    const position = this.nextPosition
    return position >= 0 && !contents.isHere(position)
  }

  /** As `ReadyOrder.positionAhead`. */
  positionAhead(places: number): Position | undefined {
    return this.ready.positionAhead(places) as Position | undefined
  }

  /** Undefined when there is none. O(m log m) with m that were handed out. */
  first(): LogIndex | undefined {
    const first = Math.min(...this.#cursors().map(({ index }) => index))
    return first === Number.POSITIVE_INFINITY ? undefined : (first as LogIndex)
  }

  /** The queue is closed: takes everything out, what is leaving only if that is wished. True when more than `readyMax` were ready, and some are left. O(n). */
  clear(isLeavingToo: boolean, readyMax: number, take: (index: LogIndex, position: Position) => void): boolean {
    const ready = this.ready
    for (let left = Math.min(ready.size, readyMax); left > 0; left -= 1) {
      ready.take()
      take(ready.takenIndex as LogIndex, ready.takenPosition as Position)
    }
    for (const table of this.#others) {
      if (table === this.#leaving && !isLeavingToo) continue
      for (const index of table.sortedIndexes()) {
        table.take(index)
        take(index as LogIndex, table.takenPosition as Position)
      }
    }
    return ready.size > 0
  }

  /** Ascending, with what `find` tells of each. `take` must leave the queue as it is. O(n + m log m), m as above. */
  tellAll(take: (index: LogIndex, position: Position, meta: number) => void): void {
    mergeMessages(this.#cursors(), (index, position, meta) => take(index as LogIndex, position as Position, meta))
  }

  /** Their indexes as `mergeRuns` tells them. Of a backlog without gaps that costs next to nothing. */
  tellRuns(take: (first: number, count: number) => void): void {
    mergeRuns(this.#cursors(), take)
  }

  /** What the log holds for the queue: not counted on the way. O(n) at first; then what waits in the middle of a backlog is known. */
  inLog(): Readonly<LoggedSums> {
    const sums = { messages: 0, bytes: 0 }
    for (const cursor of this.#cursors()) cursor.countLogged(sums)
    return sums
  }

  #cursors(): readonly MessageCursor[] {
    return [...this.ready.cursors(), ...this.#others.map((table) => new TableCursor(table, MESSAGE_REDELIVERED))]
  }
}
