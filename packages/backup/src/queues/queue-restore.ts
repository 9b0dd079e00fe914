/**
 * Writes the entries of a backup to a queue that this node leads. They bypass admission, because the queue has accepted
 * them once: deduplication or a length limit would lose them. `restore-notes.ts` has the invariants.
 */

import type { QueueDirectory, QueueSafety, RestoreSink } from '@warren/broker'
import { NOTES, parseProgress, progressText } from '@warren/broker'
import {
  type Clock,
  HEAD_ARRIVED,
  headArrival,
  headFlags,
  headTtlMs,
  MessageRef,
  NO_TTL,
  writeArrival,
} from '@warren/kernel'
import { isBelowMinimum, QUEUE_TYPES, roleOf } from '@warren/model'
import type { RetainedIndex } from '@warren/mqtt-state'
import { hasSessionOwner } from '@warren/mqtt-state'
import { MESSAGE_REDELIVERED } from '@warren/queue'
import type { ExchangeTransactions } from '@warren/transactions'
import type { MessageEntry } from './message-entry.ts'
import { RetainedMerge } from './retained-merge.ts'

export interface RestoreTarget {
  readonly messages: number
  readonly bytes: number
  /** This restore has begun to write to the queue, or has reserved it. */
  readonly isClaimed: boolean
  /** An MQTT client has connected to the session that the queue belongs to. */
  readonly hasSessionOwner: boolean
}

export interface QueueWrite {
  /** The messages that the queue had already. */
  readonly skipped: number
  /** The retained MQTT messages that were not written, because their topics have newer ones. */
  readonly outdated?: number
}

interface RestoreDependencies {
  readonly directory: QueueSafety & Pick<QueueDirectory, 'enqueueRestored'>
  readonly clock: Clock
  /** Defined for the queue of a transactional exchange. */
  readonly transactions: ExchangeTransactions | undefined
  /** Defined for the queue of retained MQTT messages. */
  readonly retained: RetainedIndex | undefined
}

const NO_ENTRY: MessageEntry = { record: undefined, isRedelivered: false, queueTtlMs: 0, details: {} }

export class QueueRestore {
  readonly #sink: RestoreSink
  readonly #key: string
  readonly #dependencies: RestoreDependencies
  readonly #merge: RetainedMerge | undefined
  readonly #message = new MessageRef()

  constructor(sink: RestoreSink, restoreId: string, dependencies: RestoreDependencies) {
    this.#sink = sink
    this.#key = NOTES.restoreProgress + restoreId
    this.#dependencies = dependencies
    this.#merge = dependencies.retained && new RetainedMerge(dependencies.retained, restoreId)
  }

