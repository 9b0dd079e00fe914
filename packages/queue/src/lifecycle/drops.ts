/**
 * Removes messages that no consumer has settled: on expiry, on overflow and on purge. Delayed messages count towards
 * the length limits and are dropped first, because they were at the head of the queue.
 */

import type { LogIndex } from '@warren/kernel'
import { MESSAGE_REDELIVERED } from '../messages/message-meta.ts'
import { MessageRing } from '../order/message-ring.ts'
import type { ReadyOrder } from '../order/ready-order.ts'
import type { DelayedMessages } from './delayed-messages.ts'
import type { Endings } from './endings.ts'
import type { QueueRules } from './queue-rules.ts'
import { ReturnableMessages } from './returnable-messages.ts'

/** Bounds the work of one call. The caller checks whether more must be dropped. */
const DROPS_MAX = 4096

export class Drops {
  readonly limits = new MaxLength()
  ready: ReadyOrder
  readonly #delayed: DelayedMessages
  readonly #endings: Endings

  constructor(ready: ReadyOrder, delayed: DelayedMessages, endings: Endings) {
    this.ready = ready
    this.#delayed = delayed
    this.#endings = endings
  }

  /** Hot path. */
  get isOverfull(): boolean {
    const count = this.ready.size + this.#delayed.size
    const bytes = this.ready.bytes + this.#delayed.bytes
    if (!this.limits.areExceededBy(count, bytes)) return false

    const { exempt } = this.#endings
    return exempt === undefined || this.limits.areExceededBy(count - exempt.count, bytes - exempt.bytes)
  }

  /** Ends the expired messages up to index `last`. Returns true if more may remain than one call handles. */
  expire(nowMs: number, last: number): boolean {
    const due = new MessageRing()
    this.ready.moveDue(nowMs, last, due)
    const isFull = due.isFull
    while (due.size > 0) {
      due.take()
      this.#endings.end(due.takenIndex, due.takenPosition, due.takenMeta, 'expired')
    }
    return isFull
  }

  /** Drops messages from the head until the queue is within its limits, at most `DROPS_MAX` of them. */
  dropFirst(): void {
    for (let left = DROPS_MAX; left > 0 && this.isOverfull; left -= 1) {
      if (this.#delayed.endFirst('overflow')) continue
      this.ready.take()
      this.#endTaken('overflow')
    }
  }

  /** See `QueueMachine.purge`. */
  purge(last: number, max: number): number {
    let count = 0
    while (count < max && this.#delayed.endFirst('purged')) count += 1
    for (; count < max && this.ready.takeUpTo(last); count += 1) this.#endTaken('purged')
    return count
  }

  /** Drops a message that is delayed, or ready and loaded. */
  purgeOne(index: LogIndex): void {
    this.#delayed.wakeOne(index)
    if (this.ready.pull(index)) this.#endTaken('purged')
  }

  /** See `QueueMachine.expireBacklog`. */
  expireBacklog(last: number, max: number): void {
    const { ready } = this
    this.#endings.revocable ??= new ReturnableMessages()
    const { revocable } = this.#endings

    for (let left = max; left > 0; left -= 1) {
      const delayedIndex = this.#delayed.wakeFirst()
      const isTaken = delayedIndex === undefined ? ready.takeUpTo(last) : ready.pull(delayedIndex)
      if (!isTaken) return
      revocable.add(ready.takenIndex, ready.takenPosition, ready.takenMeta, ready.takenPriority, ready.takenDeadlineMs)
      this.#endTaken('expired')
    }
  }

  /** See `QueueMachine.revokeExpiry`. */
  revokeExpiry(index: number): void {
    const { revocable, table, exempt } = this.#endings
    if (revocable === undefined || !revocable.table.has(index) || !table.has(index)) return

    revocable.take(index)
    table.take(index)
    const meta = (table.takenMeta | MESSAGE_REDELIVERED) >>> 0 // As `StoredMessages.find` has reported it meanwhile.
    exempt?.add(index, meta)
    this.ready.giveBack(index, table.takenPosition, meta, revocable.takenPriority, revocable.takenDeadlineMs)
  }

  #endTaken(ending: 'overflow' | 'purged' | 'expired'): void {
    const ready = this.ready
    this.#endings.end(ready.takenIndex, ready.takenPosition, ready.takenMeta, ending)
  }
}

const NONE = Number.POSITIVE_INFINITY

/** The `max-length` and `max-length-bytes` limits of a queue, with its overflow behaviour. */
export class MaxLength {
  /** The limits for `drop-head`. Infinity if the queue rejects publishes instead. */
  #dropAbove = NONE
  #dropAboveBytes = NONE

  applyRules({ messagesMax, bytesMax, isRefusing }: QueueRules): void {
    this.#dropAbove = isRefusing ? NONE : messagesMax
    this.#dropAboveBytes = isRefusing ? NONE : bytesMax
  }

  /** Hot path. True if messages must be dropped from the head. */
  areExceededBy(messages: number, bytes: number): boolean {
    return messages > this.#dropAbove || bytes > this.#dropAboveBytes
  }
}
