/** A queue that lives here, as channels, other nodes, mirrors and the metadata see it. What flows through it is the business of `QueuePump`. */
import {
  EPOCH_INDEXES,
  type Epoch,
  fail,
  type LogIndex,
  type MessageRef,
  NO_TTL,
  type NodeId,
  ok,
  type Position,
  type QueueUid,
  type Result,
} from '@warren/kernel'
import { areOrderedAlike, QUEUE_TYPES, type QueueRecord } from '@warren/model'
import {
  IndexRuns,
  type MachineOutcome,
  MESSAGE_TIMED,
  NORMAL_PRIORITY_MAX,
  type Producer,
  ProducerTable,
  type QueueConsumer,
  type QueueMachine,
} from '@warren/queue'
import type { RecoveredQueue } from '@warren/storage'
import { isSyncedByItself } from '../mirror/mirror-fill.ts'
import type { MirrorLeader } from '../mirror/mirror-leader.ts'
import type { Replica } from '../mirror/replica.ts'
import type {
  CancelReason,
  ConsumeOptions,
  ConsumerFacts,
  ConsumerHandle,
  DeleteOptions,
  GotMessage,
  QueueError,
  QueueOperations,
  QueueStatistics,
} from '../../queue-operations.ts'
import { noteOf, QueueNotes } from '../notes/queue-notes.ts'
import { Admission, type AdmissionDependencies, type Admittance } from './admission.ts'
import { ConsumerRegistry } from './consumer-registry.ts'
import {
  consumerFacts,
  contentsOf,
  type LocalConsumer,
  type QueueContents,
  statisticsOf,
} from './queue-statistics.ts'
import { PRIORITIES_NOTE } from './pump/message-order.ts'
import { hasLedSince, Inheritance } from './inheritance.ts'
import { type DeletionDependencies, obstacleTo, QueueDeletion } from './queue-deletion.ts'
import { type LocalRequest, type PumpDependencies, QueuePump } from './pump/queue-pump.ts'

type GetDone = (result: Result<GotMessage | undefined, QueueError>) => void

const NOT_FOUND: QueueError = { kind: 'notFound' }
const OWNER_DOWN: QueueError = { kind: 'ownerDown' }

/** What a local queue needs from around it; one object for all queues of the node. */
export interface LocalQueueDependencies extends DeletionDependencies, PumpDependencies, AdmissionDependencies {
  lead(queue: LocalQueue): MirrorLeader
  /** Somebody uses the queue: its lease begins anew, if it has one (`x-expires`). */
  renew(record: QueueRecord): void
}

export class LocalQueue implements QueueOperations {
  readonly kind = 'local'
  /** It is here, so it is up. */
  readonly isDown = false
  readonly takesPublishes = true
  readonly uid: QueueUid
  /** Messages for it are logged, if they are persistent: not those of exclusive queues, which end with their connection. */
  readonly isDurable: boolean
  readonly notes: QueueNotes
  /** Publishes that name no epoch (`PeerServer`, I6) are for this one: there was none before on another node, or it has been without mirrors. */
  takesUnfenced = false
  mirrors: MirrorLeader | undefined = undefined
  #record: QueueRecord
  readonly #dependencies: LocalQueueDependencies
  readonly #pump: QueuePump
  readonly #machine: QueueMachine<LocalRequest>
  readonly #inheritance: Inheritance
  #isClosed = false
  #gone = NOT_FOUND
  readonly #deletion: QueueDeletion
  readonly #desk: ConsumerRegistry
  readonly admission: Admission
  /** The message that comes next is refused, and here for its dead letter only. */
  #refusesNext = false
  #readyWhenClosed = 0

