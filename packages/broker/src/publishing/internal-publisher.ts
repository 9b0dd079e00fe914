/**
 * Publishes in the broker's own name: through an exchange, as a client would, with a confirm, and no more at a time than its window takes.
 * Each queue is published to by itself, so that who publishes learns which queue has the message, and repeats it for the others only.
 */
import type { MetadataAccess } from '@warren/cluster'
import type { FieldTable } from '@warren/codec'
import {
  type Clock,
  type ExchangeName,
  type Log,
  MessageRef,
  type QueueUid,
  type Timers,
  type VhostName,
} from '@warren/kernel'
import { type HeadersSource, isDelayQueue, type QueueRecord } from '@warren/model'
import type { MessageLog } from '@warren/storage'
import type { ConfirmParts } from '../confirm-parts.ts'
import type { FlowGate, GateWaiter } from '../flow-gate.ts'
import { routingPart, takeContent } from '../take-content.ts'

/** Where a message goes, and who wants to know what became of it. */
export interface OutgoingMessage {
  readonly vhost: VhostName
  readonly exchange: ExchangeName
  readonly routingKey: string
  readonly extraKeys: readonly string[]
  /** Of them, those that readers are not shown. */
  readonly hiddenKeys: readonly string[]
  readonly headers: FieldTable
  readonly isDeadLetter: boolean
  /** Of a dead-lettered message: see `headRecentDeaths`. */
  readonly recentDeaths?: number
  /** It has a time to live of its own, of which its readers are not told. */
  readonly ttlMs?: number
  /** Of those that it is routed to. */
  goesTo(queue: QueueRecord): boolean
  /** The queue has it, where it must be. */
  reached(queue: QueueUid): void
  /** A queue has not taken it, or the outcome is unknown. Other queues may have yet to answer. */
  refused?(): void
  /** Once, perhaps during `publish`. False: not all queues that it goes to have it. No queue at all is no fault. */
  ended(isSafe: boolean): void
}

/** What every part of the broker needs that publishes messages of its own. */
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
  /** Called when `hasRoom` is true again. */
  readonly onRoom: () => void
}

/** Answers come with the disk's syncs: so many messages go out between two of them. */
const PENDING_MAX = 4096
const PENDING_BYTES_MAX = 8 * 1024 ** 2
/** What a barrier has told holds for so long: a stream of messages for which there is no queue is not slowed down by much. */
const FRESH_MS = 2

/** A message, and how many queues have yet to answer. */
interface Publish {
  readonly message: OutgoingMessage
  left: number
  hasFailed: boolean
}

/** For one queue, which may answer several times: its log, its mirrors. */
interface Part {
  readonly publish: Publish
  readonly queue: QueueUid
  readonly bytes: number
  answers: number
  hasFailed: boolean
}

export class InternalPublisher implements ConfirmParts, GateWaiter {
  readonly #options: InternalPublisherOptions
  readonly #message = new MessageRef()
  readonly #parts = new Map<number, Part>()
  /** The number of `#parts` by queue; no entry for none. */
  readonly #partCounts = new Map<QueueUid, number>()
  #pendingBytes = 0
  #lastSeqNo = 0
  #gate: FlowGate | undefined = undefined
  #isFull = false
  #freshUntilMs = Number.NEGATIVE_INFINITY
  /** Those for which no queue was found, and their contents, until the metadata is known to be up to date. */
  #unrouted: { readonly message: OutgoingMessage; readonly content: Buffer }[] = []

  constructor(options: InternalPublisherOptions) {
    this.#options = options
  }

  /** Whoever is told no hears of it by `onRoom`. */
  hasRoom(): boolean {
    const isOver = this.#parts.size + this.#unrouted.length >= PENDING_MAX || this.#pendingBytes >= PENDING_BYTES_MAX
    this.#isFull = isOver || this.#gate !== undefined
    return !this.#isFull
  }

  /** The content (wire form) lies from `start` to `end` of `source` during this call. */
  publish(message: OutgoingMessage, source: Buffer, start: number, end: number): void {
    const records: QueueRecord[] = []
    const { vhost, exchange, routingKey, headers, extraKeys } = message
    const { router } = this.#options.metadata.metadata
    const extra = extraKeys.length === 0 ? undefined : extraKeys
    const partOf: HeadersSource = (part) => (part === undefined ? headers : routingPart(source, start, part))
    const outcome = router.routeInternally(vhost, exchange, routingKey, partOf, records, extra)
    if (outcome !== 'routed' && this.#options.clock.nowMs() >= this.#freshUntilMs) {
      this.#lookAgain(message, Buffer.from(source.subarray(start, end)))
      return
    }
    const targets = records.filter((record) => message.goesTo(record))
    const publish = { message, left: targets.length, hasFailed: false }
    for (const record of targets) this.#send(publish, record, source, start, end)
    if (targets.length === 0) message.ended(true)
  }

  /** Nobody waits any more. */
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
    if (parts === 0) this.#answered(seqNo, true) // Where it must be already.
  }

  partDone(seqNo: number): void {
    this.#answered(seqNo, true)
  }

  partFailed(seqNo: number): void {
    this.#answered(seqNo, false)
  }

  gateOpened(): void {
    this.#gate = undefined
    this.#tellRoom()
  }

  #send(publish: Publish, record: QueueRecord, source: Buffer, start: number, end: number): void {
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
    this.#tellRoom()
  }

  #tellRoom(): void {
    if (this.#isFull && this.hasRoom()) this.#options.onRoom()
  }

  /** The exchange, or a queue, may be newer than the local metadata. One barrier serves all that come meanwhile. */
  #lookAgain(message: OutgoingMessage, content: Buffer): void {
    this.#unrouted.push({ message, content })
    if (this.#unrouted.length > 1) return
    this.#options.metadata.barrier((error) => {
      const unrouted = this.#unrouted
      this.#unrouted = []
      if (error === undefined) this.#freshUntilMs = this.#options.clock.nowMs() + FRESH_MS
      for (const { message: again, content: kept } of unrouted) {
        if (error === undefined) this.publish(again, kept, 0, kept.length)
        else again.ended(false)
      }
      this.#tellRoom()
    })
  }
}
