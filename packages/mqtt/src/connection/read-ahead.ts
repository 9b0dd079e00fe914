/**
 * Decides how long a connection that is being taken over reads ahead in search of a DISCONNECT. Only the input that its
 * client sent before the takeover counts, and that can still be in the socket buffers of either side.
 *
 * A backlog arrives in full TCP segments, which seldom end where the client has ended a write. So a client whose input
 * keeps ending there is connected and has caught up. Only larger flights may still be a backlog behind a proxy, and
 * probably are one if they follow a pause of this node. The node cannot probe the client instead: any output resets a
 * closed socket, which discards the backlog.
 */
import type { Timer, Timers } from '@warren/kernel'
import type { ClientConnection, Transport } from '@warren/session'

/** More than the socket buffers hold with the defaults of Linux: 4 MiB to send, and up to 32 MiB to receive. */
const SOCKET_BUFFER_BYTES = 40 * 1024 ** 2
/** Rounds are counted instead of time, so that a stall of this node is not taken for the client's silence. */
const ROUND_MS = 10
/** Longer than the round trip after which a client's system sends the next part of its buffer. */
const SILENT_ROUNDS_MAX = 25
/** Enough to read the input that has reached this node's socket during a pause or a stall. */
const SILENT_ROUNDS_MIN = 3
/** For input without a sign of a backlog. A proxy that terminates TLS passes on even a backlog in whole packets. */
const UNCERTAIN_ROUNDS_MAX = 100
/** For a client that never stops sending, faster than its link or this node allows. */
const ROUNDS_MAX = 1_000
/** A full TCP segment carries more than this, even with a TLS record for each small packet. */
const SEGMENT_BYTES_MIN = 256
/** One small round can be the end of a segment that the previous round began. */
const SMALL_ROUNDS_MAX = 3
/** Less than TCP's initial window, so a sender with a backlog has more than this in each flight. */
const FLIGHT_BYTES_MIN = 8_192
/** A client has caught up after this many smaller rounds that end with one of its writes. */
const WHOLE_ROUNDS_MAX = 8
/** A segment can end with a write by chance, so this many rounds that are cut off outweigh one that is not. */
const CUT_ROUNDS_PER_WHOLE = 3
/** A pause has held a client back only if it has filled this node's socket, which holds more than this. */
const FULL_SOCKET_BYTES = 49_152

interface ReadAheadHost {
  readonly timers: Timers
  readonly transport: Pick<Transport, 'facts' | 'hasIncompleteInput' | 'hasHeldInput' | 'hasCaughtUp'>
  /** Nothing else pauses it during the read-ahead. */
  readonly reading: Pick<ClientConnection['reading'], 'waitingBytes' | 'pauseForClose'>
  /** How long the client had been silent before the takeover. */
  readonly silentMs: number
  /** The node has no memory for more unprocessed input. */
  isFull(): boolean
  /** Whether the time for which this node does not read is unlimited. */
  mayWaitInSocket(): boolean
  /** Whether this node was not reading at the takeover. A `brief` pause may have begun only a moment before. */
  readonly pause: 'none' | 'brief' | 'lasting'
  endsWithinPacket(): boolean
  /** Much input is arriving. */
  isInBurst(): boolean
  /** Called once, unless `cancel` comes first. */
  ended(): void
}

export class ReadAhead {
  readonly #host: ReadAheadHost
  /** The input that the node has read slowly comes on top of that in the socket buffers. */
  readonly #bytesMax: number
  /** Undefined after the end. */
  #timer: Timer | undefined
  #rounds = 0
  #silentRoundsLeft: number
  #uncertainRounds = 0
  /** Consecutive rounds, apart from silent ones, with less than a segment of whole packets. */
  #smallRounds = 0
  #wholeRounds = 0
  /** The rounds in which this node has read. */
  #countedRounds = 0
  #lastFlightBytes = 0
  #wasHeldBack = false
  #receivedBytes = 0
  #roundBytes = 0
  #isPaused = false

  constructor(host: ReadAheadHost) {
    this.#host = host
    this.#bytesMax = SOCKET_BUFFER_BYTES + host.reading.waitingBytes
    this.#silentRoundsLeft = Math.max(SILENT_ROUNDS_MIN, SILENT_ROUNDS_MAX - Math.floor(host.silentMs / ROUND_MS))
    host.transport.hasCaughtUp?.() // The first round refers to this call.
    this.#timer = host.timers.after(ROUND_MS, () => this.#nextRound())
  }

  get hasEnded(): boolean {
    return this.#timer === undefined
  }

  received(bytes: number): void {
    this.#receivedBytes += bytes
    this.#roundBytes += bytes
    this.#silentRoundsLeft = SILENT_ROUNDS_MAX
    if (this.#receivedBytes > this.#bytesMax) this.end()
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
    this.#host.reading.pauseForClose(isPaused)
  }

  #nextRound(): void {
    const host = this.#host
    if (!this.#isPaused || !host.mayWaitInSocket()) this.#rounds += 1

    // A round in which this node does not read says nothing about the client. While an I/O thread is behind, the round
    // continues.
    if (this.#isPaused || host.transport.hasHeldInput === true) {
      this.received(0)
      this.#roundBytes = 0
    } else if (host.transport.hasCaughtUp?.() ?? true) {
      this.#countRound()
      this.#roundBytes = 0
    }

    const hasCaughtUp =
      this.#silentRoundsLeft <= 0 || this.#smallRounds >= SMALL_ROUNDS_MAX || this.#wholeRounds >= WHOLE_ROUNDS_MAX
    if (hasCaughtUp || this.#uncertainRounds >= UNCERTAIN_ROUNDS_MAX || this.#rounds >= ROUNDS_MAX) this.end()
    else this.#timer = host.timers.after(ROUND_MS, () => this.#nextRound())
  }

  /** Whether the input stops within one of the client's writes. Some clients write a packet in several records or frames. */
  #isCutOff(): boolean {
    const { transport } = this.#host
    if (transport.hasIncompleteInput?.() === true) return true
    const showsWrites = transport.facts.tls !== undefined || transport.facts.isWebSocket === true
    return !(showsWrites && this.#lastFlightBytes < FLIGHT_BYTES_MIN) && this.#host.endsWithinPacket()
  }

  #countRound(): void {
    const { pause } = this.#host
    this.#countedRounds += 1
    this.#silentRoundsLeft -= 1
    if (this.#roundBytes > 0) this.#lastFlightBytes = this.#roundBytes
    if (pause !== 'none' && this.#countedRounds <= SILENT_ROUNDS_MIN)
      this.#wasHeldBack = this.#receivedBytes >= FULL_SOCKET_BYTES

    const isIncomplete = this.#isCutOff()
    const isDelayedBurst = (pause === 'lasting' || this.#wasHeldBack) && this.#host.isInBurst()
    // After a pause, the gaps between flights are probably round trips.
    if (!isIncomplete && !(isDelayedBurst && this.#roundBytes === 0)) this.#uncertainRounds += 1
    if (this.#roundBytes > 0 && !this.#wasHeldBack) {
      const isWhole = !isIncomplete && this.#roundBytes < FLIGHT_BYTES_MIN
      this.#wholeRounds = Math.max(0, this.#wholeRounds + (isWhole ? 1 : -1 / CUT_ROUNDS_PER_WHOLE))
    }
    if (isIncomplete || this.#roundBytes >= SEGMENT_BYTES_MIN) this.#smallRounds = 0
    else if (this.#roundBytes > 0) this.#smallRounds += 1
  }
}
