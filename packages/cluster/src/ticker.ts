/** The periodic timer that drives Raft and every deadline in this package. */
import { type Clock, SHARED_TICK_MS, type Timer, type Timers } from '@warren/kernel'

/** These ticks are the largest part of an idle node's CPU time. A joining peer waits at most this long for the next. */
const ALONE_MS = 2 * SHARED_TICK_MS

interface TickerOptions {
  readonly clock: Clock
  readonly timers: Timers
  readonly tickMs: number
  /** No peer waits for a node that is alone, so it ticks only every `ALONE_MS`, on the process's shared tick. */
  readonly isAlone?: () => boolean
  /** `owed` is the number of whole ticks since the last call. It exceeds 1 if the process was suspended or blocked. */
  readonly onTick: (nowMs: number, owed: number) => void
}

export class Ticker {
  /** The longest time that the current tick was meant to follow the previous one. The rest of a gap is a stall. */
  periodMs: number
  readonly #options: TickerOptions
  #timer: Timer | undefined = undefined
  #lastAtMs = 0
  #isShared = false
  #isStopped = false

  constructor(options: TickerOptions) {
    this.#options = options
    this.periodMs = options.tickMs
  }

  start(): void {
    this.#lastAtMs = this.#options.clock.nowMs()
    this.#schedule()
  }

  stop(): void {
    this.#isStopped = true
    this.#timer?.cancel()
  }

  #schedule(): void {
    const { clock, timers, tickMs, isAlone, onTick } = this.#options
    const tick = (): void => {
      if (this.#isStopped) return
      const nowMs = clock.nowMs()
      const owed = Math.floor((nowMs - this.#lastAtMs) / tickMs)
      this.#lastAtMs = nowMs
      onTick(nowMs, owed)
      if (!this.#isStopped) this.#schedule()
    }

    // The first shared tick is the next one, after which the period is a multiple of theirs.
    const delayMs = this.#isShared ? ALONE_MS : 0
    const shared = isAlone?.() === true ? timers.onSharedTick?.(delayMs, tick) : undefined
    this.#isShared = shared !== undefined
    this.periodMs = this.#isShared ? Math.max(delayMs, SHARED_TICK_MS) : tickMs
    this.#timer = shared ?? timers.after(tickMs, tick)
  }
}
