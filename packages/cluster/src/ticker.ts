/** The periodic timer that drives Raft and every deadline in this package. */
import { type Clock, SHARED_TICK_MS, type Timer, type Timers } from '@warren/kernel'

interface TickerOptions {
  readonly clock: Clock
  readonly timers: Timers
  readonly tickMs: number
  /** No peer waits for a node that is alone, so it ticks only as often as the process's shared tick. */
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

    const shared = isAlone?.() === true ? timers.onSharedTick?.(0, tick) : undefined
    this.periodMs = shared === undefined ? tickMs : SHARED_TICK_MS
    this.#timer = shared ?? timers.after(tickMs, tick)
  }
}
