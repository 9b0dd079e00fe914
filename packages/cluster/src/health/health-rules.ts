/**
 * Judges a node by its own measurements and those of the others (decision 0092). A disk that takes `HUNG_MS` for one
 * operation is hung. A disk or a CPU is slow if its delay lasts for four seconds of five.
 *
 * HEALTH-1 A node is demoted only if a majority of the voters, and at least two, are witnesses: outside its node group,
 * healthy, and several times faster. So single nodes, pairs and clusters that are slow as a whole only report.
 * HEALTH-2 A witness has finished a write that began after the hang. An idle node on stalled shared storage is none, and
 * neither is a node that has just come out of the same stall.
 * DISKPAUSE-1 A disk that pauses for up to ten seconds only delays publishes, although its node is demoted much earlier.
 * HEALTH-8 A witness against a node that lacks CPU time may use several times the CPU time that this node gets. An idle node
 * with the same quota has no delay, but would be as slow with the same work.
 */
import { type DiskStall, type HealthReport, type MemberHealth, PAUSE_MS_MAX } from '../interfaces/health.ts'

/** Shorter than the default lease, so that a Raft leader hands over before the other nodes stop serving. */
export const HUNG_MS = 1_500
/** Well above the syncs of a busy rotating disk. Moving a leader redelivers messages, so it must be worth that. */
const SLOW_DISK_MS = 200
/** Per second. A process that shares its core equally with one other stays below this. */
const SLOW_CPU_MS = 600
/** From this delay on, the nodes collect evidence, so that they have it when a hang is certain. */
const SUSPICIOUS_MS = 400
/** HEALTH-2. Less than `HUNG_MS`, by more than a heartbeat's time in transit. */
const EVIDENCE_MS_MAX = 1_000
/** The smallest delays that explain a late replica. */
const LATE_DISK_MS = 20
const LATE_CPU_MS = 200
/** A message can wait for two syncs. Unlike the mean delay, the last sync is also known if writes are rare. */
const LATE_SYNC_MS = 50
const WITNESS_FACTOR = 3
const WITNESSES_MIN = 2

export type Fault = Pick<MemberHealth, 'state' | 'part'>

export const NO_FAULT: Fault = { state: 'healthy', part: undefined }

/** By the node's own measurements. A disk counts as hung for five seconds after its last hang. */
export function faultOf(report: HealthReport | undefined): Fault {
  if (report === undefined) return NO_FAULT
  if (report.peakMs >= HUNG_MS) return { state: 'hung', part: 'disk' }
  if (report.cpuDelayMs >= SLOW_CPU_MS) return { state: 'slow', part: 'cpu' }
  return report.diskDelayMs >= SLOW_DISK_MS ? { state: 'slow', part: 'disk' } : NO_FAULT
}

/** A replica can be late by less than the delays at which its node is demoted. The link is blamed if nothing else is slow. */
export function causeOfLateness(report: HealthReport): Fault {
  if (report.cpuDelayMs >= LATE_CPU_MS) return { state: 'slow', part: 'cpu' }
  const isDisk = report.diskDelayMs >= LATE_DISK_MS || report.syncMs >= LATE_SYNC_MS || report.peakMs >= SLOW_DISK_MS
  return { state: 'slow', part: isDisk ? 'disk' : 'link' }
}

export function isSuspicious(report: HealthReport | undefined): boolean {
  return report !== undefined && (report.peakMs >= SUSPICIOUS_MS || report.highDelayMs >= SLOW_DISK_MS)
}

/** Whether the disk hangs at this moment. */
export function isHanging(report: HealthReport | undefined): boolean {
  return report !== undefined && report.oldestWriteMs >= HUNG_MS
}

/** Whether the disk counts as hung, but may still be only pausing (DISKPAUSE-1). */
export function isLongPause(report: HealthReport | undefined): boolean {
  return report !== undefined && isHanging(report) && stallOf(report.oldestWriteMs) === 'pause'
}

/** `pendingMs` is the delay of the oldest unfinished operation. A pause is reported long before it causes a demotion. */
export function stallOf(pendingMs: number): DiskStall {
  if (pendingMs < SUSPICIOUS_MS) return 'none'
  return pendingMs < PAUSE_MS_MAX ? 'pause' : 'hang'
}

/** HEALTH-1, HEALTH-2. `other` was received `ageMs` ago. */
export function isWitness(suspect: HealthReport, other: HealthReport, ageMs: number): boolean {
  if (faultOf(other) !== NO_FAULT || other.idleMs + ageMs > EVIDENCE_MS_MAX) return false
  if (faultOf(suspect).state === 'hung') return other.peakMs * WITNESS_FACTOR <= suspect.peakMs
  return other.highDelayMs * WITNESS_FACTOR <= Math.max(suspect.diskDelayMs, suspect.cpuDelayMs)
}

/** HEALTH-8. The `groupSize` nodes of the other node's group share its quota. */
export function lacksCpuToo(suspect: HealthReport, other: HealthReport, groupSize: number): boolean {
  if (faultOf(suspect).part !== 'cpu' || other.cpuQuotaMs === 0) return false
  return other.cpuQuotaMs / groupSize < suspect.cpuUsedMs * WITNESS_FACTOR
}

/** Whether enough healthy voters are faster. Single nodes, pairs and uniformly slow clusters demote nobody. */
export function areEnough(witnessCount: number, voterCount: number): boolean {
  return witnessCount >= WITNESSES_MIN && witnessCount * 2 > voterCount
}
