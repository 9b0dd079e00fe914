/**
 * Collects a connection's output during a turn and passes it to the transport in one write.
 *
 * Hot path: a writer calls `reserve(n)`, fills `buffer` from `offset` on, and calls `advance(n)`. It writes a whole
 * frame before any other writer runs, so frames never interleave.
 *
 * A connection gets deliveries in advance, behind unsent output, only within its fair part of the node's memory for output
 * (decision 0049). While that memory is used up, a connection gets deliveries only when it has nothing
 * unsent. Small ones then always pass, so slow subscribers cannot starve other consumers. Large ones wait, unless the
 * reserve has room and the client has shown that it reads, has its turn to show it, or has nothing to work on. `MemoryGuard` closes the
 * connections that hold the memory. None of this applies to a delivery that fits in its vhost's reserved minimum.
 *
 * A direct write passes output straight to the operating system. The bytes that it accepts count as sent at once, so the
 * client has credit again in the same turn. The rest is queued in the transport, which reports its end in a later turn.
 *
 * OUTBOX-1 A direct write never overtakes queued output.
 * OUTBOX-2 A direct write resumes no client, because it can happen in the middle of a frame. Output is therefore queued
 * if deliveries or other connections wait for its end.
 * OUTBOX-3 The direct writes of one step are limited, so that a huge message to a fast client does not stall the node.
 * OUTBOX-4 A synchronous worker reads nothing until its own write has returned. So a full outbox stops only further
 * messages, and still takes a limited amount of responses, however large the deliveries before them are.
 */

import type { BodyHolder, Turn, TurnMember } from '@warren/broker'
import type { Account, Lease } from '@warren/resources'
import type { BufferPool } from '@warren/storage'
import { STABLE_CONTENT_BYTES_MIN } from '../node/copy-content.ts'
import { GatheredWrite } from './gathered-write.ts'
import {
  AHEAD_BYTES_MIN,
  OUTBOX_BYTES_MAX,
  OUTPUT_BYTES_BULK,
  OUTPUT_BYTES_LARGE,
  OUTPUT_BYTES_SMALL,
  type OutboxPool,
  type OutputWaiter,
} from './outbox-pool.ts'
import type { Transport } from './transport.ts'

/** While more than this is unsent, the outbox is full. */
const FULL_BYTES = 67_108_864
/** The same limit while the node's output is overdrawn. */
const OVERDRAWN_FULL_BYTES = 2 * OUTBOX_BYTES_MAX
/** OUTBOX-4. The confirms of 50,000 single publishes. */
const RESPONSE_BYTES_MAX = OUTBOX_BYTES_MAX
/** More than the socket buffers of both ends hold, so a client that has taken this much is known to read. */
const PROVEN_BYTES = 16_777_216
/** A client that has read nothing for this long works between its reads, and must show again that it keeps up. */
const UNPROVEN_AFTER_MS = 1_000
/** Another node may send this many times as much ahead as the socket gets, which covers the round trip of the credit. */
const WINDOW_FACTOR = 4
/** OUTBOX-3. The kernel takes one or two milliseconds to copy this much. */
const DIRECT_BYTES_MAX = 4 * OUTBOX_BYTES_MAX
const NO_BUFFER = Buffer.alloc(0)

/** The source of the next delivery. It is asked only while the node's memory for output is used up. */
export interface SizeEstimate {
  estimateNextBytes(): number
}

const SMALL: SizeEstimate = { estimateNextBytes: () => 0 }
const LARGE: SizeEstimate = { estimateNextBytes: () => STABLE_CONTENT_BYTES_MIN }
/** Another node's deliveries are charged when they arrive, so sending them takes no further memory. */
export const ALREADY_HELD: SizeEstimate = SMALL

/** Hot path. For a delivery whose size is known. */
export function sizeEstimateOf(bytes: number): SizeEstimate {
  return bytes < STABLE_CONTENT_BYTES_MIN ? SMALL : LARGE
}

