/**
 * All that remains in memory of a dormant queue: its backlog as numbers, and its figures. Its notes stay in the message
 * log. `DormantQueues` states the rules, and decides when a queue is dormant.
 */

import { type Epoch, type LogIndex, type MessageRef, NO_TTL, type Position, type QueueUid } from '@warren/kernel'
import {
  admittanceOf,
  baseIndexOf,
  hasUsedAllRanges,
  isBelowMinimum,
  isJustPromoted,
  QUEUE_TYPES,
  type QueueRecord,
} from '@warren/model'
import {
  countPublish,
  countRefusal,
  IndexRuns,
  MESSAGE_LOGGED,
  MESSAGE_TIMED,
  messageMeta,
  metaBytes,
  noCounts,
  type QueueCounts,
} from '@warren/queue'
import type { MessageLog, Notes } from '@warren/storage'
import type { PartFailure } from '../../confirm-parts.ts'
import type { NodeCounts } from '../../statistics/node-counts.ts'
import type { Turn } from '../../turn.ts'
import type { FormerMembers } from '../mirror/former-members.ts'
import type { StandbyWriter } from '../mirror/mirrored-queue.ts'
import { NOTES } from '../records/notes/note-kinds.ts'
import type { AdmissionDependencies } from './admission.ts'
import { watermarkNote } from './pump/delivery-notes.ts'
import { type LocalStatistics, statisticsAtRest } from './pump/queue-statistics.ts'
import type { QueueTimes } from './pump/queue-times.ts'
import { erasOf, hasLedSince } from './queue-history.ts'

/** A longer backlog takes several times the memory of the open queue, and waking it would take more than a slice. */
export const DORMANT_MESSAGES_MAX = 1024

/** A message is its index, position, meta (message-meta.ts) and deadline. */
const FIELDS = 4
const NO_DEADLINE = Number.POSITIVE_INFINITY
const NO_NOTES: Notes = new Map()

/** Shared by all queues that have counted nothing. */
const NO_COUNTS: Readonly<QueueCounts> = noCounts()

/** The sums of all dormant queues of the node. */
export interface DormantTotals {
  messages: number
  bytes: number
  idBytes: number
}

export interface DormantDependencies
  extends Pick<
    AdmissionDependencies,
    'lengthLimits' | 'extensionHook' | 'deduplicating' | 'time' | 'isStored' | 'refusals'
  > {
  readonly messageLog: MessageLog
  readonly turn: Turn
  readonly times: QueueTimes
  readonly counts: NodeCounts
  readonly dormantTotals: DormantTotals
  readonly standby: StandbyWriter
}

/** The state of a dormant queue that has or had mirrors. */
export interface DormantReplication {
  /** The result of `ProducerTable.pack`. Undefined if the log's notes are all that is known of the producers. */
  readonly producers: string | undefined
  readonly formerMembers: FormerMembers
}

/** `mustWake`: only the open queue can decide. `discarded`: the message is confirmed without being written. */
type DormantAdmittance = 'taken' | 'discarded' | 'refused' | 'mustWake'

/** Reads a fact of a message once for all its targets. */
interface PublishFacts {
  hasId(message: MessageRef): boolean
}

export class DormantQueue {
  record: QueueRecord
  lastIndex: LogIndex
  /** The highest delivered indexes, as `DeliveryReach.exactText`. Empty if no message of the backlog was delivered. */
  reached = ''
  /** The log has a delivery watermark of the queue, which equals `reached`. */
  hasWatermark = false
  /** As in `Returns`. */
  countsFailures = false
  /** The deduplication ids that the queue remembers, and their memory. */
  idCount = 0
  idBytes = 0
  /** The body bytes of the backlog. */
  storedBytes = 0
  replication: DormantReplication | undefined = undefined
  readonly #dependencies: DormantDependencies
  /** `FIELDS` numbers for each message, in index order. A plain array is smaller than a short typed one. */
  #messages: number[] | undefined = undefined
  #counts: QueueCounts | undefined = undefined
  /** Only for a queue that is not logged. */
  #notes: Notes = NO_NOTES
  /** The earliest deadline of the backlog. It is undefined instead of infinite, which would take a heap number. */
  #deadlineMs: number | undefined = undefined

