/**
 * A consumer of a queue that another node leads. The leader sends ahead within a window, and deliveries wait in a stash
 * until the sink has credit. When the consumer ends, the stashed messages return to the leader.
 *
 * The sink sets the size of the byte window whenever credit is returned, so a client that does not read holds little.
 *
 * The leader treats no_ack deliveries as unacknowledged until this node reports that the sink has taken them. So a
 * broken lane loses none of them, although some may be delivered twice.
 *
 * While the queue is paused, the deliveries that the leader has sent ahead stay in the stash, which keeps their order.
 *
 * With link credit the window is the sink's credit. If that is lowered, deliveries in transit are stashed until the
 * leader has answered, and the excess is then returned. No later delivery is in transit then, so the order is kept.
 *
 * A delivery can refer to a message that this node's replica lacks, because its copy is damaged or the replica was
 * removed. The consumer then rewinds: it withdraws all credit, and returns the whole stash once the leader has answered.
 * The leader sends those messages again, in their order and with their content.
 */
import { readU32, readU64 } from '@warren/codec'
import { type Clock, fail, type LogIndex, NO_TTL, type QueueUid, type Result } from '@warren/kernel'
import type { BodyCopies } from '@warren/resources'
import type { LocatedMessage, MessageLog } from '@warren/storage'
import type {
  CancelReason,
  ConsumeOptions,
  ConsumerHandle,
  ConsumerSink,
  QueueError,
} from '../../../../queue-operations.ts'
import type { OutgoingSettles } from '../../../records/wire/outgoing-settles.ts'
import {
  DELIVER_FAILURES_BYTES,
  DELIVER_FROM_REPLICA,
  DELIVER_HAS_FAILURES,
  DELIVER_HAS_TTL,
  DELIVER_HEADER_BYTES,
  DELIVER_REDELIVERED,
  deliverHeaderBytes,
} from '../../../records/wire/peer-codec.ts'

/**
 * The most messages in transit to a consumer without a prefetch limit. Messages of 1 KiB then fill the byte window. With
 * fewer, a publisher without confirms gets more of each round trip, and the consumer falls further behind.
 */
export const WINDOW_MESSAGES = 4_000
/** The most bytes in transit to any consumer. One message may exceed it. */
export const WINDOW_BYTES = 4_194_304
/** The byte window of a sink that sets its size, until it has done so. */
export const FIRST_WINDOW_BYTES = 262_144
/** Credit is returned to the leader in steps of a quarter of a window. */
const CREDIT_STEPS = 4
const CREDIT_MESSAGES = WINDOW_MESSAGES / CREDIT_STEPS
/** The message credit of a consumer whose prefetch limit was removed. The byte window still applies. */
const UNLIMITED_MESSAGES = 0x7fffffff
/** No consumer has more message credit, so withdrawing this much stops the leader's deliveries. */
export const ALL_CREDIT = 0xffffffff

/** A delivery of this size is sent to its client without a copy. */
const SHARED_BYTES_MIN = 65_536

/** The replicas of this node. */
export interface LocatesReplicated {
  readonly messageLog: Pick<MessageLog, 'buffers'>
  /** Starts reading a paged-out message and returns true, or returns false if no read is needed or possible. */
  fetchIfPagedOut(uid: QueueUid, index: LogIndex, arrived: () => void): boolean
  /** Undefined if no replica has the message. The result is overwritten by the next lookup in the log. */
  locate(uid: QueueUid, index: LogIndex): LocatedMessage | undefined
}

/** The part of `PeerClient` that its consumers use. */
export interface ConsumerPeer {
  readonly replicas: LocatesReplicated
  readonly clock: Clock
  readonly copies: BodyCopies
  settle(settles: OutgoingSettles, index: LogIndex, outcome: 'ack' | 'return'): void
  /** Schedules `takeStash` for the end of the turn. */
  wakeLater(consumer: RemoteConsumer): void
  sendCredit(consumerId: number, messages: number, bytes: number, windowBytes?: number): void
  /** `done` follows the deliveries that the leader sent before. */
  withdrawCredit(consumer: RemoteConsumer, messages: number, done: () => void): void
  /** `done` follows the deliveries that the leader can make with the consumer's credit. */
  drain(consumer: RemoteConsumer, done: () => void): void
  /** Writes the collected settlements before any later record. */
  writeSettles(): void
  cancelConsumer(consumer: RemoteConsumer, done: () => void, delaysHandOver: boolean): void
  handOver(consumer: RemoteConsumer): void
}

export type ConsumeDone = (result: Result<ConsumerHandle, QueueError>) => void

