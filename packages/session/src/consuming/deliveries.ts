/**
 * A channel's delivery tags, prefetch limits and settlements. For each unacknowledged delivery it keeps the tag, the
 * index in the queue and the source, in typed arrays.
 *
 * REVOKE-1 The deliveries of a consumer that has timed out are requeued, and their tags are revoked.
 * REVOKE-2 Settling a revoked tag is no error and has no effect on its message, which another consumer may hold by then.
 * Only the highest such tag is remembered, so every settled tag below it counts as revoked too.
 * REVOKE-3 A commit fails if it would remove a revoked delivery, and nothing is revoked during a commit.
 *
 * ACKRUN-1 Adjacent deliveries of one source on this node are acknowledged as one run, with the same effect as one by
 * one. A run of single acknowledgements includes only the tags that they name.
 */

import {
  contentMessageId,
  type GotMessage,
  isRequeue,
  type QueueHandle,
  requeueKindOf,
  type SettleOutcome,
} from '@warren/broker'
import { contentWithFront } from '@warren/codec'
import { assert, type LogIndex, MinHeap, present, type QueueUid, type Scheduler } from '@warren/kernel'
import type { Account, Lease } from '@warren/resources'
import type { ChannelTap } from '../events/channel-tap.ts'
import type { DeliveryCounts } from '../node/delivery-counts.ts'
import { Refusal } from '../node/session-error.ts'
import { ALREADY_HELD, type Backpressure } from '../transport/outbox.ts'
import type { ChannelDeliveries, Consumer, DeliverySource } from './consumer.ts'
import type { ReturnedDeliveries } from './consumer-departure.ts'
import { Unacked } from './unacked.ts'
import { unackedByQueue } from './unacked-by-queue.ts'

/** The deduplication id of a delivered message, and the queue that remembers it. */
interface DeliveredId {
  readonly uid: QueueUid
  readonly id: string
}

type RunLimits = Pick<Scheduler, 'runLengthMax' | 'onRun'>

/** A slot takes 20 bytes in `Unacked`, and as many again in a protocol that has its own table. */
const SLOT_BYTES = 40
/** The map entry of a deduplication id, without its text. */
const ID_BYTES = 128
/** A source of basic.get keeps its queue's handle in memory, even after the queue is deleted. */
const GET_SOURCE_BYTES = 8_192
/** A channel can always have this many unacknowledged deliveries, whatever others have taken. */
const UNACKED_ALLOWANCE = 256
/** The indexes of the run that is being settled. All channels share it, because a queue calls none of them meanwhile. */
const RUN_INDEXES = new Float64Array(128)

export class Deliveries implements ChannelDeliveries {
  readonly tap: ChannelTap
  /** Includes basic.get. */
  delivered = 0
  acknowledged = 0
  /** Deliveries by basic.get, with manual and with automatic acknowledgement. */
  got = 0
  gotNoAck = 0
  getsEmpty = 0
  redelivered = 0
  /** A transaction of the channel is being committed (REVOKE-3). */
  isCommitting = false
  /** Deliveries that were rejected or requeued. */
  #rejectedOrRequeued = 0
  readonly #output: Backpressure
  readonly #account: Account
  /** Pays for the table, the remembered ids and the sources of gets. */
  readonly #lease: Lease
  readonly #ofQuorum: DeliveryCounts
  readonly #runs: RunLimits
  readonly #unacked = new Unacked()
  readonly #sources: (DeliverySource | undefined)[] = []
  /** The empty slots in `#sources`. */
  readonly #freeSlots = new MinHeap()
  /** The sources of `basic.get`. Undefined before the first get. */
  #getSources: Map<QueueHandle, DeliverySource> | undefined = undefined
  /** By tag, for unacknowledged deliveries from deduplicating queues. */
  readonly #ids = new Map<number, DeliveredId>()
  /** The cancelled consumers that their unacknowledged deliveries keep in memory. */
  #cancelled: Set<Consumer> | undefined = undefined
  #chargedSlots = 0
  #lastTag = 0
  #lastRevokedTag = 0
  #globalPrefetch = 0
  /** The consumers' unacknowledged deliveries, which the global prefetch limits. */
  #consumed = 0
  /** A consumer was refused by a limit of the whole channel; the next settlement wakes all, whatever their queue. */
  #isBlocked = false
  /** The source that is woken first. It rotates, so that no queue is always last. */
  #firstWoken = 0

