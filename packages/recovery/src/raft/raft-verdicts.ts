/**
 * Lets the Raft logs of the disc nodes decide, when a disk that was restored from a snapshot has forgotten committed
 * entries (decision 0088). Without such a disk, the rules only delay a sole voter until it has dialled its peers.
 *
 * MAJORITY-1 A starting node does not campaign while a reachable disc node has committed entries that its own log lacks.
 * MAJORITY-2 If a majority of the voters lacks entries that a starting disc node has committed, that node campaigns even as
 * a learner. Planned stops leave the last node as the only voter.
 * MAJORITY-3 A node whose log has diverged from those of a majority of the disc nodes adopts their history, like the losing
 * side of a partition. A leader without such a majority stops no node. Fewer than three disc nodes never have one.
 * MAJORITY-5 If no leader can be elected without a voter whose node has started with an empty disk, and all other disc nodes
 * are reachable, the one with the longest log makes itself the only voter. MAJORITY-3 applies if that disk returns.
 * DIVERGENCE-4 Where no majority can decide (MAJORITY-3), a primary node that has diverged from a leader stops, unless it
 * already serves under another leader. A standby member keeps running, because its site may have to be promoted. A leader
 * with fewer promotions stops no node.
 */
import type { NodeId } from '@warren/kernel'
import type { MemberRecord, Metadata } from '@warren/model'
import type { Candidacy } from '@warren/raft'
import { comparesRaftLogs } from '../formats/old-disks.ts'
import { compareTerms, haveDiverged, type LogHistory } from './divergence.ts'

/** With fewer disc nodes, one older disk can be half of them, so no majority could outvote it. */
const DISC_NODES_MIN = 3

interface DiscPeer {
  readonly id: NodeId
  readonly isReachable: boolean
  /** From the peer's last heartbeat. */
  readonly log: LogHistory | undefined
}

export interface RaftEvidence {
  readonly self: NodeId
  readonly isDisc: boolean
  readonly own: { readonly lastTerm: number; readonly lastIndex: number; readonly commitIndex: number }
  readonly voters: readonly NodeId[]
  readonly hasLeader: boolean
  /** The node is still applying its own log, so its metadata may have outdated members. */
  readonly isReplaying: boolean
  /** The log reaches the entry that started the node's lineage. */
  readonly isWhole: boolean
  /** The members of `decidingDiscNodes`, except this node. */
  readonly peers: readonly DiscPeer[]
}

/** Returns the disc nodes whose logs decide. The list is empty where the rules of this file do not apply. */
export function decidingDiscNodes(metadata: Metadata, isStandby: boolean): readonly MemberRecord[] {
  if (isStandby || !comparesRaftLogs(metadata)) return []
  const discNodes = metadata.members().filter(({ role }) => role === 'disc')
  return discNodes.length < DISC_NODES_MIN ? [] : discNodes
}

/** The candidacy with which Raft starts, before any evidence. A sole voter would otherwise elect itself at once. */
export function firstCandidacy(contactCount: number): Candidacy {
  return contactCount + 1 >= DISC_NODES_MIN ? 'never' : 'asVoter'
}

/**
 * MAJORITY-1, MAJORITY-2. For a node that is starting. `awaitsHeartbeats`: a disc node may still send its first heartbeat.
 */
export function decideCandidacy(evidence: RaftEvidence, current: Candidacy, awaitsHeartbeats: boolean): Candidacy {
  const { self, isDisc, own, voters, isReplaying } = evidence
  const isSoleVoter = voters.length === 1 && voters[0] === self
  if (isSoleVoter && current === 'never' && (isReplaying || awaitsHeartbeats)) return 'never'

  const peers = evidence.peers.filter(({ isReachable }) => isReachable)
  // A reachable node has committed entries that this log lacks.
  if (peers.some(({ log }) => (log?.commitIndex ?? 0) > own.lastIndex)) return 'never'

  const lacking = peers.filter(({ id, log }) => voters.includes(id) && (log?.lastIndex ?? Infinity) < own.commitIndex)
  // Planned stops leave the last node as the only voter.
  return isDisc && lacking.length * 2 > voters.length ? 'always' : 'asVoter'
}

/** What the process at a member's address has said about itself. */
export interface ProbeAnswer {
  readonly kind: string
  readonly membership?: { readonly contacts: readonly unknown[] }
}

