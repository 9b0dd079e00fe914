/** Decides whether a queue accepts a message. Every publish comes through here before anything is written. */

import type { OwnDisk } from '@warren/cluster'
import type { Brand, Cause, LogIndex, MessageRef, QueueUid, Refusals } from '@warren/kernel'
import {
  acceptsTombstones,
  admittanceAtLength,
  admittanceOf,
  COMMIT_QUEUE,
  isBelowMinimum,
  isRefusal,
  isTransactionQueue,
  mayRefuse,
  type QueueRecord,
  type TransactionHeaders,
} from '@warren/model'
import { countRefusal, type QueueCounts } from '@warren/queue'
import type { StoredTotals } from '@warren/resources'
import type { PartFailure } from '../../confirm-parts.ts'
import { RefusedSources } from '../../dead-letters/refused-sources.ts'
import { CommittedSequences } from '../deduplication/committed-sequences.ts'
import {
  type DeduplicatingQueue,
  Deduplication,
  type DeduplicationDependencies,
  type ScopedId,
} from '../deduplication/deduplication.ts'
import type { ExtensionHook } from '../deduplication/extension-hook.ts'
import type { OpenedState, RememberedId } from '../deduplication/remembered-ids.ts'
import { PublishFilter, type SelectorDependencies } from './selectors.ts'

/**
 * `refusedAndDeadLettered`: the message is still written, to be dead-lettered. `unsafe`: too few replicas are in sync,
 * this node cannot store the queue's definition (DRIVER-8), or the queue is out of indexes (RESERVE-2), so the publisher
 * must retry.
 * `duplicate`: the queue already had the message. `discarded`: the queue's `PublishFilter` or the `ExtensionHook` excludes
 * the message. A duplicate or discarded message is confirmed without being written.
 */
export type Admittance = 'taken' | 'duplicate' | 'discarded' | 'refused' | 'refusedAndDeadLettered' | 'unsafe'

/**
 * The permission to write one message to a queue, which `LocalPublisher` requires. Only `Admission` creates it. A queue
 * reuses one object, so it is valid until that queue is asked again.
 */
export type Admitted<Queue> = Brand<Readonly<AdmittedFields<Queue>>, 'Admitted'>

interface AdmittedFields<Queue> {
  readonly queue: Queue
  /** The queue is full, and enqueues the message only to dead-letter it. */
  isOverflow: boolean
  /** The publisher gets a nack, although the message is written. */
  isNacked: boolean
  /** The message has a deduplication id or belongs to a transaction, which `noteId` records before the write. */
  hasId: boolean
  /** DRIVER-8. The confirm must wait until this node has stored the queue's definition. */
  isUnstored: boolean
}

/** Why a message is not written. */
export type NotAdmitted = Exclude<Admittance, 'taken' | 'refusedAndDeadLettered'>

function isWritten(admittance: Admittance): admittance is Exclude<Admittance, NotAdmitted> {
  return admittance === 'taken' || admittance === 'refusedAndDeadLettered'
}

/** The `max-length-bytes` limits of vhosts and users. See `StorageQuotas`. */
export interface LengthLimiter {
  readonly isOn: boolean
  takes(target: QueueRecord, bytes: number, isInTransit?: boolean): boolean
  exceededLimit(target: QueueRecord, bytes: number): string | undefined
}

/** The messages that one commit publishes to a queue. */
export interface Demand {
  count: number
  bodyBytes: number
  /** Counts against the limits of vhosts and users. A staged demand that an earlier release has stored lacks it. */
  recordBytes?: number
  /** The queue's settings refuse one of the messages, even if the queue is empty. */
  hasRefused?: boolean
  /** The messages wait in the commit queue, where they count already. */
  isStaged?: boolean
  /** For the queue of a transactional exchange: its messages and decisions in order. Decisions are not in `count`. */
  entries?: TransactionHeaders[]
}

/** A queue has admitted a commit's messages, so `writeAdmitted` may write them. */
export interface AdmittedDemand {
  readonly admittedBy: Admission
}

/** The space that a prepared commit needs in a queue. A repeated release has no effect. */
export interface Reservation extends AdmittedDemand {
  release(): void
}

/**
 * `isReleased`: all targets have the transaction's messages. Otherwise the caller asks again. `isAdvancing`: some of
 * them, or of an earlier transaction, have just been released.
 */
export type ReleaseDone = (isReleased: boolean, isAdvancing?: boolean) => void

