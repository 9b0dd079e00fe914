/**
 * The sync set of a queue whose replicas have restarted together.
 *
 * OUTAGE-1 Members that have restarted together leave a sync set in one step, if that ends its majority. One at a time, the
 * first would leave the complete replicas (QUORUM-3), as if the others had continued to confirm without it.
 */
import type { NodeId } from '@warren/kernel'
import { followsOldRule } from '../../formats/old-rules.ts'
import type { NodeUp, YieldReplica } from '../../schema/command.ts'
import { needsMajority } from '../../schema/queue-types.ts'
import { replicasMin } from '../../schema/quorum.ts'
import type { QueueRecord } from '../../schema/record.ts'
import type { MetadataState } from '../../state/state.ts'

/** OUTAGE-1. A member can yield a replica, or announce its start, before the Raft leader has declared any member down. */
export function restartedPeers(
  state: MetadataState,
  { reachableNodes = [] }: NodeUp | YieldReplica,
): readonly NodeId[] {
  if (followsOldRule(state.featureFlags, 'logsAreNotCompared')) return []
  return reachableNodes.flatMap(({ node, incarnation }) => {
    const peer = state.members.get(node)
    return peer?.running === true && peer.incarnation < incarnation ? node : []
  })
}

/** OUTAGE-1. A leader stays in the sync set until its own failure is applied, so no mirror may stay with a failed one. */
export function afterOutage(queue: QueueRecord, failed: readonly NodeId[]): QueueRecord {
  const survivors = queue.syncSet.filter((node) => !failed.includes(node))
  if (!needsMajority(queue) || queue.state === 'down' || survivors.length >= replicasMin(queue)) return queue
  return { ...queue, syncSet: failed.includes(queue.leader) ? [queue.leader] : survivors }
}
