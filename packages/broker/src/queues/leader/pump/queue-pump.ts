/**
 * Decides when a local queue does its work. Input only schedules the queue's flush. At the end of the turn, or of a
 * later one on a busy node, `flush` delivers messages, publishes dead letters, and writes the settlements to the log
 * and the mirrors, in this order.
 *
 * Three things can hold deliveries back: bulk work (`SlicedWork`), a delivery watermark that is not yet safe
 * (`DeliveryNotes`), and paged-out content (`ContentFetcher`). `afterDeliveries` waits for all of them.
 */

import { type LogIndex, type Position, UNITS_PER_MS } from '@warren/kernel'
import type { QueueRecord } from '@warren/model'
import type { QueueConsumer, QueueMachine } from '@warren/queue'
import type { Content } from '../../../dead-letters/dead-letter.ts'
import { DeadLetterWriter } from '../../../dead-letters/dead-letter-writer.ts'
import type { PublishingDependencies } from '../../../publishing/internal-publisher.ts'
import type { LocalRequest } from '../../../queue-operations.ts'
import type { TurnMember } from '../../../turn.ts'
import { releaseInSlices } from '../../mirror/replica/recover-messages.ts'
import { DeadLetterNotes } from '../../records/notes/dead-letter-notes.ts'
import { NOTES } from '../../records/notes/note-kinds.ts'
import { ContentFetcher } from './content-fetcher.ts'
import { DeliveryNotes, type NotedDependencies } from './delivery-notes.ts'
import type { MachineHost, QueueEnd } from './machine-host.ts'
import { loadedPerSlice, orderOf, priorityIn } from './machine-settings.ts'
import type { PumpedQueue } from './pumped-queue.ts'
import type { QueueTimes } from './queue-times.ts'
import { PUMP_BUDGET, SlicedWork } from './sliced-work.ts'

/** A request that has to see the queue after its deliveries causes at most this much work at once. */
const IMMEDIATE_UNITS_MAX = 8 * UNITS_PER_MS

export interface PumpDependencies extends NotedDependencies {
  readonly times: QueueTimes
  readonly publishing: PublishingDependencies
}

export class QueuePump implements TurnMember {
  isFlushScheduled = false
  readonly notes: DeliveryNotes
  readonly contents: ContentFetcher
  readonly sliced: SlicedWork
  readonly #queue: PumpedQueue
  readonly #machine: QueueMachine<LocalRequest>
  readonly #host: MachineHost
  readonly #dependencies: PumpDependencies
  #deadLetters: DeadLetterWriter | undefined = undefined
  #deadLetterNotes: DeadLetterNotes | undefined = undefined
  /** The time at which `deadlineCame` will be called. */
  #wakesAtMs = Number.POSITIVE_INFINITY
  #isStopped = false
  /** The calls of `afterDeliveriesTo` that are repeated after the next `flush`. */
  #drains: Map<QueueConsumer<LocalRequest>, () => void> | undefined = undefined

  constructor(queue: PumpedQueue, host: MachineHost, dependencies: PumpDependencies) {
    this.#queue = queue
    this.#machine = host.machine
    this.#host = host
    this.#dependencies = dependencies
    this.contents = new ContentFetcher(host.machine, dependencies.messageLog, () => this.scheduleFlush())
    this.sliced = new SlicedWork(host.machine, dependencies.clock)
    this.notes = new DeliveryNotes(queue, this, dependencies)
  }

  /** Dead-lettered messages that wait in this queue because a target queue is full or unavailable. */
  get blockedDeadLetterCount(): number {
    return this.#deadLetters?.blockedCount ?? 0
  }

  /** The application stops. */
  get isStopped(): boolean {
    return this.#isStopped
  }

  /** Undefined until the queue has dead-lettered a message. */
  get deadLetters(): Pick<DeadLetterWriter, 'blockingQueues' | 'blockedMessages'> | undefined {
    return this.#deadLetters
  }

  /** True until all messages that were waiting for a dead-letter target under an earlier leader are restored. */
  get isRestoringDeadLetters(): boolean {
    return this.#deadLetterNotes?.isReplaying === true
  }

