/** Tells whether this node is busy, from the work that its scheduler has counted. */
import { type Clock, type Scheduler, UNITS_PER_MS } from '@warren/kernel'

/** The scheduler counts only a part of a node's work. This share takes thousands of messages per second. */
const BUSY_SHARE = 0.15
/** A shorter interval would take one slice of work for a load. */
const INTERVAL_MS_MIN = 250

export class OwnLoad {
  readonly #scheduler: Scheduler
  readonly #clock: Clock
  #sinceMs: number
  #unitsBefore = 0
  #wasBusy = false

  constructor(scheduler: Scheduler, clock: Clock) {
    this.#scheduler = scheduler
    this.#clock = clock
    this.#sinceMs = clock.nowMs()
  }

  /** Since the last tick, or in the interval before it. O(vhosts). */
  get isBusy(): boolean {
    return this.#wasBusy || this.#exceedsShare(this.#totalUnits())
  }

  tick(): void {
    const units = this.#totalUnits()
    this.#wasBusy = this.#exceedsShare(units)
    this.#unitsBefore = units
    this.#sinceMs = this.#clock.nowMs()
  }

  #exceedsShare(units: number): boolean {
    const intervalMs = Math.max(INTERVAL_MS_MIN, this.#clock.nowMs() - this.#sinceMs)
    return units - this.#unitsBefore > BUSY_SHARE * intervalMs * UNITS_PER_MS
  }

  #totalUnits(): number {
    const { usage } = this.#scheduler
    usage.collect()
    let total = 0
    for (const units of usage.totalByVhost.values()) total += units
    return total
  }
}
