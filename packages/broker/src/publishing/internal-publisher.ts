/**
 * Publishes on behalf of the broker (decision 0055): through an exchange as a client would or to given queues, with
 * confirms, and within a window. Each target queue gets a publish of its own, so that a retry goes only to the
 * queues that lack the message (`Publication.reached`).
 *
 * INTERNAL-1 A message to many queues is sent in slices (`UnsentParts`). Its queues count as awaited from the start,
 * and no later message of its vhost is sent before it. A caller waits for capacity, or uses a `PublishQueue`.
 */

import type { MetadataAccess } from '@warren/cluster'
import { contentFrontEnd, exactTopicOf, type FieldTable } from '@warren/codec'
import {
  type Clock,
  type ExchangeName,
  type Log,
  MessageRef,
  present,
  type QueueUid,
  type Refusals,
  type Scheduler,
  type Timers,
  type VhostName,
  WORK,
} from '@warren/kernel'
import { INTERNAL_PUBLISHERS, isDelayQueue, type QueueRecord } from '@warren/model'
import type { Account, FlowGate } from '@warren/resources'
import type { MessageLog } from '@warren/storage'
import type { PartFailure } from '../confirm-parts.ts'
import { acceptedHeaders, routingSource, takeContent } from '../take-content.ts'
import { COPY_STEP_BYTES } from './body-copy.ts'
import type { Forwarded } from './forwarded-message.ts'
import { type Dispatch, PublishWindow } from './publish-window.ts'
import { RewriteBuffer } from './rewrite-buffer.ts'
import { type MessageNumber, writeNumbered } from './sequence-header.ts'
import type { TargetSelectors } from './target-selectors.ts'
import { partsPerSlice, type UnsentPart, UnsentParts } from './unsent-parts.ts'

/** How a message is written to its queues, and the callbacks for its outcome. */
export interface Publication extends Partial<Forwarded> {
  /** Saves decoding the headers of the content. */
  readonly headers?: FieldTable | undefined
  /** A target stores a numbered message once, however often it is sent. */
  readonly number?: MessageNumber
  readonly isDeadLetter?: boolean
  /** See `HEAD_REPLACES`. */
  readonly isReplacement?: boolean
  /** For a dead-lettered message: see `headRecentDeaths`. */
  readonly recentDeaths?: number
  /** A TTL for the message that consumers do not see. */
  readonly ttlMs?: number
  /** What is left of the message's `expiration`, if it has one. */
  readonly ttlLeftMs?: number | undefined
  /** The queues that have the message, and are skipped. Each confirm adds its queue, so a retry passes the same set. */
  readonly reached?: Set<QueueUid>
  /** Selects from the other target queues. Called once, unless the routing fails for lack of current metadata. */
  choose?(queues: readonly QueueRecord[]): readonly QueueRecord[]
  /** A queue has refused the message, or the outcome is unknown. Other queues may have yet to answer. */
  refused?(queue: QueueUid, failure: PartFailure): void
  /** Called once for each queue, before `ended`. */
  answered?(queue: QueueUid, isSafe: boolean): void
  /**
   * Called once, possibly during `publish`. `isSafe`: every target has the message, which is also true without targets.
   */
  ended(isSafe: boolean): void
}

interface Address {
  readonly vhost: VhostName
  readonly exchange: ExchangeName
  readonly routingKey: string
  readonly extraKeys?: readonly string[]
}

/** A publication that an exchange routes. */
export interface OutgoingMessage extends Publication, Address {}

/** The dependencies of every component that publishes on behalf of the broker. */
export interface PublishingDependencies {
  readonly refusals: Refusals
  readonly metadata: MetadataAccess
  /** The node's account. A holder takes its lease from the account of the message's vhost. */
  readonly account: Account
  readonly messageLog: MessageLog
  readonly clock: Clock
  readonly timers: Timers
  readonly log: Log
  readonly scheduler: Scheduler
  /** True once the application has stopped. A publish to the queues then fails. */
  readonly isStopped: () => boolean
  /** Whether a publish to the queue copies the body on this node, unless it can adopt the memory (decision 0044). */
  readonly keepsCopy: (queue: QueueRecord) => boolean
  readonly publisherTo: (queues: readonly QueueRecord[]) => Dispatch
  /** `Stream.publishAs`. Undefined unless the queue is a stream. */
  readonly streamPublisherTo: (queue: QueueRecord, publisher: string, id: number) => Dispatch | undefined
  /** As `MessageDispatcher.delayFor`. */
  readonly delayFor: (headers: FieldTable) => number
  readonly selectors: TargetSelectors
  /** As in `QueueDirectoryOptions`. */
  readonly unroutableBytesMax: number
}

