/**
 * Collects the evidence about the Raft logs of the disc nodes, and carries out the verdicts on this node's log: step 1 in
 * the package `recovery` (MAJORITY-1 to MAJORITY-3, MAJORITY-5 and DIVERGENCE-4).
 */

import type { NodeId } from '@warren/kernel'
import type { MemberRecord } from '@warren/model'
import type { Candidacy } from '@warren/raft'
import {
  decideAbsentVoter,
  decideCandidacy,
  decideDivergedLeader,
  decideDivergence,
  decidingDiscNodes,
  firstCandidacy,
  type ProbeAnswer,
  type RaftEvidence,
} from '@warren/recovery'
import { electedTermData } from '../consensus/log-history.ts'
import type { ClusterHost } from '../host/cluster-host.ts'
import type { Superseded } from '../protocol/partition-messages.ts'

export class IntactMajority {
  readonly #host: ClusterHost
  readonly #supersede: (by: Superseded) => void
  #candidacy: Candidacy = 'asVoter'
  #isRejoining = false

  constructor(host: ClusterHost, supersede: (by: Superseded) => void) {
    this.#host = host
    this.#supersede = supersede
  }

  /** Must precede the start of Raft, at which a sole voter would campaign. */
  start(contactCount: number): void {
    this.#setCandidacy(firstCandidacy(contactCount))
  }

  tick(isStarting: boolean): void {
    const { awaitsHeartbeats, isReplaying } = this.#host
    this.#setCandidacy(
      isStarting ? decideCandidacy(this.#evidence(), this.#candidacy, awaitsHeartbeats(this.#discNodes())) : 'asVoter',
    )
    if (!this.#isRejoining && !isReplaying()) this.#rejoinIfDiverged()
  }

  /** DIVERGENCE-4. The log of `leader` has diverged from this node's. `isOutranked`: that leader has had fewer promotions. */
  mustStopFor(leader: NodeId, { isAnnounced, isOutranked }: { isAnnounced: boolean; isOutranked: boolean }): boolean {
    const { self, historyOf, isStandby, isReplaying, isInOtherCluster, hasLeader } = this.#host
    const verdict = decideDivergedLeader({
      isReplaying: isReplaying(),
      isStandby: isStandby(self.id),
      isServing: isAnnounced && hasLeader(),
      isInOtherCluster: isInOtherCluster(leader),
      canMajorityDecide: this.#discNodes().some(({ id }) => id === leader) && historyOf(leader) !== undefined,
      isOutranked,
    })
    return verdict === 'stop'
  }

  /** MAJORITY-5. The voter whose address the caller must probe, if any. */
  awaitedVoter(): MemberRecord | undefined {
    const verdict = decideAbsentVoter(this.#evidence())
    return verdict.kind === 'probe' ? this.#host.metadata.member(verdict.voter) : undefined
  }

  /** MAJORITY-5. `answer` is from the process at the address of `awaitedVoter`. */
  voterProbed(voter: MemberRecord, answer: ProbeAnswer): void {
    if (decideAbsentVoter(this.#evidence(), { voter: voter.id, answer }).kind !== 'continueAlone') return
    const { node, random, log, wake } = this.#host
    log.warn('the node that stopped last has lost its data: continuing without its last changes', { node: voter.name })
    const { voters, learners } = node.configuration
    const others = [...voters, ...learners].filter((id) => id !== node.id)
    node.forceConfiguration(others, electedTermData(node, random, node.term + 1))
    wake()
  }

  #discNodes(): readonly MemberRecord[] {
    const { metadata, self, isStandby } = this.#host
    return decidingDiscNodes(metadata, isStandby(self.id))
  }

  #evidence(): RaftEvidence {
    const { node, self, canReach, historyOf, isReplaying, isWhole } = this.#host
    const { lastIndex, commitIndex } = node
    const others = this.#discNodes().filter(({ id }) => id !== self.id)
    return {
      self: self.id,
      isDisc: self.role === 'disc',
      own: { lastTerm: historyOf(self.id)?.starts.at(-1)?.term ?? 0, lastIndex, commitIndex },
      voters: node.configuration.voters as readonly NodeId[],
      hasLeader: node.leader !== undefined,
      isReplaying: isReplaying(),
      isWhole: isWhole(),
      peers: others.map(({ id }) => ({ id, isReachable: canReach(id), log: historyOf(id) })),
    }
  }

  #setCandidacy(candidacy: Candidacy): void {
    if (candidacy === this.#candidacy) return
    const { node } = this.#host
    this.#candidacy = candidacy
    node.setCandidacy(candidacy)
    const { voters } = node.configuration
    if (voters.length === 1 && voters[0] === node.id && node.leader === undefined) node.campaign()
  }

  /** A node whose log has diverged from the majority's adopts their history, like the losing side of a partition. */
  #rejoinIfDiverged(): void {
    const { self, lineage, promotions, log, mismatch, historyOf, peers } = this.#host
    const discNodes = this.#discNodes()
    const diverged = discNodes.flatMap(({ id }) => (mismatch(id) === 'diverged' && historyOf(id)) || [])
    const own = diverged.length > 0 ? historyOf(self.id) : undefined // The common case needs no look at the own log.
    const verdict = own && decideDivergence(own, diverged, discNodes.length)
    if (verdict?.kind !== 'rejoin') return

    this.#isRejoining = true
    log.warn('metadata has diverged from that of the majority: rejoining, and republishing the messages that it lacks')
    const { divergedAt } = verdict
    this.#supersede({ lineage, promotions: promotions.own || undefined, members: peers(), divergedAt })
  }
}