  constructor(
    record: QueueRecord,
    dependencies: LocalQueueDependencies,
    recovered: RecoveredQueue | undefined,
    replica?: Replica,
  ) {
    this.#record = record
    this.uid = record.uid
    this.isDurable = record.durable && record.exclusiveOwner === undefined
    this.#dependencies = dependencies
    this.#deletion = new QueueDeletion(this, dependencies)
    this.#pump = new QueuePump(this, dependencies)
    this.#machine = this.#pump.machine
    const renew = (used: QueueRecord) => dependencies.renew(used)
    this.#desk = new ConsumerRegistry({ queue: this, pump: this.#pump, deletion: this.#deletion, renew })
    this.#pump.obey(record)
    this.admission = new Admission(this, dependencies)
    this.admission.update(record)
    // What was taken in before a replica that has been here ever since, nobody knows.
    const notes = recovered === undefined ? replica?.notes : undefined
    this.notes = notes ?? new QueueNotes(record.uid, this.isDurable, dependencies, new ProducerTable(record.epoch))
    this.producers.since = Math.min(this.producers.since, record.epoch)
    if (recovered !== undefined) this.notes.recover(recovered.notes)
    this.#inheritance = new Inheritance(this)
    this.#pump.notes.begin(this.#inheritance.adopt(this.#machine, dependencies, recovered, replica))
    this.admission.recall({ lastIndex: this.lastIndex, isRestart: recovered !== undefined })
    this.#beginEpoch()
    this.#updateMirrors()
    if (this.mirrors !== undefined) this.#pump.notes.doubtMirrors()
    this.#inheritance.beginEra()
    this.#pump.markIfBusy()
  }

  get record(): QueueRecord {
    return this.#record
  }
  get producers(): ProducerTable {
    return this.notes.producers
  }
  get epoch(): Epoch {
    return this.#record.epoch
  }
  get nextIndex(): LogIndex {
    return this.#machine.nextIndex
  }
  get lastIndex(): LogIndex {
    return this.#machine.lastIndex
  }
  get isClosed(): boolean {
    return this.#isClosed
  }
  /** What it answers once it is closed. */
  get gone(): QueueError {
    return this.#gone
  }
  get readyCount(): number {
    return this.#machine.readyCount
  }
  get heldBytes(): number {
    return this.#machine.readyBytes + this.#machine.resting.bytes + this.#machine.unackedBytes
  }
  get isAbandoned(): boolean {
    return this.#machine.isAbandoned
  }

