/**
 * Estimates how far this node's wall clock is ahead of a peer's, from readings that the peer sends.
 *
 * CLOCK-1 The estimate is never below the true offset at the latest reading, so a converted deadline is never early. Each
 * reading gives an upper bound, because it includes the time in transit. An earlier bound stays valid if it is raised by
 * all that the two clocks may have drifted or were stepped since. The estimate is the lower of the two.
 */

/** The rates of two clocks may differ by this much. chrony slews a clock by up to 8.3 %. */
const DRIFT_MAX = 0.1
/** The wall clock has whole milliseconds, so its distance from monotonic time varies without a step. */
const STEP_MS_MIN = 3

export class ClockOffset {
  /** Infinite before the first reading. */
  aheadMs = Number.POSITIVE_INFINITY
  #peerNowMs = 0
  /** The wall time minus the monotonic time. Only a step or a suspend changes it. */
  #peerOriginMs = 0
  #ownOriginMs = 0

  /** Takes the two clocks of the peer when it sent the reading, and those of this node now. */
  sample(peerWallMs: number, peerNowMs: number, wallMs: number, nowMs: number): void {
    const peerOriginMs = peerWallMs - peerNowMs
    const ownOriginMs = wallMs - nowMs
    const stepsMs = Math.abs(peerOriginMs - this.#peerOriginMs) + Math.abs(ownOriginMs - this.#ownOriginMs)
    const driftMs = DRIFT_MAX * Math.abs(peerNowMs - this.#peerNowMs)
    this.aheadMs = Math.min(wallMs - peerWallMs, this.aheadMs + driftMs + (stepsMs < STEP_MS_MIN ? 0 : stepsMs))
    this.#peerNowMs = peerNowMs
    this.#peerOriginMs = peerOriginMs
    this.#ownOriginMs = ownOriginMs
  }
}
