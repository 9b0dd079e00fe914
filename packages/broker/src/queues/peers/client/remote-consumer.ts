/**
 * A consumer of a queue that another node leads. The leader sends ahead, within a window; what the sink cannot take yet
 * waits here. What the client has not seen goes back to the leader when the consumer goes.
 *
 * no_ack: the leader holds such messages as unacknowledged until this node has given them to the sink and says so. So a
 * lane that breaks loses none of them (some may come twice).
 */
import { readU32, readU64 } from '@warren/codec'
import { fail, type LogIndex, type QueueUid, type Result } from '@warren/kernel'
import type { LocatedMessage } from '@warren/storage'
import type {
  CancelReason,
  ConsumeOptions,
  ConsumerHandle,
  ConsumerSink,
  QueueError,
} from '../../../queue-operations.ts'
import type { OutgoingSettles } from '../../wire/outgoing-settles.ts'
import { DELIVER_FROM_REPLICA, DELIVER_HEADER_BYTES, DELIVER_REDELIVERED } from '../../wire/peer-codec.ts'

/** Messages on their way to a consumer without a prefetch limit of its own. */
export const WINDOW_MESSAGES = 2_000
/** Bytes on their way to any consumer; one message may exceed it. */
export const WINDOW_BYTES = 4_194_304
/** The leader hears of what was taken at a quarter of a window. */
const CREDIT_MESSAGES = WINDOW_MESSAGES / 4
const CREDIT_BYTES = WINDOW_BYTES / 4
/** Credit of a consumer whose limit was taken away: its window of bytes still holds. */
const UNLIMITED_MESSAGES = 0x7fffffff

/** The replicas of this node. */
export interface LocatesReplicated {
  /** Whether the message is there, but not in memory; `arrived` is called when `locate` finds it. */
  fetchIfPagedOut(uid: QueueUid, index: LogIndex, arrived: () => void): boolean
  /** Undefined when it is not there. Overwritten by the next look at the log. */
  locate(uid: QueueUid, index: LogIndex): LocatedMessage | undefined
}

/** The link, as its consumers see it. */
export interface ConsumerPeer {
  readonly replicas: LocatesReplicated
  settle(settles: OutgoingSettles, index: LogIndex, outcome: 'ack' | 'return'): void
  /** Has `takeStash` called at the end of the turn. */
  wakeLater(consumer: RemoteConsumer): void
  sendCredit(consumerId: number, messages: number, bytes: number): void
  cancelConsumer(consumer: RemoteConsumer, done: () => void, delaysHandOver: boolean): void
  handOver(consumer: RemoteConsumer): void
}

export type ConsumeDone = (result: Result<ConsumerHandle, QueueError>) => void

interface StashedMessage {
  readonly index: LogIndex
  readonly redelivered: boolean
  /** Of one that is in this node's replica, and was not in memory, its octets. */
  readonly content: Buffer | number
}

export class RemoteConsumer implements ConsumerHandle {
  readonly id: number
  readonly settles: OutgoingSettles
  /** In the link's list of those to wake. Belongs to `PeerClient`. */
  isListed = false
  readonly #link: ConsumerPeer
  readonly #sink: ConsumerSink
  readonly #noAck: boolean
  /** Credit for messages returns when they are settled, or (here) when the sink has taken them. */
  readonly #isCreditedWhenTaken: boolean
  /** Who waits for the leader's word; undefined once it has come, or does not matter any more. */
  #done: ConsumeDone | undefined
  #stash: StashedMessage[] = []
  /** The first of the stash that has not been handed on. */
  #stashHead = 0
  #takenMessages = 0
  #takenBytes = 0
  /** Nobody wants more, but what the leader sent before it heard of that. */
  #isLeaving = false
  #isGone = false
  /** How many messages the leader may have with this consumer that are not settled. */
  #messagesMax: number

  constructor(
    id: number,
    options: ConsumeOptions,
    settles: OutgoingSettles,
    link: ConsumerPeer,
    done: ConsumeDone | undefined = undefined,
  ) {
    this.id = id
    this.#done = done
    this.settles = settles
    this.#link = link
    this.#sink = options.sink
    this.#noAck = options.noAck
    this.#isCreditedWhenTaken = isCreditedWhenTaken(options.noAck, options.prefetch)
    this.#messagesMax = options.prefetch === 0 ? UNLIMITED_MESSAGES : options.prefetch
  }

