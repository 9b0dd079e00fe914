/** Unacked or delayed messages, with the priority and deadline that they need to become ready again. */
import { PositionTable } from '@warren/kernel'
import { MessageTable } from '../messages/message-table.ts'
import type { GroupOrder } from '../order/group-order.ts'
import { NO_DEADLINE } from '../order/message-ring.ts'
import type { PriorityOf } from '../order/order-choice.ts'

export class ReturnableMessages {
  readonly table = new MessageTable()
  /** Deadline and priority, only for messages that have either. Empty in a plain queue. */
  readonly #facts = new PositionTable()
  /** The priorities in `#facts` up to this index are those of an earlier order. */
  #reorderedUpTo = 0
  #priorityOf: PriorityOf | undefined = undefined
  /** The message that `take` found. Its position is set only if its priority is that of an earlier order. */
  #isTakenOutdated = false
  #takenPosition = 0
  #takenPriority = 0
  takenDeadlineMs = NO_DEADLINE

  /** After a reorder this reads the message's head, which an acknowledgement does not need. */
  get takenPriority(): number {
    return this.#isTakenOutdated ? (this.#priorityOf?.(this.#takenPosition) ?? 0) : this.#takenPriority
  }

  add(index: number, position: number, meta: number, priority: number, deadlineMs: number): void {
    this.table.set(index, position, meta)
    // The table holds no negative number. A message has such a deadline if it expired before this process started.
    if (deadlineMs !== NO_DEADLINE || priority > 0) this.#facts.set(index, Math.max(0, deadlineMs), priority)
  }

  /** Returns false for an unknown index. Position and meta are in the `taken` fields of `table`. */
  take(index: number): boolean {
    if (!this.table.take(index)) return false
    const hasFacts = this.#facts.size > 0 && this.#facts.take(index)
    this.#takenPriority = hasFacts ? this.#facts.takenMeta : 0
    this.takenDeadlineMs = hasFacts ? this.#facts.takenPosition : NO_DEADLINE
    this.#isTakenOutdated = index <= this.#reorderedUpTo
    if (this.#isTakenOutdated) this.#takenPosition = this.table.takenPosition
    return true
  }

  /** The queue's order has changed. O(1): `takenPriority` is read again for the messages up to `lastIndex`. */
  reorder(priorityOf: PriorityOf, lastIndex: number): void {
    this.#priorityOf = priorityOf
    this.#reorderedUpTo = this.table.size === 0 ? 0 : lastIndex
  }

  /** The queue has new groups. Each message blocks its group until it is settled or requeued. O(n). */
  markOutIn(groups: GroupOrder): void {
    this.table.forEach((index, position) => {
      groups.markOut(index, position)
    })
  }
}