  /** The metadata of the queue changed. */
  update(record: QueueRecord): void {
    const isNew = record.epoch !== this.#record.epoch
    const before = this.#record.settings
    const isReordered = !areOrderedAlike(record.settings, before) || record.settings.type !== before.type
    const isSyncedFromNow = isSyncedByItself(record) && !isSyncedByItself(this.#record)
    if (isNew && !hasLedSince(this.epoch, record)) this.#pump.notes.doubtOwn()
    if (record.settings !== this.#record.settings) this.#pump.obey(record)
    this.#record = record
    if (isReordered) this.#pump.reorder()
    this.admission.update(record)
    if (isNew) this.#beginEpoch()
    this.#updateMirrors()
    this.#inheritance.beginEra()
    this.#pump.markIfBusy()
    if (isSyncedFromNow) this.mirrors?.sync() // Those too that the policy before has left to the operator.
  }

  /** All that is ready or unacknowledged. */
  heldRuns(): IndexRuns {
    return IndexRuns.gather((take) => this.#machine.held.tellRuns(take))
  }

  /** Those behind `after`, ascending; `meta` as in message-meta.ts. */
  forEachHeld(after: number, take: (index: LogIndex, position: Position, meta: number) => void): void {
    this.#machine.held.tellAll((index, position, meta) => {
      if (index > after) take(index, position, meta)
    })
  }

  positionOf(index: LogIndex): Position | undefined {
    const { held } = this.#machine
    return held.find(index) ? held.foundPosition : undefined
  }

  /** The queue leads elsewhere now, and stays here as a replica: what it holds goes over, consumers are told. */
  demote(replica: Replica): void {
    replica.inherit(this.notes, this.lastIndex)
    this.forEachHeld(0, (index, position, meta) => replica.hold(index, position, meta))
    this.close('ownerDown', true)
  }

  /** The producer, which may be new: then the mirrors hear of it before its first message. */
  admitProducer(node: NodeId, incarnation: number): Producer {
    const known = this.producers.find(node, incarnation)
    if (known !== undefined) return known
    const producer = this.producers.admit(node, incarnation)
    this.mirrors?.noted(noteOf(producer))
    return producer
  }

  /** Whether the message is ready or unacknowledged. */
  holds(index: LogIndex): boolean {
    return this.#machine.held.has(index)
  }

  /** Hot. Whether it takes the message now: asked before anything is written. */
  admit(message: MessageRef, isConfirmed: boolean): Admittance {
    if (message.priority > NORMAL_PRIORITY_MAX) this.#notePriorities()
    const admittance = this.admission.ask(message, isConfirmed)
    this.#refusesNext = admittance === 'refusedWithLetter'
    return this.#refusesNext && message.isLetter ? 'taken' : admittance // It goes on from here: its writer need not write it again.
  }

  note(key: string, text: string, index?: LogIndex): void {
    this.notes.set(key, text)
    this.mirrors?.noted([key, text], index)
  }

  /** For the turn and those who wait for it. */
  get pump(): QueuePump {
    return this.#pump
  }

  /** For `Admission`. */
  isFullFor(bodyBytes: number): boolean {
    return this.#machine.isFullFor(bodyBytes)
  }

  /** Hot. Takes over one reference to the message at `position`, under the index that `nextIndex` had. `flags` of message-meta.ts. */
  enqueue(position: Position, message: MessageRef, flags: number): void {
    if (this.#isClosed) {
      // Routed before the deletion, by a route that somebody still holds: as if it had been deleted a moment later.
      this.#dependencies.messageLog.release(position)
      return
    }
    const { bodyBytes, priority, ttlMs } = message
    if (this.#refusesNext) {
      this.#refusesNext = false
      this.#machine.enqueueRefused(position, bodyBytes, flags)
    } else if (ttlMs === NO_TTL && this.#record.settings.messageTtlMs === undefined) {
      this.#machine.enqueue(position, bodyBytes, flags, priority)
    } else {
      const { nowMs, wallMs } = this.#dependencies.time
      const ageMs = Math.max(0, wallMs - message.arrivalAt(wallMs))
      const timed = ttlMs === NO_TTL ? 0 : MESSAGE_TIMED
      this.#machine.enqueue(position, bodyBytes, flags | timed, priority, ttlMs, nowMs - ageMs)
    }
    this.#pump.markIfBusy()
  }

  consume(options: ConsumeOptions, done: (result: Result<ConsumerHandle, QueueError>) => void): void {
    done(this.addConsumer(options, options.noAck))
  }

  /** `noAck` may differ from the option: what a no_ack consumer of another node gets is held until its node has taken it. */
  addConsumer(options: ConsumeOptions, noAck: boolean): Result<LocalConsumer, QueueError> {
    return this.#desk.add(options, noAck)
  }

  /** For `LocalConsumer`. Without `done` its node is out of reach: it gets nothing more, and may come back. */
  removeConsumer(consumer: QueueConsumer<LocalRequest>, done: (() => void) | undefined): void {
    this.#desk.remove(consumer, done)
  }

  /** For `LocalConsumer`. */
  handOver(consumer: QueueConsumer<LocalRequest>): void {
    this.#machine.handOver(consumer)
    this.#pump.markIfBusy()
  }

  creditAvailable(consumer: QueueConsumer<LocalRequest>): void {
    this.#machine.creditAvailable(consumer)
    this.#pump.markIfBusy()
  }

  /** `isWanted`: whether anybody is still there to have the message, when the queue may hand it out. */
  get(noAck: boolean, done: GetDone, isWanted: () => boolean = () => true): void {
    this.#desk.get(noAck, done, isWanted)
  }

  countGotNoAck(): void {
    this.#machine.counts.gotNoAck += 1
  }

  settle(index: LogIndex, outcome: MachineOutcome): void {
    if (this.#pump.settle(index, outcome)) this.#pump.markIfBusy()
  }

  takeBack(indexes: Float64Array): void {
    this.#pump.takeBack(indexes)
  }

  isSameAs(other: QueueOperations): boolean {
    return other === this
  }

  purge(done: (result: Result<number, QueueError>) => void): void {
    this.#pump.afterDeliveries(() => {
      this.admission.purged()
      if (this.#isClosed) done(fail(this.#gone))
      else this.#pump.purge((count) => done(this.#isClosed ? fail(this.#gone) : ok(count)))
    })
  }

  delete(options: DeleteOptions, done: (result: Result<number, QueueError>) => void): void {
    this.#pump.afterDeliveries(() => {
      const { readyCount, resting, consumerCount } = this.#machine
      const waiting = readyCount + resting.size + this.#pump.blockedLetterCount
      const obstacle = this.#isClosed ? this.#gone : obstacleTo(options, waiting, consumerCount)
      const cause = options.ifUnused || options.ifEmpty ? 'unused' : 'wanted'
      if (obstacle !== undefined) done(fail(obstacle))
      else this.#deletion.begin(cause, (result) => done(result.ok ? ok(this.#readyWhenClosed) : result))
    })
  }

  statistics(done: (result: Result<QueueStatistics, QueueError>) => void): void {
    this.#pump.afterDeliveries(() => done(this.#isClosed ? fail(this.#gone) : ok(statisticsOf(this.#pump))))
  }

  declared(done: (result: Result<QueueStatistics, QueueError>) => void): void {
    if (this.#deletion.delays(() => this.declared(done), done)) return
    this.#dependencies.renew(this.#record)
    this.statistics(done)
  }

  /** Nobody has used the queue for as long as it lives unused. Its dead letters come first. */
  leaseEnded(): void {
    this.deliverNow() // What expires with the queue has ended before it.
    const { consumerCount, endings } = this.#machine
    if (this.#isClosed || consumerCount > 0) return
    if (endings.table.size > 0) this.#dependencies.renew(this.#record)
    else this.#deletion.expired(() => this.#dependencies.renew(this.#record))
  }

  /** As they are: nothing is delivered for it. */
  numbers(): QueueStatistics & { readonly diskWrites: number } {
    return { ...statisticsOf(this.#pump), diskWrites: this.#machine.counts.logged }
  }

  contents(): QueueContents {
    return contentsOf(this.#machine, this.#dependencies.messageLog)
  }

  consumers(done: (result: Result<readonly ConsumerFacts[], QueueError>) => void): void {
    const facts = this.#machine.consumers().map(({ request, isActive }) => consumerFacts(request.options, isActive))
    done(this.#isClosed ? fail(NOT_FOUND) : ok(facts))
  }

  /** The queue has been deleted, or leads elsewhere: consumers are told, messages are let go. Idempotent. */
  close(reason: CancelReason, isDemoted = false): void {
    if (this.#isClosed) return
    if (reason === 'queueDeleted') this.deliverNow()
    this.#isClosed = true
    if (reason === 'ownerDown') this.#gone = OWNER_DOWN
    const machine = this.#machine
    this.#readyWhenClosed = machine.readyCount + machine.resting.size
    for (const consumer of machine.consumers()) {
      machine.removeConsumer(consumer)
      consumer.sink.cancelled(reason)
    }
    const isDeleted = reason === 'queueDeleted'
    if (!isDemoted) this.notes.close(isDeleted)
    this.mirrors?.close(isDeleted)
    this.#pump.close(isDeleted ? 'deleted' : isDemoted ? 'demoted' : 'moved')
  }

  deliverNow(): void {
    this.#pump.deliverNow()
  }

  #notePriorities(): void {
    const isNews =
      QUEUE_TYPES[this.#record.settings.type].hasBuiltInPriorities && this.notes.get(PRIORITIES_NOTE) === undefined
    if (isNews) this.note(PRIORITIES_NOTE, '1')
  }

  /** Indexes name one message for ever: their high part is the epoch in which they are given out. */
  #beginEpoch(): void {
    this.#machine.skipTo((this.#record.epoch * EPOCH_INDEXES) as LogIndex)
    this.#pump.notes.renew()
    this.takesUnfenced = this.#record.epochs.length <= 1
  }

  #updateMirrors(): void {
    const isAlone = this.#record.mirrors.length === 0
    if (isAlone) this.takesUnfenced = true
    if (!isAlone && this.mirrors === undefined) this.mirrors = this.#dependencies.lead(this)
    else this.mirrors?.update()
  }
}