  /** No index up to `lastIndex` is assigned again. */
  constructor(record: QueueRecord, lastIndex: LogIndex, dependencies: DormantDependencies, counts?: QueueCounts) {
    this.record = record
    this.lastIndex = Math.max(lastIndex, baseIndexOf(record)) as LogIndex
    this.#dependencies = dependencies
    this.#counts = counts
  }

  get uid(): QueueUid {
    return this.record.uid
  }
  get epoch(): Epoch {
    return this.record.epoch
  }
  get nextIndex(): LogIndex {
    return (this.lastIndex + 1) as LogIndex
  }
  /** As `LocalQueue.isDurable`. */
  get isDurable(): boolean {
    return this.record.durable && this.record.exclusiveOwner === undefined
  }
  /** VISIT-2: the queue wakes for every publish. */
  get isReplicated(): boolean {
    return this.replication !== undefined || this.record.mirrors.length > 0
  }
  get standby(): StandbyWriter {
    return this.#dependencies.standby
  }
  get size(): number {
    return (this.#messages?.length ?? 0) / FIELDS
  }
  get counts(): Readonly<QueueCounts> {
    return this.#counts ?? NO_COUNTS
  }
  /** The time at which the first message expires, or Infinity. */
  get deadlineMs(): number {
    return this.#deadlineMs ?? NO_DEADLINE
  }
  /** False once a message has expired, until the queue wakes and drops it. */
  get isUpToDate(): boolean {
    return this.#deadlineMs === undefined || this.#deadlineMs > this.#dependencies.time.nowMs
  }
  /** The queue has nothing to which its settings or a backup apply. */
  get isBlank(): boolean {
    return this.#messages === undefined && this.idBytes === 0
  }

  /** O(notes). */
  notes(): Notes {
    return this.isDurable ? this.#dependencies.messageLog.notesOf(this.uid) : this.#notes
  }

  /** Keeps the notes of a queue that is not logged. */
  keepNotes(notes: Notes): void {
    this.#notes = notes.size === 0 ? NO_NOTES : notes
  }

  /** Adds a message of the backlog. Call in index order. */
  add(index: LogIndex, position: Position, meta: number, deadlineMs: number): void {
    if (this.#messages === undefined) this.#messages = [index, position, meta, deadlineMs]
    else this.#messages.push(index, position, meta, deadlineMs)
    this.storedBytes += metaBytes(meta)
    if (deadlineMs < this.deadlineMs) this.#deadlineMs = deadlineMs
  }

  /** Visits the messages in index order. */
  forEachMessage(take: (index: LogIndex, position: Position, meta: number, deadlineMs: number) => void): void {
    const messages = this.#messages ?? []
    for (let at = 0; at < messages.length; at += FIELDS) {
      // As `add` has stored them.
      take(
        messages[at] as LogIndex,
        messages[at + 1] as Position,
        messages[at + 2] as number,
        messages[at + 3] as number,
      )
    }
  }

  /** The position of the message that follows this many older ones. */
  positionAt(slot: number): Position | undefined {
    return this.#messages?.[slot * FIELDS + 1] as Position | undefined
  }

  storedRuns(): IndexRuns {
    return IndexRuns.gather((take) => this.forEachMessage((index) => take(index, 1)))
  }

  positionOf(index: LogIndex): Position | undefined {
    const slot = this.#slotOf(index)
    return slot === undefined ? undefined : this.positionAt(slot)
  }

  /** As `positionOf`, but also undefined if the message was logged when it arrived. */
  transientPositionOf(index: LogIndex): Position | undefined {
    const slot = this.#slotOf(index)
    if (slot === undefined) return undefined
    const meta = this.#messages?.[slot * FIELDS + 2] as number // The slot is that of a message.
    return (meta & MESSAGE_LOGGED) === 0 ? this.positionAt(slot) : undefined
  }

  /** Up to `max` ascending indexes from `from` on. */
  indexesFrom(from: number, max: number): readonly LogIndex[] {
    const first = this.#firstSlotFrom(from)
    const length = Math.min(max, this.size - first)
    return Array.from({ length }, (_, i) => this.#messages?.[(first + i) * FIELDS] as LogIndex) // Below `size`.
  }

  #slotOf(index: LogIndex): number | undefined {
    const slot = this.#firstSlotFrom(index)
    return this.#messages?.[slot * FIELDS] === index ? slot : undefined
  }

  /** The slot of the first message at or above `index`, or `size`. O(log n). */
  #firstSlotFrom(index: number): number {
    const messages = this.#messages ?? []
    let [start, end] = [0, this.size]
    while (start < end) {
      const middle = (start + end) >>> 1
      if ((messages[middle * FIELDS] as number) < index)
        start = middle + 1 // middle < size.
      else end = middle
    }
    return start
  }

  holds(index: LogIndex): boolean {
    return this.positionOf(index) !== undefined
  }

  /** DORMANT-5. Whether the queue can stay dormant under a new record. The same node must lead it. */
  canFollow(record: QueueRecord): boolean {
    const hasStayed = hasLedSince(this.epoch, record)
    if (this.isBlank) return hasStayed || !this.isReplicated
    return hasStayed && this.hasSettingsOf(record)
  }

  hasSettingsOf(record: QueueRecord): boolean {
    const { settings } = this.record
    // A restored snapshot has equal settings in new objects.
    return record.settings === settings || JSON.stringify(record.settings) === JSON.stringify(settings)
  }

  /** Takes a record for which `canFollow` is true. */
  follow(record: QueueRecord): void {
    const isNewEpoch = record.epoch !== this.epoch
    this.record = record
    this.lastIndex = Math.max(this.lastIndex, baseIndexOf(record)) as LogIndex
    if (isNewEpoch && this.hasWatermark) this.writeWatermark()
  }

  /** DORMANT-3. Whether only the open queue can decide about the message. */
  wakesFor(message: MessageRef, publish: PublishFacts): boolean {
    if (this.isReplicated) return true // A dormant replicated queue can confirm nothing.
    if (hasUsedAllRanges(this.record)) return true

    const { settings } = this.record
    if (settings.dormancy !== 'sleeps') return true

    const expiresAtOnce = message.ttlMs === 0 || settings.messageTtlMs === 0
    const isPlain = message.priority === 0 && !message.isCommitted && !expiresAtOnce
    const fits =
      this.size < DORMANT_MESSAGES_MAX && admittanceOf(settings, this.size, this.storedBytes, message) === 'taken'
    if (!isPlain || !fits || !this.isUpToDate) return true

    const mayDeduplicate = settings.deduplication !== undefined || this.#dependencies.deduplicating.isOn
    return mayDeduplicate && publish.hasId(message)
  }

  /** DORMANT-3. As `LocalQueue.admit`, and with the same answers. */
  admit(message: MessageRef, isConfirmed: boolean, publish: PublishFacts): DormantAdmittance {
    const { record } = this
    const { extensionHook, lengthLimits } = this.#dependencies
    if (!message.isPersistent && QUEUE_TYPES[record.settings.type].isAlwaysDurable) message.persist()
    if (this.wakesFor(message, publish)) return 'mustWake'
    // No confirm may depend on a queue whose definition is not stored yet.
    if (isConfirmed && record.durable && !this.#dependencies.isStored(this.uid)) return 'mustWake'
    if (extensionHook.discards(record.vhost, message)) {
      this.#dependencies.refusals.record({ cause: 'superseded', outcome: 'drop', queue: record }, message)
      return 'discarded'
    }

    const isUnsafe = isConfirmed && isBelowMinimum(record)
    if (isUnsafe && isJustPromoted(record)) return 'mustWake' // MIRROR-6. The open queue may wait for its former leader.
    const isTaken =
      !isUnsafe && (!lengthLimits.isOn || lengthLimits.takes(record, message.recordBytes, message.isDeadLetter))
    if (isTaken) return 'taken'
    return message.isDeadLetter ? 'mustWake' : 'refused' // The open queue keeps refused dead letters in order.
  }

  /** Why `admit` has refused a client's publish. */
  refusalOf(message: MessageRef, isConfirmed: boolean): PartFailure {
    const { record: queue } = this
    if (isConfirmed && isBelowMinimum(queue)) return { cause: 'tooFewReplicas', queue }
    return {
      cause: 'storageLimit',
      queue,
      limit: this.#dependencies.lengthLimits.exceededLimit(queue, message.recordBytes),
    }
  }

  countRefusal(message: MessageRef): void {
    countRefusal(this.ownCounts(), message)
  }

  /** DORMANT-4. Writes the notes that must precede the next message in the log. */
  prepareAppend(isPersistent: boolean): void {
    if (this.#messages === undefined) this.beginEra()
    if (isPersistent && this.isDurable && !this.hasWatermark) this.writeWatermark()
    // During a switchover the standby needs the watermark too.
    if (this.record.standby !== undefined && this.standby.copiesAll && !this.hasWatermark) this.writeWatermark()
  }

  /** As `LocalQueue.enqueue`, for a message that `admit` has taken. */
  enqueue(position: Position, message: MessageRef, flags: number): void {
    const { time, times, counts, dormantTotals, messageLog } = this.#dependencies
    const { bodyBytes, ttlMs: ownTtlMs } = message
    const ttlMs = Math.min(
      ownTtlMs === NO_TTL ? NO_DEADLINE : ownTtlMs,
      this.record.settings.messageTtlMs ?? NO_DEADLINE,
    )
    const ageMs = ttlMs === NO_DEADLINE ? 0 : Math.max(0, time.wallMs - message.arrivalAt(time.wallMs))
    const deadlineMs = time.nowMs - ageMs + ttlMs
    const meta = messageMeta(bodyBytes, ownTtlMs === NO_TTL ? flags : flags | MESSAGE_TIMED)
    if (deadlineMs < this.deadlineMs) times.setDeadline(this.uid, deadlineMs)
    this.lastIndex = this.nextIndex
    this.add(this.lastIndex, position, meta, deadlineMs)
    messageLog.countFor(this.uid, message.recordBytes)

    countPublish(this.ownCounts(), meta)
    counts.pastPublished += 1
    if ((flags & MESSAGE_LOGGED) !== 0) counts.pastDiskWrites += 1
    counts.trends.appended(this.uid)
    if (message.isDeadLetter) counts.deaths.received(this.uid, message, this.size - 1, time.wallMs)
    if (this.size === 1) counts.dormantBacklogs.count(this.record, 1)
    dormantTotals.messages += 1
    dormantTotals.bytes += metaBytes(meta)
  }

  /** Records the queue's current TTL for the messages that follow, if it has changed. */
  beginEra(): void {
    const eras = erasOf(this.record, this.notes().get(NOTES.ttl))
    const news = eras.begin(this.nextIndex, this.record.settings.messageTtlMs ?? NO_DEADLINE)
    if (news !== undefined) this.note(NOTES.ttl, news)
  }

  writeWatermark(): void {
    this.hasWatermark = true
    this.note(NOTES.delivered, watermarkNote(this.record, this.reached))
  }

  /** An empty text deletes the note. */
  note(key: string, text: string): void {
    if (!this.isDurable) {
      this.#notes = new Map(this.#notes).set(key, text)
      return
    }
    const { messageLog, turn } = this.#dependencies
    messageLog.appendNote(this.uid, 0 as Epoch, 0 as LogIndex, key, text)
    turn.logLater()
    if (this.record.standby !== undefined) this.standby.note(this.record, [key, text])
  }

  estimateNextBytes(): number {
    return this.storedBytes / Math.max(1, this.size)
  }

  /** As `statisticsOf`. */
  numbers(): LocalStatistics {
    const statistics = statisticsAtRest(this.size, this.storedBytes, this.counts)
    return this.record.settings.groupKey === undefined ? statistics : { ...statistics, messageGroups: 0 }
  }

  /** DORMANT-2. The object in which this queue counts, and in which the open queue continues. */
  ownCounts(): QueueCounts {
    this.#counts ??= noCounts()
    return this.#counts
  }
}