/** Decides which publishes the queue of a transactional exchange accepts. */
export interface TransactionAdmission {
  /** False until a new leader has read the queue's entries. No publish can be admitted before that. */
  readonly isLoaded: boolean
  /** Calls `done` at the moment at which `isLoaded` becomes true, unless the queue closes first. */
  whenLoaded(done: () => void): void
  /** `isAdmitted`: `acceptsAll` has accepted the message, so the limit of pending transactions does not apply. */
  admit(message: MessageRef, isAdmitted: boolean): Admittance
  /** Whether `admit` would accept all these publishes, in this order. */
  acceptsAll(entries: readonly TransactionHeaders[]): boolean
  /** The headers of the message that was checked last, if it is a commit or a rollback. */
  readonly decision: TransactionHeaders | undefined
  /** The indexes of the messages whose transactions are undecided. */
  pendingIndexes(): readonly LogIndex[]
  /** The message that was checked last is about to be written. */
  written(index: LogIndex, wallMs: number): void
  /** The lowest index of a message that may still go to this queue, or infinity. Undefined while that is unknown. */
  firstIndexFor(target: QueueUid): number | undefined
  /** For a committed transaction. */
  whenReleased(id: string, done: ReleaseDone): void
}

export interface AdmissionDependencies extends DeduplicationDependencies, SelectorDependencies {
  readonly refusals: Refusals
  readonly disk: OwnDisk
  readonly lengthLimits: LengthLimiter
  readonly stored: StoredTotals
  readonly extensionHook: ExtensionHook
  transactionAdmissionOf(uid: QueueUid): TransactionAdmission | undefined
  isDeleted(uid: QueueUid): boolean
  /** As in `MetadataAccess`. */
  isStored(uid: QueueUid): boolean
  /** The queue delivers the messages that it gets in this turn only once they are safe. */
  withholdUntilSafe(uid: QueueUid): void
  /** Likewise, once every replica that may be its next leader has them. */
  withholdUntilShared(uid: QueueUid): void
}

export interface DeduplicationFacts {
  readonly idsRemembered?: number
}

interface AdmittingQueue extends DeduplicatingQueue {
  readonly isSealed: boolean
  readonly mirrors: { readonly cannotForm: boolean; readonly expectsMajority: boolean } | undefined
  readonly machine: {
    readonly counts: QueueCounts
    readonly readyCount: number
    readonly readyBytes: number
    readonly withheldCount: number
    readonly backlogCount: number
    readonly backlogBytes: number
  }
  /** Makes pending deliveries, after which the queue may no longer be full. */
  deliverNow(): void
}

export class Admission<Queue extends AdmittingQueue = AdmittingQueue> {
  /** The queue belongs to a transactional exchange. */
  readonly isTransactional: boolean
  /** A further condition of a deduplicating queue. The queue of retained MQTT messages has one. */
  guard: ((message: MessageRef) => boolean) | undefined = undefined

  /** RESERVE-2, RANGE-3. Set by `IndexReservations`. */
  isOutOfIndexes = false
  /** The cause of the last refusal by `ask`, and the text of the storage limit that it has reached. */
  #cause: Cause = 'maxLength'
  #reachedLimit: string | undefined = undefined
  /** Set during `writeAdmitted`. */
  #isAdmitted = false
  readonly #admitted: AdmittedFields<Queue>
  readonly #queue: AdmittingQueue
  readonly #dependencies: AdmissionDependencies
  readonly #lengthLimits: LengthLimiter
  #deduplication: Deduplication | undefined = undefined
  #refusedSources: RefusedSources | undefined = undefined
  #sequences: CommittedSequences | undefined = undefined
  #filter: PublishFilter | undefined = undefined
  #deduplicates = false
  /** Set by the first message that has waited for the mirrors because of its id. */
  #withholdsIds = false
  #vhost = ''
  #isBelowMinimum = false
  /** As found for the last message that needs a confirm. */
  #isUnstored = false
  /** The result of `mayRefuse`, so that most queues skip `admittanceOf`. */
  #mayRefuse = false
  /** The messages of prepared commits, which count against the length limits before they are written. */
  #reservedCount = 0
  #reservedBytes = 0
  #reservations = 0
  /** The decisions of prepared commits by their ids, which no contrary decision may overtake. */
  #reservedDecisions: Map<string, { readonly outcome: string; count: number }> | undefined = undefined

