/**
 * Merges two lineages after a partition.
 *
 * If both sides have a leader, the leader with the higher lineage number compares the sides and notifies the loser,
 * whose members then join the winner one by one. A node that has no leader and cannot elect one joins any side that has
 * a leader.
 *
 * To join, a node has the winner's leader make it a learner, because it is about to lose its log and its votes. It then
 * discards its Raft state and restarts; queue contents are kept. A node that has only fallen behind keeps its log and
 * continues (LINEAGE-2 in membership/follow-lineage.ts).
 *
 * Removing a node is final, so a side never joins a side that it has removed. A removed side stops if it loses, and
 * continues as a separate cluster if it wins (decision 0018).
 *
 * A node never joins a lineage that lacks changes which the node has forgotten, because they could not be merged
 * (MERGE-1 in the model's prepare-merge.ts). Every way into another lineage passes that check in `#askToJoin`.
 *
 * PROMOTE-6 Those rules apply only between lineages with equal promotions (decision 0069). A node joins a lineage with
 * more promotions at once, whatever its own side has, has removed or has forgotten. It never joins one with fewer.
 */

import { fail, type Lineage, type NodeId, type NodeName, ok, type Result } from '@warren/kernel'
import { FEATURE_FLAG_NAMES, FOUNDING_LINEAGE } from '@warren/model'
import type { ClusterHost } from '../host/cluster-host.ts'
import type { Peer } from '../interfaces/control.ts'
import { ownLogPosition } from '../membership/follow-lineage.ts'
import { JOIN, type JoinQuestion, MEMBERSHIP, type MembershipQuestion } from '../protocol/membership-messages.ts'
import {
  REJOIN,
  REJOIN_TIMEOUT_MS,
  type RejoinQuestion,
  type RejoinVerdict,
  SIDE,
  type SideAnswer,
  type Superseded,
  winsOver,
  YIELD,
  type YieldQuestion,
} from '../protocol/partition-messages.ts'
import { answerPeers, askPeer } from '../protocol/request-type.ts'
import {
  figuresOf,
  isAhead,
  isMember,
  isOnThisSide,
  isRemovedSide,
  logForgottenChanges,
  peersInOtherLineages,
  promotedPeers,
  reachesMajority,
  runsLineage,
  wouldLoseChanges,
} from './side-rules.ts'

export interface PartitionMergeEvents {
  /** Called once when the node must stop, discard its Raft state and start in another lineage. */
  superseded(by: Superseded): void
  /** Called when the other side has removed this node or refuses to admit it. */
  expelled(by: NodeName, isNameTaken?: boolean): void
}

const ROUND_MS = 500
/** The clients of a promoted site wait until its nodes have followed the starter, which restarts meanwhile. */
const PROMOTED_ROUND_MS = 100
/** How long a losing side tries to join the winner. */
const YIELD_MS = 10_000
/** A losing side gives up sooner if no node of the winning lineage is reachable: that side may have yielded too. */
const WINNER_UNREACHABLE_MS = 700
/** How long a node must be in a minority before it joins another side. A briefly unreachable voter is back by then. */
const MINORITY_MS = 500
/** How long a leader waits for the other leader to compare the sides. It allows for one lost attempt. */
const COMPARISON_WAIT_MS = 10_000

export class PartitionMerge {
  readonly #host: ClusterHost
  readonly #events: PartitionMergeEvents
  #roundAtMs = Number.NEGATIVE_INFINITY
  #minoritySinceMs: number | undefined = undefined
  #leftBehindSinceMs: number | undefined = undefined
  /** Set when this side has lost the comparison: the lineage to join, although this side has a leader. */
  #yield: { readonly to: Lineage; untilMs: number } | undefined = undefined
  /** Since when this leader has been waiting for the other side's leader to compare the sides. */
  #awaitsComparisonSinceMs: number | undefined = undefined
  /** The lineage that lost the comparison but refused to yield, because it has removed this side. */
  #removedBy: Lineage | undefined = undefined
  /** The lineages that this node has refused to join, so that each is logged once. */
  readonly #refused = new Set<Lineage>()
  /** The lineages that lack changes which this node has forgotten. That never changes, so they are not asked again. */
  readonly #apartFrom = new Set<Lineage>()
  #isAsking = false
  #isOver = false

