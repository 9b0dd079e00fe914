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
 */

import type { NodeId } from '@warren/kernel'
import { hasCapability, type MemberRecord } from '@warren/model'
import type { Candidacy } from '@warren/raft'
import { electedTermData } from '../consensus/log-history.ts'
import type { ClusterHost } from '../host/cluster-host.ts'
import { compareTerms, haveDiverged } from '../peers/divergence.ts'
import type { Superseded } from '../protocol/partition-messages.ts'

const DISC_NODES_MIN = 3

export class IntactMajority {
  readonly #host: ClusterHost
  readonly #supersede: (by: Superseded) => void
  #candidacy: Candidacy = 'asVoter'
  #hasYielded = false

  constructor(host: ClusterHost, supersede: (by: Superseded) => void) {
    this.#host = host
    this.#supersede = supersede
  }

  /** Must precede the start of Raft, at which a sole voter would campaign. */
  start(contactCount: number): void {
    if (contactCount + 1 >= DISC_NODES_MIN) this.#setCandidacy('never')
  }

  tick(isStarting: boolean): void {
    this.#setCandidacy(isStarting ? this.#candidacyAtStart() : 'asVoter')
    if (!this.#hasYielded && !this.#host.isReplaying()) this.#yieldIfDiverged()
  }

  /** Whether MAJORITY-3 resolves a divergence from this peer. */
  resolves(peer: NodeId): boolean {
    return this.#discNodes().some(({ id }) => id === peer) && this.#host.historyOf(peer) !== undefined
  }

  /** MAJORITY-5. The only unreachable disc node, if an election needs its vote, and this node has the longest log. */
  awaitedVoter(): MemberRecord | undefined {
    const { node, self, canReach, historyOf, isReplaying, isWhole } = this.#host
    if (node.leader !== undefined || self.role !== 'disc' || isReplaying() || !isWhole()) return undefined
    const others = this.#discNodes().filter(({ id }) => id !== self.id)
    const [absent, ...more] = others.filter(({ id }) => !canReach(id))
    const { voters } = node.configuration
    if (absent === undefined || more.length > 0 || voters.length > 2 || !voters.includes(absent.id)) return undefined

    const lastTermOf = (id: NodeId): number => historyOf(id)?.starts.at(-1)?.term ?? 0
    const isBehind = ({ id }: MemberRecord): boolean => {
      const { lastIndex, isLeader } = historyOf(id) ?? {}
      if (lastIndex === undefined || isLeader === true) return false
      const lead = lastTermOf(self.id) - lastTermOf(id) || node.lastIndex - lastIndex
      return lead === 0 ? self.id < id : lead > 0
    }
    return others.every((other) => other === absent || isBehind(other)) ? absent : undefined
  }

  /** MAJORITY-5. The caller has found an empty node under the name of `awaitedVoter`. */
  continueWithout(voter: MemberRecord): void {
    if (this.awaitedVoter()?.id !== voter.id) return
    const { node, random, log, wake } = this.#host
    log.warn('the node that stopped last has lost its data: continuing without its last changes', { node: voter.name })
    const { voters, learners } = node.configuration
    const others = [...voters, ...learners].filter((id) => id !== node.id)
    node.forceConfiguration(others, electedTermData(node, random, node.term + 1))
    wake()
  }

  /** Empty where the rules do not apply. */
  #discNodes(): readonly MemberRecord[] {
    const { metadata, self, isStandby } = this.#host
    if (!hasCapability(metadata.featureFlags, 'comparesLogs') || isStandby(self.id)) return []
    const discNodes = [...metadata.members()].filter(({ role }) => role === 'disc')
    return discNodes.length < DISC_NODES_MIN ? [] : discNodes
  }

  get #isSoleVoter(): boolean {
    const { configuration, id } = this.#host.node
    return configuration.voters.length === 1 && configuration.voters[0] === id
  }

  #candidacyAtStart(): Candidacy {
    const { node, self, canReach, historyOf, awaitsHeartbeats, isReplaying } = this.#host
    const discNodes = this.#discNodes()
    const isUndecided = this.#candidacy === 'never' && (isReplaying() || awaitsHeartbeats(discNodes))
    if (this.#isSoleVoter && isUndecided) return 'never'

    const logs = discNodes.filter(({ id }) => canReach(id)).map(({ id }) => ({ id, ...historyOf(id) }))
    if (logs.some(({ commitIndex = 0 }) => commitIndex > node.lastIndex)) return 'never' // MAJORITY-1

    const { voters } = node.configuration
    const lacking = logs.filter(
      ({ id, lastIndex = node.commitIndex }) => voters.includes(id) && lastIndex < node.commitIndex,
    )
    return self.role === 'disc' && lacking.length * 2 > voters.length ? 'always' : 'asVoter' // MAJORITY-2
  }

  #setCandidacy(candidacy: Candidacy): void {
    if (candidacy === this.#candidacy) return
    const { node } = this.#host
    this.#candidacy = candidacy
    node.setCandidacy(candidacy)
    if (this.#isSoleVoter && node.leader === undefined) node.campaign()
  }

  /** MAJORITY-3 */
  #yieldIfDiverged(): void {
    const { self, lineage, promotions, log, mismatch, historyOf, peers } = this.#host
    const discNodes = this.#discNodes()
    const others = discNodes.flatMap(({ id }) => (mismatch(id) === 'diverged' && historyOf(id)) || [])

    // Among three histories without a majority, every node would otherwise discard its metadata.
    const hasMajority = others.some(
      (one) => others.filter((other) => !haveDiverged(one, other, true)).length * 2 > discNodes.length,
    )
    const own = hasMajority ? historyOf(self.id) : undefined
    if (own === undefined) return

    this.#hasYielded = true
    log.warn('metadata has diverged from that of the majority: rejoining, and republishing the messages that it lacks')
    const divergedAt = Math.min(own.commitIndex + 1, ...others.map((theirs) => compareTerms(own, theirs).differAt))
    this.#supersede({ lineage, promotions: promotions.own || undefined, members: peers(), divergedAt })
  }
}
