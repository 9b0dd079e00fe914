/**
 * A queue that this node leads, as the commit of a client's transaction changes it. The commit code has no other access
 * to the queue. A queue has one such object while this node leads it (`LocalHandle.commits`), so identity tells
 * leaderships apart. A dormant queue wakes when a commit uses it.
 */

import type { Cause, Epoch, LogIndex, MessageRef, QueueUid } from '@warren/kernel'
import { isExpiryLossless, type QueueRecord } from '@warren/model'
import { MESSAGE_REDELIVERED } from '@warren/queue'
import { NOTES } from '../records/notes/note-kinds.ts'
import type { QueueNotes } from '../records/notes/queue-notes.ts'
import { Admission, type AdmittedDemand, type Demand, type ReleaseDone, type Reservation } from './admission.ts'
import type { StagedRange } from './expiry/deletion-check.ts'
import type { HandleOf } from './handle-of.ts'
import { markNextRedelivered } from './inheritance.ts'
import type { LocalPublisher } from './local-publisher.ts'
import type { LocalQueue } from './local-queue.ts'
import type { DeliveryHold } from './pump/delivery-notes.ts'

export class CommitQueue {
  readonly uid: QueueUid
  readonly #handle: HandleOf<LocalQueue>
  readonly #publisher: LocalPublisher
  /** The indexes of each call of `conceal` that has not been released. */
  readonly #concealed = new Set<ReadonlySet<LogIndex>>()
  /** The last `admitAll` could not wake the queue. */
  #lacksMemory = false

  constructor(handle: HandleOf<LocalQueue>, publisher: LocalPublisher) {
    this.uid = handle.uid
    this.#handle = handle
    this.#publisher = publisher
  }

  /** Runs `write` for the admitted messages of a commit. The length limits do not apply again. */
  static writeAdmitted(demands: readonly AdmittedDemand[], write: () => void): void {
    Admission.writeAdmitted(demands, write)
  }

