/**
 * The leader's view of a consumer on another node: a sink with credit that writes deliveries to the peer's lane. Byte
 * credit returns when the remote sink has taken a message. Message credit returns then too, or with the settlement
 * (`isCreditedWhenTaken`). Link credit never returns by itself: the peer grants and withdraws it.
 */
import { contentFrontEnd, writeU32, writeU64 } from '@warren/codec'
import { type LogIndex, NO_TTL, type NodeId } from '@warren/kernel'
import type { CancelReason, ConsumerSink } from '../../../../queue-operations.ts'
import type { LocalConsumer } from '../../../leader/consumer-registry.ts'
import {
  type ConsumeRecord,
  DELIVER_FAILURES_BYTES,
  DELIVER_FROM_REPLICA,
  DELIVER_HAS_FAILURES,
  DELIVER_HAS_TTL,
  DELIVER_HEADER_BYTES,
  DELIVER_REDELIVERED,
  deliverHeaderBytes,
  KIND_DELIVER,
} from '../../../records/wire/peer-codec.ts'
import type { PeerLane } from '../../../records/wire/peer-lane.ts'
import {
  ALL_CREDIT,
  FIRST_WINDOW_BYTES,
  isCreditedWhenTaken,
  WINDOW_BYTES,
  WINDOW_MESSAGES,
} from '../client/remote-consumer.ts'
import type { UnackedMessages } from './unacked-messages.ts'

/** The peer stashes a message of this size from its replica without a copy. */
const LARGE_BYTES_MIN = 65_536
/**
 * Such deliveries may exceed the byte windows of one peer's consumers by this much in total. They wait in the lane behind
 * the replicated messages, so with a smaller window than the publishers have in flight, a consumer would fall behind.
 * The total is limited because the peer cannot page out a message that a slow consumer has stashed. A consumer whose
 * window the peer has reduced gets none of it.
 */
const REPLICA_EXTRA_BYTES = 7 * WINDOW_BYTES

/** The bytes by which all consumers of one peer together exceed their byte windows. */
export interface WindowExcess {
  bytes: number
}

interface PeerConsumerOptions {
  readonly record: ConsumeRecord
  readonly lane: PeerLane
  readonly unacked: UnackedMessages
  readonly excess: WindowExcess
  readonly scheduleFlush: () => void
  readonly onCancelled: (consumer: PeerConsumer, reason: CancelReason) => void
}

export class PeerConsumer implements ConsumerSink {
  readonly id: number
  readonly unacked: UnackedMessages
  readonly isCreditedWhenSettled: boolean
  readonly acceptsFront = true
  /** Set once the queue has accepted the consumer. */
  handle: LocalConsumer | undefined = undefined
  readonly #lane: PeerLane
  readonly #excess: WindowExcess
  readonly #scheduleFlush: () => void
  readonly #onCancelled: (consumer: PeerConsumer, reason: CancelReason) => void
  /** Only the protocols with link credit report the failed attempts of a delivery. */
  readonly #readsFailures: boolean
  /** Negative if the peer has withdrawn more credit than was left. */
  #messages: number
  /** A drain that waits for byte credit or for the lane. */
  #drained: (() => void) | undefined = undefined
  #windowBytes: number
  /** The unused part of the window. Negative if the window is exceeded. */
  #bytes: number
  /** The last delivery referred to a large message in the peer's replica. That adds little to the lane. */
  #isFromReplica = false
  /** The peer's replica has lacked a message, which the peer has returned (`RemoteConsumer`). */
  #hasRewound = false
  /** A delivery was refused because the lane was congested, so `resume` must wake the queue. */
  isBlocked = false

  constructor(options: PeerConsumerOptions) {
    const { record } = options
    this.id = record.consumerId
    this.unacked = options.unacked
    this.isCreditedWhenSettled = !record.usesCredit && !isCreditedWhenTaken(record.noAck, record.prefetch)
    this.#messages = record.usesCredit ? 0 : record.prefetch || WINDOW_MESSAGES
    this.#windowBytes = record.setsWindow === true ? FIRST_WINDOW_BYTES : WINDOW_BYTES
    this.#bytes = this.#windowBytes
    this.#readsFailures = record.usesCredit === true
    this.#lane = options.lane
    this.#excess = options.excess
    this.#scheduleFlush = options.scheduleFlush
    this.#onCancelled = options.onCancelled
  }

  get node(): NodeId {
    return this.#lane.peer
  }

