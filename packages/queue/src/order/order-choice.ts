/** Selects the delivery order of a queue, when it is created or changed in place. */
import type { LogIndex, Position, PositionBatch } from '@warren/kernel'
import type { MessageContents } from '../messages/message-table.ts'
import { STRICT_PRIORITY_MAX } from '../messages/priority-levels.ts'
import { ArrivalOrder } from './arrival-order.ts'
import { type GroupOf, GroupOrder } from './group-order.ts'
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
  /** For a quorum queue without groups: 32 strict priorities instead of two with a share of the deliveries each. */
  readonly hasStrictPriorities?: boolean
  /** Whether a message of the backlog may have a priority above `NORMAL_PRIORITY_MAX`. Only a reorder reads this. */
  readonly hasHighPriorities?: boolean
  /** Undefined for a queue without priorities. */
  readonly priorityMax?: number | undefined
  /** Set for a queue with message groups. Such a queue has no priorities. */
  readonly groupOf?: GroupOf | undefined
  /** A group stays with its consumer even while it has no unacked message (ORDER-5). */
  readonly hasStickyGroups?: boolean
}

/** Returns the `priorityLevel` of the message at this position. */
export type PriorityOf = (position: number) => number

interface ChosenOrder {
  readonly ready: ReadyOrder
  /** The same object as `ready` if the queue has groups. */
  readonly groups: GroupOrder | undefined
  readonly levels: number
}

export function chooseOrder(options: OrderOptions, contents: MessageContents): ChosenOrder {
  const { groupOf, isQuorum } = options
  const priorityMax = priorityMaxOf(options)
  // A single active consumer can become inactive without being removed, and gets all groups anyway.
  const isSticky = options.hasStickyGroups === true && !options.singleActiveConsumer
  const groups = groupOf === undefined ? undefined : new GroupOrder(groupOf, contents, isSticky)
  const byPriority = priorityMax === undefined ? undefined : new PriorityOrder(priorityMax, isQuorum)
  const ready = groups ?? byPriority ?? (isQuorum === true ? new QuorumOrder() : new ArrivalOrder())
  return { ready, groups, levels: priorityLevels(options) }
}

/** The number of priorities that have a delivery watermark of their own. */
export function priorityLevels(options: OrderOptions): number {
  return (priorityMaxOf(options) ?? 0) + 1
}

function priorityMaxOf({ hasStrictPriorities, priorityMax }: OrderOptions): number | undefined {
  return hasStrictPriorities === true ? STRICT_PRIORITY_MAX : priorityMax
}

/**
 * Moves all messages of `from` to the empty `to` in O(1), and returns true. That is usually possible if neither has
 * priorities in use, and a quorum queue with two has none without `hasHighPriorities`. Otherwise both are left unchanged.
 */
export function moveAtOnce(from: ReadyOrder, to: ReadyOrder, hasHighPriorities: boolean): boolean {
  // A new message of high priority would otherwise overtake older ones of the same priority.
  const needsPriorities = hasHighPriorities && to instanceof QuorumOrder
  const source = from instanceof PriorityOrder ? from.onlyLevel : from
  return !needsPriorities && source instanceof ArrivalOrder && to instanceof ArrivalOrder && to.takeOver(source)
}

/**
 * Returns a function that passes batches of the former order's messages to `adopt`. They keep their deadlines, and
 * `adopt` reads their priorities.
 */
export function adoptFromOrder(
  former: ReadyOrder,
  queue: { adopt(index: LogIndex, position: Position, meta: number, priority: number, deadlineMs: number): void },
): (batch: PositionBatch) => void {
  const hasDeadlines = former.nextDeadlineMs !== NO_DEADLINE
  return ({ indexes, positions, metas }) => {
    for (let i = 0; i < indexes.length; i += 1) {
      const index = indexes[i] as LogIndex // i < length, as below.
      const position = positions[i] as Position
      const deadlineMs = hasDeadlines && former.find(index) ? former.takenDeadlineMs : NO_DEADLINE
      queue.adopt(index, position, metas[i] as number, 0, deadlineMs)
    }
  }
}
