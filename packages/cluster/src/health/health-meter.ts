/** Turns a sample at each tick into this node's `HealthReport`. */
import type { Clock, NodeId } from '@warren/kernel'
import type { DiskActivity, DiskSample, HealthReport } from '../interfaces/health.ts'

const PERIOD_MS = 1_000
const PERIODS = 5

interface HealthMeterOptions {
  readonly disk: DiskActivity
  readonly clock: Clock
}

/** About a second. A stall makes one period longer, so a single stall never looks like a lasting delay. */
class Period {
  elapsedMs = 0
  starvedMs = 0
  usedMs = 0
  peakMs = 0
  syncMs = 0
  #delaySumMs = 0
  #delayCount = 0

  get diskDelayMs(): number {
    return this.#delaySumMs / Math.max(1, this.#delayCount)
  }

  get cpuDelayMs(): number {
    return (this.starvedMs * PERIOD_MS) / Math.max(PERIOD_MS, this.elapsedMs)
  }

  get cpuUsedMs(): number {
    return (this.usedMs * PERIOD_MS) / Math.max(PERIOD_MS, this.elapsedMs)
  }

  add({ pendingMs, finishedMs, syncMs }: DiskSample): void {
    if (pendingMs === undefined && finishedMs === undefined) return
    const delayMs = Math.max(pendingMs ?? 0, finishedMs ?? 0)
    this.#delaySumMs += delayMs
    this.#delayCount += 1
    this.peakMs = Math.max(this.peakMs, delayMs)
    this.syncMs = Math.max(this.syncMs, syncMs)
  }
}

export class HealthMeter {
  lateNodes: readonly NodeId[] = []
  readonly #options: HealthMeterOptions
  readonly #periods = Array.from({ length: PERIODS }, () => new Period())
  #current = new Period()
  #recent = { syncMs: 0, peakMs: 0, diskDelayMs: 0, cpuDelayMs: 0, cpuUsedMs: 0, highDelayMs: 0 }
  #sample: DiskSample
  #sampledAtMs: number
  #usedCpuMs: number
  #probedAtMs: number

  constructor(options: HealthMeterOptions) {
    const nowMs = options.clock.nowMs()
    this.#options = options
    this.#sample = options.disk.sample(0)
    this.#sampledAtMs = nowMs
    this.#probedAtMs = nowMs
    this.#usedCpuMs = options.clock.cpuMs?.() ?? 0
  }

  /** Whether the disk has work whose delay only a probe can measure. */
  get hasOtherWork(): boolean {
    return this.#sample.hasOtherWork
  }

  /** As in `HealthReport`. */
  get oldestWriteMs(): number {
    return this.#sample.pendingMs ?? 0
  }

  /** As in `DiskSample`. */
  get writeFailure(): string | undefined {
    return this.#sample.writeFailure
  }

  /** `tickMs` is the time for which this tick was scheduled. */
  tick(nowMs: number, tickMs: number): void {
    const { disk, clock } = this.#options
    const elapsedMs = nowMs - this.#sampledAtMs
    const stalledMs = Math.max(0, elapsedMs - tickMs)
    const usedCpuMs = clock.cpuMs?.() ?? 0
    this.#sample = disk.sample(stalledMs)

    const period = this.#current
    period.add(this.#sample)
    period.elapsedMs += elapsedMs
    period.usedMs += usedCpuMs - this.#usedCpuMs
    // A node that is late because of its own work is busy. Another node would be as busy with its leaders.
    period.starvedMs += Math.max(0, stalledMs - (usedCpuMs - this.#usedCpuMs))
    this.#sampledAtMs = nowMs
    this.#usedCpuMs = usedCpuMs
    if (period.elapsedMs >= PERIOD_MS) this.#endPeriod()
  }

  /** Writes to the disk, unless a write has begun within `intervalMs`, or the disk is both slow and busy. */
  probeIfIdle(nowMs: number, intervalMs: number): void {
    const { pendingMs, writtenAtMs } = this.#sample
    const isLoaded = pendingMs !== undefined && Math.max(pendingMs, this.#recent.peakMs) >= intervalMs
    if (isLoaded || nowMs - Math.max(writtenAtMs, this.#probedAtMs) < intervalMs) return
    this.#probedAtMs = nowMs
    this.#options.disk.probe()
  }

  report(nowMs: number): HealthReport {
    const { syncMs, peakMs, diskDelayMs, cpuDelayMs, cpuUsedMs, highDelayMs } = this.#recent
    const quotaMs = this.#options.clock.cpuQuotaMs?.() ?? 0
    return {
      syncMs,
      oldestWriteMs: this.oldestWriteMs,
      idleMs: nowMs - this.#sample.writtenAtMs,
      peakMs: Math.max(peakMs, this.#current.peakMs),
      diskDelayMs,
      cpuDelayMs,
      cpuUsedMs,
      cpuQuotaMs: Number.isFinite(quotaMs) ? quotaMs : 0,
      highDelayMs,
      lateNodes: this.lateNodes,
    }
  }

  #endPeriod(): void {
    const ended = this.#current
    this.#current = new Period()
    this.#periods.shift()
    this.#periods.push(ended)
    this.#recent = {
      syncMs: ended.syncMs > 0 ? ended.syncMs : this.#recent.syncMs,
      peakMs: this.#reachedBy(1, ({ peakMs }) => peakMs),
      diskDelayMs: this.#reachedBy(PERIODS - 1, ({ diskDelayMs }) => diskDelayMs),
      cpuDelayMs: this.#reachedBy(PERIODS - 1, ({ cpuDelayMs }) => cpuDelayMs),
      cpuUsedMs: this.#reachedBy(2, ({ cpuUsedMs }) => cpuUsedMs),
      highDelayMs: this.#reachedBy(2, ({ diskDelayMs, cpuDelayMs }) => Math.max(diskDelayMs, cpuDelayMs)),
    }
  }

  /** The highest value that `count` of the periods have reached. */
  #reachedBy(count: number, measure: (period: Period) => number): number {
    return this.#periods.map(measure).sort((a, b) => b - a)[count - 1] ?? 0
  }
}