/**
 * Whether a client keeps up with its output. When it has caught up, the protocol calls `outputDrained` on its channels.
 */
export interface Backpressure {
  /** Hot path. Whether one more delivery may be sent. `isIdle`: the consumer has acknowledged all that it has got. */
  hasCapacity(next?: SizeEstimate, isIdle?: boolean): boolean
  /** As in `ConsumerSink`, except that 0 is followed by `outputDrained`. */
  windowBytes?(nextBytes: number, isIdle: boolean): number
  /** Whether so much is unsent that even the messages that need no credit cannot be sent: fetched ones, and replies. */
  isFull(): boolean
  /** For deliveries that wait on this node for `hasCapacity`. */
  readonly bodies?: BodyHolder
  /** How long the client has accepted none of its unsent output, as far as the calls of this method have seen. */
  stalledMs?(nowMs: number): number
  /** The output that waits for the client, including bodies that it shares with other clients. */
  readonly unsentBytes?: number
  /** Moves the memory of the output to the account of the client's vhost. Output can outlast the connection's account. */
  chargeTo?(account: Account): void
}

export class Outbox implements Backpressure, TurnMember, OutputWaiter {
  isFlushScheduled = false
  buffer: Buffer = NO_BUFFER
  offset = 0
  /** The bytes outside `buffer` that the operating system has not accepted yet. */
  inFlightBytes = 0
  sentBytes = 0
  /** Writes handed to the transport. */
  sentPackets = 0
  /** Set on every write. The heartbeat check resets it. */
  hasSent = false
  isKnownReader = false

  readonly #transport: Transport
  readonly #turn: Turn
  readonly #pool: OutboxPool
  readonly #drained: () => void
  #account: Account
  /** Pays for the buffers that the outbox has taken from the pool. */
  #lease: Lease
  #wasCongested = false
  /** OUTBOX-4. The unsent output when `mayRespond` first found the outbox full, or 0. */
  #fullAtBytes = 0
  #isClosed = false
  #takesDeliveries = true
  #lastBytes = 0
  #viewBytes = 0
  #heldBytes = 0
  #releasedBytes = 0
  #progress = -1
  #progressAtMs = 0
  /** `sentBytes` when the client was last found stalled. */
  #stalledAtBytes = 0
  /** The bytes of large direct writes in the round `#directRound` of the turn (OUTBOX-3). */
  #directBytes = 0
  #directRound = -1
  /** The output of this turn, once it includes a view. */
  #gathered: GatheredWrite | undefined = undefined

  /** `drained` is called when an outbox that had refused credit has room again. */
  constructor(transport: Transport, turn: Turn, pool: OutboxPool, drained: () => void) {
    this.#transport = transport
    this.#turn = turn
    this.#pool = pool
    this.#drained = drained
    this.#account = pool.account
    this.#lease = pool.account.lease('output')
  }

  /** The node's memory for large messages. */
  get buffers(): BufferPool {
    return this.#pool.buffers
  }

