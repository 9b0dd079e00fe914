/**
 * Measures how long work has run, without the time for which the thread has waited for a core or was suspended. The CPU
 * time takes a system call to read, so the timer follows the monotonic clock, and checks only the long laps.
 */
import type { Clock } from '../clock.ts'
import { UNITS_PER_MS } from './work-units.ts'

/** A shorter lap is not checked. The operating system gives the core to another process for longer than this. */
const CHECKED_LAP_MS = 0.15
/** Idle time since the last check looks like waiting, so a long lap is undercharged by at most this much. */
const CHECK_AGE_MS_MAX = 10
/** Limits the error with a clock that has no CPU time. */
const ELAPSED_MS_MAX = 1_000

export class WorkTimer {
  isRunning = false
  readonly #clock: Clock | undefined
  #elapsedMs = 0
  #lapStartMs = 0
  #checkedAtMs = Number.NEGATIVE_INFINITY
  #checkedCpuMs = 0

  /** Without a clock, the timer never runs. */
  constructor(clock: Clock | undefined) {
    this.#clock = clock
  }

  start(): void {
    if (this.#clock === undefined) return
    this.isRunning = true
    this.#elapsedMs = 0
    this.#lapStartMs = this.#clock.nowMs()
    if (this.#lapStartMs - this.#checkedAtMs > CHECK_AGE_MS_MAX) this.#takeWaitedMs(this.#lapStartMs)
  }

  stop(): void {
    this.isRunning = false
  }

  /** Ends a lap, and returns the time since `start` in units of work. A result up to `chargedUnits` is not checked. */
  readUnits(chargedUnits: number): number {
    if (this.#clock === undefined) return 0
    const nowMs = this.#clock.nowMs()
    const lapMs = nowMs - this.#lapStartMs
    this.#lapStartMs = nowMs
    this.#elapsedMs += lapMs
    if (lapMs >= CHECKED_LAP_MS && this.#elapsedMs * UNITS_PER_MS > chargedUnits)
      this.#elapsedMs -= Math.min(lapMs, this.#takeWaitedMs(nowMs))
    return Math.floor(Math.min(this.#elapsedMs, ELAPSED_MS_MAX) * UNITS_PER_MS)
  }

  /** The time since the last call in which the thread has not run. */
  #takeWaitedMs(nowMs: number): number {
    const cpuMs = this.#clock?.cpuMs?.() ?? nowMs
    const waitedMs = nowMs - this.#checkedAtMs - (cpuMs - this.#checkedCpuMs)
    this.#checkedAtMs = nowMs
    this.#checkedCpuMs = cpuMs
    return Math.max(0, waitedMs)
  }
}