interface StashedMessage {
  readonly index: LogIndex
  readonly redelivered: boolean
  readonly failures: number | undefined
  /** The content, or only its size if this node's replica does not have it in memory. A large one is pinned there. */
  readonly content: Buffer | number
  /** By this node's monotonic clock; `NO_TTL` if the message has no TTL of its own. */
  readonly expiresAtMs: number
}

export class RemoteConsumer implements ConsumerHandle {
  readonly id: number
  readonly settles: OutgoingSettles
  /** Whether `PeerClient` has listed this consumer to be woken. */
  isListed = false
  readonly #client: ConsumerPeer
  readonly #sink: ConsumerSink
  readonly #noAck: boolean
  /** If true, message credit returns when the sink takes a message. Otherwise it returns with the settlement. */
  readonly #isCreditedWhenTaken: boolean
  /** Receives the leader's answer to the consume request. Undefined once it has been called. */
  #done: ConsumeDone | undefined
  #stash: StashedMessage[] = []
  /** The first stashed message that the sink has not taken. */
  #stashHead = 0
  #takenMessages = 0
  #takenBytes = 0
  /** The size of the last message that the sink has taken. */
  #lastBytes = 0
  /** The byte window as the leader was last told. */
  #windowBytes: number
  /** `leaving`: a cancel is in transit. Deliveries that the leader sent before receiving it are still accepted. */
  #state: 'active' | 'leaving' | 'gone' = 'active'
  #isPaused = false
  /** The most unsettled messages that the leader may have sent to this consumer. */
  #messagesMax: number
  readonly #usesCredit: boolean
  /** The link credit that the leader has, or has used for messages that the sink has not taken yet. */
  #credit = 0
  /** Withdrawals of link credit that the leader has not answered. */
  #withdrawals = 0
  /** The sink takes nothing until the leader has stopped delivering and the stash is returned. */
  #isRewinding = false
  /** The latest drain. After the leader's answer, it can still wait for a paged-out message or for a rewind. */
  #drain: { readonly done: () => void; isAnswered: boolean } | undefined = undefined

  constructor(
    id: number,
    options: ConsumeOptions,
    settles: OutgoingSettles,
    client: ConsumerPeer,
    done: ConsumeDone | undefined = undefined,
  ) {
    this.id = id
    this.#done = done
    this.settles = settles
    this.#client = client
    this.#sink = options.sink
    this.#windowBytes = options.sink.windowBytes === undefined ? WINDOW_BYTES : FIRST_WINDOW_BYTES
    this.#noAck = options.noAck
    this.#usesCredit = options.usesCredit === true
    this.#isCreditedWhenTaken = !this.#usesCredit && isCreditedWhenTaken(options.noAck, options.prefetch)
    this.#messagesMax = options.prefetch === 0 ? UNLIMITED_MESSAGES : options.prefetch
  }

  /** Hot. Handles a deliver record. */
  delivered(record: Buffer, start: number, end: number, isOwned: boolean): void {
    const index = readU64(record, start + 4) as LogIndex
    const flags = record[start + 12] as number // `isWellFormed` has checked the length.
    const isRedelivered = (flags & DELIVER_REDELIVERED) !== 0
    const hasTtl = (flags & DELIVER_HAS_TTL) !== 0
    const ttlLeftMs = hasTtl ? readU64(record, start + DELIVER_HEADER_BYTES) : NO_TTL
    const contentStart = start + deliverHeaderBytes(flags)
    const hasFailures = (flags & DELIVER_HAS_FAILURES) !== 0
    const failures = hasFailures ? readU32(record, contentStart - DELIVER_FAILURES_BYTES) : undefined
    if ((flags & DELIVER_FROM_REPLICA) === 0) {
      // A fan-out sends the same body once for each consumer.
      const isLarge = end - contentStart >= SHARED_BYTES_MIN
      const copy = isLarge
        ? this.#client.copies.ofRepeated(record.subarray(contentStart, end), this.settles.uid)
        : undefined
      if (copy === undefined)
        this.deliver(index, isRedelivered, record, contentStart, end, isOwned, ttlLeftMs, failures)
      else this.deliver(index, isRedelivered, copy, 0, copy.length, true, ttlLeftMs, failures)
      return
    }
    if (this.#state === 'gone') {
      this.#client.settle(this.settles, index, 'return')
      return
    }
    const { replicas } = this.#client
    const bytes = readU32(record, contentStart)
    const isPagedOut = replicas.fetchIfPagedOut(this.settles.uid, index, this.#arrived)
    const located = isPagedOut ? undefined : replicas.locate(this.settles.uid, index)
    if (located !== undefined) {
      const { buffer, contentStart: from, contentEnd: to } = located
      this.deliver(index, isRedelivered, buffer, from, to, false, ttlLeftMs, failures)
      return
    }

    const expiresAtMs = this.#expiry(ttlLeftMs)
    this.#stash.push({ index, redelivered: isRedelivered, failures, content: bytes, expiresAtMs })
    if (this.#state !== 'active') this.leave() // As in `deliver`.
    if (!isPagedOut) this.creditAvailable() // `takeStash` rewinds when it reaches the missing message.
  }

  /** Hot. Passes a delivery to the sink, stashes it, or returns it. */
  deliver(
    index: LogIndex,
    redelivered: boolean,
    source: Buffer,
    start: number,
    end: number,
    isOwned: boolean,
    ttlLeftMs: number = NO_TTL,
    failures?: number,
  ): void {
    if (this.#state === 'gone') {
      this.#client.settle(this.settles, index, 'return')
      return
    }
    if (this.#stash.length === 0 && this.#mayDeliver()) {
      this.#hand(index, redelivered, source, start, end, ttlLeftMs, failures)
      return
    }
    if (this.#state !== 'active') {
      this.leave() // Later deliveries are returned too, or they would overtake this one.
      this.#client.settle(this.settles, index, 'return')
      return
    }
    const view = source.subarray(start, end)
    const content = isOwned || this.#client.replicas.messageLog.buffers.pin(view) ? view : Buffer.from(view)
    this.#sink.bodies?.holdBody(content)
    this.#stash.push({
      index,
      redelivered,
      failures,
      content,
      expiresAtMs: this.#expiry(ttlLeftMs),
    })
  }

