/**
 * What flows through a queue that lives here: out of the machine to consumers, log, mirrors and dead letters. It happens once a turn, for
 * all that the turn has brought.
 */
import { ByteWriter } from '@warren/codec'
import type { Epoch, LogIndex, Position, QueueUid } from '@warren/kernel'
import type { QueueRecord } from '@warren/model'
import { type Ending, type MachineOutcome, type QueueConsumer, type QueueHost, QueueMachine } from '@warren/queue'
import type { LocatedMessage } from '@warren/storage'
import { writeWithDeliveryCount } from '../../../dead-letters/delivery-count.ts'
import { type DeadLetterDependencies, LetterWriter } from '../../../dead-letters/letter-writer.ts'
import type { TurnTime } from '../../../turn-time.ts'
import { MessageMover } from '../message-mover.ts'
import type { NodeCounts } from '../../../statistics/node-counts.ts'
import { QueueTraces } from '../../../tracing/queue-traces.ts'
import type { Tracer } from '../../../tracing/tracer.ts'
import type { TurnMember } from '../../../turn.ts'
import { MessageLook } from '../message-peek.ts'
import type { MirrorLeader } from '../../mirror/mirror-leader.ts'
import type { ConsumeOptions, ConsumerSink } from '../../../queue-operations.ts'
import { rulesOf } from '../admission.ts'
import { type Claim, ClaimedMessages } from '../consumers/claimed-messages.ts'
import { ContentFetcher } from './content-fetcher.ts'
import { orderOf, priorityIn } from './message-order.ts'
import { MessageWaits } from './message-waits.ts'
import { DROPPED_MAX, PUMP_BUDGET, RETURNED_MAX, SlicedWork } from './sliced-work.ts'
import { DeliveryNotes, type NotedDependencies } from './delivery-notes.ts'
import { returnsNote, returnsText } from '../inherited/adopt-messages.ts'
import type { QueueTimes } from './queue-times.ts'
import { SettleJournal } from './settle-journal.ts'

/** A consumer as the machine knows it. */
export interface LocalRequest {
  readonly sink: ConsumerSink
  readonly noAck: boolean
  readonly exclusive: boolean
  readonly priority: number
  readonly options: ConsumeOptions
}

export interface PumpedQueue {
  readonly uid: QueueUid
  readonly record: QueueRecord
  readonly epoch: Epoch
  readonly lastIndex: LogIndex
  readonly readyCount: number
  readonly mirrors: MirrorLeader | undefined
  readonly isDurable: boolean
  readonly pump: QueuePump
  /** To be told by whoever leads the queue next, and after a restart. An empty text: no more. `index`: as `MirrorLeader.noted` has it. */
  note(key: string, text: string, index?: LogIndex): void
}

export interface PumpDependencies extends NotedDependencies {
  readonly times: QueueTimes
  readonly letters: DeadLetterDependencies
  readonly time: TurnTime
  readonly counts: NodeCounts
  readonly watchEndings: WatchEndings | undefined
  /** Undefined: nobody takes spans. */
  readonly tracer: Tracer | undefined
}

/** For checks: a message of a queue that is led here is gone for good, and why. Its place holds it during the call. */
export type WatchEndings = (queue: PumpedQueue, index: LogIndex, position: Position, ending: Ending) => void

/**
 * Why nothing flows any more. deleted: only the dead letters still do, but nobody looks after them if the node fails. demoted: its
 * messages belong to a replica now. moved: they live elsewhere.
 */
export type PumpEnd = 'deleted' | 'demoted' | 'moved'

export class QueuePump implements TurnMember, QueueHost<LocalRequest> {
  marked = false
  readonly machine: QueueMachine<LocalRequest>
  readonly notes: DeliveryNotes
  readonly contents: ContentFetcher
  readonly waits: MessageWaits
  /** What is delivered just now is as it is in the log, and with mirrors. */
  deliversAsStored = true
  readonly #queue: PumpedQueue
  readonly #dependencies: PumpDependencies
  readonly #settled: SettleJournal
  readonly sliced: SlicedWork
  #watchEndings: WatchEndings | undefined
  /** While the queue is traced. */
  #traces: QueueTraces | undefined = undefined
  #letters: LetterWriter | undefined = undefined
  #mover: MessageMover | undefined = undefined
  #claimed: ClaimedMessages | undefined = undefined
  /** When it will be told that a message may have expired. */
  #wakesAtMs = Number.POSITIVE_INFINITY
  #end: PumpEnd | undefined = undefined

