/** One subscription of a channel: it receives from the queue as a `ConsumerSink` and passes on to a `DeliverySink`. */

import type { CancelReason, ConsumerHandle, ConsumerSink, QueueHandle } from '@warren/broker'
import type { FieldTable } from '@warren/codec'
import { type LogIndex, NO_TTL } from '@warren/kernel'
import type { MemberRecord, QueueRecord } from '@warren/model'
import type { Lease } from '@warren/resources'
import type { EntrySink, StreamMessage } from '@warren/streams'
import type { ChannelTap } from '../events/channel-tap.ts'
import type { DeliveryCounts } from '../node/delivery-counts.ts'
import type { TimeoutSetting } from '../node/session-error.ts'
import { LinkCredit } from './link-credit.ts'

/** The origin of deliveries: a consumer's queue, or a queue polled with basic.get. */
export interface DeliverySource {
  queue: QueueHandle
  readonly consumer: Consumer | undefined
  readonly slot: number
  /** The node's counters for the queue's type; undefined for classic queues, which are the remainder. */
  readonly typeCounts: DeliveryCounts | undefined
  unacked: number
  /** No further delivery follows. The slot is freed once nothing is unacknowledged. */
  isRetired: boolean
  /** The queue's new leader redelivers these messages, so only an ack or a discard is still passed on. */
  isMoved: boolean
}

/** The protocol's side of a consumer. */
export interface DeliverySink {
  /**
   * Hot path. The content is valid only during the call (but see `STABLE_CONTENT_BYTES_MIN`). It may end
   * with an extension. `ttlLeftMs` is what remains of its `expiration`, or `NO_TTL`. `failures` is as in `ConsumerSink`.
   */
  deliver(
    tag: number,
    redelivered: boolean,
    source: Buffer,
    start: number,
    end: number,
    ttlLeftMs: number,
    failures?: number,
  ): void
  /** Like `deliver`, for a large content whose address and header frame are replaced by `front`. */
  deliverWithFront?(tag: number, redelivered: boolean, front: Buffer, source: Buffer, start: number, end: number): void
  /**
   * If present, it receives the messages of a stream instead of `deliver`: each as the AMQP 1.0 message that is stored,
   * valid only during the call.
   */
  deliverEntry?(tag: number, redelivered: boolean, source: Buffer, start: number, end: number, offset: number): void
  /**
   * The queue was deleted, or its node is gone, and unacknowledged deliveries can still be settled. With `timedOutBy`,
   * the setting whose timeout has passed, they are requeued instead.
   */
  cancelled(timedOutBy?: TimeoutSetting): void
  /** The client is notified of `cancelled`, so a timeout need not close its channel. */
  readonly reportsCancel?: boolean
}

/** The delivery tags and limits that the consumers of a channel share. `Deliveries` documents each member. */
export interface ChannelDeliveries {
  readonly tap: ChannelTap
  readonly bodies: ConsumerSink['bodies']
  readonly globalPrefetch: number
  redelivered: number
  addSource(queue: QueueHandle, consumer: Consumer): DeliverySource
  retireSource(source: DeliverySource): void
  hasCapacityFor(consumer: Consumer): boolean
  windowFor(consumer: Consumer, nextBytes: number): number
  creditFor(consumer: Consumer): number
  nextTag(source: DeliverySource | undefined, index: LogIndex): number
  rememberId(tag: number, queue: QueueHandle, source: Buffer, start: number): void
}

interface ConsumerOptions {
  readonly tag: string
  readonly noAck: boolean
  readonly exclusive: boolean
  /** The consumer's requeues never move a message to the back of its queue (RETURNS-3). */
  readonly keepsOrder: boolean
  /** 0 is no limit. */
  readonly prefetch: number
  readonly usesCredit: boolean
  readonly priority: number
  /** The consumer's own `x-consumer-timeout`. */
  readonly timeoutMs: number | undefined
  readonly arguments: FieldTable
  readonly record: QueueRecord
}

