/** Selects the delivery order of a queue, when it is created or changed in place. */
import type { MessageContents } from '../messages/message-table.ts'
import { ArrivalOrder } from './arrival-order.ts'
import { type GroupOf, GroupOrder } from './group-order.ts'
import { mergeMessages } from './message-cursor.ts'
import { NO_DEADLINE } from './message-ring.ts'
import { PriorityOrder } from './priority-order.ts'
import { QuorumOrder } from './quorum-order.ts'
import type { ReadyOrder } from './ready-order.ts'

export interface OrderOptions {
  readonly singleActiveConsumer: boolean
  /**
   * Applies a quorum queue's rules for message priorities (unless it has groups) and single active consumer priorities.
   */
  readonly isQuorum?: boolean
  /** Whether a message of the backlog may have a priority above `NORMAL_PRIORITY_MAX`. Only a reorder reads this. */
  readonly hasHighPriorities?: boolean
  /** Undefined for a queue without priorities. */
  readonly priorityMax?: number | undefined
  /** Set for a queue with message groups. Such a queue has no priorities. */
  readonly groupOf?: GroupOf | undefined
}

/** Returns the `priority` property of the message at this position. */
export type PriorityOf = (position: number) => number

interface ChosenOrder {
  readonly ready: ReadyOrder
  /** The same object as `ready` if the queue has groups. */
  readonly groups: GroupOrder | undefined
  readonly levels: number
}

export function chooseOrder({ groupOf, priorityMax, isQuorum }: OrderOptions, contents: MessageContents): ChosenOrder {
  const groups = groupOf === undefined ? undefined : new GroupOrder(groupOf, contents)
  const byPriority = priorityMax === undefined ? undefined : new PriorityOrder(priorityMax)
  const ready = groups ?? byPriority ?? (isQuorum === true ? new QuorumOrder() : new ArrivalOrder())
  return { ready, groups, levels: (priorityMax ?? 0) + 1 }
}

/**
 * Moves all messages of `from` to the empty `to`; `from` must not be used afterwards. Usually O(1) if neither has
 * priorities, and a quorum queue has none without `hasHighPriorities`. Otherwise O(n), or O(n log n) with deadlines.
 */
export function moveMessages(
  from: ReadyOrder,
  to: ReadyOrder,
  priorityOf: PriorityOf,
  hasHighPriorities: boolean,
): void {
  // A new message of high priority would otherwise overtake older ones of the same priority.
  const needsPriorities = hasHighPriorities && to instanceof QuorumOrder
  if (!needsPriorities && from instanceof ArrivalOrder && to instanceof ArrivalOrder && to.takeOver(from)) return
  const hasDeadlines = from.nextDeadlineMs !== NO_DEADLINE
  mergeMessages(from.cursors(), (index, position, meta) => {
    const deadlineMs = hasDeadlines && from.find(index) ? from.takenDeadlineMs : NO_DEADLINE
    to.push(index, position, meta, priorityOf(position), deadlineMs)
  })
}