  /** The queue has no work that is due, under way or waiting for the disk. */
  get isAtRest(): boolean {
    const host = this.#host
    const hasWork =
      this.isFlushScheduled || this.sliced.isUnderWay || this.#machine.isOverfull || this.isRestoringDeadLetters
    const hasUnwritten = !host.settled.isEmpty || host.hasStaleNotes
    const hasWaiters = this.#drains !== undefined || this.contents.waitingCount > 0
    // A queue that woke would get a full bucket.
    const isRefilling = this.#machine.rate?.isFull(this.#dependencies.clock.nowMs()) === false
    return !hasWork && !hasUnwritten && !hasWaiters && !isRefilling && !this.#isStopped && this.notes.isAtRest
  }

  /** Hot. Schedules `flush` if the queue has something to do. */
  scheduleFlushIfBusy(): void {
    if (this.isFlushScheduled) return
    const machine = this.#machine
    const isPumpDue = machine.canPump || machine.isOverfull || machine.nextDeadlineMs < this.#wakesAtMs
    if (
      (isPumpDue && !this.#isBehind) ||
      this.notes.isDue ||
      !this.#host.settled.isEmpty ||
      this.#host.hasStaleNotes ||
      machine.endings.waitingCount > 0
    )
      this.scheduleFlush()
  }

  scheduleFlush(): void {
    if (!this.isFlushScheduled) this.#dependencies.turn.deliveriesDue(this, this.#queue.record.vhost)
  }

  /** Consumers have credit for messages that wait for the delivery watermark. */
  get #isBehind(): boolean {
    return this.#host.end === undefined && this.#machine.withheldCount > 0 && this.notes.isExtending
  }

  /**
   * Recalls the remaining requeues, loads the inherited messages that are still unloaded, and then restores those that
   * were waiting for a dead-letter target, a slice per turn. Deliveries and requests wait for that (RECALL-1).
   */
  loadInSlices(): void {
    if (this.#queue.notes.startingWith(NOTES.dead).length > 0) {
      this.#deadLetterNotes = new DeadLetterNotes(this.#queue)
      this.#deadLetterNotes.recall()
    }
    if (this.#isLoading || this.#replayDeadLetters()) this.#continueLoading()
  }

  get #isLoading(): boolean {
    const { returns, stored } = this.#machine
    return returns.unrecalled !== undefined || stored.unloaded !== undefined
  }