type VoterVerdict =
  | { readonly kind: 'wait' }
  /** The caller must ask the process at this voter's address, and call the function again with the answer. */
  | { readonly kind: 'probe'; readonly voter: NodeId }
  /** This node makes itself the only voter, and gives up the entries that only the empty voter had. */
  | { readonly kind: 'continueAlone' }

/** MAJORITY-5. For a node that is starting. */
export function decideAbsentVoter(
  evidence: RaftEvidence,
  probe?: { readonly voter: NodeId; readonly answer: ProbeAnswer },
): VoterVerdict {
  const { isDisc, voters, hasLeader, isReplaying, isWhole, peers } = evidence
  if (hasLeader || !isDisc || isReplaying || !isWhole) return { kind: 'wait' }

  // Of three voters, the two that are present can elect a leader.
  const [absent, ...alsoAbsent] = peers.filter(({ isReachable }) => !isReachable)
  const isAwaited = absent !== undefined && voters.length <= 2 && voters.includes(absent.id)
  if (!isAwaited || alsoAbsent.length > 0) return { kind: 'wait' }

  const hasLongestLog = peers.every((peer) => peer === absent || hasShorterLog(peer, evidence))
  if (!hasLongestLog) return { kind: 'wait' }

  if (probe?.voter !== absent.id) return { kind: 'probe', voter: absent.id }
  return { kind: isEmptyNode(probe.answer) ? 'continueAlone' : 'wait' }
}

/** The order of logs is that of Raft §5.4.1. The lower id wins a tie, so that only one node continues. */
function hasShorterLog({ id, log }: DiscPeer, { self, own }: RaftEvidence): boolean {
  if (log === undefined || log.isLeader) return false
  const lastTerm = log.starts.at(-1)?.term ?? 0
  if (lastTerm !== own.lastTerm) return lastTerm < own.lastTerm
  return log.lastIndex === own.lastIndex ? self < id : log.lastIndex < own.lastIndex
}

/** Without peer discovery, an empty node forms a cluster of its own. A node that does not answer may only be down. */
function isEmptyNode({ kind, membership }: ProbeAnswer): boolean {
  return kind === 'blank' || (kind === 'member' && membership?.contacts.length === 0)
}

type DivergenceVerdict =
  | { readonly kind: 'keep' }
  /** The node gives up its entries from this index on, and republishes the messages that the majority lacks. */
  | { readonly kind: 'rejoin'; readonly divergedAt: number }

/** MAJORITY-3. `diverged` has the logs of those `decidingDiscNodes` that have diverged from `own`. */
export function decideDivergence(
  own: LogHistory,
  diverged: readonly LogHistory[],
  discNodeCount: number,
): DivergenceVerdict {
  // The others must also agree. Among three histories without a majority, every node would otherwise discard its metadata.
  const agreeingWith = (one: LogHistory): number => diverged.filter((other) => !haveDiverged(one, other, true)).length
  if (!diverged.some((one) => agreeingWith(one) * 2 > discNodeCount)) return { kind: 'keep' }

  const differences = diverged.map((theirs) => compareTerms(own, theirs).differAt)
  return { kind: 'rejoin', divergedAt: Math.min(own.commitIndex + 1, ...differences) }
}

interface DivergedLeaderEvidence {
  /** The node's site is known only when its log has been replayed. The next heartbeat brings a new verdict. */
  readonly isReplaying: boolean
  readonly isStandby: boolean
  /** The node has announced its start, and has a leader of its own. */
  readonly isServing: boolean
  /** The diverged leader is not known to belong to this cluster. */
  readonly isInOtherCluster: boolean
  /** The diverged leader is among `decidingDiscNodes`, and its log is known, so that MAJORITY-3 applies. */
  readonly canMajorityDecide: boolean
  /** The diverged leader has had fewer promotions of a site, and serves no client (PROMOTE-1). */
  readonly isOutranked: boolean
}

/** Where no majority can decide, a primary node that has diverged from a leader stops. */
export function decideDivergedLeader(evidence: DivergedLeaderEvidence): 'stop' | 'continue' {
  const { isReplaying, isStandby, isServing, isInOtherCluster, canMajorityDecide, isOutranked } = evidence
  if (isReplaying || isStandby || isServing) return 'continue'
  return isInOtherCluster || canMajorityDecide || isOutranked ? 'continue' : 'stop'
}