interface InternalPublisherOptions extends PublishingDependencies {
  /** Called when `hasCapacity` is true again. */
  readonly onCapacity?: () => void
}

/** The window. Confirms arrive with disk syncs, so this many messages can be sent between two syncs. */
const PENDING_MAX = 4096
const PENDING_BYTES_MAX = 8 * 1024 ** 2
/** The metadata counts as current for this long after a barrier, so that a stream of unroutable messages stays fast. */
const FRESH_MS = 2
/** The log stores a message once for each piece, so a piece has at least one target for this many bytes. */
export const BYTES_PER_TARGET_MAX = 16

/** A message, and how many queues have yet to answer. */
interface Publish<Message> {
  readonly message: Message
  left: number
  hasFailed: boolean
}

/** The publish to one queue. */
interface Part<Message> {
  readonly publish: Publish<Message>
  readonly queue: QueueUid
}

export class InternalPublisher<Message extends Publication = OutgoingMessage> {
  readonly #options: InternalPublisherOptions
  readonly #window: PublishWindow<Part<Message>>
  readonly #message = new MessageRef()
  #numbered: RewriteBuffer | undefined = undefined
  /** The number of unconfirmed publishes by queue; no entry for none. */
  readonly #partCounts = new Map<QueueUid, number>()
  /** By vhost, the message that is being sent in slices. No later message of that vhost overtakes it. */
  readonly #unsent = new Map<VhostName, { readonly publish: Publish<Message>; readonly parts: UnsentParts }>()
  #freshUntilMs = Number.NEGATIVE_INFINITY
  /** The unroutable messages, until a barrier shows that the metadata is current. */
  #unrouted: { readonly message: Message & OutgoingMessage; readonly content: Buffer; release(): void }[] = []

