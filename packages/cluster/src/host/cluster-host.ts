/** The view of the node that membership and partition handling share: the replica, the peers and the node's ports. */

import type { Clock, Lineage, Log, NodeId, Random, Timers } from '@warren/kernel'
import { DEFAULT_SITE, type Initiator, type MemberRecord, missingRequiredFlags, type StartLineage } from '@warren/model'
import { logHistoryOf } from '../consensus/log-history.ts'
import type { MetadataReplica } from '../consensus/metadata-replica.ts'
import type { Visibility } from '../consensus/visibility/visibility.ts'
import type { ControlLanes, PeerVitals } from '../interfaces/control.ts'
import type { LocalMember } from '../interfaces/metadata-access.ts'
import type { PeerWatch } from '../peers/peer-watch.ts'
import type { PromotionCount } from '../peers/promotion-count.ts'
import type { ReadLag } from '../protocol/promotion-messages.ts'
import { askPeer, type RequestType } from '../protocol/request-type.ts'

/** How long after its start a node waits for a member's first heartbeat. Dialling a distant site takes much less. */
const FIRST_HEARTBEAT_MS = 2000

interface HostParts {
  readonly self: LocalMember
  readonly lanes: Pick<ControlLanes, 'ask' | 'watchExits' | 'isWatching'>
  readonly clock: Clock
  readonly timers: Timers
  readonly random: Random
  readonly log: Log
  readonly replica: MetadataReplica
  readonly watch: PeerWatch
  readonly promotions: PromotionCount
  readonly readLag?: ReadLag
  ownVitals(): PeerVitals
  /** Whether the node is reachable, and its Raft log has used up its spare space. */
  isDiskFull(node: NodeId): boolean
  /** Makes this node the only voter of a new lineage. Unsafe unless the partition policy has decided it. */
  startOwnLineage(lineage: Lineage, others: Pick<StartLineage, 'apart' | 'isExclusive'>): void
  /** Like `startOwnLineage`, and makes this node's site the primary site. Unsafe unless `SitePromotion` has decided it. */
  promoteSite(lineage: Lineage, unreachable: readonly NodeId[], initiator: Initiator): void
  /** Whether this incarnation of the node has announced a planned stop. */
  isStopping(node: NodeId, incarnation: number): boolean
  /** Whether this lineage is about to be abandoned, so that no node may join it. */
  isYielding(): boolean
  /** Whether members of another lineage are reachable. A node that is unknown here may belong to that lineage. */
  isPartitioned(): boolean
  /** Whether the lineage is known to be a separate cluster, with which this one will not merge. */
  isSeparate(lineage: Lineage): boolean
}

export type ClusterHost = Readonly<ReturnType<typeof makeClusterHost>>

export function makeClusterHost({ replica, watch, ...parts }: HostParts) {
  const { self } = parts
  return {
    ...parts,
    node: replica.node,
    requests: watch.requests,
    ...peerView(watch),
    get metadata() {
      return replica.metadata
    },
    get lineage() {
      return replica.lineage
    },
    propose: replica.propose.bind(replica),
    proposeConfiguration: replica.proposeConfiguration.bind(replica),
    /** Appends a configuration change that has no command. */
    changeVoters: replica.changeVoters.bind(replica),
    /** Continues with the present log in a later lineage. Unsafe unless `mayFollow` holds (LINEAGE-2). */
    followLineage(lineage: Lineage): void {
      replica.followLineage(lineage)
      watch.beat() // Peers must learn the new lineage before its first Raft message.
    },
    barrier: replica.barrier.bind(replica),
    wake: replica.wake.bind(replica),
    peers: watch.peers.bind(watch),
    learned: watch.learned.bind(watch),
    /** What a reachable peer last reported about itself, whichever lineage it follows. */
    vitals: watch.vitals.bind(watch),
    /** Whether the node runs a release that cannot be in one cluster with this one. */
    isOfOtherVersion: watch.isOfOtherVersion.bind(watch),
    mismatch: watch.mismatch.bind(watch),
    historyOf: (node: NodeId) => (node === self.id ? logHistoryOf(replica.node, replica) : watch.historyOf(node)),
    /** Whether the node may still be serving clients, even if it is unreachable. */
    isLeased: (node: NodeId): boolean => replica.visibility.isLeased(node),
    leases: replica.visibility as Pick<Visibility, 'haveLeasesEnded' | 'isCurrent' | 'release'>,
    /** The entries that are not applied yet, committed or not. Undefined while a snapshot is being restored. */
    unappliedEntries: () =>
      replica.node.termAt(replica.appliedIndex) === undefined
        ? undefined
        : replica.node.entriesAfter(replica.appliedIndex),
    /** On the leader: the last index that the node has reported as applied, or 0. */
    appliedBy: (node: NodeId): number => replica.visibility.appliedBy(node),
    ...standbyView({ replica, watch, ...parts }),
    ...majorityView({ replica, watch, ...parts }),
    /** Whether the peer is reachable and follows the same lineage. */
    canReach: (node: NodeId): boolean => node !== self.id && watch.isReachable(node),
    /** Whether the peer is reachable and follows another lineage. */
    isInOtherLineage: (node: NodeId): boolean => watch.vitals(node) !== undefined && !watch.isReachable(node),
    /**
     * Whether the peer is a non-member that is not known to follow this lineage, and so cannot speak for this cluster.
     * The Raft configuration decides, because it reflects the whole log even before a starting node has replayed it.
     */
    isInOtherCluster(node: NodeId): boolean {
      const { voters, learners } = replica.node.configuration
      const members = [...voters, ...learners]
      return members.includes(self.id) && !members.includes(node) && !watch.isReachable(node)
    },
    /** Whether the metadata lacks a membership change that this node will apply without any peer, as at a start. */
    isApplyingMembers(): boolean {
      const { configuration, configurationIndex, commitIndex } = replica.node
      const isSoleVoter = replica.isWhole && configuration.voters.length === 1 && configuration.voters[0] === self.id
      return replica.appliedIndex < configurationIndex && (isSoleVoter || commitIndex >= configurationIndex)
    },
    /** The members that the peer reports as reachable. */
    reachableFrom: (node: NodeId): readonly NodeId[] => watch.vitals(node)?.reachableNodes ?? [],
    isMember: (): boolean => replica.metadata.member(self.id) !== undefined,
    /** Whether a leader is known and reachable. */
    hasLeader(): boolean {
      const leader = replica.node.leader as NodeId | undefined
      return leader !== undefined && watch.isReachable(leader)
    },
    /** Sends a request to a peer. The answer is undefined if the request fails or the response is malformed. */
    query<Question, Answer>(
      node: NodeId,
      type: RequestType<Question, Answer>,
      question: NoInfer<Question>,
      done: (answer: Answer | undefined) => void,
    ): void {
      askPeer(watch.requests, node, type, question, (answer) => done(answer.ok ? answer.value : undefined))
    },
  }
}

