/** The order that a queue asks for, when it is made and when it is changed in place. */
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
  /** Priorities of messages (unless it has groups) and of single active consumers count as in a quorum queue. */
  readonly isQuorum?: boolean
  /** Undefined for a queue without priorities. */
  readonly priorityMax?: number | undefined
  /** Of a queue whose groups are each at one consumer at a time; then it has no priorities. */
  readonly groupOf?: GroupOf | undefined
}

/** The priority of the message that lies there: what its publisher said. */
export type PriorityOf = (position: number) => number

interface ChosenOrder {
  readonly ready: ReadyOrder
  /** `ready` itself, if it has groups. */
  readonly groups: GroupOrder | undefined
  readonly levels: number
}

export function chooseOrder({ groupOf, priorityMax, isQuorum }: OrderOptions, contents: MessageContents): ChosenOrder {
  const groups = groupOf === undefined ? undefined : new GroupOrder(groupOf, contents)
  const byPriority = priorityMax === undefined ? undefined : new PriorityOrder(priorityMax)
  const ready = groups ?? byPriority ?? (isQuorum === true ? new QuorumOrder() : new ArrivalOrder())
  return { ready, groups, levels: (priorityMax ?? 0) + 1 }
}

/** Gives all that `from` has to `to`, which is empty. `from` is not to be used any more. O(1) where neither has priorities, as a rule; else O(n), and log n more with deadlines. */
export function passOn(from: ReadyOrder, to: ReadyOrder, priorityOf: PriorityOf): void {
  if (from instanceof ArrivalOrder && to instanceof ArrivalOrder && to.takeOver(from)) return
  const hasDeadlines = from.nextDeadlineMs !== NO_DEADLINE
  mergeMessages(from.cursors(), (index, position, meta) => {
    const deadlineMs = hasDeadlines && from.find(index) ? from.takenDeadlineMs : NO_DEADLINE
    to.push(index, position, meta, priorityOf(position), deadlineMs)
  })
}