  constructor(host: ClusterHost, events: PartitionMergeEvents) {
    this.#host = host
    this.#events = events
    answerPeers(host.requests, SIDE, (_question, answer) => this.#tellSide(answer))
    answerPeers(host.requests, YIELD, ({ to, promotions }, answer, from) => {
      const respond = (isRefused: boolean | undefined) => {
        if (isRefused === undefined) return answer({ ok: false, error: 'the winning side did not respond' })
        if (!isRefused) this.#mustYield(to)
        answer(ok({ isRefused }))
      }
      // A node of this side forwards the request only after its own check.
      if (host.promotions.leadOf({ promotions }) < 0)
        answer(fail('this side has more promotions')) // PROMOTE-6
      else if (this.#apartFrom.has(to)) respond(true)
      else if (host.canReach(from)) respond(false)
      else if (host.isApplyingMembers()) answer({ ok: false, error: 'a membership change is being applied' })
      else this.#checkRemoved(from, respond)
    })
  }

  /**
   * Reports whether this side has removed the peer's side: no member is reachable in that lineage, and
   * `isRemovedSide` holds. Reports undefined if the peer does not respond.
   */
  #checkRemoved(peer: NodeId, done: (isRemoved: boolean | undefined) => void): void {
    const host = this.#host
    const lineage = host.vitals(peer)?.lineage
    if (isMember(host, peer) || this.membersOfOtherLineages().some(({ id }) => host.vitals(id)?.lineage === lineage)) {
      done(false)
      return
    }
    host.query(peer, SIDE, undefined, (theirs) => {
      const isRemoved = theirs && isRemovedSide(host, theirs)
      if (theirs !== undefined && isRemoved && !this.#refused.has(theirs.lineage)) {
        this.#refused.add(theirs.lineage)
        host.log.warn('this side of a partition has removed the other side: refusing to rejoin it', {
          theirs: figuresOf(theirs),
        })
      }
      done(isRemoved)
    })
  }

  /** Describes this side. The request is forwarded to the leader, because a new member knows little about its side. */
  #tellSide(answer: (side: Result<SideAnswer, string>) => void): void {
    const { node, requests, hasLeader } = this.#host
    if (node.role === 'leader' || !hasLeader()) {
      answer(ok(this.#ownSide()))
      return
    }
    const leader = node.leader as NodeId // Defined, because `hasLeader` is true.
    askPeer(requests, leader, SIDE, undefined, (side) => answer(side.ok ? side : fail(side.error.text)))
  }

  /** Whether this side has lost, so that no node may join it. */
  get isYielding(): boolean {
    return this.#yield !== undefined || this.#host.promotions.isOutranked
  }

  /** Whether the lineage has removed this side, or cannot be merged with it. */
  isSeparate(lineage: Lineage): boolean {
    return lineage === this.#removedBy || this.#apartFrom.has(lineage)
  }

  /** The reachable members that follow another lineage. */
  membersOfOtherLineages(): readonly Peer[] {
    const host = this.#host
    return peersInOtherLineages(host).filter(({ id }) => isMember(host, id))
  }

  /** `isRunning` is true once this node has announced itself. */
  tick(nowMs: number, isRunning: boolean): void {
    const host = this.#host
    this.#minoritySinceMs = reachesMajority(host) ? undefined : (this.#minoritySinceMs ?? nowMs)
    if (this.#yield !== undefined && nowMs >= this.#yield.untilMs) this.#yield = undefined
    if (this.#isOver || this.#isAsking || host.isApplyingMembers()) return
    const firstNode = isRunning && this.#yield === undefined ? this.#firstNodeAhead() : []
    if (firstNode.length > 0) {
      this.#askToJoin(firstNode)
      return
    }
    if (nowMs < this.#roundAtMs) return
    if (host.promotions.isOutranked) {
      this.#roundAtMs = nowMs + PROMOTED_ROUND_MS
      this.#askToJoin(promotedPeers(host))
      return
    }

    this.#roundAtMs = nowMs + ROUND_MS
    if (this.#yield !== undefined) {
      const { to, untilMs } = this.#yield
      // Any node of the winning lineage can be asked, even if it is not a member of this one.
      const winners = host.peers().filter(({ id }) => host.vitals(id)?.lineage === to)
      if (winners.length === 0) this.#yield.untilMs = Math.min(untilMs, nowMs + WINNER_UNREACHABLE_MS)
      this.#askToJoin(winners)
      return
    }
    const others = this.#joinable(this.membersOfOtherLineages())
    if (others.length === 0) this.#awaitsComparisonSinceMs = undefined
    this.#leftBehindSinceMs = !isRunning && this.#isLeftBehind(others) ? (this.#leftBehindSinceMs ?? nowMs) : undefined
    const leftBehindMs = nowMs - (this.#leftBehindSinceMs ?? nowMs)
    // The later lineage may have lost to one that refuses non-members until this node has joined it.
    const mayJoinAny = leftBehindMs >= YIELD_MS && this.#minoritySinceMs !== undefined
    if (this.#leftBehindSinceMs !== undefined && !mayJoinAny) {
      this.#askToJoin(others.filter(({ id }) => isAhead(host, id)))
    } else if (!host.hasLeader()) {
      // Non-members are asked too, because all running nodes of the other side may have joined since the partition.
      if (this.#minoritySinceMs !== undefined && nowMs - this.#minoritySinceMs >= MINORITY_MS)
        this.#joinUnlessRemoved(this.#joinable(peersInOtherLineages(host)))
    } else if (others.length > 0 && host.node.role === 'leader') {
      // Only one of two leaders compares, so that they cannot reach opposite decisions.
      const lower = others.filter(({ id }) => (host.vitals(id)?.lineage ?? 0) < host.lineage)
      if (lower.length > 0) this.#compare(lower)
      else this.#doubt(others, nowMs)
    }
  }

  /** LINEAGE-3. Returns the first node of this node's group if it runs in a later lineage. */
  #firstNodeAhead(): readonly Peer[] {
    const host = this.#host
    const { firstNode } = host.self
    if (firstNode === undefined || host.promotions.isOutranked) return []
    return this.#joinable(this.membersOfOtherLineages()).filter(
      ({ id, name }) => name === firstNode && isAhead(host, id),
    )
  }

  #joinable(peers: readonly Peer[]): readonly Peer[] {
    return peers.filter(({ id }) => !this.#apartFrom.has(this.#host.vitals(id)?.lineage ?? this.#host.lineage))
  }

  /**
   * Whether no reachable node runs in this starting node's lineage, while one runs in a later lineage. Nodes that start
   * together must then not form a majority of the old lineage again.
   */
  #isLeftBehind(others: readonly Peer[]): boolean {
    const host = this.#host
    const isOldOneRun = host.peers().some(({ id }) => host.canReach(id) && runsLineage(host, id))
    return !isOldOneRun && others.some(({ id }) => isAhead(host, id))
  }

  /** Compares the sides if the other leader has not done so for too long, because it lists no node of this side. */
  #doubt(others: readonly Peer[], nowMs: number): void {
    const host = this.#host
    this.#awaitsComparisonSinceMs ??= nowMs
    const other = others[host.random.below(others.length)]
    if (other === undefined || nowMs - this.#awaitsComparisonSinceMs < COMPARISON_WAIT_MS) return
    this.#awaitsComparisonSinceMs = undefined
    const question: MembershipQuestion = { id: host.self.id }
    host.query(other.id, MEMBERSHIP, question, (answer) => {
      if (answer?.kind !== 'stranger' || this.#isOver || this.#yield !== undefined) return
      if (host.vitals(other.id)?.lineage === host.lineage) return // The peer has joined this side meanwhile.
      if (!this.#isAsking) this.#compare([other])
    })
  }

  #compare(others: readonly Peer[]): void {
    const host = this.#host
    const other = others[host.random.below(Math.max(1, others.length))]
    if (other === undefined) return
    const { lineage } = host
    this.#isAsking = true
    host.query(other.id, SIDE, undefined, (theirs) => {
      this.#isAsking = false
      if (theirs === undefined || this.#isOver || host.lineage !== lineage || host.node.role !== 'leader') return
      this.#decide(theirs, other.id)
    })
  }

  #decide(theirs: SideAnswer, asked: NodeId): void {
    const host = this.#host
    const ours = this.#ownSide()
    // There is nothing to decide within one lineage, and the members of a leaderless side join by themselves.
    if (theirs.lineage === ours.lineage || theirs.leader === null) return
    // A leader without a majority is about to step down and join, which it could not if the other side were yielding.
    if (!reachesMajority(host)) return
    // Sides that cannot be merged stay as they are, whichever has more clients later.
    if (theirs.apartFrom.includes(ours.lineage)) {
      this.#continueSeparately(theirs.lineage)
      return
    }
    // After a refused win, this side does not stop when its clients disconnect, unless the sides can merge again.
    const sharesNode = theirs.members.some(({ id }) => isOnThisSide(host, id))
    const isSeparate = theirs.lineage === this.#removedBy && !sharesNode
    const weWin = winsOver(ours, theirs)
    if (!isSeparate) {
      host.log.warn('partition healed: choosing the winning side', {
        ours: figuresOf(ours),
        theirs: figuresOf(theirs),
        winner: weWin ? ours.lineage : theirs.lineage,
      })
    }
    if (!weWin) {
      if (!isSeparate) this.#mustYield(theirs.lineage)
      return
    }
    const question: YieldQuestion = { to: ours.lineage, promotions: ours.promotions }
    // The asked node forwards the decision, because its leader may have joined after the partition and be unknown here.
    for (const id of new Set([asked, theirs.leader])) {
      host.query(id, YIELD, question, (answer) => {
        if (answer?.isRefused === true) this.#continueSeparately(theirs.lineage)
      })
    }
  }

  #continueSeparately(removedBy: Lineage): void {
    if (this.#removedBy === removedBy) return
    this.#removedBy = removedBy
    this.#host.log.error('the other side of a partition has removed this side: continuing as a separate cluster', {
      otherSide: this.membersOfOtherLineages().map(({ name }) => name),
      help: 'before you restart a node of this side, run forget_cluster_node on this node for each node of the other side',
    })
  }

  /** Makes this node yield and spreads the decision to the rest of its side through the leader. */
  #mustYield(to: Lineage): void {
    const host = this.#host
    if (this.#isOver || this.#yield !== undefined || to === host.lineage || this.#apartFrom.has(to)) return
    this.#yield = { to, untilMs: host.clock.nowMs() + YIELD_MS }
    this.#roundAtMs = Number.NEGATIVE_INFINITY
    const question: YieldQuestion = { to, promotions: host.promotions.reported.promotions }
    if (host.node.role === 'leader') {
      for (const { id } of host.peers()) if (host.canReach(id)) this.#tellToYield(id, question)
    } else if (host.hasLeader()) {
      this.#tellToYield(host.node.leader as NodeId, question)
    }
  }

  #tellToYield(id: NodeId, question: YieldQuestion): void {
    this.#host.query(id, YIELD, question, () => {})
  }

  #joinUnlessRemoved(others: readonly Peer[]): void {
    const other = others[this.#host.random.below(Math.max(1, others.length))]
    if (other === undefined) return
    this.#isAsking = true
    this.#checkRemoved(other.id, (isRemoved) => {
      this.#isAsking = false
      if (isRemoved === false && !this.#host.hasLeader()) this.#askToJoin([other])
    })
  }

  #askToJoin(others: readonly Peer[]): void {
    const host = this.#host
    const other = others[host.random.below(Math.max(1, others.length))]
    if (other === undefined) return
    const { isRunning } = host.ownVitals()
    const question: RejoinQuestion = {
      id: host.self.id,
      lineage: host.lineage,
      isRunning,
      position: ownLogPosition(host),
    }
    this.#isAsking = true
    host.query(other.id, REJOIN, question, (answer) => {
      this.#isAsking = false
      if (answer === undefined || this.#isOver || answer.kind === 'unavailable') return
      if (answer.kind === 'come' && answer.lineage === host.lineage) return
      const lead = host.promotions.leadOf(answer)
      if (lead < 0) return // A node never joins a lineage with fewer promotions.
      if (lead > 0) return this.#joinPromoted(other, answer)

      // A node that does not belong to this cluster would also answer 'stranger'.
      if (answer.kind === 'stranger' && this.#yield === undefined && !isMember(host, other.id)) return
      // A node that the other side has removed does not join it, but stops.
      const isRemoved = answer.kind === 'stranger' && host.metadata.recentJoinOf(host.self.id) === undefined
      if (!isRemoved && wouldLoseChanges(host, answer)) this.#stayApart(answer)
      else if (answer.kind === 'stranger') this.#handleNotListed(other, answer)
      else if (answer.keepsLog === true) this.#followInPlace(question, answer.lineage)
      else this.#follow(answer, answer)
    })
  }

  /** Joins a lineage with more promotions at once, whatever this side has changed. */
  #joinPromoted(asked: Peer, answer: RejoinVerdict): void {
    if (answer.kind === 'come') this.#follow(answer, answer)
    else this.#handleNotListed(asked, answer)
  }

  /** The answer holds only for the position in the question. If this node has moved on, the next round asks again. */
  #followInPlace(asked: RejoinQuestion, lineage: Lineage): void {
    const host = this.#host
    const position = ownLogPosition(host)
    if (host.lineage !== asked.lineage || position === undefined) return
    if (position.commitIndex !== asked.position?.commitIndex) return

    host.log.warn('the cluster has continued without this node: catching up', { from: host.lineage, to: lineage })
    this.#yield = undefined
    host.followLineage(lineage)
  }

