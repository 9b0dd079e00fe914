/**
 * Publishes on behalf of the broker: through an exchange as a client would, with confirms, and within a window. Each
 * target queue gets a publish of its own, so that the caller learns which queues have the message and retries only the
 * others.
 */

import type { MetadataAccess } from '@warren/cluster'
import type { FieldTable } from '@warren/codec'
import { mqttTopicOf } from '@warren/codec'
import {
  type Clock,
  type ExchangeName,
  type Log,
  MessageRef,
  type QueueUid,
  type Timers,
  type VhostName,
} from '@warren/kernel'
import { isDelayQueue, type QueueRecord } from '@warren/model'
import type { MessageLog } from '@warren/storage'
import type { ConfirmParts } from '../confirm-parts.ts'
import type { FlowGate, GateWaiter } from '../flow-gate.ts'
import { routingSource, takeContent } from '../take-content.ts'

/** The routing of a message, and the callbacks for its outcome. */
export interface OutgoingMessage {
  readonly vhost: VhostName
  readonly exchange: ExchangeName
  readonly routingKey: string
  readonly extraKeys: readonly string[]
  /** The extra keys that consumers do not see. */
  readonly hiddenKeys: readonly string[]
  readonly headers: FieldTable
  readonly isDeadLetter: boolean
  /** For a dead-lettered message: see `headRecentDeaths`. */
  readonly recentDeaths?: number
  /** A TTL for the message that consumers do not see. */
  readonly ttlMs?: number
  /** Filters the queues to which the message is routed. */
  goesTo(queue: QueueRecord): boolean
  /** The queue has confirmed the message. */
  reached(queue: QueueUid): void
  /** A queue has refused the message, or the outcome is unknown. Other queues may have yet to answer. */
  refused?(): void
  /**
   * Called once, possibly during `publish`. `isSafe`: every target has the message, which is also true without targets.
   */
  ended(isSafe: boolean): void
}

/** The dependencies of every component that publishes on behalf of the broker. */
export interface PublishingDependencies {
  readonly metadata: MetadataAccess
  readonly messageLog: MessageLog
  readonly clock: Clock
  readonly timers: Timers
  readonly log: Log
  /** `MessageDispatcher.publish` for this one queue. */
  readonly publisherTo: (
    queue: QueueRecord,
  ) => (message: MessageRef, tracker: ConfirmParts, seqNo: number) => FlowGate | undefined
  /** As `MessageDispatcher.delayFor`. */
  readonly delayFor: (headers: FieldTable) => number
}

interface InternalPublisherOptions extends PublishingDependencies {
  /** Called when `hasCapacity` is true again. */
  readonly onCapacity: () => void
}

/** The window. Confirms arrive with disk syncs, so this many messages can be sent between two syncs. */
const PENDING_MAX = 4096
const PENDING_BYTES_MAX = 8 * 1024 ** 2
/** The metadata counts as current for this long after a barrier, so that a stream of unroutable messages stays fast. */
const FRESH_MS = 2

/** A message, and how many queues have yet to answer. */
interface Publish<Message> {
  readonly message: Message
  left: number
  hasFailed: boolean
}

/** The publish to one queue, which may answer in several parts: its log and its mirrors. */
interface Part<Message> {
  readonly publish: Publish<Message>
  readonly queue: QueueUid
  readonly bytes: number
  answers: number
  hasFailed: boolean
}

export class InternalPublisher<Message extends OutgoingMessage = OutgoingMessage> implements ConfirmParts, GateWaiter {
  readonly #options: InternalPublisherOptions
  readonly #message = new MessageRef()
  readonly #parts = new Map<number, Part<Message>>()
  /** The number of `#parts` by queue; no entry for none. */
  readonly #partCounts = new Map<QueueUid, number>()
  #pendingBytes = 0
  #lastSeqNo = 0
  #gate: FlowGate | undefined = undefined
  #isFull = false
  #freshUntilMs = Number.NEGATIVE_INFINITY
  /** Copies of the unroutable messages, until a barrier shows that the metadata is current. */
  #unrouted: { readonly message: Message; readonly content: Buffer }[] = []

  constructor(options: InternalPublisherOptions) {
    this.#options = options
  }

  /** Whether the window has space. After a false result, `onCapacity` is called once it has. */
  hasCapacity(): boolean {
    const isOver = this.#parts.size + this.#unrouted.length >= PENDING_MAX || this.#pendingBytes >= PENDING_BYTES_MAX
    this.#isFull = isOver || this.#gate !== undefined
    return !this.#isFull
  }