  get #queue(): RestoreSink['queue'] {
    return this.#sink.queue
  }

  get target(): RestoreTarget {
    const { storedBytes, notes } = this.#queue
    return {
      messages: this.#sink.messageCount,
      bytes: storedBytes,
      isClaimed: notes.get(this.#key) !== undefined,
      hasSessionOwner: hasSessionOwner(this.#queue),
    }
  }

  /** Reserves the queue, so that a repeated restore continues in it. False if the outcome is unknown. */
  claim(): Promise<boolean> {
    return this.#noteSafely(this.#text ?? progressText(parseProgress()))
  }

  /**
   * `first` is the number of the queue's entries before these. Resolves once all are safe, or to undefined if the
   * outcome is unknown.
   */
  async write(first: number, entries: readonly MessageEntry[]): Promise<QueueWrite | undefined> {
    if (this.#merge !== undefined && !(await this.#merge.catchUp())) return undefined
    // No batch begins before the previous one is safe.
    while (parseProgress(this.#text).count > 0) if (!(await this.#finishBatch())) return undefined
    const queue = this.#queue
    if (queue.isClosed || isBelowMinimum(queue.record) || this.#dependencies.transactions?.isLoaded === false) {
      return undefined
    }
    // The entries before `first` were reported as safe, although this leader may not have received the note that says so.
    const done = Math.max(parseProgress(this.#text).done, first)
    const missing = entries.slice(done - first)
    this.#sink.renewLease()
    const skipped = entries.slice(0, done - first).filter(({ record }) => record).length
    if (missing.length === 0) return { skipped }
    const isOutdated = this.#merge === undefined ? () => false : this.#merge.outdated()
    if (isOutdated === undefined) return undefined
    const batch = missing.map((entry) => (entry.record !== undefined && isOutdated(entry.record) ? NO_ENTRY : entry))
    const outdated = batch.filter((entry) => entry === NO_ENTRY).length
    const hold = this.#sink.withholdBatch() // A delivery before the batch is safe could be repeated after a failover.
    try {
      this.#addBatch(done, batch)
      return (await this.#finishBatch()) ? { skipped, outdated } : undefined
    } finally {
      hold.release()
    }
  }

  get #text(): string | undefined {
    return this.#queue.notes.get(this.#key)
  }

  #addBatch(done: number, entries: readonly MessageEntry[]): void {
    const queue = this.#queue
    const first = queue.nextIndex
    // The note precedes the messages, so that a later leader can tell how much of the batch it has.
    queue.note(this.#key, progressText({ done, first, count: entries.length }))
    try {
      for (const entry of entries) this.#add(entry)
    } catch (error) {
      // The request is repeated, and would otherwise skip the rest of the batch as restored.
      queue.note(this.#key, progressText({ done, first, count: queue.nextIndex - first }))
      throw error
    }
  }

  async #finishBatch(): Promise<boolean> {
    const text = this.#text ?? ''
    if (!(await this.#noteSafely(text)) || this.#queue.isClosed) return false
    if (this.#text !== text) return true
    const { done, first, count } = parseProgress(text)
    this.#merge?.written(first, count)
    this.#queue.note(this.#key, progressText({ done: done + count, first: 0, count: 0 }))
    return true
  }

  #noteSafely(text: string): Promise<boolean> {
    if (this.#queue.isClosed) return Promise.resolve(false)
    return new Promise((resolve) => this.#dependencies.directory.noteSafely(this.#queue, [this.#key, text], resolve))
  }

  /** Takes exactly one index. */
  #add({ record, isRedelivered, queueTtlMs, details }: MessageEntry): void {
    const queue = this.#queue
    const { directory, clock, transactions } = this.#dependencies
    const index = queue.nextIndex
    const message = record && this.#read(record, queueTtlMs)
    const wallMs = clock.wallMs()
    for (const { exchange, id, leftMs } of details.ids ?? []) {
      const untilMs = leftMs === null ? Number.POSITIVE_INFINITY : leftMs && wallMs + leftMs
      const isTransient = message?.isPersistent === false
      this.#sink.restoreId(exchange, { id, index, untilMs, isTransient, isSure: message === undefined })
    }
    if (message === undefined || transactions?.restore(message, index) === false) {
      this.#sink.skipIndex()
      return
    }
    if (transactions !== undefined && details.targets !== undefined) {
      queue.note(NOTES.restoredTargets + index, JSON.stringify(details.targets))
    }
    const isMarked = isRedelivered && !roleOf(queue.record.name).isInternal
    directory.enqueueRestored(this.#sink.admit(message.priority, isMarked), message, isMarked ? MESSAGE_REDELIVERED : 0)
    if (details.annotations !== undefined) queue.annotate(index, Buffer.from(details.annotations, 'base64'))
    this.#sink.restoreHistory(index, details)
  }

  /** Gives the message the TTL that it had left, as far as the queue's present TTL allows. */
  #read(record: Buffer, queueTtlMs: number): MessageRef {
    const { settings } = this.#queue.record
    const message = this.#message
    const flags = headFlags(record, 0)
    const ownTtlMs = headTtlMs(record, 0) === NO_TTL ? Number.POSITIVE_INFINITY : headTtlMs(record, 0)
    const formerTtlMs = Math.min(ownTtlMs, queueTtlMs)
    const presentTtlMs = Math.min(ownTtlMs, settings.messageTtlMs ?? Number.POSITIVE_INFINITY)
    if ((flags & HEAD_ARRIVED) === 0 && presentTtlMs < formerTtlMs) {
      writeArrival(record, 0, flags, Math.max(0, headArrival(record, 0) - (formerTtlMs - presentTtlMs)))
    }
    message.read(record, 0, record.length)
    if (formerTtlMs < presentTtlMs) message.limitTo(formerTtlMs)
    if (QUEUE_TYPES[settings.type].isAlwaysDurable) message.persist()
    return message
  }
}
