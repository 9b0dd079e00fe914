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
  /** The message that `take` found. */
  takenPriority = 0
  takenDeadlineMs = NO_DEADLINE

  add(index: number, position: number, meta: number, priority: number, deadlineMs: number): void {
    this.table.set(index, position, meta)
    if (deadlineMs !== NO_DEADLINE || priority > 0) this.#facts.set(index, deadlineMs, priority)
  }

  /** Returns false for an unknown index. Position and meta are in the `taken` fields of `table`. */
  take(index: number): boolean {
    if (!this.table.take(index)) return false
    const hasFacts = this.#facts.size > 0 && this.#facts.take(index)
    this.takenPriority = hasFacts ? this.#facts.takenMeta : 0
    this.takenDeadlineMs = hasFacts ? this.#facts.takenPosition : NO_DEADLINE
    return true
  }

  /**
   * Recomputes the priorities after the queue's order changed. Each message blocks its group until it is settled or
   * requeued. O(n log n).
   */
  reorder(priorityOf: PriorityOf, groups: GroupOrder | undefined): void {
    for (const index of this.table.sortedIndexes()) {
      this.take(index)
      const { takenPosition: position, takenMeta: meta } = this.table
      this.add(index, position, meta, priorityOf(position), this.takenDeadlineMs)
      groups?.markOut(index, position)
    }
  }
}