export class Consumer implements ConsumerSink, EntrySink {
  readonly options: ConsumerOptions
  readonly sink: DeliverySink
  /** Undefined for a consumer with a prefetch limit. */
  readonly credit: LinkCredit | undefined
  source: DeliverySource
  /** The queue's leader at the last attempt to subscribe. */
  leader: Pick<MemberRecord, 'id' | 'incarnation'> | undefined = undefined
  /** Set once the consumer is admitted. A cancelled consumer keeps it until its deliveries are settled. */
  lease: Lease | undefined = undefined
  /** Counted since the subscription began, across leader changes. */
  delivered = 0
  acknowledged = 0
  /** The count for the prefetch limit, including deliveries from earlier leaders. */
  unacked = 0
  readonly #deliveries: ChannelDeliveries
  readonly #onCancelled: (consumer: Consumer, reason: CancelReason) => void
  #handle: ConsumerHandle | undefined = undefined
  #isStopped = false
  /** The client has cancelled the consumer, and the queue has not responded yet. */
  #isLeaving = false
  /** Credit was refused since it was last announced. */
  #isStarved = false
  /** The number of the current attempt to follow the queue to a new leader. */
  #moves = 0

  constructor(
    options: ConsumerOptions,
    queue: QueueHandle,
    deliveries: ChannelDeliveries,
    sink: DeliverySink,
    onCancelled: (consumer: Consumer, reason: CancelReason) => void,
  ) {
    this.options = options
    this.#deliveries = deliveries
    this.#onCancelled = onCancelled
    this.sink = sink
    this.credit = options.usesCredit ? new LinkCredit(() => this.#isStarved) : undefined
    this.source = deliveries.addSource(queue, this)
  }

  /** Called when the queue has accepted the consumer. */
  subscribed(handle: ConsumerHandle): void {
    this.#handle = handle
    handle.widen(effectivePrefetch(this.options, this.#deliveries.globalPrefetch)) // The limit may have changed meanwhile.
    this.credit?.attach(handle)
  }

  hasCredit(): boolean {
    if (this.#isStopped || this.credit?.left === 0) return false
    if (this.#deliveries.hasCapacityFor(this)) return true
    this.#isStarved = true
    return false
  }

  /** Whether the client has acknowledged all deliveries, and so is not busy with one of them. */
  get isIdle(): boolean {
    return this.unacked === 0 && !this.options.noAck
  }

  /** For the consumer of a stream. */
  estimateNextBytes(): number {
    return this.#handle?.estimateNextBytes?.() ?? 0
  }

  windowBytes(nextBytes: number): number {
    const bytes = this.#deliveries.windowFor(this, nextBytes)
    if (bytes === 0) this.#isStarved = true
    return bytes
  }

  get bodies(): ConsumerSink['bodies'] {
    return this.#deliveries.bodies
  }

  availableCredit(): number {
    return this.credit?.left ?? this.#deliveries.creditFor(this)
  }

  /** The firehose needs the content in one piece. */
  get acceptsFront(): boolean {
    return this.sink.deliverWithFront !== undefined && !this.#deliveries.tap.isOn
  }

  deliver(
    index: LogIndex,
    redelivered: boolean,
    source: Buffer,
    contentStart: number,
    contentEnd: number,
    _isAsStored?: boolean,
    ttlLeftMs: number = NO_TTL,
    front?: Buffer,
    failures?: number,
  ): void {
    if (this.#isStopped) {
      // The message was in flight when the client cancelled.
      if (!this.options.noAck) this.source.queue.settle(index, 'return')
      return
    }
    const tag = this.#deliveries.nextTag(this.options.noAck ? undefined : this.source, index)
    if (redelivered) this.#deliveries.redelivered += 1
    this.credit?.use()
    if (front === undefined) this.sink.deliver(tag, redelivered, source, contentStart, contentEnd, ttlLeftMs, failures)
    else this.sink.deliverWithFront?.(tag, redelivered, front, source, contentStart, contentEnd)
    if (!this.options.noAck) this.#deliveries.rememberId(tag, this.source.queue, source, contentStart)
    this.delivered += 1
    this.source.typeCounts?.consumed(this.options.noAck, redelivered)
    const { tap } = this.#deliveries
    if (tap.isOn) tap.delivered(this.source.queue, redelivered, source, contentStart, contentEnd)
  }

  /** A stream checks `hasCredit` immediately before each delivery, so the consumer is not stopped. */
  deliverEntry(index: number, redelivered: boolean, { source, start, end, offset }: StreamMessage): void {
    const tag = this.#deliveries.nextTag(this.options.noAck ? undefined : this.source, index as LogIndex)
    if (redelivered) this.#deliveries.redelivered += 1
    this.credit?.use()
    this.sink.deliverEntry?.(tag, redelivered, source, start, end, offset)
    this.delivered += 1
    this.source.typeCounts?.consumed(this.options.noAck, redelivered)
  }

  cancelled(reason: CancelReason): void {
    if (this.#isStopped || this.#isLeaving) return
    this.#isStopped = true
    this.credit?.attach(undefined)
    this.#onCancelled(this, reason)
  }

  /** Starts following the queue to a new leader, and invalidates any earlier attempt. */
  beginMove(): number {
    this.#moves += 1
    return this.#moves
  }

  isMoving(attempt: number): boolean {
    return this.#moves === attempt
  }

  /** Switches to the queue's new leader. Earlier deliveries can still be acknowledged. */
  moved(queue: QueueHandle): void {
    const { source } = this
    // A leader that was only unreachable for a while still holds its deliveries until they are settled.
    if (!source.queue.isSameAs(queue)) {
      source.queue = queue
      source.isMoved = true
    }
    this.#deliveries.retireSource(source)
    this.source = this.#deliveries.addSource(queue, this)
    this.#handle = undefined
    this.#isStopped = false
    this.#isStarved = false
  }

  /** Called when the channel's global prefetch limit has changed; 0 is no limit. */
  globalPrefetchChanged(globalPrefetch: number): void {
    this.#handle?.widen(effectivePrefetch(this.options, globalPrefetch))
  }

  /** Credit may be available again. Cheap unless a delivery was refused. */
  creditReturned(): void {
    if (!this.#isStarved || this.#isStopped) return
    this.#isStarved = false
    this.#handle?.creditAvailable()
    this.credit?.resumeDrain()
  }

  /**
   * Messages that were published before are still delivered, but none after `done`. Unacknowledged deliveries
   * remain unacknowledged. The caller must call `handOver` after `done`, for any queue: it may have a single active
   * consumer by the time its leader receives the cancel.
   */
  cancel(done: () => void): void {
    this.#isLeaving = true
    this.credit?.attach(undefined)
    this.beginMove() // Ends any attempt to follow the queue.
    const left = (): void => {
      this.#isStopped = true
      done()
    }
    if (this.#handle === undefined) left()
    else this.#handle.cancel(left, true)
  }

  /** Cancels a subscription that the queue accepted after this consumer had left. Deliveries in transit return first. */
  abandon(handle: ConsumerHandle): void {
    handle.cancel(() => handle.handOver(), true)
  }

  /** Lets the next single active consumer start, after this one's messages were requeued. */
  handOver(): void {
    this.#handle?.handOver()
  }

  /** Makes the queue deliver its ready messages before a limit changes. */
  deliverNow(): void {
    this.#handle?.deliverNow()
  }

  /** Refuses further deliveries. The caller then calls `cancel`. */
  stop(): void {
    this.#isStopped = true
  }
}

/** The lower of the consumer's and the channel's prefetch limits; 0 is no limit. */
export function effectivePrefetch({ noAck, prefetch }: ConsumerOptions, globalPrefetch: number): number {
  const own = noAck ? 0 : prefetch
  return own > 0 && globalPrefetch > 0 ? Math.min(own, globalPrefetch) : own + globalPrefetch
}
