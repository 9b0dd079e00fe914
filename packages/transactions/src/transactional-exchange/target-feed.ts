/**
 * Sends the released messages of one exchange to one queue or stream, until it has confirmed them. Each target has a feed
 * of its own, so that a full or unavailable one delays no other.
 *
 * TARGET-1 One batch is in flight, and it begins with the oldest unconfirmed message, whose sequence is the floor.
 * TARGET-2 A batch ends at its first failure. A stream remembers only its highest sequence, so it must see no gap.
 * TARGET-3 The body of a large message is copied in steps. No batch of the exchange begins meanwhile, because it would
 * complete that copy at once (INTERNAL-1).
 */

import type { PeekedMessage } from '@warren/broker'
import { forwardedFrom, InternalPublisher, type Publication, writeDeadLetter } from '@warren/broker'
import { RewriteBuffer } from '@warren/broker/transactions'
import type { FieldTable } from '@warren/codec'
import { HEAD_REPLACES, headFlags, NO_TTL, type QueueUid } from '@warren/kernel'
import { type QueueRecord, retainedFrom } from '@warren/model'
import type { PlannedMessage } from './release-plan.ts'
import { hiddenKeysOf, type TransactionMessages } from './transaction-messages.ts'

/** A batch takes one sync, so these allow well over 100,000 small messages per second. */
const BATCH_MAX = 4_096
const BATCH_BYTES_MAX = 2 * 1024 ** 2

/** Prepares messages for their targets. The feeds of an exchange share one, because it keeps its buffers. */
export class ReleaseWriter {
  readonly #stored: TransactionMessages
  readonly #publisher: InternalPublisher<Publication>
  readonly #deadLetter: RewriteBuffer

  constructor(stored: TransactionMessages) {
    this.#stored = stored
    const { publishing } = stored.dependencies.directory
    this.#publisher = new InternalPublisher(publishing)
    this.#deadLetter = new RewriteBuffer(publishing.timers)
  }

  get isCopying(): boolean {
    return this.#publisher.isSending(this.#stored.queue.record.vhost)
  }

  send(
    target: QueueRecord,
    planned: PlannedMessage,
    read: PeekedMessage,
    floor: number,
    ended: Publication['ended'],
  ): void {
    const { queue, dropped } = this.#stored
    const { source, start, end, headers, hiddenKeys } = this.#contentOf(planned, read)
    const sender = `${queue.uid}.${planned.plan.lineage}` // Releaser, RELEASE-4
    const number = { sender, sequence: planned.sequence, floor }
    const ttl = retainedFrom(target.name) === queue.record.name && { ttlMs: dropped.settings?.ms ?? NO_TTL }
    const isReplacement =
      read.recordStart !== undefined && (headFlags(read.source, read.recordStart) & HEAD_REPLACES) !== 0
    this.#publisher.publishTo(
      [target],
      { number, headers, hiddenKeys, isReplacement, ended, ...ttl },
      source,
      start,
      end,
    )
  }

  /** `headers` is given if the message is routed by others than those of `read`. */
  #contentOf(
    { decision }: PlannedMessage,
    read: PeekedMessage,
  ): { source: Buffer; start: number; end: number; headers?: FieldTable; hiddenKeys: readonly string[] } {
    const { source, contentStart: start, contentEnd: end } = read
    if (decision.outcome === 'commit') return { source, start, end, hiddenKeys: hiddenKeysOf(read) }
    const { queue, settings } = this.#stored
    const facts = {
      queue: queue.record.name,
      ending: 'expired',
      timeSeconds: Math.floor(decision.atMs / 1000),
      exchange: settings.deadLetterExchange,
      routingKey: settings.deadLetterRoutingKey,
      ...forwardedFrom(queue.record, source, read.recordStart),
      recentDeaths: 0,
    } as const
    const writer = this.#deadLetter.begin()
    const written = writeDeadLetter(source, start, end, facts, writer)
    this.#deadLetter.trimSoon()
    return { ...written, source: writer.buffer, start: 0, end: writer.length }
  }
}

export class TargetFeed {
  /** The target has not accepted all of the last batch. */
  hasFailed = false
  readonly #uid: QueueUid
  readonly #stored: TransactionMessages
  readonly #writer: ReleaseWriter
  readonly #delivered: (message: PlannedMessage) => void
  /** The unconfirmed messages, in the order of their sequences. */
  #waiting: PlannedMessage[] = []
  #state: 'idle' | 'sending' | 'refused' = 'idle'

  constructor(
    uid: QueueUid,
    stored: TransactionMessages,
    writer: ReleaseWriter,
    delivered: (message: PlannedMessage) => void,
  ) {
    this.#uid = uid
    this.#stored = stored
    this.#writer = writer
    this.#delivered = delivered
  }

  get waiting(): readonly PlannedMessage[] {
    return this.#waiting
  }

  get isEmpty(): boolean {
    return this.#waiting.length === 0
  }

  add(message: PlannedMessage): void {
    this.#waiting.push(message)
  }

  retry(): void {
    if (this.#state === 'refused') this.#state = 'idle'
    this.send()
  }

  send(): void {
    if (this.#state !== 'idle' || this.isEmpty) return
    if (this.#writer.isCopying) {
      this.#sendLater() // A new batch would complete the copy at once.
      return
    }

    const { current: metadata } = this.#stored.dependencies.metadata
    const record = metadata.queueByUid(this.#uid)
    if (record !== undefined) this.#sendBatch(record)
    else if (!metadata.mayBeDeclaredLater(this.#uid))
      for (const message of this.#waiting.splice(0)) this.#delivered(message)
  }

  #sendLater(): void {
    this.#state = 'sending'
    this.#stored.later(() => {
      this.#state = 'idle'
      this.send()
    })
  }

  #sendBatch(record: QueueRecord): void {
    const stored = this.#stored
    const batch = this.#waiting.slice(0, BATCH_MAX)
    const floor = batch[0]?.sequence ?? 0
    const confirmed = new Set<PlannedMessage>()
    let [unanswered, bytes, hasFailed] = [1, 0, false]
    const answered = (): void => {
      unanswered -= 1
      if (unanswered === 0) stored.later(() => this.#endBatch(batch, confirmed, hasFailed))
    }
    const sendOne = (planned: PlannedMessage, read: PeekedMessage | undefined): boolean => {
      if (hasFailed) return false // A stream remembers only its highest sequence, so it must see no gap.
      if (read === undefined) {
        confirmed.add(planned) // The queue reports it as damaged.
        return true
      }
      unanswered += 1
      bytes += read.contentEnd - read.contentStart
      this.#writer.send(record, planned, read, floor, (isSafe) => {
        if (isSafe) confirmed.add(planned)
        else hasFailed = true
        answered()
      })
      return bytes < BATCH_BYTES_MAX
    }
    this.#state = 'sending'
    stored.readEach(batch, ({ index }) => index, sendOne, answered)
  }

  #endBatch(batch: readonly PlannedMessage[], confirmed: ReadonlySet<PlannedMessage>, hasFailed: boolean): void {
    this.#waiting = batch.filter((message) => !confirmed.has(message)).concat(this.#waiting.slice(batch.length))
    for (const message of confirmed) this.#delivered(message)
    this.hasFailed = hasFailed
    this.#state = hasFailed ? 'refused' : 'idle'
    this.send()
  }
}
