/**
 * Decides how long a connection that is being taken over reads ahead in search of a DISCONNECT. The input of a client
 * that has disconnected can still be in the socket buffers, while a client that is still connected may never stop.
 */
import type { Timer, Timers } from '@warren/kernel'
import type { Transport } from '@warren/session'

/** Rounds are counted instead of time, so that a stall of this node is not taken for the client's silence. */
const ROUND_MS = 10
/** Longer than the round trip after which a client's system sends the next part of its buffer. */
const SILENT_ROUNDS_MAX = 25
/** For a client that has no backlog, because it sends little or the node keeps up with it. */
const TRICKLE_ROUNDS_MAX = 100
/** Well below the 30 s that client libraries wait for CONNACK. */
const ROUNDS_MAX = 1_000

interface ReadAheadHost {
  readonly timers: Timers
  /** Nothing else pauses it during the read-ahead. */
  readonly transport: Pick<Transport, 'hasHeldInput' | 'pauseReading' | 'resumeReading'>
  /** The unprocessed input has reached its limit. */
  isFull(): boolean
  /** An alarm blocks that input, and can end without the takeover. */
  awaitsAlarm(): boolean
  /** Called once, unless `cancel` comes first. */
  ended(): void
}

export class ReadAhead {
  readonly #host: ReadAheadHost
  /** Undefined after the end. */
  #timer: Timer | undefined
  #rounds = 0
  #lastRound = SILENT_ROUNDS_MAX
  #isPaused = false

  constructor(host: ReadAheadHost) {
    this.#host = host
    this.#timer = host.timers.after(ROUND_MS, () => this.#nextRound())
  }

  get hasEnded(): boolean {
    return this.#timer === undefined
  }

  received(hasBacklog: boolean): void {
    const lastRound = Math.min(this.#rounds + SILENT_ROUNDS_MAX, hasBacklog ? ROUNDS_MAX : TRICKLE_ROUNDS_MAX)
    this.#lastRound = Math.max(this.#lastRound, lastRound)
    this.#setPaused(!this.hasEnded && this.#host.isFull())
  }

  end(): void {
    if (this.hasEnded) return
    this.cancel()
    this.#host.ended()
  }

  cancel(): void {
    this.#timer?.cancel()
    this.#timer = undefined
    this.#setPaused(false)
  }

  #setPaused(isPaused: boolean): void {
    if (isPaused === this.#isPaused) return
    this.#isPaused = isPaused
    if (isPaused) this.#host.transport.pauseReading()
    else this.#host.transport.resumeReading()
  }

  #nextRound(): void {
    const host = this.#host
    // As in RabbitMQ, the input that does not fit in memory waits in the socket until the alarm ends.
    if (!(this.#isPaused && host.awaitsAlarm())) this.#rounds += 1
    if (this.#isPaused || host.transport.hasHeldInput === true) this.received(true)
    if (this.#rounds >= this.#lastRound) this.end()
    else this.#timer = host.timers.after(ROUND_MS, () => this.#nextRound())
  }
}
