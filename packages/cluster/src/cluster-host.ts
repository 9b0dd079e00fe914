/** The node as its rooms (membership, partition) see it: one object that has what each of their host interfaces asks for. */
import type { Log, NodeId } from '@warren/kernel'
import type { MetadataReplica } from './consensus/metadata-replica.ts'
import type { PeerVitals } from './interfaces/control.ts'
import type { ClusterStatus, MemberStatus } from './interfaces/metadata-access.ts'
import type { GracefulStopHost } from './membership/graceful-stop.ts'
import type { LeaderDutiesHost } from './membership/leader-duties.ts'
import type { MembershipHost } from './membership/membership-coordinator.ts'
import type { MembershipDoubtHost } from './membership/membership-doubt.ts'
import type { StartUpHost } from './membership/start-up.ts'
import type { PartitionHost } from './partition/partition-host.ts'
import type { PartitionMonitor } from './partition/partition-monitor.ts'
import type { PeerWatch } from './peers/peer-watch.ts'
import type { MetadataServiceOptions } from './service-options.ts'

export type ClusterHost = MembershipHost &
  LeaderDutiesHost &
  GracefulStopHost &
  StartUpHost &
  MembershipDoubtHost &
  PartitionHost

interface ClusterHostParts {
  readonly options: Pick<MetadataServiceOptions, 'self' | 'lanes' | 'clock' | 'timers' | 'random'>
  readonly log: Log
  readonly replica: MetadataReplica
  readonly watch: PeerWatch
  readonly ownVitals: () => PeerVitals
  readonly goAlone: PartitionHost['goAlone']
  /** Of the rooms themselves, which are made after the host. */
  readonly isStopping: (node: NodeId, incarnation: number) => boolean
  readonly isYielding: () => boolean
  readonly isParted: () => boolean
}

export function makeClusterHost({ options, replica, watch, ...rest }: ClusterHostParts): ClusterHost {
  const { self } = options
  return {
    ...options,
    ...rest,
    node: replica.node,
    requests: watch.requests,
    detector: watch.detector,
    get metadata() {
      return replica.metadata
    },
    get lineage() {
      return replica.lineage
    },
    propose: (command, done) => replica.propose(command, done),
    proposeConfiguration: (change, command, done) => replica.proposeConfiguration(change, command, done),
    changeVoters: (change) => replica.changeVoters(change),
    barrier: (done) => replica.barrier(done),
    wake: () => replica.wake(),
    isLeased: (node) => replica.visibility.isLeased(node),
    runs: (node) =>
      node === self.id || (replica.metadata.member(node)?.running === true && !watch.detector.isSuspected(node)),
    hears: (node) => node !== self.id && watch.isReachable(node),
    hearsElsewhere: (node) => watch.vitals(node) !== undefined && !watch.isReachable(node),
    isOfOtherVersion: (node) => watch.isOfOtherVersion(node),
    vitals: (node) => watch.vitals(node),
    heardBy: (node) => watch.vitals(node)?.hears ?? [],
    peers: () => watch.peers(),
    learned: (members) => watch.learned(members),
    isMember: () => replica.metadata.member(self.id) !== undefined,
    hasLeader: () => {
      const leader = replica.node.leader as NodeId | undefined
      return leader !== undefined && watch.isReachable(leader)
    },
  }
}

interface StatusParts {
  readonly self: NodeId
  readonly replica: MetadataReplica
  readonly partition: PartitionMonitor
  readonly watch: PeerWatch
}

/** What a node says of the cluster, put together from its rooms. */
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