  constructor(queue: Queue, dependencies: AdmissionDependencies) {
    this.#admitted = { queue, isOverflow: false, isNacked: false, hasId: false, isUnstored: false }
    this.#queue = queue
    this.#dependencies = dependencies
    this.#lengthLimits = dependencies.lengthLimits
    this.isTransactional = isTransactionQueue(queue.record.name)
  }

  /** Runs `write` for the admitted messages of a commit. The length limits do not apply again. */
  static writeAdmitted(demands: readonly AdmittedDemand[], write: () => void): void {
    for (const { admittedBy } of demands) admittedBy.#isAdmitted = true
    write()
    for (const { admittedBy } of demands) admittedBy.#isAdmitted = false
  }

  /** Restores the deduplication ids when the queue is opened. */
  recall(before: OpenedState): void {
    this.#deduplication = Deduplication.recall(this.#queue, this.#dependencies, before)
    this.#sequences = CommittedSequences.recall(this.#queue, this.#dependencies, before)
  }

  /** False while a commit has reserved space, or a source of dead letters has yet to retry. */
  get isAtRest(): boolean {
    return this.#reservations === 0 && this.#refusedSources?.hasAny(this.#dependencies.time.nowMs) !== true
  }

  get hasReservations(): boolean {
    return this.#reservations > 0
  }

  purged(lastIndex?: number): void {
    this.#deduplication?.purged(lastIndex)
  }

  /** Forgets unused ids after a deduplicating exchange was declared or deleted. */
  prune(): void {
    this.#deduplication?.prune()
  }

  /** The number of deduplication ids that the queue remembers. */
  get idCount(): number {
    return this.#deduplication?.idCount ?? 0
  }

  /** The deduplication ids that count now, for a backup. */
  standingIds(): Iterable<ScopedId> {
    return this.#deduplication?.standingIds() ?? []
  }

  /** See `Deduplication.restore`. */
  restoreId(exchange: string, id: RememberedId): void {
    this.#deduplication ??= new Deduplication(this.#queue, this.#dependencies)
    this.#deduplication.restore(exchange, id)
  }

  /** Empty if the queue does not deduplicate. */
  get deduplicationFacts(): DeduplicationFacts {
    return this.#deduplicates || this.idCount > 0 ? { idsRemembered: this.idCount } : {}
  }

