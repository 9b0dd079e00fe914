/**
 * Decides how long a connection that is being taken over reads ahead in search of a DISCONNECT. The input of a client
 * that has disconnected can still be in the socket buffers, while a client that is still connected may never stop.
 */
import type { Timer, Timers } from '@warren/kernel'
import type { Transport } from '@warren/session'

/** More than the socket buffers of both sides hold with the defaults of Linux. */
export const SOCKET_BUFFER_BYTES = 16 * 1024 ** 2
/** Rounds are counted instead of time, so that a stall of this node is not taken for the client's silence. */
const ROUND_MS = 10
/** Longer than the round trip after which a client's system sends the next part of its buffer. */
const SILENT_ROUNDS_MAX = 25
/** Enough to read the input that has reached this node's socket during a pause or a stall. */
const SILENT_ROUNDS_MIN = 3
/** For a client that has no backlog, because it sends little or the node keeps up with it. */
const TRICKLE_ROUNDS_MAX = 100
/** For a client that never stops sending, faster than its link or this node allows. */
const ROUNDS_MAX = 1_000

interface ReadAheadHost {
  readonly timers: Timers
  /** Nothing else pauses it during the read-ahead. */
  readonly transport: Pick<Transport, 'hasHeldInput' | 'pauseReading' | 'resumeReading'>
  /** How long the client had been silent before the takeover. */
  readonly silentMs: number
  /** The unprocessed input at the takeover. */
  readonly pendingBytes: number
  /** The unprocessed input has reached its limit. */
  isFull(): boolean
  /** All input is processed, except for an incomplete packet. */
  isMidPacket(): boolean
  /** An alarm blocks the input. */
  isBlocked(): boolean
  isConsuming(): boolean
  /** Called once, unless `cancel` comes first. */
  ended(): void
}

export class ReadAhead {
  readonly #host: ReadAheadHost
  /** Undefined after the end. */
  #timer: Timer | undefined
  #rounds = 0
  #lastRound: number
  /** The rounds that have ended in the middle of a packet, which shows a backlog behind a slow link. */
  #midPacketRounds = 0
  #receivedBytes: number
  #isPaused = false

  constructor(host: ReadAheadHost) {
    this.#host = host
    this.#receivedBytes = host.pendingBytes
    this.#lastRound = Math.max(SILENT_ROUNDS_MIN, SILENT_ROUNDS_MAX - Math.floor(host.silentMs / ROUND_MS))
    this.#timer = host.timers.after(ROUND_MS, () => this.#nextRound())
  }

  get hasEnded(): boolean {
    return this.#timer === undefined
  }

  received(bytes: number, hasBacklog: boolean): void {
    this.#receivedBytes += bytes
    const roundsMax = hasBacklog ? ROUNDS_MAX : Math.min(TRICKLE_ROUNDS_MAX + this.#midPacketRounds, ROUNDS_MAX)
    const lastRound = Math.min(this.#rounds + SILENT_ROUNDS_MAX, roundsMax)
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

  /** Whether the time for which this node does not read is unlimited. */
  #mayWaitInSocket(): boolean {
    const host = this.#host
    // As in RabbitMQ, a publisher waits for the end of an alarm. That end may depend on the successor of a consumer.
    if (host.isBlocked()) return !host.isConsuming()
    if (host.isMidPacket()) return false // Waiting frees no memory.
    // A client that sends more than the socket buffers hold had not disconnected at the takeover.
    return this.#receivedBytes < SOCKET_BUFFER_BYTES
  }

  #nextRound(): void {
    const host = this.#host
    if (!this.#isPaused || !this.#mayWaitInSocket()) this.#rounds += 1
    if (host.isMidPacket()) this.#midPacketRounds += 1
    if (this.#isPaused || host.transport.hasHeldInput === true) this.received(0, true)
    if (this.#rounds >= this.#lastRound) this.end()
    else this.#timer = host.timers.after(ROUND_MS, () => this.#nextRound())
  }
}