  get bodies(): BodyHolder {
    const pool = this.#pool
    return { holdBody: (view) => pool.holdBody(view, this.#account), releaseBody: (view) => pool.releaseBody(view) }
  }

  get isProven(): boolean {
    return this.sentBytes - this.#stalledAtBytes >= PROVEN_BYTES
  }

  get unsentBytes(): number {
    return this.inFlightBytes + this.#heldBytes
  }

  chargeTo(account: Account): void {
    const { bytes } = this.#lease
    this.#lease.release()
    this.#account = account
    this.#lease = account.lease('output')
    this.#lease.resize(bytes)
  }

  hasCapacity(next?: SizeEstimate, isIdle = false): boolean {
    if (!this.#takesDeliveries) return false
    const isUnderPressure = this.#pool.pressure !== 'none'
    if (isUnderPressure && !this.#fitsVhostReserve(next)) return this.#hasCapacityUnderPressure(next, isIdle)

    const unsentBytes = this.inFlightBytes + this.offset
    if (unsentBytes <= AHEAD_BYTES_MIN) return true
    if (unsentBytes <= (isUnderPressure ? OUTBOX_BYTES_MAX : this.#pool.aheadBytes)) return true
    this.#wasCongested = true
    return false
  }

  /** GUARD-7. The window exceeds an equal part only with what the client has read since its last stall. */
  windowBytes(nextBytes: number, isIdle: boolean): number {
    const keepsUp = this.isProven && this.#pool.pressure === 'none'
    const isLarge = nextBytes >= STABLE_CONTENT_BYTES_MIN
    if (isLarge && !keepsUp && !this.hasCapacity({ estimateNextBytes: () => nextBytes }, isIdle)) return 0

    const provenPart = (this.sentBytes - this.#stalledAtBytes) / PROVEN_BYTES
    const { aheadBytes, equalPartBytes, pressure } = this.#pool
    if (pressure !== 'none') return aheadBytes
    const earnedBytes = WINDOW_FACTOR * Math.max(AHEAD_BYTES_MIN, provenPart * OUTBOX_BYTES_MAX)
    return Math.floor(Math.min(WINDOW_FACTOR * aheadBytes, Math.max(earnedBytes, equalPartBytes)))
  }

  /** The client is closing, and would discard further deliveries. Responses are still sent. */
  stopDeliveries(): void {
    this.#takesDeliveries = false
  }

  isFull(): boolean {
    const bytes = this.inFlightBytes + this.offset
    if (bytes <= OVERDRAWN_FULL_BYTES || this.#isClosed) return false
    if (bytes <= FULL_BYTES) {
      if (this.#pool.pressure !== 'overdrawn') return false
      this.#pool.waiters.add(this)
    }
    this.#wasCongested = true
    return true
  }

  /** Hot path. OUTBOX-4. Whether input that needs a response may be processed. If not, `drained` follows. */
  mayRespond(): boolean {
    if (!this.isFull()) {
      this.#fullAtBytes = 0
      return true
    }
    const bytes = this.inFlightBytes + this.offset
    this.#fullAtBytes ||= bytes
    return bytes <= this.#fullAtBytes + RESPONSE_BYTES_MAX
  }

  stalledMs(nowMs: number): number {
    // A heartbeat or a few confirms hold too little memory to matter.
    if (this.inFlightBytes <= OUTPUT_BYTES_SMALL && this.#heldBytes === 0) return 0
    const accepted = this.#transport.outputProgress?.() ?? this.sentBytes - this.inFlightBytes
    // A held body waits for the client's window, and heartbeats do not advance it.
    const progress = this.inFlightBytes > OUTPUT_BYTES_SMALL ? accepted : this.#viewBytes + this.#releasedBytes
    if (progress !== this.#progress) this.#progressAtMs = nowMs
    this.#progress = progress
    const stalledMs = nowMs - this.#progressAtMs
    if (stalledMs >= UNPROVEN_AFTER_MS) this.#stalledAtBytes = this.sentBytes
    return stalledMs
  }

  resume(): void {
    this.#drained()
  }

  /** Keeps the memory of a body for output that is written later, until `releaseBody`. */
  holdBody(view: Buffer): void {
    this.#heldBytes += view.length
    this.#pool.holdBody(view, this.#account)
  }

  releaseBody(view: Buffer): void {
    this.#heldBytes -= view.length
    this.#releasedBytes += view.length
    this.#pool.releaseBody(view)
  }

  /** Makes sure that `bytes` fit at `offset`. */
  reserve(bytes: number): void {
    if (this.offset + bytes > this.buffer.length) this.#ensureCapacity(bytes)
  }

  /** Commits `bytes` that were written at `offset`. */
  advance(bytes: number): void {
    this.offset += bytes
    if (!this.isFlushScheduled) this.#turn.outboxDirty(this)
  }

  append(bytes: Uint8Array): void {
    this.reserve(bytes.length)
    this.buffer.set(bytes, this.offset)
    this.advance(bytes.length)
  }

  /** Whether `appendView` pins this memory, so that it may be passed although its owner is about to release it. */
  canPin(source: Buffer): boolean {
    return this.#pool.buffers.owns(source)
  }

  /** Sends a large body without copying it. It pins a stored message; other bytes must not change before `sent`. */
  appendView(view: Buffer, sent?: () => void): void {
    if (this.#isClosed) {
      sent?.()
      return
    }
    this.#gathered ??= new GatheredWrite(this.#pool, this.#account)
    this.#viewBytes += view.length
    this.#gathered.addCopied(this.buffer, this.offset)
    this.#gathered.addView(view, sent)
    this.inFlightBytes += view.length
    if (this.#gathered.bytes >= OUTBOX_BYTES_MAX) this.flush()
    else if (!this.isFlushScheduled) this.#turn.outboxDirty(this)
  }

  flush(): void {
    if (this.#gathered !== undefined) this.#sendGathered(this.#gathered)
    const buffer = this.buffer
    if (buffer.length === 0) return
    const bytes = this.offset
    this.buffer = NO_BUFFER
    this.offset = 0
    this.#lastBytes = bytes
    if (this.#isClosed || bytes === 0) {
      this.#pool.giveBack(buffer, this.#lease)
      return
    }
    const isDirect = this.#mayWriteNow(bytes, this.inFlightBytes)
    const written = isDirect ? (this.#transport.writeNow?.(buffer, bytes) ?? 0) : 0
    if (written > 0) this.#countWrite(written)
    if (written > OUTPUT_BYTES_SMALL) this.#countDirect(written)
    if (written === bytes) this.#pool.giveBack(buffer, this.#lease)
    else this.#send(buffer.subarray(written, bytes), buffer)
  }

  /** Stops sending. Deliveries get no credit any more; responses can still be written, and are discarded. */
  close(): void {
    if (this.#gathered !== undefined) this.#sendGathered(this.#gathered)
    this.#isClosed = true
    this.#takesDeliveries = false
    this.#pool.waiters.delete(this)
    if (this.#pool.probed === this) this.#pool.probed = undefined
    if (this.#pool.exceeding === this) this.#pool.exceeding = undefined
    this.flush()
  }

  #fitsVhostReserve(next: SizeEstimate | undefined): boolean {
    const unusedBytes = this.#account.vhost?.unusedReserveBytes('output') ?? 0
    return unusedBytes > 0 && unusedBytes > (next?.estimateNextBytes() ?? 0)
  }

  #hasCapacityUnderPressure(next: SizeEstimate | undefined, isIdle: boolean): boolean {
    const isOverdrawn = this.#pool.pressure === 'overdrawn'
    if (this.inFlightBytes > 0 || this.offset > (isOverdrawn ? OUTPUT_BYTES_SMALL / 2 : AHEAD_BYTES_MIN)) {
      if (isOverdrawn && this.inFlightBytes === 0) this.#pool.isMemoryNeeded = true
      this.#wasCongested = true
      return false
    }
    const isLarge = next === undefined ? this.#viewBytes > 0 : next.estimateNextBytes() >= STABLE_CONTENT_BYTES_MIN
    if (!isLarge) return true

    // An idle consumer has acknowledged its earlier large deliveries, which a subscriber that never reads does not do.
    this.isKnownReader = this.isProven || (isIdle && this.#viewBytes > 0)
    if (!isOverdrawn && (this.isKnownReader || this.#pool.probed === this)) return true
    if (isIdle && this.#pool.hasIdleReserve) return true
    // Stalled clients may hold all of the reserve.
    if (this.isKnownReader && this.#pool.mayExceedReserve(this)) return true
    this.#pool.waiters.add(this)
    return false
  }

  /** `queuedBytes` is the earlier output that the operating system has not accepted yet. */
  #mayWriteNow(bytes: number, queuedBytes: number): boolean {
    if (queuedBytes > 0) return false // A direct write never overtakes queued output.
    if (this.#wasCongested) return false // A direct write would not resume the deliveries that wait.
    if (bytes <= OUTPUT_BYTES_SMALL) return true
    if (this.#pool.isContended) return false
    // A huge message to a fast client must not stall the node.
    return this.#directRound !== this.#turn.round || this.#directBytes < DIRECT_BYTES_MAX
  }

  #countDirect(bytes: number): void {
    const { round } = this.#turn
    this.#directBytes = round === this.#directRound ? this.#directBytes + bytes : bytes
    this.#directRound = round
  }

  #send(view: Buffer, pooled: Buffer): void {
    const bytes = view.length
    this.inFlightBytes += bytes
    this.#countWrite(bytes)
    this.#transport.write(view, () => this.#written(bytes, pooled))
  }

  #sendGathered(gathered: GatheredWrite): void {
    const { buffer, offset } = this
    gathered.addCopied(buffer, offset)
    this.#gathered = undefined
    this.buffer = NO_BUFFER
    this.offset = 0
    this.#lastBytes = offset
    this.inFlightBytes += offset
    const { bytes } = gathered
    this.#countWrite(bytes)
    // Even a small view releases the memory of its body, for which other connections may wait.
    const isDirect = !this.#pool.isContended && this.#mayWriteNow(bytes, this.inFlightBytes - bytes)
    const written = isDirect ? gathered.sendNow(this.#transport) : 0
    this.inFlightBytes -= written
    this.#countDirect(written)
    if (written === bytes) this.#pool.giveBack(buffer, this.#lease)
    else gathered.send(this.#transport, () => this.#written(bytes - written, buffer))
  }

  #countWrite(bytes: number): void {
    this.sentBytes += bytes
    this.sentPackets += 1
    this.hasSent = true
  }

  #written(bytes: number, pooled: Buffer): void {
    this.inFlightBytes -= bytes
    if (this.inFlightBytes <= OUTBOX_BYTES_MAX) this.#fullAtBytes = 0 // Deliveries can fill the outbox again.
    this.#pool.giveBack(pooled, this.#lease)
    if (this.#pool.exceeding === this) this.#pool.passExcess()
    if (this.#wasCongested && this.inFlightBytes <= OUTBOX_BYTES_MAX / 2) {
      this.#wasCongested = false
      this.#drained()
    }
  }

  #ensureCapacity(bytes: number): void {
    const old = this.buffer
    const bufferedBytes = this.offset
    if (bufferedBytes > 0 && (old.length >= OUTPUT_BYTES_LARGE || this.#gathered !== undefined)) {
      this.flush()
    } else if (bufferedBytes > 0) {
      // A small buffer overflows into a large one, so that the turn still ends in one write.
      const larger = this.#take(bufferedBytes + bytes, true)
      old.copy(larger, 0, 0, bufferedBytes)
      this.#pool.giveBack(old, this.#lease)
      this.buffer = larger
      return
    }
    if (this.buffer.length > 0) this.#pool.giveBack(this.buffer, this.#lease)
    this.buffer = this.#take(
      bytes,
      bufferedBytes > 0 || (this.#lastBytes > OUTPUT_BYTES_SMALL && this.#pool.pressure === 'none'),
    )
  }

  #take(bytes: number, isLarge: boolean): Buffer {
    const isAtFullSpeed = this.#lastBytes > OUTPUT_BYTES_LARGE - OUTPUT_BYTES_SMALL && !this.#wasCongested
    if (isAtFullSpeed && bytes <= OUTPUT_BYTES_BULK && this.#pool.hasBulkBuffer)
      return this.#pool.take(OUTPUT_BYTES_BULK, this.#lease)
    return this.#pool.take(isLarge ? Math.max(bytes, OUTPUT_BYTES_LARGE) : bytes, this.#lease)
  }
}