  constructor(output: Backpressure, account: Account, tap: ChannelTap, ofQuorum: DeliveryCounts, runs: RunLimits) {
    this.#output = output
    this.#account = account
    this.#lease = account.lease('unacknowledged')
    this.tap = tap
    this.#ofQuorum = ofQuorum
    this.#runs = runs
  }

  /** The prefetch limit for all consumers of the channel together; 0 is no limit. */
  get globalPrefetch(): number {
    return this.#globalPrefetch
  }

  /** Sets the global prefetch limit, with immediate effect. */
  limit(globalPrefetch: number): void {
    this.#globalPrefetch = globalPrefetch
    this.#wakeAll()
  }

  get unackedCount(): number {
    return this.#unacked.count
  }

  /** The deliveries that needed no acknowledgement. */
  get deliveredNoAck(): number {
    return this.delivered - this.#unacked.count - this.acknowledged - this.#rejectedOrRequeued
  }

  /** The tag of the last delivery; 0 before the first. */
  get lastTag(): number {
    return this.#lastTag
  }

  /** The tag of the oldest unacknowledged delivery, or 0. */
  get oldestTag(): number {
    return this.#unacked.count === 0 ? 0 : this.#unacked.tagAt(0)
  }

  get hasRevoked(): boolean {
    return this.#lastRevokedTag > 0
  }

  /** Only the highest revoked tag is remembered, so every settled tag below it counts as revoked too. */
  isRevoked(tag: number): boolean {
    return tag > 0 && tag <= this.#lastRevokedTag && this.#unacked.find(tag) < 0
  }

  /** Returns the first defined result of `visit` for the unacknowledged deliveries, oldest first. */
  findUnacked<Found>(
    visit: (tag: number, queue: QueueHandle, index: LogIndex, consumer: Consumer | undefined) => Found | undefined,
  ): Found | undefined {
    const unacked = this.#unacked
    for (let offset = 0; offset < unacked.span; offset += 1) {
      const source = this.#sources[unacked.sourceAt(offset)] // Undefined for a hole.
      if (source === undefined) continue
      const index = unacked.indexAt(offset) as LogIndex // `nextTag` was given a LogIndex.
      const found = visit(unacked.tagAt(offset), source.queue, index, source.consumer)
      if (found !== undefined) return found
    }
    return undefined
  }

  /** The unacknowledged indexes of that queue, by consumer tag. They are settled through `queue` from now on. */
  claim(queue: QueueHandle): ReadonlyMap<string, readonly LogIndex[]> {
    const indexesByTag = new Map<string, LogIndex[]>()
    for (const source of this.unackedSources()) {
      if (source.queue.record.uid !== queue.record.uid) continue
      this.#forgetGetSource(source)
      source.queue = queue
      source.isMoved = false
      indexesByTag.set(source.consumer?.options.tag ?? '', [])
    }
    if (indexesByTag.size === 0) return indexesByTag
    this.findUnacked((_tag, from, index, consumer) => {
      if (from === queue) indexesByTag.get(consumer?.options.tag ?? '')?.push(index)
    })
    return indexesByTag
  }

  /** The sources that have unacknowledged deliveries. */
  unackedSources(): readonly DeliverySource[] {
    return this.#sources.filter((source): source is DeliverySource => source !== undefined && source.unacked > 0)
  }

  addSource(queue: QueueHandle, consumer: Consumer | undefined): DeliverySource {
    const slot = this.#freeSlots.size > 0 ? this.#freeSlots.pop() : this.#sources.length
    const typeCounts = this.#typeCounts(queue)
    const source: DeliverySource = { queue, consumer, slot, typeCounts, unacked: 0, isRetired: false, isMoved: false }
    this.#sources[slot] = source
    return source
  }

