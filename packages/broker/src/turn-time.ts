/** The clock, read once for all that is handled together: a look at it costs a tenth of a message. */
import type { Clock } from '@warren/kernel'
import type { Turn } from './turn.ts'

export class TurnTime {
  readonly #turn: Turn
  readonly #clock: Clock
  #round = -1
  #nowMs = 0
  #wallMs = 0

  constructor(turn: Turn, clock: Clock) {
    this.#turn = turn
    this.#clock = clock
  }

  /** As `Clock.nowMs`. */
  get nowMs(): number {
    if (this.#turn.round !== this.#round) this.#look()
    return this.#nowMs
  }

  /** As `Clock.wallMs`. */
  get wallMs(): number {
    if (this.#turn.round !== this.#round) this.#look()
    return this.#wallMs
  }

  /** How far the clock has come since `wallMs`. */
  get passedMs(): number {
    const { wallMs } = this
    return Math.max(0, this.#clock.wallMs() - wallMs)
  }

  #look(): void {
    this.#round = this.#turn.round
    this.#nowMs = this.#clock.nowMs()
    this.#wallMs = this.#clock.wallMs()
    this.#turn.request() // The round ends even if nothing is marked in it.
  }
}
