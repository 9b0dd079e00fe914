/**
 * When the cluster had failures, delays and leader changes. The guarantees tie most of their limits to these, so a check
 * asks about the time in which its message was at risk, and not whether the run has faults.
 */
import type { NodeId } from '@warren/kernel'

/**
 * - `down <node>`: the node does not serve, or the cluster does not count it as running.
 * - `failure`: a node is down, frozen or cut off, a lane has broken, a disk is full, or a clock has jumped.
 * - `delay`: a disk or a link is slow.
 * - `leaderChange`: a queue has a new epoch that a running node has not applied yet.
 */
export type Condition = `down ${NodeId}` | 'failure' | 'fullDisk' | 'delay' | 'leaderChange'

/** Delayed messages and writes can still be under way for this long after a fault has ended. */
const AFTERMATH_MS = 2_000

interface Period {
  readonly fromMs: number
  /** Infinity while the condition holds. */
  toMs: number
}

export class FailureHistory {
  readonly #clock: { readonly nowMs: number }
  readonly #sample: () => readonly Condition[]
  readonly #periods = new Map<Condition, Period[]>()
  readonly #open = new Map<Condition, Period>()

  /** `sample` returns the conditions that hold now. */
  constructor(clock: { readonly nowMs: number }, sample: () => readonly Condition[]) {
    this.#clock = clock
    this.#sample = sample
  }

  /** Call it after each event. */
  observe(): void {
    const { nowMs } = this.#clock
    const conditions = this.#sample()
    for (const [condition, period] of this.#open) {
      if (conditions.includes(condition)) continue
      period.toMs = nowMs
      this.#open.delete(condition)
    }

    for (const condition of conditions) {
      if (this.#open.has(condition)) continue
      const period = { fromMs: nowMs, toMs: Number.POSITIVE_INFINITY }
      this.#open.set(condition, period)
      this.#periods.set(condition, [...(this.#periods.get(condition) ?? []), period])
    }
  }

  /** Whether the condition has held at any time of the interval. */
  had(condition: Condition, fromMs: number, toMs: number = Number.POSITIVE_INFINITY): boolean {
    this.observe() // A check runs in the middle of an event.
    return this.#periods.get(condition)?.some((period) => period.fromMs <= toMs && period.toMs >= fromMs) === true
  }

  /** The number of nodes that were down at any time of the interval. */
  downCount(fromMs: number, toMs: number): number {
    this.observe()
    return [...this.#periods.keys()].filter((each) => each.startsWith('down ') && this.had(each, fromMs, toMs)).length
  }

  /** Whether a message that has been delivered or forwarded since `sinceMs` may be repeated. */
  mayRepeat(sinceMs: number): boolean {
    return this.had('failure', sinceMs) || this.had('leaderChange', sinceMs)
  }

  /** Whether a slow or unreachable node may have delayed the replication or the writes of the interval. */
  mayDelay(fromMs: number, toMs?: number): boolean {
    return this.had('failure', fromMs - AFTERMATH_MS, toMs) || this.had('delay', fromMs - AFTERMATH_MS, toMs)
  }
}
