/**
 * The one comparison of two replicas' logs, for queues and for streams (decision 0088). A replica logs its leader's
 * operations in order, so of two logs of one epoch without holes, one is an earlier state of the other.
 *
 * POSITION-1 A reliable log is ahead of another if it has something that the other lacks, and either has a later epoch, or
 * has the same epoch and has passed every entry of the other. A later epoch suffices because its leader had every
 * confirmed message of the earlier ones. For example, A led epoch 1 and has the messages 1 to 5. B took over in epoch 2
 * with 1 to 4, and added 6. B is ahead, because message 5 cannot have been confirmed without B.
 */

/** `equal`: both logs are reliable, and neither is ahead. `unknown`: neither is ahead, but one of them is unreliable. */
export type LogOrder = 'ahead' | 'equal' | 'behind' | 'unknown'

/** One side of a comparison. queue-logs.ts and stream-logs.ts derive it from their kinds of log. */
export interface ComparedLog {
  /** False if the log may have holes or damage, or may be from a lost history. */
  readonly isReliable: boolean
  /** A number that is higher for a later leader. */
  readonly epoch: number
  /** True if this log has, or once had, every entry that the other log still has. */
  readonly hasPassedOther: boolean
  /** True if this log has a message or a settlement that the other log lacks. */
  readonly hasMore: boolean
}

/** Returns the order of `one` relative to `other`. */
export function compareLogs(one: ComparedLog, other: ComparedLog): LogOrder {
  if (isAhead(one, other)) return 'ahead'
  if (isAhead(other, one)) return 'behind'
  return one.isReliable && other.isReliable ? 'equal' : 'unknown'
}

function isAhead(one: ComparedLog, other: ComparedLog): boolean {
  if (!one.isReliable || !one.hasMore) return false
  return one.epoch === other.epoch ? one.hasPassedOther : one.epoch > other.epoch
}
