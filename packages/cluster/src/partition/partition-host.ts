/** What the partition's rooms see of the node. */
import type { Clock, Lineage, Log, NodeId, Random } from '@warren/kernel'
import type { HeardNode, Metadata } from '@warren/model'
import type { RaftNode } from '@warren/raft'
import type { Peer, PeerVitals } from '../interfaces/control.ts'
import type { LocalMember } from '../interfaces/metadata-access.ts'
import type { FailureDetector } from '../peers/failure-detector.ts'
import type { PeerRequests } from '../peers/peer-requests.ts'

export interface PartitionHost {
  readonly self: LocalMember
  readonly node: RaftNode
  readonly metadata: Metadata
  readonly lineage: Lineage
  readonly requests: PeerRequests
  readonly clock: Clock
  readonly random: Random
  readonly log: Log
  peers(): readonly Peer[]
  /** Heard lately, and of the same history as this node. */
  hears(node: NodeId): boolean
  /** It runs, but cannot be in one cluster with this release. */
  isOfOtherVersion(node: NodeId): boolean
  /** What a peer that is heard lately says of itself, of whichever history it is. */
  vitals(node: NodeId): PeerVitals | undefined
  ownVitals(): PeerVitals
  hasLeader(): boolean
  /** UNSAFE without a partition policy's decision: this node alone decides from now on. */
  goAlone(lineage: Lineage, apart: readonly HeardNode[]): void
  readonly detector: Pick<FailureDetector, 'isGone'>
}