  get #queue(): LocalQueue {
    return this.#handle.awake()
  }
  get notes(): Pick<QueueNotes, 'get' | 'startingWith'> {
    return this.#queue.notes
  }
  get record(): QueueRecord {
    return this.#handle.record
  }
  get epoch(): Epoch {
    return this.#handle.record.epoch
  }
  get nextIndex(): LogIndex {
    return this.#queue.nextIndex
  }
  get lastIndex(): LogIndex {
    return this.#queue.lastIndex
  }
  /** The queue has been deleted, or has another leader. */
  get isClosed(): boolean {
    return this.#handle.isClosed
  }
  get isDeleted(): boolean {
    return this.isClosed && this.#queue.closedWith?.kind === 'notFound'
  }

  /** As in `Admission`. */
  get isLoading(): boolean {
    return this.#queue.admission.isLoading
  }

  /** False while the queue of a transactional exchange loads its transactions. */
  get isReady(): boolean {
    return this.#queue.admission.isReady
  }

  /** See `Admission.isStored`. */
  get isStored(): boolean {
    return this.#queue.admission.isStored
  }

  /** An empty text deletes the note. */
  note(key: string, text: string): void {
    this.#queue.note(key, text)
  }

  /** Calls `done` once the queue's notes, settlements and messages are safe, which proves that this node still leads it. */
  whenStored(done: (isSafe: boolean) => void): void {
    const queue = this.#queue
    if (queue.isClosed) {
      done(false)
      return
    }
    if (queue.mirrors !== undefined) queue.note(NOTES.commitBarrier, '1', queue.machine.skipIndex())
    this.#publisher.whenSafe(queue, done)
  }

  /** See `TransactionAdmission.whenReleased`. */
  whenReleased(id: string, done: ReleaseDone): void {
    const { transactions } = this.#queue.admission
    if (transactions === undefined) done(false)
    else transactions.whenReleased(id, done)
  }

  /** Undefined while the transactions are being loaded. */
  stagedFor(target: QueueUid): StagedRange | undefined {
    const { admission, lastIndex } = this.#queue
    const firstIndex = admission.transactions?.firstIndexFor(target)
    return firstIndex === undefined ? undefined : { firstIndex: Math.min(firstIndex, lastIndex + 1), lastIndex }
  }

  /** As `LocalQueue.admit`, for all messages of a commit. */
  admitAll(demand: Demand): ReturnType<Admission['askAll']> {
    this.#lacksMemory = !this.#handle.awakeFor('publish').ok
    return this.#lacksMemory ? 'refused' : this.#queue.admission.askAll(demand)
  }

  /** Why the last `admitAll` has answered `refused` or `unsafe`. */
  get refusalCause(): Cause {
    return this.#lacksMemory ? 'memoryLimit' : this.#queue.admission.failure.cause
  }

  /** Reserves the space and the decisions of an admitted demand. */
  reserve(demand: Demand): Reservation {
    // EXPIRY-7. Renewing the lease ends a check that does not cover these messages.
    if (demand.isStaged === true && isExpiryLossless(this.record)) this.#queue.consumerRegistry.renewLease()
    return this.#queue.admission.reserve(demand)
  }

  /** Whether the message is ready or unacknowledged. */
  holds(index: LogIndex): boolean {
    return this.#queue.holds(index)
  }

  /** Whether a commit can acknowledge or reject the message: nothing else has removed it, or is about to. */
  isRemovable(index: LogIndex): boolean {
    return this.#queue.holds(index) && !this.#queue.machine.endings.table.has(index)
  }

  /** Keeps a ready or unacknowledged message from being delivered or settled until `unlock`. */
  lock(index: LogIndex): void {
    this.#queue.consumerRegistry.lock(index)
  }

  /** Whether another commit is about to remove the message, or is still writing it (PART-5). */
  isLocked(index: LogIndex): boolean {
    return this.#queue.consumerRegistry.isLocked(index) || this.isConcealed(index)
  }

  /** Without `committed`, the message continues as if it had never been locked. */
  unlock(index: LogIndex, committed?: 'ack' | 'discard'): void {
    this.#queue.consumerRegistry.unlock(index, committed)
  }

  /** See `LocalQueue.annotate`. */
  annotate(index: LogIndex, annotations: Buffer): void {
    this.#queue.annotate(index, annotations)
  }

  /** Acknowledges messages that are not locked, and writes the settlements to the log and the mirrors. */
  acknowledge(indexes: readonly LogIndex[]): void {
    this.#queue.pump.writeSettlements() // Earlier settlements could fill the record, and split these.
    for (const index of indexes) this.#queue.remove(index)
    this.#queue.pump.writeSettlements()
  }

  /** Enqueues a message during `writeAdmitted`. It takes exactly one index, even if the queue discards the message. */
  write(message: MessageRef, isRedelivered: boolean): void {
    const admitted = this.#queue.admit(message, false)
    if (typeof admitted === 'string') {
      this.skipIndex()
      return
    }
    if (isRedelivered) markNextRedelivered(this.#queue)
    this.#publisher.publish([admitted], 1, message, undefined, 0, isRedelivered ? MESSAGE_REDELIVERED : 0)
  }

  /** Takes the next index without a message. */
  skipIndex(): void {
    this.#queue.machine.skipIndex()
  }

  /** No message from this index on is delivered until the hold is released. */
  withholdFrom(index: number): DeliveryHold {
    return this.#queue.pump.notes.withholdFrom(index)
  }

  /** These messages are neither browsed nor moved until the hold is released. */
  conceal(indexes: readonly LogIndex[]): DeliveryHold {
    const concealed = new Set(indexes)
    this.#concealed.add(concealed)
    return { release: () => void this.#concealed.delete(concealed) }
  }

  isConcealed(index: LogIndex): boolean {
    for (const concealed of this.#concealed) if (concealed.has(index)) return true
    return false
  }

  /** The messages up to this index are synced. */
  safeUpTo(index: number): void {
    this.#queue.pump.notes.safeUpTo(index)
  }

  /** Makes the pending deliveries, and then writes the notes of the dead letters that are due, and the settlements. */
  flush(): void {
    this.#queue.pump.flush()
  }
}
