/**
 * A queue that this node leads. This class holds its identity and its life cycle, and joins its parts, each of which
 * sees the queue through a small interface of its own:
 *
 * - `Admission` decides whether a message is accepted.
 * - `QueueMachine` orders the messages and chooses their consumers; `MachineHost` carries its decisions out.
 * - `QueuePump` decides when the machine runs.
 * - `ConsumerRegistry` has the consumers, `basic.get` and settlements.
 * - `Inheritance` loads the messages from the log or a replica; `QueueDeletion` deletes the queue, after
 *   `LosslessExpiry` has emptied it if the queue must lose no message.
 *
 * Only this folder uses those parts, and only `queues/` names this class (check-style.ts). Clients see a
 * `LocalHandle`, commits a `CommitQueue`, operators a `LeaderQueue`, and backups and MQTT the types in `views/`.
 *
 * An idle queue falls asleep (`DormantQueues`): this object then ends, and the handle gets a new one when the queue wakes.
 */

import {
  assert,
  type Epoch,
  fail,
  type LogIndex,
  type MessageRef,
  NO_TTL,
  ok,
  type Position,
  type QueueUid,
  type Result,
} from '@warren/kernel'
import { areOrderedAlike, baseIndexOf, isExpiryLossless, QUEUE_TYPES, type QueueRecord } from '@warren/model'
import {
  type IndexRuns,
  type MachineOutcome,
  MESSAGE_LOGGED,
  MESSAGE_TIMED,
  ProducerTable,
  priorityLevel,
  type QueueMachine,
} from '@warren/queue'
import type { FlowGate, Lease } from '@warren/resources'
import type { RecoveredQueue } from '@warren/storage'
import type {
  BrowsedPage,
  CancelReason,
  ConsumeOptions,
  ConsumerFacts,
  ConsumerHandle,
  DeleteOptions,
  LocalRequest,
  MessageRange,
  QueueError,
  QueueStatistics,
} from '../../queue-operations.ts'
import type { FormerMembers } from '../mirror/former-members.ts'
import type { MirrorLeader } from '../mirror/mirror-leader.ts'
import type { StandbyWriter } from '../mirror/mirrored-queue.ts'
import type { Replica } from '../mirror/replica/replica.ts'
import { mayGetUnfenced } from '../mirror/sync-set-changes.ts'
import { AnnotationNotes } from '../records/notes/annotation-notes.ts'
import { NOTES } from '../records/notes/note-kinds.ts'
import { QueueNotes } from '../records/notes/queue-notes.ts'
import type { TtlEras } from '../records/notes/ttl-eras.ts'
import { Admission, type AdmissionDependencies, type Admitted, type NotAdmitted } from './admission.ts'
import { MessagePeek } from './browsing/message-peek.ts'
import { type ConsumerDependencies, ConsumerRegistry, type GetDone } from './consumer-registry.ts'
import type { DormantQueue } from './dormant-queue.ts'
import type { CheckDependencies } from './expiry/deletion-check.ts'
import { LosslessExpiry } from './expiry/lossless-expiry.ts'
import type { HandleOf } from './handle-of.ts'
import { type IndexReservations, indexAfterTakeover } from './indexes/index-reservations.ts'
import { Inheritance, notePriority } from './inheritance.ts'
import { LeaderQueue } from './leader-queue.ts'
import { prepareHandOver } from './pump/hand-over.ts'
import { type HostDependencies, MachineHost } from './pump/machine-host.ts'
import type { MessageWaits } from './pump/message-waits.ts'
import { type PumpDependencies, QueuePump } from './pump/queue-pump.ts'
import { type LocalStatistics, statisticsOf } from './pump/queue-statistics.ts'
import { type DeletionDependencies, obstacleTo, QueueDeletion } from './queue-deletion.ts'
import { inheritRate } from './takeover/inherited-rate.ts'

const NOT_FOUND: QueueError = { kind: 'notFound' }
const LEADER_DOWN: QueueError = { kind: 'leaderDown' }

/** One object serves all queues of the node. */
export interface LocalQueueDependencies
  extends AdmissionDependencies,
    CheckDependencies,
    ConsumerDependencies,
    DeletionDependencies,
    HostDependencies,
    PumpDependencies {
  readonly publisher: { whenSafe(queue: LocalQueue, done: (isSafe: boolean) => void): void }
  readonly standby: StandbyWriter
  readonly reservations: Pick<IndexReservations, 'review'>
  /** Starts replicating a queue that has mirrors. */
  lead(queue: LocalQueue, formerMembers: FormerMembers | undefined): MirrorLeader
  /** Whether the metadata has applied only some slices of a command. */
  hasUnfinishedCommand(): boolean
}

