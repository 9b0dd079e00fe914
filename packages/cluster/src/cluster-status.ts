/** Describes the cluster as this node sees it. */
import type { NodeId } from '@warren/kernel'
import type { MemberRecord } from '@warren/model'
import type { MetadataReplica } from './consensus/metadata-replica.ts'
import type { ClusterHost } from './host/cluster-host.ts'
import type { ClusterStatus } from './interfaces/metadata-access.ts'
import type { PartitionMonitor } from './partition/partition-monitor.ts'

export function clusterStatus(host: ClusterHost, replica: MetadataReplica, partition: PartitionMonitor): ClusterStatus {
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
    promotions: host.promotions.own,
    servesAlone: partition.servesAlone,
    partitioned: partition.membersOfOtherLineages().map(({ id }) => id),
    quorumAdvice: partition.quorumAdvice,
    members: Array.from(metadata.members(), statusOf),
    standbyMembers: Array.from(metadata.standbyMembers(), statusOf),
    standbyVoters,
  }
}
