/**
 * Decides what follows if a starting node's message log is known to have lost data (RESORT-9, decision 0074).
 *
 * | loss    | queue logs     | stream logs | reported to the cluster if                                |
 * | ------- | -------------- | ----------- | --------------------------------------------------------- |
 * | files   | may have holes | unchanged   | a queue has another copy                                  |
 * | entries | may have holes | unchanged   | a queue has another copy                                  |
 * | end     | unchanged      | are lost    | a queue has another copy, or the node has a stream's log  |
 */
import type { NodeId } from '@warren/kernel'
import { completeReplicas, hasOtherCopy, type Metadata, type QueueRecord, wasInSync } from '@warren/model'

/**
 * `files`: segments are missing or truncated. `entries`: damage hides entries. `end`: the disk is an older copy, as a peer's
 * record (PEERLOG-1), a forgotten incarnation (RESTORED-2) or a diverged Raft log (MAJORITY-3) has shown.
 */
export type LogLoss = 'files' | 'entries' | 'end'

/** The verdict on a disk is a list of these. The node carries them out in their order, before it announces its start. */
export type LossAction =
  /**
   * The queue logs may have holes (see queue-log-verdict.ts). `isStored`: the data directory must record that, because the
   * recovery removes the evidence, and the start may be interrupted afterwards.
   */
  | { readonly kind: 'assumeHoles'; readonly isStored: boolean }
  /** The logs of `completeStreams` become unverified, so that they are compared before they lead (LEAD-1). */
  | { readonly kind: 'unverifyStreams'; readonly as: 'cut' | 'lost' }
  /** The cluster no longer counts this node's replicas of queues as complete. */
  | { readonly kind: 'reportLoss'; readonly lacksFiles: boolean }

export function decideLogLoss(metadata: Metadata, self: NodeId, loss: LogLoss): readonly LossAction[] {
  if (loss === 'end') {
    // The streams come first. Once the node has announced its start, nothing shows any more that its disk is older.
    const actions: readonly LossAction[] = [
      { kind: 'unverifyStreams', as: 'lost' },
      { kind: 'reportLoss', lacksFiles: false },
    ]
    return needsPeerRecords(metadata, self) ? actions : []
  }

  const isShared = sharesQueue(metadata, self)
  const holes: LossAction = { kind: 'assumeHoles', isStored: isShared }
  return isShared ? [holes, { kind: 'reportLoss', lacksFiles: loss === 'files' }] : [holes]
}

/** False if the node has nobody to report a loss to, so that it need not look for one. */
export function reportsLogLoss(metadata: Metadata): boolean {
  return [...metadata.allMembers()].length > 1
}

/** True if an older disk would matter, so that the node must ask its peers how far its log once reached (PEERLOG-1). */
export function needsPeerRecords(metadata: Metadata, self: NodeId): boolean {
  return sharesQueue(metadata, self) || completeStreams(metadata, self).length > 0
}

/** Returns the streams that the node could lead. */
export function completeStreams(metadata: Metadata, self: NodeId): readonly QueueRecord[] {
  return [...metadata.streams()].filter((stream) => completeReplicas(stream).includes(self))
}

/** True if confirms have depended on this node's copy of a queue that has another one. */
function sharesQueue(metadata: Metadata, self: NodeId): boolean {
  return metadata.queuesNotAlone().some((queue) => hasOtherCopy(queue) && wasInSync(queue, self))
}
