/**
 * Carries out the queue machine's decisions about messages: passes a message to its consumer, records a requeue,
 * and removes a finished message from the log and the mirrors. `QueuePump` decides when the machine runs.
 */
import { ByteWriter, contentFrontEnd } from '@warren/codec'
import {
  type Clock,
  copyUnits,
  type LogIndex,
  type Position,
  type Refusals,
  type RefusedMessage,
  type Scheduler,
  WORK,
} from '@warren/kernel'
import { isDelayQueue, isTransactionQueue, type QueueRecord } from '@warren/model'
import {
  type Ending,
  MESSAGE_LOGGED,
  type MessageFeed,
  type MessageRun,
  type QueueConsumer,
  type QueueCounts,
  type QueueHost,
  QueueMachine,
} from '@warren/queue'
import type { StoredTotals } from '@warren/resources'
import type { MessageLog } from '@warren/storage'
import { type Content, DEATH_REASONS, writeWithDeliveryCount } from '../../../dead-letters/dead-letter.ts'
import type { LocalRequest } from '../../../queue-operations.ts'
import { QueueTraces } from '../../../tracing/queue-traces.ts'
import type { Tracer } from '../../../tracing/tracer.ts'
import type { Turn } from '../../../turn.ts'
import type { AnnotationNotes } from '../../records/notes/annotation-notes.ts'
import { NOTES, type Note } from '../../records/notes/note-kinds.ts'
import { returnsNote, returnsText } from '../../records/notes/return-notes.ts'
import { applyRateLimit, orderOf, priorityIn, rulesOf } from './machine-settings.ts'
import { MessageWaits, type WaitDependencies } from './message-waits.ts'
import type { PumpedQueue } from './pumped-queue.ts'
import { SettleJournal } from './settle-journal.ts'

export interface HostDependencies extends WaitDependencies {
  readonly turn: Turn
  readonly clock: Clock
  readonly stored: StoredTotals
  readonly refusals: Refusals
  /** The running backups. They also learn of the messages that leave with a closed queue. */
  readonly departureListeners: readonly DepartureListener[]
  readonly watchEndings?: WatchEndings | undefined
  /** Undefined if spans are not exported. */
  readonly tracer?: Tracer | undefined
}

/** For the simulator's checks: a message has left its queue for good. `position` is valid during the call. */
export type WatchEndings = (queue: PumpedQueue, index: LogIndex, position: Position, ending: Ending) => void

/** The queue that a message has left, with the only notes that a backup reads at that moment. */
export interface DepartureQueue extends Pick<PumpedQueue, 'uid' | 'record'> {
  readonly notes: { startingWith(prefix: typeof NOTES.releasePlan): readonly Note[] }
}

/** As `WatchEndings`, for backups. `isDeadLettering`: the queue has a dead-letter target. */
export type DepartureListener = (
  queue: DepartureQueue,
  index: LogIndex,
  position: Position,
  ending: Ending,
  isDeadLettering: boolean,
) => void

/**
 * Why the queue is closed on this node. `deleted`: pending dead letters are still published, unless the node fails.
 * `steppedDown`: the messages now belong to a replica on this node. `moved`: they live on other nodes only. `dormant`:
 * they belong to a `DormantQueue`.
 */
export type QueueEnd = 'deleted' | 'steppedDown' | 'moved' | 'dormant'

/** For `front`, see `ConsumerSink.deliver`. */
type ClientContent = Content & { readonly front?: Buffer }

/** The body of a smaller message is copied behind its new headers. */
const SEPARATE_FRONT_BYTES_MIN = 65_536

const DROP_CAUSES = {
  rejected: 'consumerRejected',
  expired: 'messageExpired',
  overflow: 'maxLength',
  deliveryLimit: 'deliveryLimit',
  damaged: 'messageDamaged',
} as const

export class MachineHost implements QueueHost<LocalRequest> {
  readonly machine: QueueMachine<LocalRequest>
  readonly waits: MessageWaits
  readonly settled: SettleJournal
  /** Defined while the queue is traced. */
  traces: QueueTraces | undefined = undefined
  /** Undefined while the queue is open. */
  end: QueueEnd | undefined = undefined
  /** The value of the scheduler's units at which the machine's deliveries are interrupted. */
  #sliceEndUnits = 0
  readonly #scheduler: Scheduler
  readonly #queue: PumpedQueue
  readonly #annotations: AnnotationNotes
  readonly #dependencies: HostDependencies
  /** The messages that are gone, and still have a note of their requeues. */
  readonly #staleNotes: LogIndex[] = []
  /** The messages that have left with the closed queue, and of which the running backups have yet to learn. */
  #unreportedCount = 0
  #hasCountedDeadLetters = false
  #dropped: DroppedMessage | undefined = undefined
  #awaitingReports: (() => void)[] | undefined = undefined