/** Where an opening queue finds its messages and notes. A new queue has none of these. */
export interface QueueOrigin {
  readonly recovered?: RecoveredQueue | undefined
  readonly replica?: Replica | undefined
  readonly dormant?: DormantQueue
}

/** The time from the opening of a replicated queue until its mirrors have caught up (`ReplicaVisits`). */
export interface Visit {
  readonly untilMs: number
  /**
   * The number of the vhost's woken queues that are being visited, and the gate that is shut while they are many.
   * Undefined if the queue was declared, promoted or recovered instead. Such a visit delays nobody.
   */
  readonly woken: { count: number; readonly gate: FlowGate } | undefined
  /** VISIT-8. Many of those queues were being visited when this one woke. */
  readonly isBehindMany: boolean
  /** VISIT-7. Each function sends the answers that were withheld from one peer. */
  whenEnded?: (() => void)[]
}

export type AdmittedMessage = Admitted<LocalQueue>

interface AnyHandle extends HandleOf<LocalQueue> {}

export class LocalQueue<Handle extends AnyHandle = AnyHandle> {
  readonly uid: QueueUid
  readonly handle: Handle
  /** Persistent messages are logged. False for an exclusive queue, which ends with its connection. */
  readonly isDurable: boolean
  readonly notes: QueueNotes
  readonly machine: QueueMachine<LocalRequest>
  readonly pump: QueuePump
  readonly admission: Admission<LocalQueue>
  readonly consumerRegistry: ConsumerRegistry
  /**
   * Publishes without an epoch are accepted (`PeerServer`, PEERSERVER-6): the queue is in its first or second epoch, or
   * it has had no mirrors, or only new ones.
   */
  takesUnfenced = false
  mirrors: MirrorLeader | undefined = undefined
  /** The waits that keep the queue from falling asleep, although none of its parts has work. */
  pins = 0
  /** The `activity` at the last check for idleness. */
  checkedActivity = 0
  readonly openedAtMs: number
  /** Pays for the objects of the open queue. */
  readonly memory: Lease
  visit: Visit | undefined = undefined
  #record: QueueRecord
  readonly #dependencies: LocalQueueDependencies
  readonly #annotations: AnnotationNotes
  readonly #host: MachineHost
  readonly #inheritance: Inheritance
  readonly #deletion: QueueDeletion
  #expiry: LosslessExpiry | undefined = undefined
  #operator: LeaderQueue | undefined = undefined
  #closedWith: QueueError | undefined = undefined
  readyWhenClosed = 0
  #hasDroppedAnnotations = false

