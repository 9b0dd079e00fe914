/** Spreads a backup over time. The node reads only as fast as ctl receives, so its CPU stays available to clients. */

/** After a stall, the backup makes up for at most this much time at full speed. */
const CATCH_UP_MS = 100
/** A timer cannot wait for less. Shorter pauses add up. */
const PAUSE_MS_MIN = 1

export class RateLimit {
  readonly #msPerByte: number
  /** The time at which the rate limit allows the next read. */
  #dueMs = Number.NEGATIVE_INFINITY

  /** 0 means no limit. */
  constructor(mibPerSecond: number) {
    this.#msPerByte = mibPerSecond === 0 ? 0 : 1_000 / (mibPerSecond * 2 ** 20)
  }

  pauseMsAfter(bytes: number, nowMs: number): number {
    this.#dueMs = Math.max(this.#dueMs, nowMs - CATCH_UP_MS) + bytes * this.#msPerByte
    return this.#dueMs - nowMs < PAUSE_MS_MIN ? 0 : this.#dueMs - nowMs
  }
}
