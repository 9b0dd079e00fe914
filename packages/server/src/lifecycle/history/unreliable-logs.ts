/**
 * POSITION-6 A start marks the logs whose holes or epochs nothing has recorded: all of them after a run of an older version
 * or in another history, and any log with an epoch that the metadata has not reached. POSITION-7 ends the mark.
 */
import { asPartial } from '@warren/broker'
import type { NodeId } from '@warren/kernel'
import { hasOtherCopy, type Metadata, supportsCapability } from '@warren/model'
import type { MessageLog, RecoveredQueues } from '@warren/storage'

interface Start {
  /** From before the announcement, so that the node's record describes its previous run. */
  readonly metadata: Pick<Metadata, 'member' | 'queueByUid'>
  readonly self: NodeId
  /** The disk is not from that run: it is an older copy, or has a lost history. */
  readonly isOfOtherRun: boolean
}

/** Returns whether it has marked a log. The marks must be synced before the announcement. */
export function markUnreliableLogs(
  { metadata, self, isOfOtherRun }: Start,
  messageLog: Pick<MessageLog, 'appendNote'>,
  queues: RecoveredQueues,
): boolean {
  const areAll = isOfOtherRun || !supportsCapability(metadata.member(self), 'comparesLogs')
  let hasMarked = false
  for (const [uid, queue] of queues) {
    const record = metadata.queueByUid(uid)
    if (record === undefined || !(queue.lastEpoch > record.epoch || (areAll && hasOtherCopy(record)))) continue
    queues.set(uid, asPartial(messageLog, uid, queue, queue.lastEpoch))
    hasMarked = true
  }
  return hasMarked
}