  update(record: QueueRecord): void {
    const { settings, vhost } = record
    const isFiltered = settings.selector !== undefined || settings.noLocal !== undefined
    this.#filter = isFiltered ? new PublishFilter(settings, this.#dependencies) : undefined
    this.#vhost = vhost
    this.#isBelowMinimum = isBelowMinimum(record)
    if (this.#deduplicates && settings.deduplication === undefined) this.#deduplication?.prune()
    this.#deduplicates = settings.deduplication !== undefined
    this.#mayRefuse = mayRefuse(settings)
  }

  /** Hot. `isConfirmed`: the publisher waits for a confirm, which needs the replicas that `min-in-sync` requires. */
  ask(message: MessageRef, isConfirmed: boolean): Admitted<Queue> | NotAdmitted {
    if (this.#filter !== undefined && !this.#filter.accepts(message)) return 'discarded'
    if (this.#dependencies.extensionHook.discards(this.#vhost, message)) {
      this.#dependencies.refusals.record({ cause: 'superseded', outcome: 'drop', queue: this.#queue.record }, message)
      return 'discarded'
    }

    const admittance = message.isDeadLetter ? this.#askInOrder(message, isConfirmed) : this.#ask(message, isConfirmed)
    if (admittance !== 'taken' && admittance !== 'duplicate') countRefusal(this.#queue.machine.counts, message)
    if (!isWritten(admittance)) return admittance

    const isOverflow = admittance === 'refusedAndDeadLettered'
    // This queue dead-letters such a message in turn, so its source must not retry.
    const isNacked = isOverflow && !message.isDeadLetter && !message.isCommitted
    const hasId = this.isTransactional || this.#deduplication?.hasId === true
    return this.#admit(isOverflow, isNacked, hasId, isConfirmed && this.#isUnstored)
  }

  /**
   * Hot. PUBLISHRUN-3. Whether the last answer of `ask`, which has taken a client's message, also holds for the other
   * messages of its run.
   */
  admitsRun(length: number, bodyBytes: number): boolean {
    const readsIds = this.isTransactional || this.#deduplicates || this.#dependencies.deduplicating.isOn
    if (readsIds || this.#filter !== undefined || this.#lengthLimits.isOn) return false
    if (!this.#mayRefuse) return true
    return this.#queue.record.settings.messageRules === undefined && this.#hasSpaceFor(length, bodyBytes)
  }

  /** Why the last `ask` or `askAll` has answered `refused` or `unsafe`. */
  get failure(): PartFailure {
    return { cause: this.#cause, queue: this.#queue.record, limit: this.#reachedLimit }
  }

  /** Once it is loaded, the commit queue refuses only a commit that a failure has interrupted (STAGED-3). */
  get #transactionCause(): Cause {
    return this.#queue.record.name === COMMIT_QUEUE ? 'commitInterrupted' : 'transactionRefused'
  }

  #refuse(admittance: 'refused' | 'unsafe', cause: Cause, limit?: string): 'refused' | 'unsafe' {
    this.#cause = cause
    this.#reachedLimit = limit
    return admittance
  }

  /** Admits a message of a backup without any check, because the queue has accepted it once. */
  waive(): Admitted<Queue> {
    return this.#admit(false, false, false, false)
  }

  #admit(isOverflow: boolean, isNacked: boolean, hasId: boolean, isUnstored: boolean): Admitted<Queue> {
    const admitted = this.#admitted
    admitted.isOverflow = isOverflow
    admitted.isNacked = isNacked
    admitted.hasId = hasId
    admitted.isUnstored = isUnstored
    return admitted as Admitted<Queue>
  }

  /**
   * Whether the queue accepts all messages of a commit. Duplicates and filtered messages count like any other. A caller that
   * does not publish them with a confirm must also check `isStored`.
   */
  askAll(demand: Demand): AdmittedDemand | 'refused' | 'unsafe' | 'expired' {
    const { count, bodyBytes, recordBytes = bodyBytes, isStaged = false, entries } = demand
    if (this.#queue.isSealed) return 'expired'
    if (this.#lacksReplicas) return this.#refuse('unsafe', 'tooFewReplicas')
    if (this.isOutOfIndexes && (count > 0 || entries !== undefined)) return this.#refuse('unsafe', 'queueNotReady')
    if (!this.isStored && this.#dependencies.disk.storeLag === 'overdue') return this.#refuse('unsafe', 'queueNotReady')
    if (entries !== undefined && !this.isReady) return this.#refuse('refused', 'queueNotReady')
    if (
      entries !== undefined &&
      this.#dependencies.transactionAdmissionOf(this.#queue.record.uid)?.acceptsAll(entries) !== true
    )
      return this.#refuse('refused', this.#transactionCause)
    if (entries?.some((entry) => this.#isContraryToReserved(entry)) === true)
      return this.#refuse('refused', this.#transactionCause)
    if (count === 0) return { admittedBy: this }

    if (demand.hasRefused === true || !this.#fitsAll(count, bodyBytes)) return this.#refuse('refused', 'maxLength')
    return this.#fitsQuota(recordBytes, isStaged) ? { admittedBy: this } : this.#refuse('refused', 'storageLimit')
  }

  /** Reserves the space and the decisions of an admitted demand. */
  reserve(demand: Demand): Reservation {
    const { vhost, declaredBy } = this.#queue.record
    const preparedBytes = demand.isStaged === true ? 0 : (demand.recordBytes ?? 0)
    const count = (sign: 1 | -1): void => {
      this.#count(demand, sign)
      this.#dependencies.stored.addOutsideQueues(vhost, declaredBy, sign * preparedBytes)
    }

    count(1)
    let isReleased = false
    const release = (): void => {
      if (!isReleased) count(-1)
      isReleased = true
    }
    return { admittedBy: this, release }
  }

  #count({ count, bodyBytes, entries = [] }: Demand, sign: 1 | -1): void {
    this.#reservations += sign
    this.#reservedCount += sign * count
    this.#reservedBytes += sign * bodyBytes
    for (const { id, outcome } of entries) {
      if (outcome === undefined) continue
      this.#reservedDecisions ??= new Map()
      const reserved = this.#reservedDecisions.get(id) ?? { outcome, count: 0 }
      reserved.count += sign
      if (reserved.count > 0) this.#reservedDecisions.set(id, reserved)
      else this.#reservedDecisions.delete(id)
    }
  }

  #isContraryToReserved({ id, outcome }: TransactionHeaders): boolean {
    return outcome !== undefined && (this.#reservedDecisions?.get(id)?.outcome ?? outcome) !== outcome
  }

  /** Undefined unless this is a transaction queue. */
  get transactions(): TransactionAdmission | undefined {
    return this.#dependencies.transactionAdmissionOf(this.#queue.record.uid)
  }

  /** Hot. Whether publishes must wait until the queue of a transactional exchange has loaded its transactions. */
  get isLoading(): boolean {
    return this.isTransactional && this.transactions?.isLoaded === false
  }

  /** False while the queue of a transactional exchange loads its transactions, or has lost its exchange. */
  get isReady(): boolean {
    return (
      !this.isTransactional ||
      this.#dependencies.transactionAdmissionOf(this.#queue.record.uid)?.acceptsAll([]) === true
    )
  }

  #askInOrder(message: MessageRef, isConfirmed: boolean): Admittance {
    const { nowMs } = this.#dependencies.time
    if (this.#refusedSources?.isOvertaking(message, nowMs) === true) return this.#refuse('refused', this.#cause)
    const admittance = this.#ask(message, isConfirmed)
    if (admittance === 'refused' || admittance === 'unsafe') {
      this.#refusedSources ??= new RefusedSources()
      this.#refusedSources.add(message, nowMs)
    }
    return admittance
  }

  get #lacksReplicas(): boolean {
    const { mirrors } = this.#queue
    return (this.#isBelowMinimum && mirrors?.expectsMajority !== true) || mirrors?.cannotForm === true
  }

  /** DRIVER-8. Whether a restart of this node would keep the queue, if it is durable. */
  get isStored(): boolean {
    const { uid, durable } = this.#queue.record
    return !durable || this.#dependencies.isStored(uid)
  }

  /** Hot. Why the message could not be confirmed, even after a wait. */
  #confirmObstacle(message: MessageRef): Cause | undefined {
    if (this.#lacksReplicas) return 'tooFewReplicas'
    this.#isUnstored = !this.isStored
    if (!this.#isUnstored) return undefined

    // DISKPAUSE-1. The broker's own publishers retry, and would write a message twice if its wait ended in a failure.
    const isRetried = message.isDeadLetter || message.isCommitted
    return isRetried || this.#dependencies.disk.storeLag === 'overdue' ? 'queueNotReady' : undefined
  }

  #ask(message: MessageRef, isConfirmed: boolean): Admittance {
    if (this.#queue.isSealed && !this.#isAdmitted) return this.#refuse('refused', 'queueDeleted')
    if (this.isOutOfIndexes && !this.#isAdmitted) return this.#refuse('unsafe', 'queueNotReady')
    const obstacle = isConfirmed ? this.#confirmObstacle(message) : undefined
    if (obstacle !== undefined) return this.#refuse('unsafe', obstacle)
    if (message.isCommitted) return this.#askOnce(message)
    if (this.isTransactional) return this.#askTransactions(message)
    if (!this.#deduplicates && !this.#dependencies.deduplicating.isOn) return this.#checkLimits(message)
    return this.#askDeduplication(message)
  }

  /** A decision is exempt from the length limits, because it frees space. */
  #askTransactions(message: MessageRef): Admittance {
    const transactions = this.#dependencies.transactionAdmissionOf(this.#queue.record.uid)
    const admittance = transactions?.admit(message, this.#isAdmitted) ?? 'unsafe'
    if (admittance === 'unsafe') return this.#refuse(admittance, 'queueNotReady')
    if (admittance === 'refused') return this.#refuse(admittance, this.#transactionCause)
    if (admittance !== 'taken') return admittance
    const decision = transactions?.decision
    if (decision !== undefined && this.#isContraryToReserved(decision))
      return this.#refuse('refused', this.#transactionCause)
    if (decision !== undefined) return 'taken'

    const isStaged = this.#queue.record.name === COMMIT_QUEUE // No policy limits the commit queue.
    if (isStaged) return this.#fitsQuota(message.recordBytes, false) ? 'taken' : this.#refuse('refused', 'storageLimit')
    return this.#checkLimits(message)
  }

  /**
   * A committed message is published to one queue at a time, so it is written if this queue admits it. It waits until it is
   * safe, because after a crash the exchange would send it again, as a new message without the redelivered flag.
   */
  #askOnce(message: MessageRef): Admittance {
    this.#sequences ??= new CommittedSequences(this.#queue, this.#dependencies)
    if (this.#sequences.isDuplicate(message)) return 'duplicate'
    const admittance = this.isTransactional ? this.#askTransactions(message) : this.#askDeduplication(message)
    if (!isWritten(admittance)) return admittance
    this.#sequences.note()
    this.#dependencies.withholdUntilSafe(this.#queue.record.uid)
    return admittance
  }

  #askDeduplication(message: MessageRef): Admittance {
    this.#deduplication ??= new Deduplication(this.#queue, this.#dependencies)
    if (this.#deduplication.isDuplicate(message)) {
      this.#queue.machine.counts.duplicates += 1
      this.#dependencies.refusals.record({ cause: 'duplicate', outcome: 'drop', queue: this.#queue.record }, message)
      return 'duplicate'
    }

    const admittance =
      this.guard?.(message) === false ? this.#refuse('refused', 'storageLimit') : this.#checkLimits(message)
    if (admittance !== 'taken') this.#deduplication.refused()
    else if (this.#mayMoveWithIds(this.#deduplication)) this.#withholdForId()
    return admittance
  }

  #withholdForId(): void {
    this.#withholdsIds = true
    this.#dependencies.withholdUntilShared(this.#queue.record.uid)
  }

  /** FORWARD-7. Whether the message has a deduplication id, which a next leader would get only with the message. */
  #mayMoveWithIds({ hasId }: Deduplication): boolean {
    return hasId && this.#queue.mirrors !== undefined
  }

  /** Hot. `LocalPublisher` is about to write the admitted message, so its id is recorded. */
  noteId({ hasId }: Admitted<Queue>): void {
    if (!hasId) return
    this.#deduplication?.note()
    if (!this.isTransactional) return
    const { record, nextIndex } = this.#queue
    this.#dependencies.transactionAdmissionOf(record.uid)?.written(nextIndex, this.#dependencies.time.wallMs)
  }

  /** Hot. Applies the queue's own limits, and then those of its vhost and user. */
  #checkLimits(message: MessageRef): Admittance {
    const admittance = this.#mayRefuse && !this.#isAdmitted ? this.#checkSettings(message) : 'taken'
    if (admittance === 'refused') return this.#refuse(admittance, 'maxLength')
    if (!this.#lengthLimits.isOn) return admittance

    const freesSpace = message.bodyBytes === 0 && acceptsTombstones(this.#queue.record)
    const isInTransit = message.isDeadLetter || message.isCommitted
    if (freesSpace || this.#fitsQuota(message.recordBytes, isInTransit)) return admittance

    const limit = isInTransit ? undefined : this.#lengthLimits.exceededLimit(this.#queue.record, message.recordBytes)
    return this.#refuse('refused', 'storageLimit', limit)
  }

  #fitsQuota(recordBytes: number, isInTransit: boolean): boolean {
    if (this.#isAdmitted || !this.#lengthLimits.isOn) return true
    return this.#lengthLimits.takes(this.#queue.record, recordBytes, isInTransit)
  }

  /** Hot. QUEUE-7: a queue is full only if it still is after its pending deliveries. */
  #checkSettings(message: MessageRef): Admittance {
    if (this.#admittanceWithout(0, 0, message) === 'taken') return 'taken'
    this.#queue.deliverNow()

    // Committed messages, and those with ids, wait only to be safe if consumers have credit for them. So they count as
    // delivered, at the mean size.
    const { readyCount, readyBytes, withheldCount } = this.#queue.machine
    const leaving = message.isCommitted || this.#withholdsIds ? Math.min(withheldCount, readyCount) : 0
    return this.#admittanceWithout(leaving, leaving === 0 ? 0 : (readyBytes * leaving) / readyCount, message)
  }

  #admittanceWithout(leavingCount: number, leavingBytes: number, message: MessageRef): Admittance {
    const { settings } = this.#queue.record
    const admittance = admittanceOf(
      settings,
      this.#backlogCount - leavingCount,
      this.#backlogBytes - leavingBytes,
      message,
    )
    return isRefusal(admittance) ? admittance : 'taken'
  }

  /** As `#checkSettings`, for the total of a commit. */
  #fitsAll(count: number, bodyBytes: number): boolean {
    if (!this.#mayRefuse || this.#isAdmitted || this.#hasSpaceFor(count, bodyBytes)) return true
    this.#queue.deliverNow()
    return this.#hasSpaceFor(count, bodyBytes)
  }

  #hasSpaceFor(count: number, bodyBytes: number): boolean {
    const { settings } = this.#queue.record
    return !isRefusal(admittanceAtLength(settings, this.#backlogCount + count, this.#backlogBytes + bodyBytes))
  }

  get #backlogCount(): number {
    return this.#queue.machine.backlogCount + this.#reservedCount
  }

  get #backlogBytes(): number {
    return this.#queue.machine.backlogBytes + this.#reservedBytes
  }
}