  constructor(options: InternalPublisherOptions) {
    this.#options = options
    this.#window = new PublishWindow({
      publishesMax: PENDING_MAX,
      bytesMax: PENDING_BYTES_MAX,
      onRefusal: ({ publish, queue }, failure) => publish.message.refused?.(queue, failure),
      onOutcome: (part, isSafe) => this.#answered(part, isSafe),
      onCapacity: () => options.onCapacity?.(),
    })
  }

  /** Whether the window has space. After a false result, `onCapacity` is called once it has. */
  hasCapacity(): boolean {
    return this.#window.hasCapacity()
  }

  /** The queues that have yet to answer a publish. */
  get awaitedQueues(): Iterable<QueueUid> {
    return this.#partCounts.keys()
  }

  isAwaited(queue: QueueUid): boolean {
    return this.#partCounts.has(queue)
  }

  /** True while a message of the vhost has yet to be sent to some of its queues. */
  isSending(vhost: VhostName): boolean {
    return this.#unsent.has(vhost)
  }

  /** Frees the window of the `awaitedQueues`. The caller must publish nothing more to them until they have answered. */
  exemptAwaited(): void {
    this.#window.exemptUnconfirmed()
  }

  /** The content, in wire form, is the range `start` to `end` of `source`. It is read only during this call. */
  publish(message: Message & OutgoingMessage, source: Buffer, start: number, end: number): void {
    const records = this.#route(message, message.headers, source, start, end)
    if (records === undefined && this.#options.clock.nowMs() >= this.#freshUntilMs) {
      this.#retryAfterBarrier(message, this.#options.messageLog.buffers.hold(source, start, end))
      return
    }
    // A message that all its queues would discard has no target, so its source may keep it.
    const isSelected = records !== undefined && this.#options.selectors.isSelectedByAny(records, source, start, end)
    this.publishTo(isSelected ? records : [], message, source, start, end)
  }

  /** As `publish`, for a caller that has chosen the queues. */
  publishTo(targets: readonly QueueRecord[], message: Message, source: Buffer, start: number, end: number): void {
    const vhost = targets[0]?.vhost
    if (vhost === undefined || !this.isSending(vhost)) {
      this.#publishTo(targets, message, source, start, end)
      return
    }

    // INTERNAL-1. The caller has not waited, and must not be offered capacity before this message is sent.
    const release = this.#window.reserve(PENDING_BYTES_MAX)
    while (this.isSending(vhost)) this.#unsent.get(vhost)?.parts.sendAll()
    this.#publishTo(targets, message, source, start, end)
    release()
    this.#window.notifyIfWritable()
  }

  #publishTo(targets: readonly QueueRecord[], message: Message, source: Buffer, start: number, end: number): void {
    const queues = wantedOf(targets, message)
    const publish = { message, left: queues.length, hasFailed: false }
    const count = this.#countSentAtOnce(queues, message, end - start)
    if (count < queues.length) this.#sendLater(publish, queues.slice(count), source, start, end)

    for (let i = 0; i < count; i += 1) {
      const record = queues[i] as QueueRecord // i < queues.length.
      this.#send(publish, record, this.#awaitAnswer(record), source, start, end)
    }
    if (queues.length === 0) message.ended(true)
  }

  /** The number of the queues that are sent the message in this call. */
  #countSentAtOnce(queues: readonly QueueRecord[], { number }: Publication, bytes: number): number {
    const { scheduler, keepsCopy } = this.#options
    const [first] = queues
    // A numbered message gets a new header, so not even its first queue can adopt its memory.
    const isLargeCopy = number !== undefined && bytes > COPY_STEP_BYTES && first !== undefined && keepsCopy(first)
    if (isLargeCopy) return 0
    return queues.length > 1 ? Math.min(queues.length, partsPerSlice(scheduler, bytes)) : queues.length
  }

  /**
   * Returns a `PublishStep` that publishes the message outside the window, to a piece of its queues in each call. The message
   * is written once for each piece. A queue that is unavailable misses it.
   */
  unconfirmedStep(address: Address, content: Buffer): () => boolean {
    const { scheduler, publisherTo } = this.#options
    let records: readonly QueueRecord[] | undefined
    let sent = 0
    return () => {
      records ??= this.#route(address, undefined, content, 0, content.length)
      if (records === undefined) return false

      const pieceSize = Math.max(partsPerSlice(scheduler, 0), Math.ceil(content.length / BYTES_PER_TARGET_MAX))
      const dispatch = publisherTo(records.slice(sent, sent + pieceSize))
      sent += pieceSize
      takeContent(this.#message, content, 0, content.length)
      dispatch(this.#message, undefined, 0)
      this.#message.dropSource()
      return sent < records.length
    }
  }

  /** The messages whose `ended` has yet to be called. Must not be called from a message's callbacks. */
  pending(): readonly Message[] {
    const sent = new Set(this.#window.items().map(({ publish }) => publish))
    for (const { publish } of this.#unsent.values()) sent.add(publish)
    return [...sent, ...this.#unrouted].map(({ message }) => message)
  }

  /** Abandons the pending publishes without calling their callbacks. */
  close(): void {
    this.#window.abandon()
    for (const { parts } of this.#unsent.values()) parts.abandon()
    this.#unsent.clear()
    this.#partCounts.clear()
    this.#unrouted = []
  }

  /** Undefined if the message is unroutable. */
  #route(
    { vhost, exchange, routingKey, extraKeys }: Address,
    headers: FieldTable | undefined,
    source: Buffer,
    start: number,
    end: number,
  ): QueueRecord[] | undefined {
    const records: QueueRecord[] = []
    const { router } = this.#options.metadata.current
    const extra = extraKeys?.length === 0 ? undefined : extraKeys
    const partOf = routingSource(source, start, headers && (() => headers))
    const topic = exactTopicOf(source, start, end)
    const outcome = router.routeInternally(vhost, exchange, routingKey, partOf, records, extra, topic)
    this.#options.scheduler.charge(router.takeExaminedCount() * WORK.binding)
    return outcome === 'routed' ? records : undefined
  }

  /** INTERNAL-1. The window has no capacity until the last of these queues has been sent the message. */
  #sendLater(
    publish: Publish<Message>,
    queues: readonly QueueRecord[],
    source: Buffer,
    start: number,
    end: number,
  ): void {
    const { messageLog, scheduler, keepsCopy } = this.#options
    const { buffers } = messageLog
    const { vhost } = queues[0] as QueueRecord // The caller passes at least one queue.
    const { number } = publish.message
    const release = this.#window.reserve(PENDING_BYTES_MAX)
    const parts = new UnsentParts({
      parts: queues.map((record): UnsentPart => ({ record, isPipelined: this.#awaitAnswer(record) })),
      content: buffers.hold(source, start, end),
      buffers,
      scheduler,
      account: this.#options.account.ofVhost(present(queues[0], 'INTERNAL-1: a queue is left').vhost),
      keepsCopy,
      copyFront: number && this.#numberedFront(source, start, number),
      send: ({ record, isPipelined }, content, isCopy) =>
        this.#send(publish, record, isPipelined, content, 0, content.length, isCopy),
      sent: () => {
        this.#unsent.delete(vhost)
        release()
        this.#window.notifyIfWritable()
      },
    })
    this.#unsent.set(vhost, { publish, parts })
  }

  /** A copy of the front of the content at `start`, with the sequence header. */
  #numberedFront(source: Buffer, start: number, number: MessageNumber): Buffer {
    this.#numbered ??= new RewriteBuffer(this.#options.timers)
    const writer = this.#numbered.begin()
    writeNumbered(source, start, contentFrontEnd(source, start), number, writer)
    return writer.toBuffer()
  }

  /** Counts a publish to the queue. Returns true if an earlier one has had no answer yet. */
  #awaitAnswer({ uid }: QueueRecord): boolean {
    const unconfirmed = this.#partCounts.get(uid) ?? 0
    this.#partCounts.set(uid, unconfirmed + 1)
    return unconfirmed > 0
  }

  /** `hasNumber`: the content of a numbered message already has its sequence header. */
  #send(
    publish: Publish<Message>,
    record: QueueRecord,
    isPipelined: boolean,
    source: Buffer,
    start: number,
    end: number,
    hasNumber = false,
  ): FlowGate | undefined {
    const { publisherTo, streamPublisherTo } = this.#options
    const { number } = publish.message
    const toStream =
      number && streamPublisherTo(record, INTERNAL_PUBLISHERS.transactions + number.sender, number.sequence)
    const dispatch = toStream ?? publisherTo([record])
    if (toStream === undefined) this.#prepareFor(record, publish.message, source, start, end, hasNumber)
    else {
      takeContent(this.#message, source, start, end)
      this.#message.markAsCommitted() // A message in transit must not wait for the quota that it takes itself.
    }
    if (publish.message.isDeadLetter === true && isPipelined) this.#message.markAsPipelined()
    const gate = this.#window.send({ publish, queue: record.uid }, end - start, this.#message, dispatch)
    this.#numbered?.trimSoon()
    this.#message.dropSource()
    return gate
  }

  /** Points `#message` at the content, with the head that it needs in this queue. */
  #prepareFor(
    queue: QueueRecord,
    publication: Publication,
    source: Buffer,
    start: number,
    end: number,
    hasNumber: boolean,
  ): void {
    const { number, headers, ttlMs, ttlLeftMs, isDeadLetter, recentDeaths, hiddenKeys } = publication
    const message = this.#message
    if (number === undefined || hasNumber) takeContent(message, source, start, end)
    else {
      this.#numbered ??= new RewriteBuffer(this.#options.timers)
      const writer = this.#numbered.begin()
      writeNumbered(source, start, end, number, writer)
      takeContent(message, writer.buffer, 0, writer.length)
    }
    if (number !== undefined) message.markAsCommitted()
    // A message that its queue has synced is synced by its targets too.
    if (publication.isPersistent === true) message.persist()
    if (ttlLeftMs !== undefined && ttlLeftMs < message.ttlMs) message.limitTo(ttlLeftMs)
    if (isDelayQueue(queue.name)) message.limitTo(this.#options.delayFor(headers ?? acceptedHeaders(source, start)))
    if (ttlMs !== undefined) message.limitTo(ttlMs)
    if (isDeadLetter === true) message.markAsDeadLetter(recentDeaths)
    if (publication.isReplacement === true) message.markAsReplacement()
    if (hiddenKeys !== undefined && hiddenKeys.length > 0) message.hideKeys(hiddenKeys)
  }

  #answered({ publish, queue }: Part<Message>, isSafe: boolean): void {
    const unconfirmed = (this.#partCounts.get(queue) ?? 1) - 1
    if (unconfirmed === 0) this.#partCounts.delete(queue)
    else this.#partCounts.set(queue, unconfirmed)
    if (isSafe) publish.message.reached?.add(queue)
    else publish.hasFailed = true
    publish.message.answered?.(queue, isSafe)
    publish.left -= 1
    if (publish.left === 0) publish.message.ended(!publish.hasFailed)
  }

  /**
   * Retries after a barrier, because the exchange or a queue may be newer than the local metadata. Messages that arrive
   * meanwhile share the barrier.
   */
  #retryAfterBarrier(message: Message & OutgoingMessage, content: Buffer): void {
    this.#unrouted.push({ message, content, release: this.#window.reserve(content.length) })
    if (this.#unrouted.length > 1) return
    this.#options.metadata.barrier((error) => {
      const unrouted = this.#unrouted
      this.#unrouted = []
      if (error === undefined) this.#freshUntilMs = this.#options.clock.nowMs() + FRESH_MS
      for (const { message: again, content: savedContent, release } of unrouted) {
        release()
        if (error === undefined) this.publish(again, savedContent, 0, savedContent.length)
        else again.ended(false)
        this.#options.messageLog.buffers.unpin(savedContent)
      }
      this.#window.notifyIfWritable()
    })
  }
}

function wantedOf(targets: readonly QueueRecord[], message: Publication): readonly QueueRecord[] {
  const { reached } = message
  const lacking = reached === undefined ? targets : targets.filter((queue) => !reached.has(queue.uid))
  return message.choose?.(lacking) ?? lacking
}
