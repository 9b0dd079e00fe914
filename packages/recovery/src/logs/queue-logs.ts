/**
 * Describes a queue's log for the comparison. A queue's log forgets settled messages, so it is described by its last
 * index, its newest unsettled message and the number of those messages.
 *
 * POSITION-2 A log is whole if it has no holes. Any other log is partial, and is never ahead. A log gets the note `partial`
 * before a synchronisation, a salvage, a release or a loss of entries, and keeps it until it has all messages of its
 * leader again. For example, C has received message 9 while it still fetches 5 to 8, so C is not ahead of B with 1 to 8.
 * POSITION-5 A conversion to a quorum queue logs the transient messages. A former mirror may have missed the conversion,
 * so the absence of a message from its log proves no settlement.
 * POSITION-8 A synchronisation removes from a log only messages that its leader lacks. A log that was whole when the
 * synchronisation began can therefore still be compared at the position of that moment. In the example, C counts as a
 * whole log with the messages 1 to 4.
 */
import type { NodeId } from '@warren/kernel'
import { completeReplicas, QUEUE_TYPES, type QueueRecord } from '@warren/model'
import { type ComparedLog, compareLogs, type LogOrder } from './compare-logs.ts'

export interface LogEnd {
  readonly epoch: number
  readonly lastIndex: number
  /** The highest index of an unsettled message, or 0. */
  readonly newestIndex: number
  /** The number of unsettled messages. */
  readonly count: number
}

/** Nodes exchange this as JSON. */
export interface LogPosition extends LogEnd {
  readonly isWhole: boolean
  /** POSITION-8. The end of a partial log at the moment when it was last whole, if that is known. */
  readonly lastWhole?: LogEnd | undefined
  /** The queue's last indexes at its restarts, as text. Salvage reads them (POSITION-4). */
  readonly restarts: string
}

/** `countsSettled` is the result of `provesSettlements` for the node that has `one`. */
export function compareQueueLogs(one: LogPosition, other: LogPosition, countsSettled = true): LogOrder {
  return compareLogs(sideOf(one, other, countsSettled), sideOf(other, one, true))
}

function sideOf(log: LogPosition, other: LogPosition, countsSettled: boolean): ComparedLog {
  const hasLaterMessage = log.newestIndex > other.lastIndex
  const hasSettledMore = countsSettled && log.count < other.count
  return {
    isReliable: log.isWhole, // A log with holes is never ahead.
    epoch: log.epoch,
    hasPassedOther: log.lastIndex >= other.newestIndex,
    hasMore: hasLaterMessage || hasSettledMore,
  }
}

/** True if `one` is known to have every unsettled message of `other`, and every settlement. */
export function isNotBehind(one: LogPosition, other: LogPosition): boolean {
  // Two empty logs are equal even if neither is proven whole, as before a queue's first message.
  if (one.count === 0 && other.count === 0) return true

  // Any entry of `other` may be confirmed, so its holes do not count against it.
  const order = compareQueueLogs(one, { ...other, isWhole: true })
  return order === 'ahead' || order === 'equal'
}

/** POSITION-8. Returns the part of the log that is known to have no holes, or else `position` itself. */
export function wholePart(position: LogPosition): LogPosition {
  return position.lastWhole === undefined ? position : { ...position, ...position.lastWhole, isWhole: true }
}

/** POSITION-5. True if the messages that the node's whole log has passed, and lacks, are settled. */
export function provesSettlements(queue: QueueRecord, node: NodeId): boolean {
  const mayBeConverted = queue.former !== undefined && QUEUE_TYPES[queue.settings.type].isAlwaysDurable
  return !mayBeConverted || completeReplicas(queue).includes(node)
}