  #continueLoading(): void {
    const { returns, stored } = this.#machine
    this.blockForSlices((sliceMessages) => {
      returns.unrecalled?.recallSlice(sliceMessages)
      if (returns.unrecalled === undefined) stored.load(loadedPerSlice(this.#queue.record, sliceMessages))
      return this.#isLoading || this.#replayDeadLetters()
    })
  }

  /** Blocks the queue, and calls `slice` once per turn from the next turn on, until it returns false or the queue closes. */
  blockForSlices(slice: (sliceMessages: number) => boolean): void {
    const { turn } = this.#dependencies
    this.sliced.block()
    const step = (left: number): number | undefined => {
      if (this.#host.end !== undefined || this.#isStopped) return undefined
      if (slice(left)) return left
      this.sliced.unblock()
      this.scheduleFlush()
      return undefined
    }
    turn.deliveriesDue({ isFlushScheduled: false, flush: () => turn.inSlices(step) }, this.#queue.record.vhost)
  }

  /** Replays one slice. Returns true if more remain. */
  #replayDeadLetters(): boolean {
    if (this.#deadLetterNotes?.isReplaying !== true) return false
    this.#deadLetterNotes.replay(this.#machine, this.#dependencies.turn.sliceMessages)
    return this.#deadLetterNotes.isReplaying
  }

  /** Puts the messages in the order that the queue's settings now ask for, a slice per turn. */
  reorder(): void {
    const { messageLog, turn } = this.#dependencies
    this.deliverNow()
    if (this.#host.end !== undefined) return
    const hasHighPriorities = this.#queue.notes.get(NOTES.priorities) !== undefined
    const order = { ...orderOf(this.#queue.record, messageLog), hasHighPriorities }
    this.#machine.reorder(
      order,
      priorityIn(this.#queue.record, messageLog),
      loadedPerSlice(this.#queue.record, turn.sliceMessages),
    )
    if (this.#machine.stored.unloaded !== undefined) this.#continueLoading()
    this.notes.reordered()
    this.scheduleFlush()
  }

  /** Makes the deliveries that are possible now, without waiting for the end of the turn. */
  deliverNow(): void {
    const machine = this.#machine
    if (this.#host.end !== undefined || this.sliced.isUnderWay) return
    if (!machine.canPump && !machine.isOverfull && machine.nextDeadlineMs === Number.POSITIVE_INFINITY) return
    const nowMs = this.#dependencies.clock.nowMs()
    this.#host.beginSlice(IMMEDIATE_UNITS_MAX)
    do {
      if (!this.sliced.pumpAll(nowMs)) {
        this.scheduleFlush()
        return
      }
    } while (this.notes.pumped(nowMs))
    this.contents.pumped()
    this.scheduleFlushIfBusy()
  }

  /** Calls `act` once consumers have received what they can take, so that it sees the queue as they leave it. */
  afterDeliveries(act: () => void): void {
    if (this.sliced.isUnderWay) {
      this.sliced.whenDone(() => this.afterDeliveries(act))
      return
    }
    this.deliverNow()
    if (this.sliced.isUnderWay) {
      this.sliced.whenDone(() => {
        this.deliverNow() // The deliveries took several slices, and may have reached the watermark.
        this.#afterWatermark(act)
      })
    } else this.#afterWatermark(act)
  }

  #afterWatermark(act: () => void): void {
    if (this.#isBehind) this.notes.whenExtended(() => this.#afterContents(act))
    else this.#afterContents(act)
  }

  /** Like `afterDeliveries`, but also waits for the consumer's search of the queue. It replaces a call that waits. */
  afterDeliveriesTo(consumer: QueueConsumer<LocalRequest>, act: () => void): void {
    this.afterDeliveries(() => {
      if (this.#host.end !== undefined || this.#machine.selective?.isBlocked(consumer) !== true) act()
      else this.#awaitSearch(consumer, act)
    })
  }

  /** The queue has delivered what it could in this turn. */
  #continueSearches(): void {
    const drains = this.#drains
    this.#drains = undefined
    for (const [consumer, act] of drains ?? []) {
      if (this.#host.end === undefined && this.#machine.selective?.isBlocked(consumer) === true)
        this.#awaitSearch(consumer, act)
      else this.afterDeliveriesTo(consumer, act)
    }
    if (this.#machine.selective?.isUnfinished === true) this.scheduleFlush()
  }

  #awaitSearch(consumer: QueueConsumer<LocalRequest>, act: () => void): void {
    this.#drains ??= new Map()
    this.#drains.set(consumer, act)
  }

  #afterContents(act: () => void): void {
    const deliverAndAct = (): void => {
      this.deliverNow()
      act()
    }
    if (this.#host.end !== undefined || !this.contents.isBehind) this.sliced.whenDone(act)
    else this.contents.whenInMemory(() => this.sliced.whenDone(deliverAndAct))
  }

  flush(): void {
    const machine = this.#machine
    const { clock, turn } = this.#dependencies
    const nowMs = clock.nowMs()
    machine.selective?.renewBudget()
    this.#host.beginSlice(turn.scheduler.sliceUnits)
    if (this.sliced.hasMore) this.#stepSlicedWork()
    const isDelivering = this.#host.end === undefined && !this.sliced.isUnderWay
    const hasMore = this.sliced.hasMore || (isDelivering && machine.pump(PUMP_BUDGET, nowMs))
    if (isDelivering && !hasMore && this.notes.pumped(nowMs)) this.scheduleFlush()
    if (isDelivering) this.contents.pumped()
    if (isDelivering && machine.selective !== undefined) this.#continueSearches()
    if (machine.endings.waitingCount > 0 || this.blockedDeadLetterCount > 0) this.#writeDeadLetters()
    if (this.#host.end !== undefined) return
    this.writeSettlements()
    // A blocked queue expires nothing, so a past deadline would fire again at once. It is flushed when it is unblocked.
    // The same holds for withheld messages that consumers wait for (QUEUE-6).
    const isExpirySuspended = !isDelivering || (machine.withheldCount > 0 && machine.nextDeadlineMs <= nowMs)
    if (!isExpirySuspended && machine.nextDeadlineMs < this.#wakesAtMs) {
      this.#wakesAtMs = machine.nextDeadlineMs
      this.#dependencies.times.setDeadline(this.#queue.uid, this.#wakesAtMs)
    }
    if (isDelivering && machine.isInterrupted) turn.deliveriesInterrupted(this, this.#queue.record.vhost)
    else if (hasMore) this.scheduleFlush()
  }

  #stepSlicedWork(): void {
    const { scheduler } = this.#dependencies.turn
    this.sliced.step()
    if (this.sliced.hasMore) scheduler.charge(scheduler.sliceUnits)
  }

  /** Writes the settlements to the log and the mirrors. */
  writeSettlements(): void {
    this.#host.settled.write()
    this.#queue.mirrors?.flush()
    if (this.#host.hasStaleNotes) this.#host.deleteStaleNotes()
  }

  /** A message may have expired, or its retry delay may have ended. */
  deadlineCame(): void {
    this.#wakesAtMs = Number.POSITIVE_INFINITY
    this.scheduleFlush()
  }

  /** The application stops. Messages that are still in the queue are left to its next leader. */
  stop(): void {
    this.#isStopped = true
    this.#host.traces?.close('node stopped')
    this.notes.resetToExact()
    this.#deadLetters?.close()
  }

  /** Releases the messages, and answers everything that waits. */
  close(end: QueueEnd): void {
    const { messageLog, turn } = this.#dependencies
    this.#host.close(end)
    this.notes.close()
    this.contents.close()
    this.sliced.close()
    this.#continueSearches()
    if (end === 'deleted' && this.#deadLetterNotes?.isReplaying === true) {
      // The messages that have been restored are still dead-lettered, and the others are deleted with the queue.
      this.#deadLetterNotes = undefined
      this.#machine.endings.finishRestoring()
      this.scheduleFlush()
    }
    if (end === 'moved') releaseInSlices(this.#queue.uid, this.#host.takeAll(), messageLog, turn)
    if (end === 'deleted') turn.inSlices((left) => (this.#machine.clear(left) ? left : undefined))
    if (end !== 'deleted') this.#deadLetters?.close()
    if (end === 'deleted' || end === 'moved') messageLog.releaseQueue(this.#queue.uid)
  }

  /** For `DeadLetterWriter`. */
  get record(): QueueRecord {
    return this.#queue.record
  }

  get isDeleted(): boolean {
    return this.#host.end === 'deleted'
  }

  annotated(index: LogIndex, stored: Content): Content {
    return this.#host.annotated(index, stored)
  }

  countUnroutable(index: LogIndex): void {
    this.#host.countUnroutable(index)
  }

  revokeExpiry(index: LogIndex): void {
    if (this.#host.end !== undefined) return
    this.#machine.revokeExpiry(index)
    this.#host.countDeadLetters()
  }

  /** As `DeadLetterWriter.recallExpired`. */
  recallExpired(max: number): boolean {
    return this.#host.end !== undefined || (this.#openDeadLetters()?.recallExpired(max) ?? true)
  }

  #writeDeadLetters(): void {
    if (this.isDeleted) this.#loseDamagedDeadLetter()
    this.#openDeadLetters()?.write()
  }

  /** A deleted queue has no replicas to repair a message from, and a damaged one would block those behind it. */
  #loseDamagedDeadLetter(): void {
    const { endings } = this.#machine
    const first = endings.waitingAt(0)
    if (first === undefined || !endings.table.find(first)) return
    if (this.#dependencies.messageLog.damage.has(endings.table.takenPosition as Position))
      this.#machine.lose(first as LogIndex)
  }

  #openDeadLetters(): DeadLetterWriter | undefined {
    if (this.#isStopped) return undefined // A writer that is created now would never be closed.
    this.#deadLetterNotes ??= new DeadLetterNotes(this.#queue)
    if (this.#deadLetterNotes.isReplaying) return undefined
    this.#deadLetters ??= new DeadLetterWriter(
      this,
      this.#machine.endings,
      this.#deadLetterNotes,
      this.#dependencies.publishing,
    )
    this.#host.countDeadLetters()
    return this.#deadLetters
  }
}
