/** Describes the cluster as this node sees it. */
import type { NodeId } from '@warren/kernel'
import type { MemberRecord } from '@warren/model'
import type { MetadataReplica } from './consensus/metadata-replica.ts'
import type { HealthWatch } from './health/health-watch.ts'
import type { ClusterHost } from './host/cluster-host.ts'
import type { ClusterStatus } from './interfaces/metadata-access.ts'
import type { PartitionMonitor } from './partition/partition-monitor.ts'

export function clusterStatus(
  host: ClusterHost,
  replica: MetadataReplica,
  partition: PartitionMonitor,
  health: HealthWatch,
): ClusterStatus {
  const { self, node, metadata } = host
  // Health checks report a stalled process, and commands do not wait for it.
  const responds = (id: NodeId): boolean => host.canReach(id) && !host.detector.isStalled(id)
  const statusOf = (record: MemberRecord) => ({ record, reachable: record.id === self.id || responds(record.id) })
  const standbyVoters = host.standbyVoters()

  return {
    self: self.id,
    leader: node.leader as NodeId | undefined,
    raftRole: node.role,
    term: node.term,
    commitIndex: node.commitIndex,
    appliedIndex: replica.appliedIndex,
    lastIndex: node.lastIndex,
    snapshotIndex: node.firstIndex - 1,
    commitLatencyMs: replica.commitLatencyMs,
    voters: node.configuration.voters as readonly NodeId[],
    clusterName: metadata.clusterName,
    lineage: replica.appliedLineage,
    isPaused: partition.isPaused,
    isDeclaredDown: isDeclaredDown(host, replica),
    diskFailure: health.writeFailure,
    promotions: host.promotions.own,
    servesAlone: partition.servesAlone,
    partitioned: partition.membersOfOtherLineages().map(({ id }) => id),
    quorumAdvice: partition.quorumAdvice,
    members: Array.from(metadata.members(), statusOf),
    standbyMembers: Array.from(metadata.standbyMembers(), statusOf),
    standbyVoters,
  }
}

/**
 * A node whose messages do not arrive is never sent the entry that declares it down. It may still receive heartbeats,
 * which show that a majority cannot reach it. The cluster declares such a node down once its lease has ended.
 */
function isDeclaredDown(host: ClusterHost, replica: MetadataReplica): boolean {
  const { self, node, metadata, clock } = host
  if (host.isStandby(self.id)) return false
  if (metadata.member(self.id)?.running === false) return true
  if (replica.visibility.isCurrent(clock.nowMs())) return false

  const voters = node.configuration.voters as readonly NodeId[]
  const missesThisNode = (voter: NodeId): boolean =>
    voter !== self.id && host.canReach(voter) && !host.reachableFrom(voter).includes(self.id)
  return voters.filter(missesThisNode).length * 2 > voters.length
}