  retireSource(source: DeliverySource): void {
    source.isRetired = true
    if (source.unacked === 0) this.#free(source)
  }

  /** A get cannot wait for acknowledgements as a consumer does, so it is refused. */
  checkGet(): void {
    if (this.#unacked.count < UNACKED_ALLOWANCE || !this.#account.hasFairShare('unacknowledged')) return
    throw new Refusal({
      kind: 'memoryLimit',
      use: 'unacknowledged',
      max: this.#account.node.shares.unacknowledged.limitBytes,
    })
  }

  /** Releases the lease of a consumer that has left its channel, once its last delivery is settled. */
  holdCancelled(consumer: Consumer): void {
    if (consumer.unacked === 0) {
      consumer.lease?.release()
      return
    }
    this.#cancelled ??= new Set()
    this.#cancelled.add(consumer)
  }

  hasCapacityFor(consumer: Consumer): boolean {
    const options = consumer.options
    if (options.prefetch > 0 && !options.noAck && consumer.unacked >= options.prefetch) return false
    // At the global limit even consumers without acknowledgements get nothing, although they do not count (RabbitMQ).
    if ((this.#globalPrefetch > 0 && this.#consumed >= this.#globalPrefetch) || (!options.noAck && this.#isFull())) {
      this.#isBlocked = true
      return false
    }
    const { queue } = consumer.source
    const next = queue.kind === 'local' ? queue : queue.kind === 'stream' ? consumer : ALREADY_HELD
    return this.#output.hasCapacity(next, consumer.isIdle)
  }

  /** As in `ConsumerSink`. */
  windowFor(consumer: Consumer, nextBytes: number): number {
    return this.#output.windowBytes?.(nextBytes, consumer.isIdle) ?? Number.POSITIVE_INFINITY
  }

  /** Other connections may have released the memory that this channel waits for. */
  retryIfBlocked(): void {
    if (this.#isBlocked && !this.#isFull()) this.#wakeAll()
  }

  get bodies(): Backpressure['bodies'] {
    return this.#output.bodies
  }

  /** The number of deliveries that the prefetch limits allow now, regardless of output backpressure. */
  creditFor({ options, unacked }: Consumer): number {
    const own = options.prefetch > 0 && !options.noAck ? options.prefetch - unacked : Number.POSITIVE_INFINITY
    return this.#globalPrefetch > 0 ? Math.min(own, this.#globalPrefetch - this.#consumed) : own
  }

  /** Numbers the next delivery; without a `source` it needs no acknowledgement. */
  nextTag(source: DeliverySource | undefined, index: LogIndex): number {
    this.#lastTag += 1
    this.delivered += 1
    if (source !== undefined) {
      this.#unacked.push(this.#lastTag, index, source.slot)
      this.#chargeSlots()
      source.unacked += 1
      if (source.consumer !== undefined) {
        source.consumer.unacked += 1
        this.#consumed += 1
      }
    }
    return this.#lastTag
  }

  /** Hot. Remembers the id of a delivery from a deduplicating queue: a transaction may replace the message. */
  rememberId(tag: number, { record }: QueueHandle, source: Buffer, start: number): void {
    const id = record.settings.deduplication === undefined ? undefined : contentMessageId(source, start)
    if (id === undefined) return
    this.#ids.set(tag, { uid: record.uid, id })
    this.#lease.grow(ID_BYTES + id.length)
  }

  /** The consumer of an unacknowledged delivery. */
  consumerOf(tag: number): Consumer | undefined {
    const offset = this.#unacked.find(tag)
    return offset < 0 ? undefined : this.#sources[this.#unacked.sourceAt(offset)]?.consumer
  }

  /** The queue of an unacknowledged delivery, and the message's index there. */
  originOf(tag: number): { readonly uid: QueueUid; readonly index: LogIndex; readonly isStream: boolean } | undefined {
    const offset = this.#unacked.find(tag)
    const queue = offset < 0 ? undefined : this.#sources[this.#unacked.sourceAt(offset)]?.queue
    if (queue === undefined) return undefined
    const index = this.#unacked.indexAt(offset) as LogIndex // As `nextTag` got it.
    return { uid: queue.record.uid, index, isStream: queue.kind === 'stream' }
  }

  idOf(tag: number): DeliveredId | undefined {
    return this.#ids.get(tag)
  }

  /** Records the result of a get and returns its delivery tag, or 0 for an empty queue. */
  recordGet(queue: QueueHandle, message: GotMessage | undefined, noAck: boolean): number {
    const counts = this.#typeCounts(queue)
    if (message === undefined) {
      this.getsEmpty += 1
      if (counts !== undefined) counts.getsEmpty += 1
      return 0
    }
    if (noAck) {
      this.gotNoAck += 1
      queue.countGotNoAck()
    } else this.got += 1
    const tag = this.nextTag(noAck ? undefined : this.#getSource(queue), message.index)
    const { source, contentStart: start, contentEnd: end, redelivered, front } = message
    if (redelivered) this.redelivered += 1
    if (!noAck) this.rememberId(tag, queue, source, start)
    counts?.answered(noAck, redelivered)
    if (this.tap.isOn) {
      const content = front === undefined ? source.subarray(start, end) : contentWithFront(front, source, start, end)
      this.tap.delivered(queue, redelivered, content, 0, content.length)
    }
    return tag
  }

  /**
   * Hot. Tag 0 with `isMultiple` settles all outstanding deliveries. `count` stands for that many single settlements with
   * consecutive tags. Returns how many of them were applied, which is at least one.
   */
  settle(tag: number, isMultiple: boolean, outcome: SettleOutcome, count = 1): number {
    const unacked = this.#unacked
    if (isRequeue(outcome)) {
      this.#requeue(tag, isMultiple, outcome)
      return 1
    }
    if (isMultiple && tag === 0) {
      this.#settleUpTo(unacked.span - 1, outcome)
      return 1
    }
    const offset = unacked.find(tag)
    if (offset < 0) {
      this.#settleRevoked(tag, isMultiple, outcome)
      return 1
    }
    if (isMultiple) {
      this.#settleUpTo(offset, outcome)
      return 1
    }
    const settled = this.#settleRun(offset, count, false, outcome)
    this.#trim()
    return settled
  }

  /** A stream's messages never change. */
  annotate(tag: number, annotations: Buffer): void {
    const unacked = this.#unacked
    const offset = unacked.find(tag)
    const queue = offset < 0 ? undefined : this.#sources[unacked.sourceAt(offset)]?.queue
    if (queue === undefined || queue.kind === 'stream') return
    queue.annotate(unacked.indexAt(offset) as LogIndex, annotations) // `nextTag` was given a LogIndex.
  }

  /** The tags that a settlement would settle; for transactions, which settle later. Multiple tags begin at `from`. */
  outstandingTags(tag: number, isMultiple: boolean, from = 0): readonly number[] {
    const unacked = this.#unacked
    const isAll = isMultiple && tag === 0
    if (!isAll && unacked.find(tag) < 0 && !this.isRevoked(tag)) throw unknownTag(tag)
    const last = (isAll ? unacked.span : unacked.findFrom(tag + 1)) - 1
    if (!isMultiple) return [tag]
    const tags: number[] = []
    for (let offset = unacked.findFrom(from); offset <= last; offset += 1) {
      if (unacked.sourceAt(offset) >= 0) tags.push(unacked.tagAt(offset))
    }
    return tags
  }

  /**
   * The channel ends. The caller must requeue the result, which includes deliveries that the client has not received.
   * `isLost`: the connection was lost (DEPARTURE-3).
   */
  takeUnacked(isLost = false): readonly ReturnedDeliveries[] {
    const unacked = this.#unacked
    const sources = this.unackedSources()
    const ordered = new Set(sources.filter(({ consumer }) => consumer?.options.keepsOrder).map(({ queue }) => queue))
    const returned = unackedByQueue(unacked, this.#sources)
    this.#rejectedOrRequeued += unacked.count
    this.#consumed = 0
    unacked.clear()
    this.#chargeSlots()
    for (const tag of this.#ids.keys()) this.#forgetId(tag)
    for (const consumer of this.#cancelled ?? []) this.#releaseCancelled(consumer)
    for (const source of sources) {
      source.unacked = 0
      if (source.isRetired) this.#free(source)
    }
    return Array.from(returned, ([queue, indexes]) => {
      const hasFirstFailed = isLost && queue.record.settings.type === 'quorum' && !ordered.has(queue)
      return [queue, indexes, hasFirstFailed]
    })
  }

  /** REVOKE-1. The consumers must have been removed from their channel. The caller must requeue the result. */
  revoke(consumers: ReadonlySet<Consumer>): readonly ReturnedDeliveries[] {
    const unacked = this.#unacked
    const sources = this.#sources.map((source) =>
      source?.consumer && consumers.has(source.consumer) ? source : undefined,
    )
    const returned = unackedByQueue(unacked, sources)
    for (let offset = 0; offset < unacked.span; offset += 1) {
      if (sources[unacked.sourceAt(offset)] === undefined) continue // Also for a hole.
      this.#lastRevokedTag = Math.max(this.#lastRevokedTag, unacked.tagAt(offset))
      this.#forgetId(unacked.tagAt(offset))
      unacked.remove(offset)
    }
    for (const source of sources) {
      if (source === undefined) continue
      this.#rejectedOrRequeued += source.unacked
      this.#consumed -= source.unacked
      source.unacked = 0
      this.#free(source)
    }
    for (const consumer of consumers) {
      consumer.unacked = 0
      this.#releaseCancelled(consumer)
    }
    this.#trim()
    return [...returned]
  }

  /** REVOKE-2. A cumulative settlement still applies to the earlier deliveries of other consumers. */
  #settleRevoked(tag: number, isMultiple: boolean, outcome: SettleOutcome): void {
    if (!this.isRevoked(tag)) throw unknownTag(tag)
    const last = isMultiple ? this.outstandingTags(tag, true).at(-1) : undefined
    if (last !== undefined) this.settle(last, true, outcome)
  }

  /**
   * Earlier requeued messages are delivered first, because a queue with a length limit drops its excess at each requeue
   * (RabbitMQ). Deliveries that this causes are not part of the settlement.
   */
  #requeue(tag: number, isMultiple: boolean, outcome: SettleOutcome): void {
    const unacked = this.#unacked
    if (isMultiple && tag === 0 && unacked.count === 0) return
    const last = isMultiple && tag === 0 ? unacked.lastTag : tag
    const offset = unacked.find(last)
    if (offset < 0) {
      this.#settleRevoked(tag, isMultiple, outcome)
      return
    }
    if (isMultiple) {
      this.#deliverPending()
      this.#settleUpTo(unacked.find(last), outcome)
      return
    }
    this.#sources[unacked.sourceAt(offset)]?.queue.deliverNow()
    this.#settleRun(unacked.find(last), 1, false, outcome)
    this.#trim()
  }

  #deliverPending(): void {
    for (const source of [...this.#sources]) source?.queue.deliverNow()
  }

  #settleUpTo(last: number, outcome: SettleOutcome): void {
    for (let offset = 0; offset <= last;) {
      const isHole = this.#unacked.sourceAt(offset) < 0
      offset += isHole ? 1 : this.#settleRun(offset, last - offset + 1, true, outcome)
    }
    this.#trim()
  }

  /** Hot. Settles the delivery at `offset`, in a run of at most `max` (ACKRUN-1). Returns the length of the run. */
  #settleRun(offset: number, max: number, isMultiple: boolean, outcome: SettleOutcome): number {
    const unacked = this.#unacked
    const source = present(this.#sources[unacked.sourceAt(offset)], 'an unacknowledged delivery has a source')
    const { queue, consumer } = source
    const isLocalAck = outcome === 'ack' && queue.kind === 'local'
    const lengthMax = isLocalAck ? Math.min(max, this.#runs.runLengthMax) : 1
    const count = unacked.removeRun(offset, lengthMax, !isMultiple, RUN_INDEXES)
    if (this.#ids.size > 0) for (let i = 0; i < count; i += 1) this.#forgetId(unacked.tagAt(offset + i))
    source.unacked -= count
    assert(source.unacked >= 0, 'a source never settles more deliveries than it made')
    this.#runs.onRun?.('settle', count)

    if (outcome === 'ack') {
      this.acknowledged += count
      if (consumer !== undefined) consumer.acknowledged += count
      if (source.typeCounts !== undefined) source.typeCounts.acknowledged += count
    } else this.#rejectedOrRequeued += count
    if (isLocalAck) queue.acknowledge(RUN_INDEXES, count)
    else settleAtSource(source, RUN_INDEXES[0] as LogIndex, outcome) // `nextTag` was given a LogIndex.

    if (consumer !== undefined) {
      consumer.unacked -= count
      this.#consumed -= count
      if (source.isRetired && consumer.unacked === 0) this.#releaseCancelled(consumer)
      if (!this.#isBlocked) consumer.creditReturned()
    }
    if (source.isRetired && source.unacked === 0) this.#free(source)
    return count
  }

  #free(source: DeliverySource): void {
    if (this.#sources[source.slot] !== source) return // A refused consumer's source can be retired twice.
    this.#sources[source.slot] = undefined
    this.#freeSlots.push(source.slot)
    if (source.consumer !== undefined) return
    this.#forgetGetSource(source)
    this.#lease.shrink(GET_SOURCE_BYTES)
  }

  #forgetGetSource(source: DeliverySource): void {
    if (this.#getSources?.get(source.queue) === source) this.#getSources.delete(source.queue)
  }

  /** Ends a run of settlements. */
  #trim(): void {
    this.#unacked.trim()
    this.#chargeSlots()
    if (this.#isBlocked) this.#wakeAll()
  }

  #chargeSlots(): void {
    const slots = this.#unacked.capacity - this.#chargedSlots
    if (slots === 0) return
    this.#chargedSlots += slots
    this.#lease.grow(slots * SLOT_BYTES)
  }

  /** Whether further deliveries could make the table grow, although the connection has its part of the memory. */
  #isFull(): boolean {
    const { count, capacity } = this.#unacked
    return count >= UNACKED_ALLOWANCE && count * 2 >= capacity && this.#account.hasFairShare('unacknowledged')
  }

  #releaseCancelled(consumer: Consumer): void {
    if (this.#cancelled?.delete(consumer) === true) consumer.lease?.release()
  }

  #forgetId(tag: number): void {
    const id = this.#ids.get(tag)?.id
    if (id === undefined) return
    this.#ids.delete(tag)
    this.#lease.shrink(ID_BYTES + id.length)
  }

  #wakeAll(): void {
    this.#isBlocked = false
    const sources = this.#sources
    const { length } = sources
    if (length === 0) return
    this.#firstWoken = (this.#firstWoken + 1) % length
    for (let i = 0; i < length; i += 1) sources[(this.#firstWoken + i) % length]?.consumer?.creditReturned()
  }

  #typeCounts(queue: QueueHandle): DeliveryCounts | undefined {
    return queue.record.settings.type === 'quorum' ? this.#ofQuorum : undefined
  }

  #getSource(queue: QueueHandle): DeliverySource {
    this.#getSources ??= new Map()
    const known = this.#getSources.get(queue)
    if (known !== undefined) return known
    const source = this.addSource(queue, undefined)
    this.#getSources.set(queue, source)
    source.isRetired = true // The slot is freed when the last message is settled.
    this.#lease.grow(GET_SOURCE_BYTES)
    return source
  }
}

function settleAtSource({ queue, consumer, isMoved }: DeliverySource, index: LogIndex, outcome: SettleOutcome): void {
  if (outcome === 'ack' || outcome === 'discard') queue.settle(index, outcome)
  else if (!isMoved) {
    const staysInPlace = isRequeue(outcome) && consumer?.options.keepsOrder === true
    queue.settle(index, staysInPlace ? requeueKindOf(outcome) : outcome)
  }
}

function unknownTag(tag: number): Refusal {
  return new Refusal({ kind: 'unknownDeliveryTag', tag })
}
