/**
 * Measures this node, and knows the health of all members from their heartbeats. While any of them is suspicious, the
 * voters probe their disks and report several times per second.
 *
 * HEALTH-7 A link is named as slow only if a node's replicas are late, and neither its disk nor its CPU explains that. A
 * demoted node that has recovered is late while it catches up.
 */
import type { NodeId } from '@warren/kernel'
import { groupNodes } from '@warren/model'
import type { ClusterHost } from '../host/cluster-host.ts'
import type { DiskActivity, DiskStall, HealthReport, MemberHealth, OwnDisk, StoreLag } from '../interfaces/health.ts'
import { HealthMeter } from './health-meter.ts'
import {
  areEnough,
  causeOfLateness,
  faultOf,
  isHanging,
  isLongPause,
  isSuspicious,
  isWitness,
  lacksCpuToo,
  NO_FAULT,
  stallOf,
} from './health-rules.ts'

/** A probe and a heartbeat at this interval keep a witness's evidence fresh (HEALTH-2). */
const ALERT_MS = 250
/** The first real write finds a hang as well, so this only limits how long an idle node looks healthy. */
const IDLE_PROBE_MS = 10_000

interface HealthWatchOptions {
  /** Without it, this node reports nothing. */
  readonly diskActivity?: DiskActivity | undefined
  readonly sendHeartbeats: () => void
}

export class HealthWatch implements OwnDisk {
  readonly #host: ClusterHost
  readonly #meter: HealthMeter | undefined
  readonly #sendHeartbeats: () => void
  readonly #receivedAtMs = new WeakMap<HealthReport, number>()
  #sentAtMs = Number.NEGATIVE_INFINITY
  #wasHanging = false
  #hadOtherWork = false
  #loggedFault = NO_FAULT

  constructor(host: ClusterHost, { diskActivity: disk, sendHeartbeats }: HealthWatchOptions) {
    this.#host = host
    this.#meter = disk && new HealthMeter({ disk, clock: host.clock })
    this.#sendHeartbeats = sendHeartbeats
  }

  /** Undefined for a node that is unreachable or sends none. */
  reportOf(node: NodeId): HealthReport | undefined {
    const { self, clock, canReach, vitals } = this.#host
    if (node === self.id) return this.#meter?.report(clock.nowMs())
    return canReach(node) ? vitals(node)?.health : undefined
  }

  get storeLag(): StoreLag {
    return this.#host.storeProgress().lag
  }

  get checkpoints(): OwnDisk['checkpoints'] {
    return this.#host.storeProgress()
  }

