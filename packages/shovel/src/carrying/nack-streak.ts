/** Detects a destination that nacks every message. A full queue whose consumers make progress also confirms some. */
import type { Clock } from '@warren/kernel'
import type { Tally } from './tally.ts'

/** Longer than a failover of the destination's queue usually takes. */
const STREAK_MS_MIN = 5_000
/** Twice the longest interval between retries. After that, the nacked messages have left the source in another way. */
const SILENCE_MS_MAX = 60_000

export class NackStreak {
  readonly #tally: Tally
  readonly #clock: Clock
  #streak: { readonly confirmed: number; readonly firstMs: number; lastMs: number } | undefined

  constructor(tally: Tally, clock: Clock) {
    this.#tally = tally
    this.#clock = clock
  }

  /** The time of the first nack, in milliseconds since 1970. Undefined unless the destination keeps nacking. */
  get sinceMs(): number | undefined {
    const streak = this.#current()
    if (streak === undefined || streak.lastMs - streak.firstMs < STREAK_MS_MIN) return undefined
    return Math.round(this.#clock.wallMs() - (this.#clock.nowMs() - streak.firstMs))
  }

  nacked(count: number): void {
    const nowMs = this.#clock.nowMs()
    this.#tally.nacked += count
    this.#streak = this.#current() ?? { confirmed: this.#tally.confirmed, firstMs: nowMs, lastMs: nowMs }
    this.#streak.lastMs = nowMs
  }

  /** A confirm ends the streak. Comparing the counts here keeps that check off the path of a confirmed message. */
  #current() {
    const streak = this.#streak
    const isOver = streak?.confirmed !== this.#tally.confirmed || this.#clock.nowMs() - streak.lastMs > SILENCE_MS_MAX
    return isOver ? undefined : streak
  }
}
