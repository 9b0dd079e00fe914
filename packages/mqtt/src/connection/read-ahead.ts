/**
 * Decides how long a connection that is being taken over reads ahead in search of a DISCONNECT. Only the input that its
 * client sent before the takeover counts, and that can still be in the socket buffers of either side.
 *
 * TCP splits a backlog without regard to packets, whereas a client without a backlog sends whole packets. So input that
 * stops within a packet extends the read-ahead, and input that stops between packets soon ends it. The node cannot
 * probe the client instead: any output resets a closed socket, which discards the backlog.
 */
import type { Timer, Timers } from '@warren/kernel'
import type { Transport } from '@warren/session'

/** More than the socket buffers hold with the defaults of Linux: 4 MiB to send, and up to 32 MiB to receive. */
const SOCKET_BUFFER_BYTES = 40 * 1024 ** 2
/** Rounds are counted instead of time, so that a stall of this node is not taken for the client's silence. */
const ROUND_MS = 10
/** Longer than the round trip after which a client's system sends the next part of its buffer. */
const SILENT_ROUNDS_MAX = 25
/** Enough to read the input that has reached this node's socket during a pause or a stall. */
const SILENT_ROUNDS_MIN = 3
/** For a client that never stops sending, faster than its link allows. */
const ROUNDS_MAX = 1_000
/** A long backlog stops between packets several times in a row by chance, and has earned the credit for that. */
const CREDIT_MAX = 100
/** The credit that a round with a few whole packets costs. Any other round that stops between packets costs 1. */
const LIVE_ROUND_COST = 8
/** This much input in a round can be a backlog even if it consists of whole packets, as it does behind a TLS proxy. */
const BULK_BYTES_MIN = 16_384

interface ReadAheadHost {
  readonly timers: Timers
  /** Nothing else pauses it during the read-ahead. */
  readonly transport: Pick<Transport, 'hasHeldInput' | 'pauseReading' | 'resumeReading'>
  /** How long the client had been silent before the takeover. */
  readonly silentMs: number
  /** The node has no memory for more unprocessed input. */
  isFull(): boolean
  /** Whether the time for which this node does not read is unlimited. */
  mayWaitInSocket(): boolean
  /** The input so far stops within a packet, a TLS record or a WebSocket frame. */
  isIncomplete(): boolean
  /** Called once, unless `cancel` comes first. */
  ended(): void
}

export class ReadAhead {
  readonly #host: ReadAheadHost
  /** Undefined after the end. */
  #timer: Timer | undefined
  #rounds = 0
  #silentRoundsLeft: number
  /** The evidence of a backlog. Each round that stops within a packet adds 1. */
  #credit = SILENT_ROUNDS_MAX
  #receivedBytes = 0
  #roundBytes = 0
  #isPaused = false

  constructor(host: ReadAheadHost) {
    this.#host = host
    this.#silentRoundsLeft = Math.max(SILENT_ROUNDS_MIN, SILENT_ROUNDS_MAX - Math.floor(host.silentMs / ROUND_MS))
    this.#timer = host.timers.after(ROUND_MS, () => this.#nextRound())
  }

  get hasEnded(): boolean {
    return this.#timer === undefined
  }

  received(bytes: number): void {
    this.#receivedBytes += bytes
    this.#roundBytes += bytes
    this.#silentRoundsLeft = SILENT_ROUNDS_MAX
    if (this.#receivedBytes > SOCKET_BUFFER_BYTES) this.end()
    else this.#setPaused(!this.hasEnded && this.#host.isFull())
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
    if (!this.#isPaused || !host.mayWaitInSocket()) this.#rounds += 1

    // A round in which this node does not read says nothing about the client.
    if (this.#isPaused || host.transport.hasHeldInput === true) this.received(0)
    else {
      this.#silentRoundsLeft -= 1
      this.#credit = Math.min(this.#credit + this.#creditOfRound(), CREDIT_MAX)
    }
    this.#roundBytes = 0

    if (this.#rounds >= ROUNDS_MAX || this.#silentRoundsLeft <= 0 || this.#credit <= 0) this.end()
    else this.#timer = host.timers.after(ROUND_MS, () => this.#nextRound())
  }

  #creditOfRound(): number {
    if (this.#host.isIncomplete()) return 1
    const isLive = this.#roundBytes > 0 && this.#roundBytes < BULK_BYTES_MIN
    return isLive ? -LIVE_ROUND_COST : -1
  }
}