  get diskStall(): DiskStall {
    return stallOf(this.#meter?.oldestWriteMs ?? 0)
  }

  /** As in `DiskSample`, for this node's disk. */
  get writeFailure(): string | undefined {
    return this.#meter?.writeFailure
  }

  received(report: HealthReport | undefined): void {
    if (report !== undefined) this.#receivedAtMs.set(report, this.#host.clock.nowMs())
  }

  reportLateNodes(nodes: readonly NodeId[]): void {
    if (this.#meter !== undefined) this.#meter.lateNodes = nodes
  }

  healthOf(node: NodeId): MemberHealth {
    const report = this.reportOf(node)
    const isDemoted = this.#host.metadata.member(node)?.demotion !== undefined
    const fault = faultOf(report)
    // A demoted node is late while it catches up, which is not the fault of its link.
    const isOnlyLate = fault === NO_FAULT && !isDemoted && report !== undefined && this.#isLate(node)
    const nearAlarms = this.#nearAlarmsOf(node)
    return {
      ...(isOnlyLate ? causeOfLateness(report) : fault),
      isDemoted,
      ...(nearAlarms.length > 0 && { nearAlarms }),
      syncMs: report?.syncMs ?? 0,
      oldestWriteMs: report?.oldestWriteMs ?? 0,
    }
  }

  /** The resources for which the node has an alarm, or is near one. */
  #nearAlarmsOf(node: NodeId): readonly ('memory' | 'disk')[] {
    const { self, ownVitals, vitals } = this.#host
    const { alarms = [], nearAlarms = [] } = (node === self.id ? ownVitals() : vitals(node)) ?? {}
    return (['memory', 'disk'] as const).filter((kind) => alarms.includes(kind) || nearAlarms.includes(kind))
  }

  /** The voters that show the node's fault to be its own. Empty if it has none, or they are too few (HEALTH-1). */
  witnessesAgainst(node: NodeId): readonly NodeId[] {
    const { metadata, clock } = this.#host
    const suspect = this.reportOf(node)
    if (suspect === undefined || faultOf(suspect) === NO_FAULT) return []
    if (metadata.member(node)?.running !== true) return []

    const nowMs = clock.nowMs()
    const witnesses = this.#votersBeside(node).filter((voter) => {
      const report = this.reportOf(voter)
      if (report === undefined || lacksCpuToo(suspect, report, groupNodes(metadata, voter).length)) return false
      return isWitness(suspect, report, nowMs - (this.#receivedAtMs.get(report) ?? nowMs))
    })
    return areEnough(witnesses.length, this.#voters.length) ? witnesses : []
  }

  /** If this node's link is slow: the voters that are healthy and late for no node, if they are enough (HEALTH-1). */
  votersWithBetterLinks(): readonly NodeId[] {
    const { self } = this.#host
    if (this.healthOf(self.id).part !== 'link') return []
    const better = this.#votersBeside(self.id).filter(
      (voter) => this.reportOf(voter) !== undefined && this.healthOf(voter).state === 'healthy',
    )
    return areEnough(better.length, this.#voters.length) ? better : []
  }

  /** DISKPAUSE-1. Whether no metadata change can commit until a voter's disk has ended its pause. */
  get isQuorumPaused(): boolean {
    return this.#voters.some((voter) => isLongPause(this.reportOf(voter)) && this.isNeeded(voter))
  }

  /** Whether the reachable voters without a fault are too few without this node. */
  isNeeded(node: NodeId): boolean {
    const healthy = this.#votersBeside(node).filter((voter) => {
      const report = this.reportOf(voter)
      return report !== undefined && faultOf(report) === NO_FAULT
    })
    return !areEnough(healthy.length, this.#voters.length)
  }

  /** Whether this node applies the metadata without waiting for its disk, which the leader does not need (DRIVER-7). */
  get mayWriteBehind(): boolean {
    if (this.#loggedFault.part !== 'disk') return false // The common case.
    const { self, node, metadata, reachableFrom } = this.#host
    const leader = node.leader as NodeId | undefined
    // Until its demotion the node gets new queues, which would refuse publishes (DRIVER-8). A hung node cannot apply it.
    const isDemoted = metadata.member(self.id)?.demotion !== undefined
    if (leader === undefined || !(isDemoted || isHanging(this.reportOf(self.id)))) return false

    const isWithLeader = (voter: NodeId): boolean => voter === leader || reachableFrom(leader).includes(voter)
    return areEnough(this.witnessesAgainst(self.id).filter(isWithLeader).length, this.#voters.length)
  }

  tick(nowMs: number, tickMs: number): void {
    const meter = this.#meter
    if (meter === undefined) return
    meter.tick(nowMs, tickMs)
    const own = meter.report(nowMs)
    this.#logChange(own)

    const isAlert = isSuspicious(own) || this.#isAskedForEvidence()
    const hasLongWork = meter.hasOtherWork && this.#hadOtherWork
    this.#hadOtherWork = meter.hasOtherWork
    meter.probeIfIdle(nowMs, isAlert || hasLongWork ? ALERT_MS : IDLE_PROBE_MS)

    const isNews = isHanging(own) !== this.#wasHanging
    this.#wasHanging = isHanging(own)
    if (!isNews && !(isAlert && nowMs - this.#sentAtMs >= ALERT_MS)) return
    this.#sentAtMs = nowMs
    this.#sendHeartbeats()
  }

  get #voters(): readonly NodeId[] {
    return this.#host.node.configuration.voters as readonly NodeId[]
  }

  #votersBeside(node: NodeId): readonly NodeId[] {
    const { metadata } = this.#host
    const group = groupNodes(metadata, node)
    return this.#voters.filter((voter) => !group.includes(voter) && metadata.member(voter)?.running === true)
  }

  #isAskedForEvidence(): boolean {
    const { self, metadata, vitals } = this.#host
    if (!this.#voters.includes(self.id)) return false
    for (const { id } of metadata.members()) if (isSuspicious(vitals(id)?.health)) return true
    return false
  }

  #isLate(node: NodeId): boolean {
    return this.#host.metadata.members().some(({ id }) => this.reportOf(id)?.lateNodes.includes(node))
  }

  #logChange(own: HealthReport): void {
    const { log } = this.#host
    const fault = faultOf(own)
    if (fault.state === this.#loggedFault.state && fault.part === this.#loggedFault.part) return
    this.#loggedFault = fault

    if (fault.state === 'hung')
      log.warn('disk hangs: this node cannot store messages', { delayMs: Math.round(own.peakMs) })
    else if (fault.part === 'disk')
      log.warn('disk is slow: confirms that need this node are delayed', { delayMs: Math.round(own.diskDelayMs) })
    else if (fault.part === 'cpu')
      log.warn('node lacks CPU time: its clients are delayed', { lostMsPerSecond: Math.round(own.cpuDelayMs) })
    else log.info('disk and CPU are healthy again')
  }
}