  /** The content, in wire form, is the range `start` to `end` of `source`. It is read only during this call. */
  publish(message: Message, source: Buffer, start: number, end: number): void {
    const records: QueueRecord[] = []
    const { vhost, exchange, routingKey, headers, extraKeys } = message
    const { router } = this.#options.metadata.metadata
    const extra = extraKeys.length === 0 ? undefined : extraKeys
    const partOf = routingSource(source, start, () => headers)
    const outcome = router.routeInternally(
      vhost,
      exchange,
      routingKey,
      partOf,
      records,
      extra,
      mqttTopicOf(source, start, end),
    )
    if (outcome !== 'routed' && this.#options.clock.nowMs() >= this.#freshUntilMs) {
      this.#retryAfterBarrier(message, Buffer.from(source.subarray(start, end)))
      return
    }
    const targets = records.filter((record) => message.goesTo(record))
    const publish = { message, left: targets.length, hasFailed: false }
    for (const record of targets) this.#send(publish, record, source, start, end)
    if (targets.length === 0) message.ended(true)
  }

  /** The messages whose `ended` has yet to be called. Must not be called from a message's callbacks. */
  pending(): readonly Message[] {
    const sent = new Set(Array.from(this.#parts.values(), ({ publish }) => publish))
    return [...sent, ...this.#unrouted].map(({ message }) => message)
  }

  /** Abandons the pending publishes without calling their callbacks. */
  close(): void {
    this.#gate?.forget(this)
    this.#parts.clear()
    this.#partCounts.clear()
    this.#unrouted = []
  }

  expect(seqNo: number, parts: number): void {
    const part = this.#parts.get(seqNo)
    if (part === undefined) return
    part.answers = Math.max(parts, 1)
    if (parts === 0) this.#answered(seqNo, true) // The message is already safe.
  }

  partDone(seqNo: number): void {
    this.#answered(seqNo, true)
  }

  partFailed(seqNo: number): void {
    this.#answered(seqNo, false)
  }

  gateOpened(): void {
    this.#gate = undefined
    this.#notifyIfWritable()
  }

  #send(publish: Publish<Message>, record: QueueRecord, source: Buffer, start: number, end: number): void {
    this.#lastSeqNo += 1
    const seqNo = this.#lastSeqNo
    const bytes = end - start
    this.#parts.set(seqNo, { publish, queue: record.uid, bytes, answers: 1, hasFailed: false })
    const unconfirmed = this.#partCounts.get(record.uid) ?? 0
    this.#partCounts.set(record.uid, unconfirmed + 1)
    this.#pendingBytes += bytes
    const send = this.#options.publisherTo(record)
    takeContent(this.#message, source, start, end)
    if (isDelayQueue(record.name)) this.#message.limitTo(this.#options.delayFor(publish.message.headers))
    if (publish.message.ttlMs !== undefined) this.#message.limitTo(publish.message.ttlMs)
    if (publish.message.isDeadLetter) this.#message.markAsDeadLetter(publish.message.recentDeaths)
    if (publish.message.isDeadLetter && unconfirmed > 0) this.#message.markAsPipelined()
    if (publish.message.hiddenKeys.length > 0) this.#message.hideKeys(publish.message.hiddenKeys)
    const gate = send(this.#message, this, seqNo)
    if (gate?.isShut !== true) return
    this.#gate = gate
    gate.wait(this)
  }

  #answered(seqNo: number, isDone: boolean): void {
    const part = this.#parts.get(seqNo)
    if (part === undefined) return
    part.answers -= 1
    part.hasFailed ||= !isDone
    if (!isDone) part.publish.message.refused?.()
    if (part.answers > 0) return
    this.#parts.delete(seqNo)
    const unconfirmed = (this.#partCounts.get(part.queue) ?? 1) - 1
    if (unconfirmed === 0) this.#partCounts.delete(part.queue)
    else this.#partCounts.set(part.queue, unconfirmed)
    this.#pendingBytes -= part.bytes
    const { publish } = part
    if (part.hasFailed) publish.hasFailed = true
    else publish.message.reached(part.queue)
    publish.left -= 1
    if (publish.left === 0) publish.message.ended(!publish.hasFailed)
    this.#notifyIfWritable()
  }

  #notifyIfWritable(): void {
    if (this.#isFull && this.hasCapacity()) this.#options.onCapacity()
  }

  /**
   * Retries after a barrier, because the exchange or a queue may be newer than the local metadata. Messages that arrive
   * meanwhile share the barrier.
   */
  #retryAfterBarrier(message: Message, content: Buffer): void {
    this.#unrouted.push({ message, content })
    this.#pendingBytes += content.length
    if (this.#unrouted.length > 1) return
    this.#options.metadata.barrier((error) => {
      const unrouted = this.#unrouted
      this.#unrouted = []
      if (error === undefined) this.#freshUntilMs = this.#options.clock.nowMs() + FRESH_MS
      for (const { message: again, content: savedContent } of unrouted) {
        this.#pendingBytes -= savedContent.length
        if (error === undefined) this.publish(again, savedContent, 0, savedContent.length)
        else again.ended(false)
      }
      this.#notifyIfWritable()
    })
  }
}