  constructor(queue: PumpedQueue, dependencies: PumpDependencies) {
    this.#queue = queue
    this.#dependencies = dependencies
    this.#settled = new SettleJournal(queue, dependencies.messageLog, dependencies.turn)
    this.#watchEndings = dependencies.watchEndings
    const contents = dependencies.messageLog
    this.machine = new QueueMachine<LocalRequest>({ host: this, contents, ...orderOf(queue.record, contents) })
    this.contents = new ContentFetcher(this.machine, dependencies.messageLog, () => this.mark())
    this.sliced = new SlicedWork(this.machine, dependencies.clock)
    this.waits = new MessageWaits(this.machine, dependencies)
    this.notes = new DeliveryNotes(queue, this.machine, dependencies)
  }

  get record(): QueueRecord {
    return this.#queue.record
  }

  /** The number of dead-lettered messages that wait here because a target queue is full or unavailable. */
  get blockedLetterCount(): number {
    return this.#letters?.blockedCount ?? 0
  }

  /** As the metadata has it from now on. */
  obey(record: QueueRecord): void {
    this.machine.obey(rulesOf(record))
    const { tracer, messageLog, watchEndings } = this.#dependencies
    const isTraced = tracer !== undefined && record.settings.traceSamplingRate !== undefined
    if (isTraced === (this.#traces !== undefined)) return
    this.#traces?.close('not traced any more')
    const traces = isTraced ? new QueueTraces(tracer, this, messageLog) : undefined
    this.#traces = traces
    this.machine.deliverer = traces ?? this
    this.#watchEndings =
      traces === undefined
        ? watchEndings
        : (queue, index, position, ending) => {
            traces.ended(index, position, ending)
            watchEndings?.(queue, index, position, ending)
          }
  }

  /** Hot. The turn's end is to see to the queue, if it has something to do there. */
  markIfBusy(): void {
    if (this.marked) return
    const { machine, notes } = this
    const isPumpDue = machine.canPump || machine.isOverfull || machine.nextDeadlineMs < this.#wakesAtMs
    if ((isPumpDue && !this.isBehind) || notes.isDue || !this.#settled.isEmpty || machine.endings.waitingCount > 0)
      this.#dependencies.turn.queueDirty(this)
  }

  mark(): void {
    if (!this.marked) this.#dependencies.turn.queueDirty(this)
  }

  /** Consumers would take what may not go out yet: it does once that has been told (`DeliveryNotes`). */
  get isBehind(): boolean {
    return this.#end === undefined && this.machine.withheldCount > 0 && this.notes.isExtending
  }

  /** What it holds stands in the order that its settings ask for now. */
  reorder(): void {
    const { messageLog } = this.#dependencies
    this.deliverNow()
    if (this.#end !== undefined) return
    this.machine.reorder(orderOf(this.record, messageLog), priorityIn(messageLog))
    this.notes.reordered()
    this.mark()
  }

  /** Who looks at the queue, or changes it, before the turn's end has deliveries made first. */
  deliverNow(): void {
    const { machine } = this
    const hasDeadlines = machine.nextDeadlineMs !== Number.POSITIVE_INFINITY
    if (this.#end !== undefined || this.sliced.isUnderWay || !(machine.canPump || machine.isOverfull || hasDeadlines))
      return
    const nowMs = this.#dependencies.clock.nowMs()
    do {
      if (!this.sliced.pumpAll(nowMs)) {
        this.mark()
        return
      }
    } while (this.notes.pumped(nowMs))
    this.contents.pumped()
    this.markIfBusy()
  }

  /**
   * Whoever looks at the queue, or changes it, finds it as its deliveries leave it: those too that wait to be told of (`DeliveryNotes`), and
   * the first that waits for its contents.
   */
  afterDeliveries(act: () => void): void {
    if (this.sliced.isUnderWay) {
      this.sliced.whenDone(() => this.afterDeliveries(act))
      return
    }
    this.deliverNow()
    if (this.isBehind) this.notes.whenExtended(() => this.#afterContents(act))
    else this.#afterContents(act)
  }

  #afterContents(act: () => void): void {
    const look = (): void => {
      this.deliverNow()
      act()
    }
    if (this.#end !== undefined || !this.contents.isBehind) this.sliced.whenDone(act)
    else this.contents.whenHere(() => this.sliced.whenDone(look))
  }

  /** As `QueueHandle.takeBack`. */
  takeBack(indexes: Float64Array): void {
    if (this.#end !== undefined) return
    this.sliced.beginReturn(indexes, (index) => this.settle(index, 'requeue'))
    if (indexes.length <= RETURNED_MAX) this.sliced.step()
    this.mark()
  }

  /** The messages are unacknowledged, and with that consumer. `resumeHolders` follows. */
  noteClaim(claim: Claim): void {
    this.#claimed ??= new ClaimedMessages()
    this.#claimed.add(claim)
  }

  /** As `ClaimedMessages.resume`. */
  resumeHolders(): void {
    this.#claimed?.resume(this.machine)
    if (this.#claimed?.isEmpty === true) this.#claimed = undefined
    this.markIfBusy()
  }

  /** As `SlicedWork.purge`. */
  purge(done: (count: number) => void): void {
    this.sliced.purge(done)
    this.mark()
  }

  nowMs(): number {
    return this.#dependencies.clock.nowMs()
  }

  /** Hot. False, and no effect, for an index that nobody has. */
  settle(index: LogIndex, outcome: MachineOutcome): boolean {
    this.#claimed?.settled(index)
    return this.machine.settle(index, outcome, outcome === 'ack' ? 0 : this.#givenBack(index, outcome))
  }

  /** Or rejected: when. */
  #givenBack(index: LogIndex, outcome: MachineOutcome): number {
    this.#traces?.settled(index, outcome)
    return this.#dependencies.clock.nowMs()
  }

  /** The turn's work: deliveries, dead letters, then the settle record. */
  flush(): void {
    const { machine, notes } = this
    const nowMs = this.#dependencies.clock.nowMs()
    if (this.sliced.hasMore) this.sliced.step()
    const isHandingOut = this.#end === undefined && !this.sliced.isUnderWay
    const hasMore = this.sliced.hasMore || (isHandingOut && machine.pump(PUMP_BUDGET, nowMs))
    if (isHandingOut && !hasMore && notes.pumped(nowMs)) this.mark()
    if (isHandingOut) this.contents.pumped()
    if (machine.endings.waitingCount > 0) this.#writeLetters()
    if (this.#end !== undefined) return
    this.#settled.write()
    this.#queue.mirrors?.flush()
    if (machine.nextDeadlineMs < this.#wakesAtMs) {
      this.#wakesAtMs = machine.nextDeadlineMs
      this.#dependencies.times.setDeadline(this.#queue.uid, this.#wakesAtMs)
    }
    if (hasMore) this.#dependencies.turn.queueDirty(this)
  }

  /** A message may have expired. */
  deadlineCame(): void {
    this.#wakesAtMs = Number.POSITIVE_INFINITY
    this.mark()
  }

  /** The application stops. What has not left the queue is seen to by whoever opens it next; the log belongs to others soon. */
  rest(): void {
    this.#traces?.close('node stopped')
    this.notes.rest()
    this.#letters?.close()
    this.#mover?.close()
  }

  /** Messages are let go. */
  close(end: PumpEnd): void {
    const { machine } = this
    const { messageLog, turn } = this.#dependencies
    // The queue may come back to this node: nothing of now may come back from the log then.
    if (end === 'moved') machine.held.tellAll((index) => this.#settled.add(index))
    if (end !== 'deleted') this.#settled.write()
    this.#end = end
    this.#traces?.close(end)
    this.notes.close()
    this.#mover?.close()
    this.contents.close()
    this.sliced.close()
    if (end === 'deleted') turn.inSlices(() => machine.clear(false, DROPPED_MAX))
    else machine.clear(true)
    if (end !== 'deleted') this.#letters?.close()
    if (end !== 'demoted') messageLog.releaseQueue(this.#queue.uid)
  }

  deliver(consumer: QueueConsumer<LocalRequest>, index: LogIndex, position: Position, redelivered: boolean): void {
    const { buffer, contentStart, contentEnd } = this.locate(index, position, redelivered)
    consumer.sink.deliver(index, redelivered, buffer, contentStart, contentEnd)
  }

  gone(index: LogIndex, position: Position, logged: boolean, ending: Ending): void {
    if (ending !== 'acknowledged') {
      const { type } = this.#queue.record.settings
      this.#dependencies.counts.ended(type, ending, this.machine.endings.isDeadLettering)
    }
    const watchEndings = this.#watchEndings
    if (watchEndings !== undefined && (this.#end ?? 'deleted') === 'deleted') {
      watchEndings(this.#queue, index, position, ending)
    }
    if (this.#end === undefined) {
      this.#queue.mirrors?.settled(index)
      if (logged) this.#settled.add(index)
    }
    if (this.#end !== 'demoted') this.#dependencies.messageLog.release(position)
  }

  /** Its contents cannot be read any more. False while somebody has it. */
  lose(index: LogIndex): boolean {
    if (this.#end !== undefined || !this.machine.lose(index)) return false
    this.mark()
    return true
  }

  /** The message that comes next has been seen: the leader before has handed it out. */
  nextIsRedelivered(): void {
    const index = this.machine.nextIndex
    this.machine.returns.recall(index, 0)
    this.#queue.note(returnsNote(index), '0')
  }

  returned(index: LogIndex, returns: number, restMs: number): void {
    if (this.#end !== undefined) return
    const untilMs = restMs === 0 ? 0 : this.#dependencies.clock.wallMs() + restMs
    const group = this.machine.groups?.keyOf(index) ?? 0
    this.#queue.note(returnsNote(index), returns === 0 ? '' : returnsText(returns, untilMs, group))
  }

  /** The message that `machine.get` took: as `locate`. */
  locateGot(saysNever: boolean): ReturnType<QueuePump['locate']> {
    const { gotIndex: index, gotPosition: position, gotRedelivered: redelivered } = this.machine
    this.#traces?.handedOut(index, position, redelivered, {})
    return this.locate(index, position, redelivered, saysNever)
  }

  /**
   * The message as it is handed out: one that has come back says how often, if that is counted; with `saysNever` also one that has not.
   * Valid until the next call.
   */
  locate(
    index: LogIndex,
    position: Position,
    redelivered: boolean,
    saysNever = false,
  ): Omit<LocatedMessage, 'recordStart'> {
    const { messageLog } = this.#dependencies
    messageLog.locate(position)
    const { located } = messageLog
    if (!redelivered) this.waits.ended(located)
    const returns = redelivered ? this.machine.returns.of(index) : 0
    this.deliversAsStored = returns === 0 && !saysNever
    if (this.deliversAsStored) return located
    const counted = new ByteWriter()
    writeWithDeliveryCount(located.buffer, located.contentStart, located.contentEnd, returns, counted)
    return { buffer: counted.buffer, contentStart: 0, contentEnd: counted.length }
  }

  /** For operators. */
  look(): MessageLook {
    return new MessageLook(this.machine, this.#dependencies.messageLog, this.#dependencies.clock)
  }

  /** For operators who carry messages elsewhere. */
  get mover(): MessageMover {
    this.#mover ??= new MessageMover(this, this.#dependencies.letters)
    return this.#mover
  }

  #writeLetters(): void {
    this.#letters ??= new LetterWriter(this, this.machine.endings, this.#dependencies.letters)
    this.#letters.write()
  }
}