/** The nodes on which a majority can rely. */
function majorityView({ replica, watch, self, ...parts }: HostParts) {
  const runs = (node: NodeId): boolean =>
    node === self.id || (replica.metadata.member(node)?.running === true && !watch.detector.isSuspected(node))
  // Such a node votes, but cannot announce its start before the absent members are removed (REQUIRED-2).
  const awaitsFlags = (node: NodeId): boolean =>
    watch.isReachable(node) && missingRequiredFlags(replica.metadata.featureFlags).length > 0
  const isStoreBehind = (node: NodeId): boolean =>
    parts.isDiskFull(node) || (node === self.id ? replica.node : watch.vitals(node))?.isWriteBehind === true
  return {
    /** Whether the node may acknowledge entries that it has not stored, and cannot vote or lead (DRIVER-7). */
    isStoreBehind,
    storeProgress: () => replica.storeProgress,
    /** Whether the node is running, as far as this node can tell. */
    runs,
    awaitsFlags,
    /** SUPERVISED-1. The first node of this node's group has stalled. It has the only vote, and stays the leader. */
    isVoterStalled: (): boolean =>
      replica.node.configuration.voters.some((id) => watch.detector.isStalled(id as NodeId)),
    /**
     * Whether a majority can rely on the node, once `leaver` has left. A node with a full disk counts only if no voter
     * with disk space stays.
     */
    staysWithout(leaver: NodeId): (node: NodeId) => boolean {
      const hasSpace = (node: NodeId): boolean => runs(node) && !parts.isDiskFull(node)
      const voters = replica.node.configuration.voters as readonly NodeId[]
      return voters.some((voter) => voter !== leaver && hasSpace(voter)) ? hasSpace : runs
    },
    /** On the leader: the running voter that lags least, preferably one that has disk space and is not demoted. */
    successor(): NodeId | undefined {
      const stays = this.staysWithout(self.id)
      const matchOf = (node: NodeId): number => replica.node.progress(node)?.matchIndex ?? -1
      const voters = replica.node.configuration.voters as readonly NodeId[]
      const best = voters.filter((node) => matchOf(node) >= 0 && stays(node)).sort((a, b) => matchOf(b) - matchOf(a))
      return best.find((node) => replica.metadata.member(node)?.demotion === undefined) ?? best[0]
    },
  }
}

function peerView({ detector, exits, settings }: PeerWatch) {
  return {
    detector,
    exits,
    leaseMs: () => settings.inheritedLeaseMs,
    mayPeerStartLineage: () => settings.mayPeerStartLineage,
  }
}

/** The facts that standby members add to the view. */
function standbyView({ replica, watch: { detector }, self, clock }: HostParts) {
  const startedAtMs = clock.nowMs()
  const isStandby = (node: NodeId): boolean => replica.metadata.member(node)?.isStandby === true
  return {
    /** Whether the applied metadata lists the node as a standby member. */
    isStandby,
    /** The configured site counts only until the node has the metadata. */
    ownSite: (): string => replica.metadata.member(self.id)?.site ?? self.site ?? DEFAULT_SITE,
    /** Whether this node has only just started, and one of the members may be up although it has sent no heartbeat. */
    awaitsHeartbeats(members: Iterable<MemberRecord>): boolean {
      if (clock.nowMs() - startedAtMs >= FIRST_HEARTBEAT_MS) return false
      return [...members].some(({ id }) => id !== self.id && !detector.isUp(id) && !detector.isRefusing(id))
    },
    /** Empty, except between a switchover and the move of the votes (sites/vote-handover.ts). */
    standbyVoters: (): readonly NodeId[] => (replica.node.configuration.voters as readonly NodeId[]).filter(isStandby),
    /** Whether the log reaches the entry that started this lineage. */
    isWhole: (): boolean => replica.isWhole,
    /** Whether the log has committed entries that are not applied yet. */
    isReplaying: (): boolean => replica.appliedIndex < replica.node.commitIndex,
  }
}
