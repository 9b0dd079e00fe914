/**
 * What becomes of this node when it cannot hear enough of the others, and when the sides meet again. Watches each tick, tells
 * its listener what to do with the clients, and does the rest itself.
 */
import type { NodeId, NodeName } from '@warren/kernel'
import { drawLineage, FORCED_LINEAGE_FLAG, type HeardNode } from '@warren/model'
import type { ClusterHost } from '../host/cluster-host.ts'
import type { Peer } from '../interfaces/control.ts'
import type { PartitionHandling } from './partition-handling.ts'
import { PartitionMerge, type PartitionMergeEvents } from './partition-merge.ts'
import { PartitionPolicy, type PartitionView } from './partition-policy.ts'
import { QuorumLossAdvice } from './quorum-loss-advice.ts'
import { SideElection } from './side-election.ts'

export interface PartitionEvents extends PartitionMergeEvents {
  /** Close the listeners and the clients' connections; the application stays. */
  paused(): void
  /** The cluster is there again, and has not missed this node: serve clients. */
  resumed(): void
  /** Nothing can be committed from here, and waiting is no use; or it is again. Told anew when `reachesDisc` changes meanwhile. */
  refusing(isRefusing: boolean): void
}

/** A side that goes on by itself needs less than this. */
const REFUSE_MS = 2000

export class PartitionMonitor {
  readonly #host: ClusterHost
  readonly #events: PartitionEvents
  readonly #policy: PartitionPolicy
  readonly #election: SideElection
  readonly #partitionMerge: PartitionMerge
  readonly #wayOut: QuorumLossAdvice
  #cutOffSinceMs: number | undefined = undefined
  #isRefusing = false
  /** When that was told last. */
  #reachedDisc = true

  constructor(host: ClusterHost, handling: PartitionHandling, events: PartitionEvents) {
    this.#host = host
    this.#events = events
    this.#policy = new PartitionPolicy(handling)
    this.#partitionMerge = new PartitionMerge(host, events)
    this.#wayOut = new QuorumLossAdvice(host)
    const isCutOff = () => this.#policy.isCutOff
    this.#election = new SideElection(host, isCutOff, () => this.#goAlone())
  }

  get isPaused(): boolean {
    return this.#policy.isPaused
  }

  get isCutOff(): boolean {
    return this.#policy.isCutOff
  }

  get servesAlone(): boolean {
    return this.isCutOff && !this.isPaused && this.others().length === 0
  }

  /** Nobody may be taken into this history: it is about to be given up. */
  get isYielding(): boolean {
    return this.#partitionMerge.isYielding
  }

  /** Heard, but of another history. */
  others(): readonly Peer[] {
    return this.#partitionMerge.others()
  }

  /** A disc node, this one included, is heard: what it confirms to clients will not be forgotten with the ram nodes. */
  get reachesDisc(): boolean {
    const host = this.#host
    if (host.self.role === 'disc') return true
    for (const { id, role } of host.metadata.members()) if (role === 'disc' && host.hears(id)) return true
    return false
  }

  /** What an operator can do where nothing can be decided any more; undefined elsewhere. */
  get wayOut(): string | undefined {
    return this.#wayOut.text
  }

  /** `isRunning`: it has announced itself; before, it only looks for a history to join. */
  tick(nowMs: number, isRunning: boolean): void {
    this.#partitionMerge.tick(nowMs, isRunning)
    this.#wayOut.tick(nowMs, () => this.#election.position())
    if (!isRunning) return
    const action = this.#policy.step(this.#view(), nowMs)
    this.#noteCutOff(nowMs)
    if (action === 'pause') this.#events.paused()
    else if (action === 'resume') this.#events.resumed()
    else if (action === 'goAlone') this.#election.tick(nowMs)
  }

  #noteCutOff(nowMs: number): void {
    const { log } = this.#host
    if (!this.#policy.isCutOff) {
      if (this.#cutOffSinceMs !== undefined) log.info('a majority of the disc nodes is heard again')
      this.#cutOffSinceMs = undefined
    } else if (this.#cutOffSinceMs === undefined) {
      this.#cutOffSinceMs = nowMs
      log.warn('no majority of the disc nodes is heard', { heard: [...this.#heard()] })
    }
    const mustRefuse = this.#cutOffSinceMs !== undefined && nowMs - this.#cutOffSinceMs >= REFUSE_MS
    const { reachesDisc } = this
    if (mustRefuse === this.#isRefusing && (!mustRefuse || reachesDisc === this.#reachedDisc)) return
    this.#isRefusing = mustRefuse
    this.#reachedDisc = reachesDisc
    this.#events.refusing(mustRefuse)
  }

  #goAlone(): void {
    const host = this.#host
    // Older members could not read that there are two histories now.
    if (!this.#policy.isCutOff || !host.metadata.featureFlags.has(FORCED_LINEAGE_FLAG)) return
    const lineage = drawLineage(host.random)
    host.log.warn('this side of a partition goes on by itself', { from: host.lineage, to: lineage })
    host.goAlone(lineage, this.#apart())
  }

  /** Who may go on too, elsewhere: disc members that fell silent, and whose process has not ended as far as anybody can tell. */
  #apart(): readonly HeardNode[] {
    const { self, metadata, detector } = this.#host
    const apart: HeardNode[] = []
    for (const { id, incarnation, role, running } of metadata.members()) {
      if (id === self.id || role !== 'disc' || !running || this.#host.hears(id) || detector.isGone(id, incarnation))
        continue
      apart.push({ node: id, incarnation })
    }
    return apart
  }

  #view(): PartitionView {
    const { self, node, metadata } = this.#host
    const members = new Set<NodeName>()
    let discNodes = 0
    for (const { name, role } of metadata.members()) {
      members.add(name)
      if (role === 'disc') discNodes += 1
    }
    const { voters } = node.configuration
    const votersHeard = voters.filter((id) => id === self.id || this.#host.hears(id as NodeId)).length
    return {
      isDisc: self.role === 'disc',
      discNodes,
      voters: voters.length,
      votersHeard,
      hasLeader: this.#isLed(),
      members,
      heard: this.#heard(),
      hearsOthers: this.#partitionMerge.others().length > 0,
    }
  }

  /** A leader who hears no majority leads nobody: its own quorum check would only say so later. */
  #isLed(): boolean {
    const { self, node } = this.#host
    const leader = node.leader as NodeId | undefined
    if (leader === undefined || !this.#host.hasLeader()) return false
    const vitals = leader === self.id ? this.#host.ownVitals() : this.#host.vitals(leader)
    const { voters } = node.configuration
    const led = voters.filter((id) => id === leader || vitals?.hears.includes(id as NodeId))
    return led.length * 2 > voters.length
  }

  #heard(): ReadonlySet<NodeName> {
    const heard = new Set<NodeName>([this.#host.self.name])
    for (const { id, name } of this.#host.metadata.members()) if (this.#host.hears(id)) heard.add(name)
    return heard
  }
}
