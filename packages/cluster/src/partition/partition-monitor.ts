/**
 * Applies the partition policy at each tick: notifies the listener when to pause, resume or refuse changes, and runs
 * the election of a side and the merge of lineages.
 */
import type { Lineage, NodeId, NodeName } from '@warren/kernel'
import { drawLineage, type NodeIncarnation } from '@warren/model'
import type { ClusterHost } from '../host/cluster-host.ts'
import { WatchedPeers } from '../host/watched-peers.ts'
import type { Peer } from '../interfaces/control.ts'
import { LineageCheck } from './lineage-check.ts'
import { PairMonitor } from './pair/pair-monitor.ts'
import { effectiveHandling, type PartitionHandling, shapeOf, startsLineages } from './partition-handling.ts'
import { PartitionMerge, type PartitionMergeEvents } from './partition-merge.ts'
import { PartitionPolicy, type PartitionView } from './partition-policy.ts'
import { QuorumLossAdvice } from './quorum-loss-advice.ts'
import { SideElection } from './side-election.ts'
import { SitePromotion } from './site-promotion.ts'

export interface PartitionEvents extends PartitionMergeEvents {
  /** The application must close its client listeners and connections, but keeps running. */
  paused(): void
  /** The cluster is reachable again, so clients may be served. */
  resumed(): void
  /**
   * Reports whether changes should fail at once for lack of a quorum. Called again if `reachesDisc` changes meanwhile.
   */
  refusing(isRefusing: boolean): void
}

/** How long a node is without a quorum before it refuses changes. Starting a new lineage takes less. */
const REFUSE_MS = 2000
/** How long after the end of the leases a node of a pair waits for its side to continue, before it pauses. */
const DECISION_MS = 3000

export class PartitionMonitor {
  readonly promotion: SitePromotion
  readonly pair: PairMonitor
  readonly #host: ClusterHost
  readonly #handling: PartitionHandling
  readonly #events: PartitionEvents
  readonly #policy: PartitionPolicy
  readonly #election: SideElection
  readonly #lineageCheck: LineageCheck
  readonly #partitionMerge: PartitionMerge
  readonly #quorumAdvice: QuorumLossAdvice
  readonly #watchedPeers: WatchedPeers
  #cutOffSinceMs: number | undefined = undefined
  #isRefusing = false
  /** The value of `reachesDisc` at the last `refusing` event. */
  #reachedDisc = true

