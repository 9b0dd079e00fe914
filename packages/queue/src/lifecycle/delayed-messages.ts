/**
 * Requeued messages that wait for their retry delay. They block only later messages of their own group. When the delay
 * ends, a message becomes ready at its original position, or at the back (RETURNS-3). A message whose TTL ends earlier
 * expires on time.
 */
import type { LogIndex } from '@warren/kernel'
import { MESSAGE_REDELIVERED } from '../messages/message-meta.ts'
import type { GroupOrder } from '../order/group-order.ts'
import type { PriorityOf } from '../order/order-choice.ts'
import type { ReadyOrder } from '../order/ready-order.ts'
import { BackOfQueue } from '../requeues/back-of-queue.ts'
import { DueTimes } from './due-times.ts'
import type { Ending, Endings } from './endings.ts'
import { ReturnableMessages } from './returnable-messages.ts'
import type { Returns } from './returns.ts'
import type { StoredMessages } from './stored-messages.ts'

/** Bounds the work of one `wake` call. */
const WAKES_MAX = 4096

interface Dependencies {
  readonly ready: ReadyOrder
  readonly endings: Endings
  readonly stored: StoredMessages
  readonly groups: GroupOrder | undefined
  readonly returns: Returns
}

/** Allocated when the first message is delayed. */
class DelayTables {
  readonly messages = new ReturnableMessages()
  /** The end of each message's delay, or its expiry if that is earlier. */
  readonly times = new DueTimes()
}

export class DelayedMessages {
  #dependencies: Dependencies
  #tables: DelayTables | undefined = undefined
  /** True if the queue has no retry delay configured. Messages that are still delayed are then due at once. */
  isOver = false
  /** The number of messages, earliest first, whose delay `endRetryDelays` has cut short. */
  #endedCount = 0

  constructor(dependencies: Dependencies) {
    this.#dependencies = dependencies
  }

  get size(): number {
    return this.#tables === undefined ? 0 : this.#tables.messages.table.size
  }
  /** The total body bytes. */
  get bytes(): number {
    return this.#tables === undefined ? 0 : this.#tables.messages.table.bytes
  }
  /** The time at which `wake` must run next, or Infinity. */
  get nextMs(): number {
    if (this.#tables === undefined) return Number.POSITIVE_INFINITY
    return (this.isOver || this.#endedCount > 0) && this.size > 0 ? 0 : this.#tables.times.nextMs
  }

  /** Returns the time at which the message becomes ready or expires, or Infinity if it is not delayed. */
  untilMs(index: LogIndex): number {
    return this.#tables?.times.timeOf(index) ?? Number.POSITIVE_INFINITY
  }

  /**
   * Delays the message that was just taken from `from`. `group` is used if the message's group has not been read yet.
   */
  add(index: number, from: ReturnableMessages, untilMs: number, group: number): void {
    if (this.#tables === undefined) {
      this.#tables = new DelayTables()
      this.#dependencies.stored.include(this, this.#tables.messages.table)
    }
    const { table, takenPriority, takenDeadlineMs } = from
    const meta = (table.takenMeta | MESSAGE_REDELIVERED) >>> 0
    this.#tables.messages.add(index, table.takenPosition, meta, takenPriority, takenDeadlineMs)
    this.#tables.times.set(index, Math.min(untilMs, takenDeadlineMs))
    this.#dependencies.groups?.markDelayed(index, group)
  }

  /** Ends the delay of all delayed messages and returns their number. `wake` then makes them ready. */
  endRetryDelays(): number {
    this.#dependencies.returns.unrecalled?.recallSlice(Number.POSITIVE_INFINITY)
    this.#endedCount = this.size
    return this.size
  }

  /** Sets the order to which messages return when their delay ends. */
  setOrder(ready: ReadyOrder, groups: GroupOrder | undefined): void {
    this.#dependencies = { ...this.#dependencies, ready, groups }
  }

  /** See `ReturnableMessages.reorder`. */
  reorder(groups: GroupOrder | undefined, priorityOf: PriorityOf, lastIndex: LogIndex): void {
    this.#tables?.messages.reorder(priorityOf, lastIndex)
    if (groups !== undefined) this.#tables?.messages.markOutIn(groups)
  }

  /** The table of the messages has been emptied, so no delay may end. */
  emptied(): void {
    this.#tables = undefined
  }

  /** Makes the due messages ready, or expires them. */
  wake(nowMs: number): void {
    for (let left = WAKES_MAX; left > 0; left -= 1) {
      const isEnded = this.#endedCount > 0
      const index = this.#tables?.times.takeDue(isEnded || this.isOver ? Number.POSITIVE_INFINITY : nowMs)
      if (index === undefined) {
        this.#endedCount = 0
        return
      }
      if (isEnded) {
        this.#endedCount -= 1
        this.#dependencies.returns.delayEndedEarly(index)
      }
      this.#end(index, nowMs, 'expired')
    }
  }

  /** Makes the message ready at once if it is delayed. Every operation that takes a message by its index begins here. */
  wakeOne(index: LogIndex): void {
    this.#dependencies.returns.unrecalled?.recall(index)
    if (this.#tables === undefined || !this.#tables.messages.table.has(index)) return
    this.#tables.times.delete(index)
    this.#end(index, Number.NEGATIVE_INFINITY, 'expired')
  }

  /** Makes the earliest delayed message ready, and returns its index. Returns undefined if no message is delayed. */
  wakeFirst(): number | undefined {
    const index = this.#tables?.times.takeDue(Number.POSITIVE_INFINITY)
    if (index !== undefined) this.#end(index, Number.NEGATIVE_INFINITY, 'expired')
    return index
  }

  /** Ends the earliest delayed message, for a purge or an overflow. Returns false if no message is delayed. */
  endFirst(ending: Ending): boolean {
    const index = this.#tables?.times.takeDue(Number.POSITIVE_INFINITY)
    if (index !== undefined) this.#end(index, Number.POSITIVE_INFINITY, ending)
    return index !== undefined
  }

  /** Ends the message if its deadline is at or before `nowMs`, and makes it ready otherwise. */
  #end(index: number, nowMs: number, ending: Ending): void {
    const { messages } = this.#tables as DelayTables // The message is delayed, so the tables exist.
    messages.take(index)
    const { takenDeadlineMs: deadlineMs, takenPriority: priority } = messages
    const { takenPosition: position, takenMeta: meta } = messages.table
    const { endings, ready, returns } = this.#dependencies
    if (deadlineMs <= nowMs) endings.end(index, position, meta, ending)
    else if (ready instanceof BackOfQueue && returns.belongsAtBack(index))
      ready.moveToBack(index, position, meta, deadlineMs)
    else ready.giveBack(index, position, meta, priority, deadlineMs)
  }
}