  #stayApart(answer: RejoinVerdict): void {
    const lineage = answer.kind === 'come' ? answer.lineage : (answer.lineages.at(-1)?.lineage ?? FOUNDING_LINEAGE)
    this.#apartFrom.add(lineage)
    this.#yield = undefined
    this.#host.log.error(
      'the sides of a partition cannot be merged without losing changes: staying a separate cluster',
      {
        otherSide: this.membersOfOtherLineages().map(({ name }) => name),
        help: 'choose the cluster to keep, move the definitions and messages to it, and reset the nodes of the other',
      },
    )
  }

  #follow({ lineage, members }: Superseded, answer: RejoinVerdict): void {
    const host = this.#host
    const { promotions } = answer
    this.#isOver = true
    const isPromoted = host.promotions.leadOf({ promotions }) > 0
    if (isPromoted) host.log.warn('a site was promoted: following it', { from: host.lineage, to: lineage })
    else host.log.warn('partition healed: rejoining the winning side', { from: host.lineage, to: lineage })
    if (isPromoted && wouldLoseChanges(host, answer)) logForgottenChanges(host, answer)
    this.#events.superseded({ lineage, promotions, members: members.filter(({ id }) => id !== host.self.id) })
  }

  /**
   * Handles a side that does not list this node. If the node joined recently, that side may never have known it, so it
   * asks to join. Otherwise it has been removed.
   */
  #handleNotListed(asked: Peer, rejoinAnswer: RejoinVerdict): void {
    const host = this.#host
    const isPromoted = host.promotions.leadOf(rejoinAnswer) > 0
    const joined = isPromoted ? host.metadata.joinOf(host.self.id) : host.metadata.recentJoinOf(host.self.id)
    if (joined === undefined) {
      this.#isOver = true
      host.log.warn('the other side of a partition has removed this node: stopping', { from: host.lineage })
      this.#events.expelled(asked.name)
      return
    }
    const { id, name, role, host: address, clusterPort, firstNode, featureFlags = FEATURE_FLAG_NAMES } = host.self
    const where = { host: address, clusterPort, featureFlags, joined, site: host.metadata.member(id)?.site }
    const question: JoinQuestion = { id, formerId: id, name, role, firstNode, ...where }
    this.#isAsking = true
    host.query(asked.id, { ...JOIN, timeoutMs: REJOIN_TIMEOUT_MS }, question, (answer) => {
      this.#isAsking = false
      if (answer === undefined || this.#isOver || answer.kind === 'unavailable') return
      if (answer.kind !== 'refused') {
        // This side may have forgotten a change while the request was pending.
        if (!isPromoted && wouldLoseChanges(host, rejoinAnswer)) this.#stayApart(rejoinAnswer)
        else this.#follow(answer, rejoinAnswer)
        return
      }
      this.#isOver = true
      host.log.warn('the other side of a partition refused this node: stopping', { ...answer.refusal })
      this.#events.expelled(asked.name, 'advice' in answer.refusal)
    })
  }

  /** Describes this side from the local view. */
  #ownSide(): SideAnswer {
    const host = this.#host
    const { self, node, lineage } = host
    let { connections } = host.ownVitals()
    let nodes = 1
    let firstName = self.name
    for (const { id, name, running, firstNode } of host.metadata.members()) {
      if (id === self.id || !running || !host.canReach(id)) continue
      connections += host.vitals(id)?.connections ?? 0
      if (firstNode !== undefined) continue // A node group counts as its first node.
      nodes += 1
      if (name < firstName) firstName = name
    }
    // A leader whose only other voter has left it behind can commit nothing, and is about to follow (LINEAGE-2).
    const isDeposed = node.configuration.voters.length === 2 && !reachesMajority(host)
    const leader = host.hasLeader() && !this.isYielding && !isDeposed ? ((node.leader ?? null) as NodeId | null) : null
    const members = Array.from(host.metadata.members(), ({ id, running }) => ({
      id,
      running,
      joined: host.metadata.recentJoinOf(id),
    }))
    const { promotions } = host.promotions.reported
    return { lineage, promotions, leader, connections, nodes, firstName, members, apartFrom: [...this.#apartFrom] }
  }
}
