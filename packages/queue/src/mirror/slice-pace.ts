/**
 * Paces the synchronisation of a mirror. A slice is large enough to add a few milliseconds to a round trip.
 * A pause follows each slice, so that live messages have the disks and the lane to themselves most of the time.
 */

const BYTES_MIN = 16_384
/** Costs about a millisecond on the sending and on the receiving thread. */
const BYTES_MAX = 262_144
/**
 * The slice size halves if a slice took `LONG_MS` longer than the latency of the network and the disk, and doubles if it
 * took less than `SHORT_MS` longer. A smaller slice would not shorten that latency.
 */
const LONG_MS = 8
const SHORT_MS = 4
/**
 * Milliseconds of pause per millisecond that a slice took. A value of 1 synchronised a million messages in 38 s instead
 * of 61 s, but raised the 99th percentile of confirm latency from 28 ms to 39 ms.
 */
const PAUSE_FACTOR = 3
/** Limits the pause that follows a stall of the mirror. */
const PAUSE_MS_MAX = 50

export class SlicePace {
  #bytes = BYTES_MIN
  #sentAtMs = 0
  #intervalMs = 0
  /** The shortest time that a slice has taken, from the last slice of the smallest size on. */
  #latencyMs = 0

  /** The size of the next slice. */
  get bytes(): number {
    return this.#bytes
  }

  /** `intervalMs` is the time that a rate limit demands between this slice and the next. */
  sent(nowMs: number, intervalMs = 0): void {
    this.#intervalMs = intervalMs
    this.#sentAtMs = nowMs
  }

  /** Records that the mirror has synced the slice. Returns the pause before the next one, in milliseconds. */
  written(nowMs: number): number {
    const tookMs = nowMs - this.#sentAtMs
    if (this.#bytes === BYTES_MIN || tookMs < this.#latencyMs) this.#latencyMs = tookMs
    const addedMs = tookMs - this.#latencyMs
    if (addedMs > LONG_MS) this.#bytes = Math.max(BYTES_MIN, this.#bytes / 2)
    else if (addedMs < SHORT_MS) this.#bytes = Math.min(BYTES_MAX, this.#bytes * 2)
    return Math.max(this.#intervalMs - tookMs, Math.min(PAUSE_MS_MAX, tookMs * PAUSE_FACTOR))
  }
}