  constructor(handle: Handle, dependencies: LocalQueueDependencies, origin: QueueOrigin) {
    const { record } = handle
    const { recovered, replica, dormant } = origin
    this.handle = handle
    handle.queue = this
    this.openedAtMs = dependencies.clock.nowMs()
    this.memory = dependencies.account.ofVhost(record.vhost).lease('queue')
    this.#record = record
    this.uid = record.uid
    this.isDurable = record.durable && record.exclusiveOwner === undefined
    this.#dependencies = dependencies
    this.#annotations = new AnnotationNotes(this, dependencies.account.ofVhost(record.vhost))
    this.#deletion = new QueueDeletion(this, dependencies)
    this.#host = new MachineHost(this, this.#annotations, dependencies, dormant?.ownCounts())
    this.machine = this.#host.machine
    this.pump = new QueuePump(this, this.#host, dependencies)
    this.consumerRegistry = new ConsumerRegistry(this, this.#host, this.#deletion, dependencies)
    this.#host.applyRules(record)
    this.machine.isPaused = record.pausedAtMs !== undefined
    this.admission = new Admission<LocalQueue>(this, dependencies)
    this.admission.update(record)
    const notes = recovered === undefined ? replica?.notes : undefined
    this.notes = notes ?? new QueueNotes(record.uid, this.isDurable, dependencies, new ProducerTable(record.epoch))
    if (recovered !== undefined) this.notes.recover(recovered.notes)
    if (dormant !== undefined) this.notes.recover(dormant.notes())
    const { producers, formerMembers } = dormant?.replication ?? {}
    if (producers !== undefined) this.notes.producers = ProducerTable.unpack(producers)
    this.notes.producers.since = Math.min(this.notes.producers.since, record.epoch)
    this.#inheritance = new Inheritance(this)
    this.pump.notes.begin(
      dormant === undefined
        ? this.#inheritance.adopt(this.machine, dependencies, recovered, replica)
        : this.#inheritance.wake(this.machine, dependencies, dormant),
    )
    this.pump.loadInSlices()
    this.#annotations.recall()
    this.admission.recall({ lastIndex: this.lastIndex, isRestart: recovered !== undefined })
    const isSuccessor = replica !== undefined || (recovered !== undefined && recovered.lastEpoch !== record.epoch)
    if (isSuccessor) this.machine.skipTo(indexAfterTakeover(record, this.lastIndex))
    this.#beginEpoch()
    const isTakeover = replica !== undefined || (dormant === undefined && record.mirrors.length > 0)
    const { clock, times } = dependencies
    inheritRate(this.machine.rate, record, { isTakeover, nowMs: clock.nowMs(), startedAtMs: times.startedAtMs })
    this.#updateMirrors(formerMembers)
    this.pump.notes.update()
    if (this.mirrors !== undefined) this.pump.notes.holdUntilMirrorsHaveWatermark()
    this.#inheritance.beginEra()
    this.pump.scheduleFlushIfBusy()
  }

  get record(): QueueRecord {
    return this.#record
  }
  get epoch(): Epoch {
    return this.#record.epoch
  }
  /** Transient messages are logged too. */
  get isAlwaysDurable(): boolean {
    return QUEUE_TYPES[this.#record.settings.type].isAlwaysDurable
  }
  get standby(): StandbyWriter {
    return this.#dependencies.standby
  }
  get nextIndex(): LogIndex {
    return this.machine.nextIndex
  }
  get lastIndex(): LogIndex {
    return this.machine.lastIndex
  }
  get isClosed(): boolean {
    return this.#closedWith !== undefined
  }
  /** The answer to every request once the queue is closed. */
  get closedWith(): QueueError | undefined {
    return this.#closedWith
  }
  get readyCount(): number {
    return this.machine.readyCount
  }
  /** The mean size of the ready messages. */
  estimateNextBytes(): number {
    return this.machine.readyBytes / Math.max(1, this.machine.readyCount)
  }
  get storedBytes(): number {
    return this.machine.readyBytes + this.machine.delayed.bytes + this.machine.unackedBytes
  }
  get departures(): Pick<MachineHost, 'hasUnreportedDepartures' | 'whenDeparturesReported'> {
    return this.#host
  }
  get ttlEras(): TtlEras {
    return this.#inheritance.eras
  }

  get waits(): MessageWaits {
    return this.#host.waits
  }
  /** Changes whenever a client uses the queue. */
  get activity(): number {
    const { published, delivered, got, getsEmpty, acknowledged, refused } = this.machine.counts
    return published + delivered + got + getsEmpty + acknowledged + refused
  }

  /** DORMANT-1. The queue only holds ready messages, and no part of it has work or a waiting caller. */
  get isAtRest(): boolean {
    const { machine } = this
    const isUsed = this.pins > 0 || this.consumerRegistry.userCount > 0 || this.consumerRegistry.hasHolders
    const hasOnlyReady = machine.unackedCount + machine.delayed.size + machine.endings.table.size === 0
    const isDeleting = this.#deletion.isUnderWay || this.#expiry?.isChecking === true
    const isEnding = this.isClosed || isDeleting || (this.#record.autoDelete && machine.isAbandoned)
    return !isUsed && hasOnlyReady && !isEnding && this.pump.isAtRest && this.admission.isAtRest
  }

  /** Hot. EXPIRY-2, EXPIRY-3. The queue refuses every publish. */
  get isSealed(): boolean {
    return this.#expiry?.isSealed === true || (this.#closedWith !== undefined && isExpiryLossless(this.#record))
  }

  /** A commit may still add messages, or keeps its decision here. */
  get hasCommits(): boolean {
    return this.admission.hasReservations || this.notes.startingWith(NOTES.commitHead).length > 0
  }

  /** A takeover or other bulk work may still add messages, or return some. */
  get hasPendingChanges(): boolean {
    return this.pump.sliced.isUnderWay || this.pump.isRestoringDeadLetters || this.mirrors?.awaitsFormerLeader === true
  }

  /** The metadata of the queue changed, and no other node has led it meanwhile. */
  update(record: QueueRecord): void {
    const isNew = record.epoch !== this.#record.epoch
    const before = this.#record.settings
    const isReordered = !areOrderedAlike(record.settings, before) || record.settings.type !== before.type
    if (record.settings !== this.#record.settings) this.#host.applyRules(record)
    const isPauseChanged = record.pausedAtMs !== this.#record.pausedAtMs
    this.#record = record
    this.handle.record = record
    this.machine.isPaused = record.pausedAtMs !== undefined
    if (isPauseChanged) this.pump.scheduleFlush() // Also answers the drains that wait for a selector's search.
    if (isReordered) this.pump.reorder()
    this.admission.update(record)
    if (isNew) this.#beginEpoch()
    this.reviewIndexes()
    this.#updateMirrors()
    this.pump.notes.update()
    this.#inheritance.beginEra()
    this.pump.scheduleFlushIfBusy()
  }

  /** See `IndexReservations.review`. */
  reviewIndexes(): void {
    this.#dependencies.reservations.review(this)
  }

  /** The indexes of all messages in the queue. */
  storedRuns(): IndexRuns {
    return this.machine.stored.runs()
  }

  /** Visits the messages above index `after` in ascending order. `meta` is as in message-meta.ts. O(log n) for each. */
  forEachStored(after: number, take: (index: LogIndex, position: Position, meta: number) => void): void {
    const { stored } = this.machine
    const { firsts, counts } = stored.runs()
    for (const [run, first] of firsts.entries()) {
      const end = first + (counts[run] as number) // Both arrays have the same length.
      for (let index = Math.max(first, after + 1); index < end; index += 1) {
        if (stored.find(index as LogIndex)) take(index as LogIndex, stored.foundPosition, stored.foundMeta)
      }
    }
  }

  positionOf(index: LogIndex): Position | undefined {
    const { stored } = this.machine
    return stored.find(index) ? stored.foundPosition : undefined
  }

  /** As `positionOf`, but also undefined if the message was logged when it arrived. */
  transientPositionOf(index: LogIndex): Position | undefined {
    const position = this.positionOf(index)
    return (this.machine.stored.foundMeta & MESSAGE_LOGGED) === 0 ? position : undefined
  }

  /** See `prepareHandOver`. */
  prepareHandOver(ready: (resume: () => void) => void): void {
    const { timers, publisher } = this.#dependencies
    const hasUnfinishedCommand = (): boolean => this.#dependencies.hasUnfinishedCommand()
    prepareHandOver(this, { timers, hasUnfinishedCommand, whenSafe: (done) => publisher.whenSafe(this, done) }, ready)
  }

  /** Another node leads the queue now. Its messages pass to `replica`, and its consumers are cancelled. */
  stepDown(replica: Replica): void {
    replica.inherit(this.notes, this.lastIndex, this.#host.takeAll(), this.epoch)
    this.close('leaderDown', true)
  }

  /** Whether the message is ready or unacknowledged. */
  holds(index: LogIndex): boolean {
    return this.machine.stored.has(index)
  }

  /** Hot. Whether the queue accepts the message. Called before anything is written. */
  admit(message: MessageRef, isConfirmed: boolean): AdmittedMessage | NotAdmitted {
    // The publisher's node may not know yet that this is a quorum queue.
    if (!message.isPersistent && this.isAlwaysDurable) message.persist()
    notePriority(this, message.priority)
    const { counts, time } = this.#dependencies
    const answer = this.admission.ask(message, isConfirmed)
    const wholeMs = typeof answer === 'string' ? time.wholeMs : time.wholeMsBeforeWork
    if (this.#closedWith === undefined) counts.activity.published(this.uid, wholeMs)
    return answer
  }

  note(key: string, text: string, index?: LogIndex): void {
    this.notes.set(key, text)
    this.mirrors?.noted([key, text], index)
    if (this.#record.standby !== undefined && !this.isClosed) this.standby.note(this.#record, [key, text])
  }

  /**
   * Hot. Takes over one reference to the selected message, at `position`, under the index that `nextIndex` had. `flags` are
   * those of message-meta.ts. The caller passes all messages of a run in order.
   */
  enqueue(position: Position, message: MessageRef, flags: number, isOverflow: boolean): void {
    if (this.#closedWith !== undefined) {
      assert(this.#host.end !== 'dormant', 'DORMANT-1: no publisher keeps a queue that may fall asleep')
      // The publisher used a route from before the deletion. Act as if the deletion had come a moment later.
      this.#dependencies.messageLog.release(position)
      return
    }
    const { bodyBytes, ttlMs, selected, runLength } = message
    if (selected === 0) this.#dependencies.messageLog.countFor(this.uid, message.runRecordBytes, runLength)
    if (message.isDeadLetter) {
      const { counts, time } = this.#dependencies
      counts.deaths.received(this.uid, message, this.machine.readyCount, time.wallMs)
    }
    const priority = priorityLevel(message.priority, this.#record.settings.hasStrictPriorities === true)
    if (isOverflow) {
      this.machine.enqueueRefused(position, bodyBytes, flags)
    } else if (
      (ttlMs === NO_TTL || this.admission.isTransactional) &&
      this.#record.settings.messageTtlMs === undefined
    ) {
      this.machine.enqueue(position, bodyBytes, flags, priority)
    } else {
      const { nowMs, wallMs } = this.#dependencies.time
      const ageMs = Math.max(0, wallMs - message.arrivalAt(wallMs))
      const timed = ttlMs === NO_TTL ? 0 : MESSAGE_TIMED
      this.machine.enqueue(position, bodyBytes, flags | timed, priority, ttlMs, nowMs - ageMs)
    }
    if (selected === runLength - 1) this.pump.scheduleFlushIfBusy()
  }

  consume(options: ConsumeOptions, done: (result: Result<ConsumerHandle, QueueError>) => void): void {
    this.consumerRegistry.beforeAdd(options, () => done(this.consumerRegistry.add(options, options.noAck)))
  }

  /** `isWanted` says whether the client still waits when the queue is able to answer. */
  get(noAck: boolean, done: GetDone, isWanted: () => boolean = () => true): void {
    this.consumerRegistry.get(noAck, done, isWanted)
  }

  countGotNoAck(): void {
    this.machine.counts.gotNoAck += 1
  }

  settle(index: LogIndex, outcome: MachineOutcome): void {
    if (this.consumerRegistry.settle(index, outcome)) this.pump.scheduleFlushIfBusy()
  }

  /** Adds an encoded AMQP 1.0 map to the annotations of a message that is about to be requeued or rejected. */
  annotate(index: LogIndex, annotations: Buffer): void {
    if (this.isClosed || this.#annotations.add(index, annotations) || this.#hasDroppedAnnotations) return
    this.#hasDroppedAnnotations = true
    const { vhost, name: queue } = this.#record
    this.#dependencies.publishing.log.warn('too many annotated messages: further annotations are dropped', {
      vhost,
      queue,
    })
  }

  takeBack(indexes: Float64Array, outcome?: MachineOutcome): void {
    this.consumerRegistry.takeBack(indexes, outcome)
  }

  purge(done: (result: Result<number, QueueError>) => void, range?: MessageRange): void {
    this.pump.afterDeliveries(() => {
      this.admission.purged(range?.last)
      if (this.#closedWith !== undefined) return done(fail(this.#closedWith))
      this.pump.sliced.purge(range, (count) => done(this.#closedWith ? fail(this.#closedWith) : ok(count)))
      this.pump.scheduleFlush()
    })
  }

  delete(options: DeleteOptions, done: (result: Result<number, QueueError>) => void): void {
    this.consumerRegistry.beforeDelete(options, () => {
      const { readyCount, delayed } = this.machine
      const waiting = readyCount + delayed.size + this.pump.blockedDeadLetterCount
      const obstacle = this.#closedWith ?? obstacleTo(options, waiting, this.consumerRegistry.userCount)
      const cause = options.ifUnused || options.ifEmpty ? 'unused' : 'wanted'
      const answer = (result: Result<void, QueueError>): void => done(result.ok ? ok(this.readyWhenClosed) : result)
      if (obstacle !== undefined) done(fail(obstacle))
      else this.#deletion.begin(cause, answer, undefined, options.initiator)
    })
  }

  statistics(done: (result: Result<QueueStatistics, QueueError>) => void): void {
    this.pump.afterDeliveries(() =>
      done(this.#closedWith === undefined ? ok(statisticsOf(this.machine, this.pump)) : fail(this.#closedWith)),
    )
  }

  declared(done: (result: Result<QueueStatistics, QueueError>) => void): void {
    if (this.#deletion.delays(() => this.declared(done), done)) return
    this.#dependencies.renew(this.#record)
    this.clientReturned()
    this.statistics(done)
  }

  /** The queue has been unused for its `x-expires` period. It is deleted once it has no pending dead letters. */
  leaseEnded(): void {
    this.deliverNow() // Messages that expire at the same time are dead-lettered first.
    const { endings } = this.machine
    if (this.isClosed || this.consumerRegistry.userCount > 0) return
    if (isExpiryLossless(this.#record)) this.#expireWithoutLoss()
    else if (endings.table.size > 0 || this.pump.isRestoringDeadLetters) this.#dependencies.renew(this.#record)
    else this.#deletion.expired(() => this.#dependencies.renew(this.#record))
  }

  #expireWithoutLoss(): void {
    this.#expiry ??= new LosslessExpiry(this, this.#deletion, this.#dependencies)
    this.#expiry.proceed()
  }

  /** A client uses the queue again, so the messages that expired with it become ready. */
  clientReturned(): void {
    this.#expiry?.clientReturned()
  }

  /** EXPIRY-12. A scheduled message will arrive. Returns false if the queue will not wait for it. */
  expectMessage(): boolean {
    return !this.isClosed && this.#expiry?.expectMessage() !== false
  }

  leaseRenewed(): void {
    this.#expiry?.interrupt()
  }

  /** The current statistics, without making pending deliveries first. */
  numbers(): LocalStatistics {
    return statisticsOf(this.machine, this.pump)
  }

  consumers(done: (result: Result<readonly ConsumerFacts[], QueueError>) => void): void {
    done(this.isClosed ? fail(NOT_FOUND) : ok(this.consumerRegistry.facts()))
  }

  /** The queue has been deleted, or has a new leader: cancels the consumers and releases the messages. Idempotent. */
  close(reason: CancelReason, hasSteppedDown = false): void {
    if (this.isClosed) return
    if (reason === 'queueDeleted') this.deliverNow()
    this.#closedWith = reason === 'leaderDown' ? LEADER_DOWN : NOT_FOUND
    const machine = this.machine
    this.readyWhenClosed = machine.readyCount + machine.delayed.size
    for (const consumer of machine.consumers()) {
      machine.removeConsumer(consumer)
      consumer.sink.cancelled(reason)
    }
    this.consumerRegistry.close()
    this.#annotations.close()
    const isDeleted = reason === 'queueDeleted'
    if (!hasSteppedDown) this.notes.close(isDeleted)
    this.mirrors?.close(isDeleted)
    this.handle.abandonMoves()
    this.pump.close(isDeleted ? 'deleted' : hasSteppedDown ? 'steppedDown' : 'moved')
  }

  /** The queue has fallen asleep, and a `DormantQueue` has its messages. Late calls to this object have no effect. */
  retire(): void {
    this.#closedWith = LEADER_DOWN
    this.machine.takeAll()
    this.consumerRegistry.close()
    this.#annotations.close()
    this.notes.close(true)
    this.pump.close('dormant')
  }

  deliverNow(): void {
    this.pump.deliverNow()
  }

  /** The application stops. The queue stays as it is in the log. */
  stop(): void {
    this.pump.stop()
    this.consumerRegistry.close()
    this.handle.abandonMoves()
  }

  /** Acknowledges a message, whether it is ready or a consumer holds it. */
  remove(index: LogIndex): void {
    this.machine.pull(index)
    this.settle(index, 'ack')
  }

  peek(): MessagePeek {
    return new MessagePeek(this.handle, this.#dependencies.messageLog, this.#dependencies.clock)
  }

  browse(from: number, max: number, done: (result: Result<BrowsedPage, QueueError>) => void): void {
    const { handle } = this
    const answer = (page: BrowsedPage): void => {
      const { closedWith } = handle.awake() // The queue may have slept during a disk read.
      done(closedWith === undefined ? ok(page) : fail(closedWith))
    }
    this.peek().page(from, max, (index) => handle.isConcealed(index), answer)
  }

  get operator(): LeaderQueue {
    this.#operator ??= new LeaderQueue(this, this.#dependencies.messageLog)
    return this.#operator
  }

  /** An index is never reused, because each epoch has its own ranges (RANGE-1). */
  #beginEpoch(): void {
    this.machine.skipTo(baseIndexOf(this.#record) as LogIndex)
    this.notes.enterEpoch(this.epoch, true)
    this.pump.notes.writeForNewEpoch()
    // A delayed publish is overtaken only if the leadership leaves and returns, which takes two epochs after the first.
    this.takesUnfenced = this.#record.epochs.length <= 1
  }

  #updateMirrors(formerMembers?: FormerMembers): void {
    const isAlone = this.#record.mirrors.length === 0
    if (isAlone || mayGetUnfenced(this.#record)) this.takesUnfenced = true
    if (!isAlone && this.mirrors === undefined) this.mirrors = this.#dependencies.lead(this, formerMembers)
    else this.mirrors?.update()
  }
}
