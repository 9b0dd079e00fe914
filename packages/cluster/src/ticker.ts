/** The periodic timer that drives Raft and every deadline in this package. */
import type { Clock, Timer, Timers } from '@warren/kernel'

interface TickerOptions {
  readonly clock: Clock
  readonly timers: Timers
  readonly tickMs: number
  /** `owed` is the number of whole ticks since the last call. It exceeds 1 if the process was suspended or blocked. */
  readonly onTick: (nowMs: number, owed: number) => void
}

export class Ticker {
  readonly #options: TickerOptions
  #timer: Timer | undefined = undefined
  #lastAtMs = 0
  #isStopped = false

  constructor(options: TickerOptions) {
    this.#options = options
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
    const { clock, timers, tickMs, onTick } = this.#options
    this.#timer = timers.after(tickMs, () => {
      if (this.#isStopped) return
      const nowMs = clock.nowMs()
      const owed = Math.floor((nowMs - this.#lastAtMs) / tickMs)
      this.#lastAtMs = nowMs
      onTick(nowMs, owed)
      if (!this.#isStopped) this.#schedule()
    })
  }
}