  constructor(host: ClusterHost, handling: PartitionHandling, events: PartitionEvents) {
    this.#host = host
    this.#handling = handling
    this.#events = events
    this.#policy = new PartitionPolicy(handling)
    this.#partitionMerge = new PartitionMerge(host, events)
    this.#lineageCheck = new LineageCheck(host)
    this.#watchedPeers = new WatchedPeers(host)
    const isCutOff = () => this.#policy.isCutOff
    const isPair = () => effectiveHandling(handling, shapeOf(host.metadata)).kind === 'pair'
    this.pair = new PairMonitor(host, { isAuto: handling.kind === 'auto', applies: isPair, isCutOff })
    this.#quorumAdvice = new QuorumLossAdvice(host, isPair)
    this.#election = new SideElection(host, isCutOff, () => this.#startOwnLineage())
    this.promotion = new SitePromotion(host, () => this.#election.position())
  }

  get isPaused(): boolean {
    return this.#policy.isPaused || this.#host.promotions.isOutranked
  }

  /** Whether the node has no quorum, and has paused or serves without one. */
  get isCutOff(): boolean {
    return this.#policy.isCutOff && !this.#policy.isWaiting
  }

  get servesAlone(): boolean {
    return this.isCutOff && !this.isPaused && this.membersOfOtherLineages().length === 0
  }

  /** Whether some disc node may continue in a new lineage when it has no majority (MIXED-4). */
  get startsLineages(): boolean {
    return this.startsOwnLineages || this.#host.mayPeerStartLineage()
  }

  /** Whether this node's own setting allows that. */
  get startsOwnLineages(): boolean {
    return startsLineages(this.#handling, shapeOf(this.#host.metadata))
  }

  get suspectsSplit(): boolean {
    return this.#apart().length > 0 && this.startsLineages
  }

  confirmLineage(known: readonly NodeId[], done: (isConfirmed: boolean) => void): void {
    if (this.startsLineages) this.#lineageCheck.confirm(known, done)
    else done(true)
  }

  /** Whether this lineage is about to be abandoned, so that no node may join it. */
  get isYielding(): boolean {
    return this.#partitionMerge.isYielding
  }

  isSeparate(lineage: Lineage): boolean {
    return this.#partitionMerge.isSeparate(lineage)
  }

  /** The reachable members that follow another lineage. */
  membersOfOtherLineages(): readonly Peer[] {
    return this.#partitionMerge.membersOfOtherLineages()
  }

  /** Whether this node is a disc node or can reach one, so that its confirms do not depend on ram nodes alone. */
  get reachesDisc(): boolean {
    const host = this.#host
    if (host.self.role === 'disc') return true
    for (const { id, role } of host.metadata.members()) if (role === 'disc' && host.canReach(id)) return true
    return false
  }

  /** Advice for the operator if the quorum is lost. */
  get quorumAdvice(): string | undefined {
    return this.#quorumAdvice.text
  }

  /** `isRunning` is true once the node has announced itself. Until then it only looks for a lineage to join. */
  tick(nowMs: number, isRunning: boolean): void {
    this.#partitionMerge.tick(nowMs, isRunning)
    this.#quorumAdvice.tick(nowMs, () => this.#election.position())
    this.promotion.tick(nowMs)
    this.#watchedPeers.tick(this.pair.applies)
    this.pair.tick()
    if (isRunning) this.applyPolicy(nowMs)
  }

  /** Also called between ticks, as soon as a running node is outranked (PROMOTE-1). */
  applyPolicy(nowMs: number): void {
    const action = this.#policy.step(this.#view(), nowMs)
    this.#noteCutOff(nowMs)
    if (action === 'pause') this.#events.paused()
    else if (action === 'resume') this.#events.resumed()
    else if (action === 'startOwnLineage') this.#election.tick(nowMs)
    this.pair.takeover.tick(nowMs)
  }

  #noteCutOff(nowMs: number): void {
    const { log } = this.#host
    if (!this.#policy.isCutOff) {
      if (this.#cutOffSinceMs !== undefined) log.info('a majority of the disc nodes is reachable again')
      this.#cutOffSinceMs = undefined
    } else if (this.#cutOffSinceMs === undefined) {
      this.#cutOffSinceMs = nowMs
      log.warn('no majority of the disc nodes is reachable', { reachable: [...this.#reachable()] })
    }
    const mustRefuse = this.#cutOffSinceMs !== undefined && nowMs - this.#cutOffSinceMs >= REFUSE_MS
    const { reachesDisc } = this
    if (mustRefuse === this.#isRefusing && (!mustRefuse || reachesDisc === this.#reachedDisc)) return
    this.#isRefusing = mustRefuse
    this.#reachedDisc = reachesDisc
    this.#events.refusing(mustRefuse)
  }

  #startOwnLineage(): void {
    const host = this.#host
    if (!this.#policy.isCutOff) return
    // The old voters restart at different times, which would look like a partition.
    if (host.standbyVoters().length > 0) return
    const lineage = drawLineage(host.random, host.metadata.lineages)
    host.log.warn('partition detected: continuing without the other side', { from: host.lineage, to: lineage })
    host.startOwnLineage(lineage, { apart: this.#apart() })
  }

  /** The unreachable disc members that are not known to have exited. They may continue in another lineage. */
  #apart(): readonly NodeIncarnation[] {
    const { self, metadata, detector } = this.#host
    const apart: NodeIncarnation[] = []
    for (const { id, incarnation, role, running } of metadata.members()) {
      if (id === self.id || role !== 'disc' || !running || this.#host.canReach(id) || detector.isGone(id, incarnation))
        continue
      apart.push({ node: id, incarnation })
    }
    return apart
  }

  #view(): PartitionView {
    const { self, node, metadata } = this.#host
    const members = new Set(metadata.members().map(({ name }) => name))
    const { discNodes, hasSafePairs } = shapeOf(metadata)
    const { voters } = node.configuration
    const votersReachable = voters.filter((id) => id === self.id || this.#host.canReach(id as NodeId)).length
    return {
      isOutranked: this.#host.promotions.isOutranked,
      isDisc: self.role === 'disc',
      discNodes,
      hasSafePairs,
      voters: voters.length,
      votersReachable,
      hasLeader: this.#isLed() || this.#host.isVoterStalled(),
      members,
      reachable: this.#reachable(),
      reachesOtherLineage: this.#partitionMerge.membersOfOtherLineages().length > 0,
      pair: () => ({ stance: this.pair.takeover.stance(), waitMs: this.#host.leaseMs() + DECISION_MS }),
    }
  }

  /**
   * Whether the leader is reachable and reaches a majority. This notices a lost quorum before Raft's own check does.
   */
  #isLed(): boolean {
    const { self, node } = this.#host
    const leader = node.leader as NodeId | undefined
    if (leader === undefined || !this.#host.hasLeader()) return false
    const vitals = leader === self.id ? this.#host.ownVitals() : this.#host.vitals(leader)
    const { voters } = node.configuration
    const led = voters.filter((id) => id === leader || vitals?.reachableNodes.includes(id as NodeId))
    return led.length * 2 > voters.length
  }

  #reachable(): ReadonlySet<NodeName> {
    const reachable = new Set<NodeName>([this.#host.self.name])
    for (const { id, name } of this.#host.metadata.members()) if (this.#host.canReach(id)) reachable.add(name)
    return reachable
  }
}