  constructor(queue: PumpedQueue, annotations: AnnotationNotes, dependencies: HostDependencies, counts?: QueueCounts) {
    const { messageLog, turn } = dependencies
    this.#scheduler = turn.scheduler
    this.#queue = queue
    this.#annotations = annotations
    this.#dependencies = dependencies
    this.settled = new SettleJournal(queue, messageLog, turn)
    this.machine = new QueueMachine({ host: this, contents: messageLog, counts, ...orderOf(queue.record, messageLog) })
    this.waits = new MessageWaits(this.machine, dependencies)
  }

  get record(): QueueRecord {
    return this.#queue.record
  }

  get hasStaleNotes(): boolean {
    return this.#staleNotes.length > 0
  }

  get isSliceUsed(): boolean {
    return this.#scheduler.units >= this.#sliceEndUnits
  }

  get runLengthMax(): number {
    return this.#scheduler.runLengthMax
  }

  /** The deliveries from now on are interrupted after this many units. */
  beginSlice(units: number): void {
    this.#sliceEndUnits = this.#scheduler.units + units
  }

  /** Call after the settlements are written, because a note may be the only record that its message was delivered. */
  deleteStaleNotes(): void {
    for (const index of this.#staleNotes.splice(0)) this.#queue.note(returnsNote(index), '')
  }

  /** Applies the settings of `record`. */
  applyRules(record: QueueRecord): void {
    this.machine.applyRules(rulesOf(record))
    const { tracer, messageLog, clock } = this.#dependencies
    applyRateLimit(this.machine, record, clock.nowMs())

    const isTraced = tracer !== undefined && record.settings.traceSamplingRate !== undefined
    if (isTraced === (this.traces !== undefined)) return
    this.traces?.close('not traced any more')
    this.traces = isTraced ? new QueueTraces(tracer, this, messageLog) : undefined
    this.machine.deliverer = this.traces ?? this
  }

  /** Hot. */
  deliver(consumer: QueueConsumer<LocalRequest>, index: LogIndex, position: Position, redelivered: boolean): void {
    const { sink } = consumer
    const content = this.#contentOf(index, position, redelivered, false, redelivered && sink.acceptsFront === true)
    const { located } = this.#dependencies.messageLog
    const { buffer, contentStart, contentEnd, front } = content
    const ttlLeftMs = this.waits.ttlLeftMs(located)
    this.#scheduler.charge(WORK.delivery + copyUnits(contentEnd - contentStart))
    const failures = redelivered ? this.machine.returns.failuresOf(index) : undefined
    sink.deliver(index, redelivered, buffer, contentStart, contentEnd, content === located, ttlLeftMs, front, failures)
  }

  /** Hot. */
  delivered(count: number): void {
    const { counts, time } = this.#dependencies
    counts.activity.delivered(this.#queue.uid, time.wholeMs)
    this.#scheduler.onRun?.('deliver', count)
  }

  /** Counts a delivery by `basic.get`, and returns its content as `#contentOf` does. */
  locate(
    index: LogIndex,
    position: Position,
    redelivered: boolean,
    alwaysCounts: boolean,
    acceptsFront: boolean,
  ): ClientContent {
    this.delivered(1)
    return this.#contentOf(index, position, redelivered, alwaysCounts, acceptsFront)
  }

  /**
   * Hot. Ends the message's wait, and returns the content as the client receives it, valid until the next call. It has
   * the header `x-delivery-count` if the queue has counted a requeue, or if `alwaysCounts` is set. As in RabbitMQ 4.2,
   * the header includes releases.
   */
  #contentOf(
    index: LogIndex,
    position: Position,
    redelivered: boolean,
    alwaysCounts: boolean,
    acceptsFront: boolean,
  ): ClientContent {
    const { messageLog } = this.#dependencies
    messageLog.locate(position)
    const { located } = messageLog
    const { returns } = this.machine
    if (redelivered) returns.redeliver(index)
    else this.waits.ended(located, this.machine.counts)
    const count = redelivered && returns.max !== undefined ? returns.of(index) + returns.releasesOf(index) : 0
    const content = redelivered ? this.annotated(index, located) : located
    return count === 0 && !alwaysCounts ? content : withDeliveryCount(content, count, acceptsFront)
  }

  priorityAt(position: Position): number {
    return priorityIn(this.record, this.#dependencies.messageLog)(position)
  }

  /** The content with the annotations that consumers have added, or `stored` itself. */
  annotated(index: LogIndex, stored: Content): Content {
    const buffer = this.#annotations.apply(index, stored.buffer, stored.contentStart, stored.contentEnd)
    return buffer === undefined ? stored : { buffer, contentStart: 0, contentEnd: buffer.length }
  }

  /** Hot. */
  gone(run: MessageRun, ending: Ending): void {
    const { messageLog, watchEndings, departureListeners } = this.#dependencies
    const isWatched = departureListeners.length > 0 || this.traces !== undefined || watchEndings !== undefined
    if (isWatched) this.#reportToWatchers(run, ending)
    if (ending !== 'acknowledged')
      for (let i = 0; i < run.count; i += 1) this.#countEnding(ending, run.positions[i] as Position) // i < count.
    if (this.end === undefined) this.#recordSettled(run)
    if (this.end !== 'steppedDown') messageLog.releaseRunFrom(this.#queue.uid, run.positions, run.count)
    if (this.#hasCountedDeadLetters) this.countDeadLetters()
  }

  #reportToWatchers({ count, indexes, positions }: MessageRun, ending: Ending): void {
    const { watchEndings, departureListeners } = this.#dependencies
    for (let i = 0; i < count; i += 1) {
      const index = indexes[i] as LogIndex // i < count, as below.
      const position = positions[i] as Position
      for (let listener = 0; listener < departureListeners.length; listener += 1)
        departureListeners[listener]?.(this.#queue, index, position, ending, this.machine.endings.isDeadLettering)
      if (this.end !== undefined && this.end !== 'deleted') continue
      this.traces?.ended(index, position, ending)
      watchEndings?.(this.#queue, index, position, ending)
    }
  }

  /** Hot. Removes the messages from the replicas, the log and the notes. */
  #recordSettled({ count, indexes, metas }: MessageRun): void {
    const { messageLog } = this.#dependencies
    const { uid, record, mirrors } = this.#queue
    for (let i = 0; i < count; i += 1) {
      const index = indexes[i] as LogIndex // i < count, as below.
      const isLogged = ((metas[i] as number) & MESSAGE_LOGGED) !== 0
      mirrors?.settled(index)
      if (record.standby !== undefined) this.#queue.standby.settled(record, index)
      if (isLogged || messageLog.mayHaveAdded(uid, index)) this.settled.add(index)
      this.#annotations.forget(index)
    }
  }

  #countEnding(ending: Exclude<Ending, 'acknowledged'>, position: Position): void {
    if (ending === 'purged' || ending === 'deleted') return
    const { counts, refusals } = this.#dependencies
    const { record } = this
    const { isDeadLettering } = this.machine.endings
    // The queue of a delayed exchange passes a due message on by letting it expire.
    if (ending === 'expired' && isDelayQueue(record.name)) return
    counts.ended(record.settings.type, ending, isDeadLettering)

    // The counts of a closed queue have been forgotten. A discarded message is counted from its refusal.
    if (this.end === undefined) {
      if (ending === 'damaged') counts.deaths.dropped(record.uid, ending)
      else if (record.settings.deadLetterExchange !== undefined)
        counts.deaths.deadLettered(record.uid, DEATH_REASONS[ending])
      else if (isDeadLettering) counts.deaths.dropped(record.uid, DEATH_REASONS[ending]) // `retain-dropped` keeps it.
    }

    if (ending !== 'damaged' && isDeadLettering) return
    const message = ending === 'damaged' ? undefined : this.#droppedAt(position)
    refusals.record({ cause: DROP_CAUSES[ending], outcome: 'drop', queue: record }, message)
  }

  /** As in `DeadLetterSource`. */
  countUnroutable(index: LogIndex): void {
    const { refusals } = this.#dependencies
    const { table } = this.machine.endings
    const message = table.find(index) ? this.#droppedAt(table.takenPosition as Position) : undefined
    const detail = 'the dead-lettered message reached no queue'
    refusals.record({ cause: 'unroutable', outcome: 'drop', queue: this.record, detail }, message)
  }

  #droppedAt(position: Position): DroppedMessage {
    this.#dropped ??= new DroppedMessage(this.#dependencies.messageLog)
    return this.#dropped.at(position)
  }

  /** Reports the part of the queue's stored bytes that waits for a dead-letter target. */
  countDeadLetters(): void {
    if (this.end !== undefined) return
    const { endings, delayed, readyCount, readyBytes, unackedCount, unackedBytes } = this.machine
    const { size, bytes } = endings.table
    const others = {
      count: readyCount + delayed.size + unackedCount,
      bodyBytes: readyBytes + delayed.bytes + unackedBytes,
    }
    this.#hasCountedDeadLetters = size > 0
    this.#dependencies.stored.setDeadLetters(this.#queue.uid, { count: size, bodyBytes: bytes }, others)
  }

  returned(index: LogIndex, delayMs: number): void {
    if (this.end !== undefined) return
    const untilMs = delayMs === 0 ? 0 : this.#dependencies.clock.wallMs() + delayMs
    const group = this.machine.groups?.keyOf(index) ?? 0
    const { returns } = this.machine
    if (!returns.has(index)) {
      this.#staleNotes.push(index)
      return
    }
    const [releases, outcomes, isFailing] = [
      returns.releasesOf(index),
      returns.outcomesOf(index),
      returns.isFailing(index),
    ]
    this.#queue.note(returnsNote(index), returnsText(returns.of(index), untilMs, group, releases, outcomes, isFailing))
  }

  /** As `QueueMachine.takeAll`. The running backups learn of each message as it leaves the feed. */
  takeAll(): MessageFeed {
    const listeners = [...this.#dependencies.departureListeners]
    const messages = this.machine.takeAll()
    if (listeners.length === 0) return messages

    // A backup reads the release plans with these messages, and the next leader may have deleted the plans by then.
    const { uid, record, notes } = this.#queue
    const plans = isTransactionQueue(record.name) ? notes.startingWith(NOTES.releasePlan) : []
    const queue = { uid, record, notes: { startingWith: () => plans } }
    const report = (index: number, position: number): void => {
      const { isDeadLettering } = this.machine.endings
      // The machine has held this index and position.
      for (const listener of listeners)
        listener(queue, index as LogIndex, position as Position, 'deleted', isDeadLettering)
    }

    this.#unreportedCount = messages.size
    messages.watch((index, position) => {
      report(index, position)
      this.#unreportedCount -= 1
      if (this.#unreportedCount === 0) for (const act of this.#awaitingReports?.splice(0) ?? []) act()
    })
    return messages
  }

  /** Calls `act` once the backups know of all messages that have left the queue, which may be at once. */
  whenDeparturesReported(act: () => void): void {
    this.#awaitingReports ??= []
    if (this.#unreportedCount === 0) act()
    else this.#awaitingReports.push(act)
  }

  get hasUnreportedDepartures(): boolean {
    return this.#unreportedCount > 0
  }

  close(end: QueueEnd): void {
    // The queue may return to this node, and must not recover its present messages from the log then.
    if (end === 'moved') this.settled.writeAll(this.machine.stored.runs())
    if (end !== 'deleted') this.settled.write()
    this.end = end
    this.traces?.close(end)
  }
}

function withDeliveryCount(content: Content, count: number, acceptsFront: boolean): ClientContent {
  const { buffer, contentStart, contentEnd } = content
  const counted = new ByteWriter()
  if (acceptsFront && contentEnd - contentStart >= SEPARATE_FRONT_BYTES_MIN) {
    writeWithDeliveryCount(buffer, contentStart, contentFrontEnd(buffer, contentStart), count, counted)
    return { buffer, contentStart, contentEnd, front: counted.view() }
  }
  writeWithDeliveryCount(buffer, contentStart, contentEnd, count, counted)
  return { buffer: counted.buffer, contentStart: 0, contentEnd: counted.length }
}

/** A message that its queue drops. It is located only if the history of refusals keeps it, which most of a flood is not. */
export class DroppedMessage implements RefusedMessage {
  #position = 0 as Position
  readonly #messageLog: MessageLog

  constructor(messageLog: MessageLog) {
    this.#messageLog = messageLog
  }

  /** The queue must not have released the message yet. */
  at(position: Position): this {
    this.#position = position
    return this
  }

  /** A paged-out message is not read back, because a backlog that expires would then be read as a whole. */
  load(): boolean {
    const messageLog = this.#messageLog
    if (messageLog.damage.has(this.#position) || !messageLog.isInMemory(this.#position)) return false
    messageLog.locate(this.#position)
    return true
  }

  get source(): Buffer {
    return this.#messageLog.located.buffer
  }

  get contentStart(): number {
    return this.#messageLog.located.contentStart
  }
}