  deliverNow(): void {}

  creditAvailable(): void {
    if (this.#stash.length > 0 || this.#windowBytes === 0) this.#client.wakeLater(this)
  }

  /** The queue's deliveries were paused or resumed. */
  setPaused(isPaused: boolean): void {
    this.#isPaused = isPaused
    this.creditAvailable()
  }

  widen(prefetch: number): void {
    const messagesMax = prefetch === 0 ? UNLIMITED_MESSAGES : prefetch
    if (this.#state === 'gone' || messagesMax <= this.#messagesMax) return
    this.#client.sendCredit(this.id, messagesMax - this.#messagesMax, 0)
    this.#messagesMax = messagesMax
  }

  setCredit(credit: number): void {
    if (this.#state === 'gone') return
    const change = credit - this.#credit
    this.#credit = credit
    if (change > 0) this.#client.sendCredit(this.id, change, 0)
    if (change < 0) {
      this.#withdrawals += 1
      this.#client.withdrawCredit(this, -change, () => this.#withdrawn())
    }
    this.creditAvailable()
  }

  afterDeliveries(done: () => void): void {
    const drain = { done, isAnswered: false }
    this.#drain = drain
    if (this.#isRewinding) return // `#finishRewind` sends it.
    this.#client.drain(this, () => {
      drain.isAnswered = true
      this.takeStash()
    })
  }

  /** Passes stashed messages to the sink while it has credit. The sink may cancel the consumer meanwhile. */
  takeStash(): void {
    while (this.#stashHead < this.#stash.length && this.#mayDeliver()) {
      const stashed = this.#stash[this.#stashHead] as StashedMessage // Checked above.
      const { index, redelivered, failures, content, expiresAtMs } = stashed
      const isStored = typeof content === 'number'
      if (isStored && this.#client.replicas.fetchIfPagedOut(this.settles.uid, index, this.#arrived)) break
      this.#stashHead += 1
      const ttlLeftMs =
        expiresAtMs === NO_TTL ? NO_TTL : Math.max(0, Math.ceil(expiresAtMs - this.#client.clock.nowMs()))
      if (isStored) this.#handStored(stashed, ttlLeftMs)
      else {
        this.#hand(index, redelivered, content, 0, content.length, ttlLeftMs, failures)
        this.#sink.bodies?.releaseBody(content)
        this.#client.replicas.messageLog.buffers.unpin(content)
      }
    }
    this.#stash = this.#stash.slice(this.#stashHead)
    this.#stashHead = 0
    if (this.#windowBytes === 0 && this.#state === 'active') this.#returnCredit()

    const drain = this.#drain
    if (drain?.isAnswered !== true || this.#isRewinding || (this.#stash.length > 0 && this.#mayDeliver())) return
    this.#drain = undefined
    drain.done()
  }

  cancel(done: () => void, delaysHandOver = false): void {
    if (this.#state === 'gone') {
      done()
      return
    }
    this.#state = 'leaving'
    if (this.#stash.length > 0) this.leave()
    const cancelled = (): void => {
      this.leave()
      done()
    }
    this.#client.cancelConsumer(this, cancelled, delaysHandOver)
  }

  handOver(): void {
    this.#client.handOver(this)
  }

  /** Stops all deliveries to the sink. Stashed messages and later deliveries return to the leader. */
  leave(): void {
    this.#state = 'gone'
    const left = this.#stash.slice(this.#stashHead)
    this.#stash = []
    this.#stashHead = 0
    for (const message of left) this.#return(message)
  }

  #return({ index, content }: StashedMessage): void {
    if (typeof content !== 'number') this.#sink.bodies?.releaseBody(content)
    this.#client.settle(this.settles, index, 'return')
  }

  /** The leader has accepted or refused the consumer. */
  answered(result: Result<ConsumerHandle, QueueError>): void {
    const done = this.#done
    this.#done = undefined
    done?.(result)
    if (result.ok && this.#state === 'active') this.#returnCredit() // The sink may allow more than the first window.
  }

  /** The queue or its leader is gone. A consumer that was not accepted yet is refused instead of cancelled. */
  ended(reason: CancelReason): void {
    const before = this.#state
    if (before === 'gone') return
    this.leave()
    if (before === 'leaving') return
    if (this.#done === undefined) this.#sink.cancelled(reason)
    else this.answered(fail({ kind: reason === 'leaderDown' ? 'leaderDown' : 'notFound' }))
  }

  /** A paged-out message of the replica has been read. */
  readonly #arrived = (): void => {
    if (this.#stash.length > 0) this.#client.wakeLater(this)
  }

  /** Hot. */
  #mayDeliver(): boolean {
    return !this.#isPaused && !this.#isRewinding && this.#sink.hasCredit()
  }

  #expiry(ttlLeftMs: number): number {
    return ttlLeftMs === NO_TTL ? NO_TTL : this.#client.clock.nowMs() + ttlLeftMs
  }

  #withdrawn(): void {
    this.#withdrawals -= 1
    if (this.#withdrawals > 0) return
    this.#giveBack(this.#stash.splice(this.#credit))
  }

  /** `stashed` is the message before `#stashHead`. */
  #handStored(stashed: StashedMessage, ttlLeftMs: number): void {
    const { index, redelivered, failures } = stashed
    const located = this.#client.replicas.locate(this.settles.uid, index)
    if (located !== undefined) {
      this.#hand(index, redelivered, located.buffer, located.contentStart, located.contentEnd, ttlLeftMs, failures)
      return
    }

    this.#stashHead -= 1 // The message is returned together with the later ones.
    this.#isRewinding = true
    this.#client.withdrawCredit(this, ALL_CREDIT, () => this.#finishRewind())
  }

  /** No delivery is in transit, so none can overtake the returned messages. */
  #finishRewind(): void {
    this.#isRewinding = false
    if (this.#state === 'gone') return

    this.#giveBack(this.#stash.splice(0))
    this.#client.sendCredit(this.id, ALL_CREDIT, 0)

    // The answer to an earlier drain request does not cover the returned messages.
    if (this.#drain !== undefined) this.afterDeliveries(this.#drain.done)
  }

  /** Returns messages to the leader, and then the credit that their settlement does not return. */
  #giveBack(messages: readonly StashedMessage[]): void {
    if (messages.length === 0) return
    let bytes = 0
    for (const message of messages) {
      const { content } = message
      this.#return(message)
      bytes += typeof content === 'number' ? content : content.length
    }
    this.#client.writeSettles()
    this.#client.sendCredit(this.id, this.#isCreditedWhenTaken || this.#usesCredit ? messages.length : 0, bytes)
  }

  #hand(
    index: LogIndex,
    redelivered: boolean,
    source: Buffer,
    start: number,
    end: number,
    ttlLeftMs: number,
    failures: number | undefined,
  ): void {
    if (this.#usesCredit) this.#credit -= 1
    this.#sink.deliver(index, redelivered, source, start, end, false, ttlLeftMs, undefined, failures)
    if (this.#noAck) this.#client.settle(this.settles, index, 'ack')
    if (this.#isCreditedWhenTaken) this.#takenMessages += 1
    this.#takenBytes += end - start
    this.#lastBytes = end - start
    if (this.#takenMessages >= CREDIT_MESSAGES || this.#takenBytes * CREDIT_STEPS >= this.#windowBytes)
      this.#returnCredit()
  }

  #returnCredit(): void {
    const windowBytes = Math.min(WINDOW_BYTES, this.#sink.windowBytes?.(this.#lastBytes) ?? WINDOW_BYTES)
    const isResized = windowBytes !== this.#windowBytes
    if (!isResized && this.#takenBytes === 0) return
    this.#client.sendCredit(this.id, this.#takenMessages, this.#takenBytes, isResized ? windowBytes : undefined)
    this.#windowBytes = windowBytes
    this.#takenMessages = 0
    this.#takenBytes = 0
  }
}

/** Both ends apply this rule. With a prefetch limit or no_ack, message credit returns with the settlement. */
export function isCreditedWhenTaken(noAck: boolean, prefetch: number): boolean {
  return !noAck && prefetch === 0
}
