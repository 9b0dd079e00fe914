/**
 * Measures how long the machine was suspended. The monotonic clock stops meanwhile, so a lease appears to outlast the
 * suspend, but the wall clock jumps. A step of the wall clock looks the same, and has an effect for one lease only.
 */
import type { Clock } from '@warren/kernel'

/** A smaller difference between the clocks is rounding, or the time between the two readings. */
const JUMP_MS_MIN = 50

export class SuspendedTime {
  readonly #clock: Clock
  #offsetMs: number
  #suspendedMs = 0
  /** When the leases from before the last suspend have ended by the monotonic clock too. */
  #untilMs = Number.NEGATIVE_INFINITY

  constructor(clock: Clock) {
    this.#clock = clock
    this.#offsetMs = clock.wallMs() - clock.nowMs()
  }

  /** Returns the time that the present lease may have missed. Must also be called at each tick, to date a suspend. */
  measure(leaseMs: number): number {
    const nowMs = this.#clock.nowMs()
    const offsetMs = this.#clock.wallMs() - nowMs
    const jumpMs = offsetMs - this.#offsetMs
    this.#offsetMs = offsetMs
    if (nowMs >= this.#untilMs) this.#suspendedMs = 0
    if (jumpMs >= JUMP_MS_MIN) {
      this.#suspendedMs += jumpMs
      this.#untilMs = nowMs + leaseMs
    }
    return this.#suspendedMs
  }
}
