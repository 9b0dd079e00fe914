/**
 * The token bucket that limits a queue's delivery rate (decision 0065). Each delivery, redelivery and `basic.get` takes
 * one token. The bucket gains tokens at the rate, and holds at most the burst.
 *
 * RATE-1 In any `t` seconds, a queue hands out at most `burst + perSecond * t` messages.
 * RATE-2 A changed limit keeps the tokens that the bucket has, up to the new burst.
 */

export interface DeliveryRateLimit {
  readonly perSecond: number
  /** At least 1. */
  readonly burst: number
}

/** A sum of fractions may fall short of a whole token by a rounding error. */
const WHOLE_TOKEN = 1 - 1e-9
/** The resolution of timers. At a higher rate, each wait yields several tokens. */
const WAIT_MS_MIN = 1
/** The limit explains a backlog for this long after the next delivery was due, which covers a polling client. */
const LIMITING_MS = 5_000

export class DeliveryRate {
  #limit: DeliveryRateLimit
  /** As of `#refilledAtMs`. */
  #tokens: number
  #refilledAtMs: number
  #limitedAtMs = Number.NEGATIVE_INFINITY

  /** The bucket starts full. */
  constructor(limit: DeliveryRateLimit, nowMs: number) {
    this.#limit = limit
    this.#tokens = limit.burst
    this.#refilledAtMs = nowMs
  }

  get burst(): number {
    return this.#limit.burst
  }

  /** Hot. True until a `refill` finds a whole token. */
  get isExhausted(): boolean {
    return this.#tokens < WHOLE_TOKEN
  }

  /** The time at which an exhausted bucket has a token again, and Infinity for any other bucket. */
  get nextMs(): number {
    if (!this.isExhausted) return Number.POSITIVE_INFINITY
    return this.#refilledAtMs + Math.max(WAIT_MS_MIN, (1 - this.#tokens) * this.#intervalMs)
  }

  get #intervalMs(): number {
    return 1000 / this.#limit.perSecond
  }

  /** Keeps the bucket's tokens, up to the new burst. */
  setLimit(limit: DeliveryRateLimit, nowMs: number): void {
    this.refill(nowMs)
    this.#limit = limit
    this.#tokens = Math.min(this.#tokens, limit.burst)
  }

  /** Assumes that the last token was taken at `atMs`, which may be in the past. */
  drain(atMs: number): void {
    this.#tokens = 0
    this.#refilledAtMs = atMs
  }

  refill(nowMs: number): void {
    if (nowMs <= this.#refilledAtMs) return
    this.#tokens = this.#tokensAt(nowMs)
    this.#refilledAtMs = nowMs
  }

  /** Hot. The bucket must not be exhausted. */
  take(): void {
    this.#tokens -= 1
  }

  isFull(nowMs: number): boolean {
    return this.#tokensAt(nowMs) >= this.#limit.burst
  }

  /** Records that a client could have taken a message, and has had to wait for a token. */
  limited(nowMs: number): void {
    this.#limitedAtMs = nowMs
  }

  hasLimitedRecently(nowMs: number): boolean {
    return nowMs - this.#limitedAtMs <= this.#intervalMs + LIMITING_MS
  }

  #tokensAt(nowMs: number): number {
    return Math.min(this.#limit.burst, this.#tokens + (nowMs - this.#refilledAtMs) / this.#intervalMs)
  }
}
