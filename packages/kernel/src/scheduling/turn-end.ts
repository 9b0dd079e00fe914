/**
 * Runs callbacks at the end of a turn, which is normally one iteration of the event loop.
 *
 * libuv accepts one connection per listener and iteration, so on a busy node each new client would wait for a whole turn
 * of all others. A turn is therefore extended while connections arrive. The further iterations are short, because no
 * budget is renewed and no output is sent.
 */
import type { Clock, Timers } from '../clock.ts'

/** Accepting this many connections takes about as long as a turn of many busy clients. */
export const ITERATIONS_PER_TURN_MAX = 64
/**
 * Other work in the further iterations must not delay the output of established clients for longer than this. Those
 * iterations also read the busy clients, so a limit far below the length of their turn would admit few connections.
 */
const EXTENSION_MS_MAX = 16

export class TurnEnd {
  readonly #timers: Timers
  readonly #clock: Clock | undefined
  /** The callbacks that wait for the end of an extended turn. Undefined while the turn is not extended. */
  #postponed: (() => void)[] | undefined = undefined
  #isExtensionRequested = false

  constructor(timers: Timers, clock?: Clock) {
    this.#clock = clock
    this.#timers = timers
  }

  /** Callbacks run in the order of the calls. */
  schedule(callback: () => void): void {
    this.#timers.soon(() => {
      if (this.#postponed === undefined) callback()
      else this.#postponed.push(callback)
    })
  }

  /** Adds the next iteration to the current turn, within the limits above. */
  extend(): void {
    this.#isExtensionRequested = true
    if (this.#postponed !== undefined) return
    this.#postponed = []
    this.#timers.soon(() => this.#iterationEnded(1, this.#nowMs + EXTENSION_MS_MAX))
  }

  get #nowMs(): number {
    return this.#clock?.nowMs() ?? 0
  }

  #iterationEnded(count: number, untilMs: number): void {
    const continues = this.#isExtensionRequested && count < ITERATIONS_PER_TURN_MAX && this.#nowMs < untilMs
    this.#isExtensionRequested = false
    if (continues) {
      this.#timers.soon(() => this.#iterationEnded(count + 1, untilMs))
      return
    }

    const callbacks = this.#postponed ?? []
    this.#postponed = undefined
    for (const callback of callbacks) callback()
  }
}
