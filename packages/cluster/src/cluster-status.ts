/** What a node says of the cluster, put together from its rooms. */
import type { NodeId } from '@warren/kernel'
import type { MetadataReplica } from './consensus/metadata-replica.ts'
import type { ClusterStatus, MemberStatus } from './metadata-access.ts'
import type { PartitionMonitor } from './partition/partition-monitor.ts'
import type { PeerWatch } from './peers/peer-watch.ts'

export interface StatusParts {
  readonly self: NodeId
  readonly replica: MetadataReplica
  readonly partition: PartitionMonitor
  readonly watch: PeerWatch
}

export function clusterStatus({ self, replica, partition, watch }: StatusParts): ClusterStatus {
  const { node, metadata, appliedIndex } = replica
  const members: MemberStatus[] = []
  for (const record of metadata.members()) members.push({ record, reachable: watch.isReachable(record.id) })
  return {
    self,
    leader: node.leader as NodeId | undefined,
    raftRole: node.role,
    term: node.term,
    commitIndex: node.commitIndex,
    appliedIndex,
    lastIndex: node.lastIndex,
    snapshotIndex: node.firstIndex - 1,
    commitLatencyMs: replica.commitLatencyMs,
    voters: node.configuration.voters as readonly NodeId[],
    clusterName: metadata.clusterName,
    lineage: replica.appliedLineage,
    isPaused: partition.isPaused,
    servesAlone: partition.servesAlone,
    partitioned: partition.others().map(({ id }) => id),
    wayOut: partition.wayOut,
    members,
  }
}