  /** Hot. The record of a delivery. */
  delivered(record: Buffer, start: number, end: number, isOwned: boolean): void {
    const index = readU64(record, start + 4) as LogIndex
    const flags = record[start + 12] as number // A record is as long as its length says.
    const isRedelivered = (flags & DELIVER_REDELIVERED) !== 0
    const contentStart = start + DELIVER_HEADER_BYTES
    if ((flags & DELIVER_FROM_REPLICA) === 0) {
      this.deliver(index, isRedelivered, record, contentStart, end, isOwned)
      return
    }
    if (this.#isGone) {
      this.#link.settle(this.settles, index, 'return')
      return
    }
    const { replicas } = this.#link
    const bytes = readU32(record, contentStart)
    if (replicas.fetchIfPagedOut(this.settles.uid, index, this.#arrived)) {
      this.#stash.push({ index, redelivered: isRedelivered, content: bytes })
      if (this.#isLeaving) this.leave() // As in `deliver`.
      return
    }
    const located = replicas.locate(this.settles.uid, index)
    if (located === undefined) this.#giveBack(index, bytes)
    else this.deliver(index, isRedelivered, located.buffer, located.contentStart, located.contentEnd, false)
  }

  /** Hot. A delivery came. */
  deliver(index: LogIndex, redelivered: boolean, source: Buffer, start: number, end: number, isOwned: boolean): void {
    if (this.#isGone) {
      this.#link.settle(this.settles, index, 'return')
      return
    }
    if (this.#stash.length === 0 && this.#sink.hasCredit()) {
      this.#hand(index, redelivered, source, start, end)
      return
    }
    if (this.#isLeaving) {
      this.leave() // So is what follows: it is not to be seen without this one.
      this.#link.settle(this.settles, index, 'return')
      return
    }
    const view = source.subarray(start, end)
    this.#stash.push({ index, redelivered, content: isOwned ? view : Buffer.from(view) })
  }

  deliverNow(): void {}

  creditAvailable(): void {
    if (this.#stash.length > 0) this.#link.wakeLater(this)
  }

  widen(prefetch: number): void {
    const messagesMax = prefetch === 0 ? UNLIMITED_MESSAGES : prefetch
    if (this.#isGone || messagesMax <= this.#messagesMax) return
    this.#link.sendCredit(this.id, messagesMax - this.#messagesMax, 0)
    this.#messagesMax = messagesMax
  }

  /** Gives the sink what it takes. It may cancel in the middle of that. */
  takeStash(): void {
    while (this.#stashHead < this.#stash.length && this.#sink.hasCredit()) {
      const { index, redelivered, content } = this.#stash[this.#stashHead] as StashedMessage // Checked above.
      const isStored = typeof content === 'number'
      if (isStored && this.#link.replicas.fetchIfPagedOut(this.settles.uid, index, this.#arrived)) break
      this.#stashHead += 1
      if (isStored) this.#handStored(index, redelivered, content)
      else this.#hand(index, redelivered, content, 0, content.length)
    }
    this.#stash = this.#stash.slice(this.#stashHead)
    this.#stashHead = 0
  }

  cancel(done: () => void, delaysHandOver = false): void {
    if (this.#isGone) {
      done()
      return
    }
    this.#isLeaving = true
    if (this.#stash.length > 0) this.leave()
    const cancelled = (): void => {
      this.leave()
      done()
    }
    this.#link.cancelConsumer(this, cancelled, delaysHandOver)
  }

  handOver(): void {
    this.#link.handOver(this)
  }

  /** No delivery reaches the sink from now on. What waited here, and what still comes, goes back. */
  leave(): void {
    this.#isGone = true
    const left = this.#stash.slice(this.#stashHead)
    this.#stash = []
    this.#stashHead = 0
    for (const { index } of left) this.#link.settle(this.settles, index, 'return')
  }

  /** The leader has taken the consumer, or not. */
  answered(result: Result<ConsumerHandle, QueueError>): void {
    const done = this.#done
    this.#done = undefined
    done?.(result)
  }

  /** The queue or its leader has gone. A consumer that was never taken is refused, for only one that was can be cancelled. */
  ended(reason: CancelReason): void {
    if (this.#isGone) return
    this.leave()
    if (this.#isLeaving) return
    if (this.#done === undefined) this.#sink.cancelled(reason)
    else this.answered(fail({ kind: reason === 'leaderDown' ? 'leaderDown' : 'notFound' }))
  }

  /** More of the replica is in memory. */
  readonly #arrived = (): void => {
    if (this.#stash.length > 0) this.#link.wakeLater(this)
  }

  #handStored(index: LogIndex, redelivered: boolean, bytes: number): void {
    const located = this.#link.replicas.locate(this.settles.uid, index)
    if (located === undefined) this.#giveBack(index, bytes)
    else this.#hand(index, redelivered, located.buffer, located.contentStart, located.contentEnd)
  }

  /** This node mirrors the queue no more, which its leader has not learned in time. The message goes back, and its room. */
  #giveBack(index: LogIndex, bytes: number): void {
    this.#link.settle(this.settles, index, 'return')
    this.#link.sendCredit(this.id, this.#isCreditedWhenTaken ? 1 : 0, bytes)
  }

  #hand(index: LogIndex, redelivered: boolean, source: Buffer, start: number, end: number): void {
    this.#sink.deliver(index, redelivered, source, start, end)
    if (this.#noAck) this.#link.settle(this.settles, index, 'ack')
    if (this.#isCreditedWhenTaken) this.#takenMessages += 1
    this.#takenBytes += end - start
    if (this.#takenMessages < CREDIT_MESSAGES && this.#takenBytes < CREDIT_BYTES) return
    this.#link.sendCredit(this.id, this.#takenMessages, this.#takenBytes)
    this.#takenMessages = 0
    this.#takenBytes = 0
  }
}

/** Both ends decide it alike. With a prefetch limit, and for no_ack, credit for a message returns with its settlement. */
export function isCreditedWhenTaken(noAck: boolean, prefetch: number): boolean {
  return !noAck && prefetch === 0
}
