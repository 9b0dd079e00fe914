/**
 * Decides how long a connection that is being taken over reads ahead in search of a DISCONNECT. The input of a client
 * that has disconnected can still be in the socket buffers, while a client that is still connected may never stop.
 */
import type { Timer, Timers } from '@warren/kernel'

/** Rounds are counted instead of time, so that a stall of this node is not taken for the client's silence. */
const ROUND_MS = 10
/** Longer than the round trip after which a client's system sends the next part of its buffer. */
const SILENT_ROUNDS_MAX = 25
const ROUNDS_MAX = 100
/** More than the socket buffers of both sides hold with the defaults of Linux. */
const BYTES_MAX = 16 * 1024 ** 2

export class ReadAhead {
  readonly #timers: Timers
  readonly #ended: () => void
  /** Undefined after the end. */
  #timer: Timer | undefined
  #rounds = 0
  #lastRound = SILENT_ROUNDS_MAX
  #bytes = 0

  /** `ended` is called once, unless `cancel` comes first. */
  constructor(timers: Timers, ended: () => void) {
    this.#timers = timers
    this.#ended = ended
    this.#timer = timers.after(ROUND_MS, () => this.#nextRound())
  }

  get hasEnded(): boolean {
    return this.#timer === undefined
  }

  received(bytes: number): void {
    this.#bytes += bytes
    this.#lastRound = Math.min(this.#rounds + SILENT_ROUNDS_MAX, ROUNDS_MAX)
    if (this.#bytes > BYTES_MAX) this.end()
  }

  end(): void {
    if (this.hasEnded) return
    this.cancel()
    this.#ended()
  }

  cancel(): void {
    this.#timer?.cancel()
    this.#timer = undefined
  }

  #nextRound(): void {
    this.#rounds += 1
    if (this.#rounds >= this.#lastRound) this.end()
    else this.#timer = this.#timers.after(ROUND_MS, () => this.#nextRound())
  }
}