  hasCredit(): boolean {
    if (this.#messages <= 0 || (this.#bytes <= 0 && !this.#mayExceedWindow)) return false
    if (!this.#lane.isCongested || this.#isFromReplica) return true
    this.isBlocked = true
    return false
  }

  get #mayExceedWindow(): boolean {
    return this.#isFromReplica && this.#windowBytes === WINDOW_BYTES && this.#excess.bytes < REPLICA_EXTRA_BYTES
  }

  availableCredit(): number {
    return this.#messages
  }

  /** Hot. */
  deliver(
    index: LogIndex,
    redelivered: boolean,
    source: Buffer,
    contentStart: number,
    contentEnd: number,
    isAsStored = false,
    ttlLeftMs: number = NO_TTL,
    front?: Buffer,
    failures?: number,
  ): void {
    const restStart = front === undefined ? contentStart : contentFrontEnd(source, contentStart)
    const bytes = (front?.length ?? 0) + contentEnd - restStart
    this.#messages -= 1
    this.#setBytes(this.#bytes - bytes)
    this.unacked.add(index, this.id)
    // If the peer mirrors the queue and has received the message on this lane, only the index is sent.
    const mayBeMissing = redelivered && this.#hasRewound
    const isThere = isAsStored && !mayBeMissing && this.unacked.queue.mirrors?.isAt(this.#lane.peer, index) === true
    this.#isFromReplica = isThere && bytes >= LARGE_BYTES_MIN
    const writer = this.#lane.writer
    const hasTtl = ttlLeftMs !== NO_TTL
    const hasFailures = failures !== undefined && this.#readsFailures
    const flags =
      (redelivered ? DELIVER_REDELIVERED : 0) |
      (isThere ? DELIVER_FROM_REPLICA : 0) |
      (hasTtl ? DELIVER_HAS_TTL : 0) |
      (hasFailures ? DELIVER_HAS_FAILURES : 0)
    const headerBytes = deliverHeaderBytes(flags)
    writer.begin(KIND_DELIVER, headerBytes + (isThere ? 4 : bytes), isThere ? 0 : contentEnd - restStart)
    const at = writer.offset
    writeU32(writer.buffer, at, this.id)
    writeU64(writer.buffer, at + 4, index)
    writer.buffer[at + 12] = flags
    if (hasTtl) writeU64(writer.buffer, at + DELIVER_HEADER_BYTES, ttlLeftMs)
    if (hasFailures) writeU32(writer.buffer, at + headerBytes - DELIVER_FAILURES_BYTES, failures)
    if (isThere) {
      writeU32(writer.buffer, at + headerBytes, bytes)
      writer.end()
    } else {
      front?.copy(writer.buffer, at + headerBytes)
      writer.endWithContent(source, restStart, contentEnd)
    }
    this.#scheduleFlush()
  }

  cancelled(reason: CancelReason): void {
    this.#onCancelled(this, reason)
  }

  /** Adds credit that the peer has returned, and resizes the byte window. */
  credit(messages: number, bytes: number, windowBytes = this.#windowBytes): void {
    this.#messages += messages
    this.#setBytes(this.#bytes + bytes + windowBytes - this.#windowBytes)
    this.#windowBytes = windowBytes
    this.#wake()
  }

  /** The consumer has left its queue, so the peer returns no more credit. */
  removed(): void {
    this.#setBytes(0)
  }

  withdraw(messages: number): void {
    this.#messages -= messages
    this.#hasRewound ||= messages === ALL_CREDIT
  }

  /** Calls `done` once the link credit is used up, or no message is available. It replaces an earlier call. */
  afterDeliveries(done: () => void): void {
    this.#drained = undefined
    this.handle?.afterDeliveries(() => {
      const awaitsBytes = this.#bytes <= 0 && !this.#mayExceedWindow
      if (this.#messages > 0 && (awaitsBytes || this.isBlocked)) this.#drained = done
      else done()
    })
  }

  /** The lane is writable again. */
  resume(): void {
    if (!this.isBlocked) return
    this.isBlocked = false
    this.#wake()
  }

  /** Hot. */
  #setBytes(bytes: number): void {
    this.#excess.bytes += Math.min(0, this.#bytes) - Math.min(0, bytes)
    this.#bytes = bytes
  }

  #wake(): void {
    this.handle?.creditAvailable()
    if (this.#drained !== undefined) this.afterDeliveries(this.#drained)
  }
}
