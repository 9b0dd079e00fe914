/**
 * Maintains a queue's delivery watermark (decision 0023): a note in the log and on the mirrors that says how far
 * deliveries may have come. After a restart or a leader change, only the messages that it covers are marked as
 * redelivered.
 *
 * DELIVERY-1 A queued message is first delivered only after a watermark that covers it is safe: synced locally, and
 * stored by all in-sync mirrors.
 * DELIVERY-2 Without a watermark, every message counts as delivered. There is none while no undelivered message waits.
 * A message that arrives then follows the deletion of the watermark in the log and on the lanes. So every replica that
 * has the message knows of the deletion, and the message is delivered at once.
 * DELIVERY-3 The watermark is exact while the queue has no consumers, or deliveries have paused. It then stays below
 * the messages that selectors have skipped, and the notes of return-notes.ts mark the delivered messages above it.
 * DELIVERY-4 During deliveries the watermark runs ahead by the consumers' credit and, at high rates, by a few
 * milliseconds' worth of messages, or more if extensions are slow. A crash marks at most that many messages as
 * redelivered that never were.
 * DELIVERY-5 A full disk cannot store the watermark, and only consuming frees it. So deliveries wait only for the log's
 * lag marker. A start that finds the marker drops every watermark.
 * DELIVERY-6 A mirrored queue with message groups delivers a message only once the sync set has it. Otherwise the next
 * leader could not know which group a consumer holds. A safe watermark proves this for all messages that precede it.
 * DELIVERY-7 The same holds for any mirrored queue while a restore writes a batch to it (`restore-notes.ts`,
 * RESTORE-4), or while a message with a deduplication id is on its way to the mirrors (FORWARD-7).
 * DELIVERY-8 The messages of a commit are delivered only once they are safe, because a crash would undo or repeat the
 * commit.
 *
 * Exclusive queues, and transient messages in queues without mirrors, need no watermark, because they are never
 * recovered. Transient mirrored queues have none either: after a leader change all their messages count as delivered.
 */

import type { Clock, LogIndex, Timer, Timers } from '@warren/kernel'
import type { QueueRecord } from '@warren/model'
import type { QueueMachine } from '@warren/queue'
import type { MessageLog } from '@warren/storage'
import { type ConfirmParts, RepeatedPublish } from '../../../confirm-parts.ts'
import type { LocalRequest } from '../../../queue-operations.ts'
import type { Turn } from '../../../turn.ts'
import { NOTES } from '../../records/notes/note-kinds.ts'
import type { PumpedQueue } from './pumped-queue.ts'

/** After a pause of this length in deliveries, the watermark is made exact. */
const PAUSE_MS_MIN = 10
/**
 * With a slower disk or link, a pause is as long as this many extensions of the watermark. A consumer that waits for
 * extensions, or for its own commits, would otherwise seem to pause, and would need an extension for every message.
 */
const PAUSE_EXTENSIONS = 8
/** After an extension that has waited for a stalled disk or mirror, the watermark still becomes exact soon. */
const PAUSE_MS_MAX = 100
/** The most messages by which the watermark runs ahead of the consumers' credit. */
const AHEAD_MAX = 8192
/** It also runs ahead by at most an eighth of the deliveries since the last pause, so the first few are exact. */
const AHEAD_SHIFT = 3

export interface NotedDependencies {
  readonly messageLog: MessageLog
  readonly turn: Turn
  readonly clock: Clock
  readonly timers: Timers
  /** Reports to `tracker` once the log has synced `sequence`. */
  awaitDurable(sequence: number, tracker: ConfirmParts, seqNo: number): void
}

interface NotedPump {
  readonly contents: { readonly waitingCount: number }
  scheduleFlush(): void
  writeSettlements(): void
}

/** A watermark that is written and not safe yet (DELIVERY-1). */
interface Extension {
  awaits: 'logAndMirrors' | 'log' | 'mirrors'
  /** The index that orders the watermark among the messages that are sent to the mirrors. */
  index: number
  /** The delivery limit that applies once the watermark is safe. Undefined for no limit. */
  readonly limit: { readonly index: number; readonly priority: number } | undefined
}

/** Keeps messages from being delivered. Release it once, whatever the outcome of their commit or restore. */
export interface DeliveryHold {
  release(): void
}

/** Measures the rate of deliveries, from which follows how far the watermark runs ahead (DELIVERY-4). */
class DeliveryPace {
  /** The messages by which the watermark runs ahead of the consumers' credit. */
  ahead = 0
  /** The queue's deliveries and gets, as of its last pump. */
  count = 0
  /** The time without a delivery that counts as a pause. */
  pauseMs = PAUSE_MS_MIN
  #countedAtMs = Number.NEGATIVE_INFINITY
  #extendedAtMs = Number.NEGATIVE_INFINITY
  /** The count at the end of the last pause. */
  #streakStart = 0

  pumped(count: number, nowMs: number): void {
    if (count === this.count) return
    this.count = count
    this.#countedAtMs = nowMs
  }

  /** Sets `ahead` for a new extension: frequent extensions double it, and rare ones halve it. */
  extending(nowMs: number): void {
    const sinceMs = nowMs - this.#extendedAtMs
    this.#extendedAtMs = nowMs
    if (nowMs - this.#countedAtMs > this.pauseMs) this.#streakStart = this.count
    const most = Math.min(AHEAD_MAX, (this.count - this.#streakStart) >> AHEAD_SHIFT)
    const factor = sinceMs < this.pauseMs ? 2 : sinceMs > this.pauseMs * 4 ? 0.5 : 1
    this.ahead = Math.min(most, Math.max(1, Math.floor(this.ahead * factor)))
  }

  /** The latest extension has become safe. */
  extended(nowMs: number): void {
    const tookMs = nowMs - this.#extendedAtMs
    this.pauseMs = Math.min(PAUSE_MS_MAX, Math.max(PAUSE_MS_MIN, PAUSE_EXTENSIONS * tookMs))
  }
}

export class DeliveryNotes implements ConfirmParts {
  readonly #queue: PumpedQueue
  readonly #machine: QueueMachine<LocalRequest>
  readonly #pump: NotedPump
  readonly #dependencies: NotedDependencies
  /** The text of the watermark, without its epoch. Undefined if there is no watermark. */
  #watermarkText: string | undefined = undefined
  /** Undefined while the watermark is safe. */
  #extension: Extension | undefined = undefined
  /** Numbers the extensions, so that the answer for an abandoned one is ignored. */
  #attempt = 0
  /** `mayBeOlder` lasts from a leader change until a watermark of this leader is safe. */
  #mirrorsWatermark: 'current' | 'mayBeOlder' = 'current'
  /** The callers that wait for an extension. */
  #waiting: (() => void)[] = []
  /** The `basic.get` requests among them. */
  #getsWaiting = 0
  /** An extension has ended, so the next pump calls them. */
  #areWaitersDue = false
  readonly #pace = new DeliveryPace()
  /** The next `#check`, if one is scheduled. */
  #checkTimer: Timer | undefined = undefined
  /** The restored batches and the messages with ids that the mirrors may lack (DELIVERY-7). */
  #mirrorHolds = 0
  /** The commits whose messages are not safe yet (DELIVERY-8). */
  #commits = 0
  #isClosed = false

  constructor(queue: PumpedQueue, pump: NotedPump, dependencies: NotedDependencies) {
    this.#queue = queue
    this.#machine = queue.machine
    this.#pump = pump
    this.#dependencies = dependencies
  }

  get isExtending(): boolean {
    return this.#extension !== undefined
  }

  /** No watermark, commit, restore or caller is pending. */
  get isAtRest(): boolean {
    return !this.isExtending && this.#waiting.length + this.#commits + this.#mirrorHolds === 0
  }

  /** False for a transient queue, whose deliveries would otherwise wait behind all traffic to the mirrors. */
  get #isForMirrors(): boolean {
    // During a switchover the standby needs the watermark too.
    if (this.#queue.record.standby !== undefined && this.#queue.standby.copiesAll) return true
    return this.#queue.mirrors !== undefined && this.#queue.record.durable
  }

  /** Whether a request waits for a paged-out message that the watermark already covers. */
  get #isForGets(): boolean {
    return this.#pump.contents.waitingCount > 0
  }

  /** Hot. Whether undelivered messages wait without a watermark, or a watermark exists although no message waits. */
  get isDue(): boolean {
    const machine = this.#machine
    if (machine.reach.isLimited) return machine.readyCount === 0 && !this.isExtending
    return machine.mayLeaveUndelivered(this.#isForMirrors)
  }

  /**
   * Called after the queue has loaded its messages. `watermark` is the inherited watermark, or undefined if it is unknown.
   */
  begin(watermark: string | undefined): void {
    const { reach } = this.#machine
    if (watermark === undefined || this.#machine.readyCount === 0) return
    reach.hold()
    this.#watermarkText = reach.exactText()
  }

  /** Writes the watermark again for a new epoch. */
  writeForNewEpoch(): void {
    this.#write(undefined)
  }

  /** A mirror may have an older watermark, so a new one must be safe before any first delivery. */
  holdUntilMirrorsHaveWatermark(): void {
    if (this.#machine.readyCount === 0) return
    this.#mirrorsWatermark = 'mayBeOlder'
    this.#machine.reach.holdAll()
  }

  /** DELIVERY-6. The queue's settings or mirrors may have changed. */
  update(): void {
    const { reach } = this.#machine
    const { mirrors, settings } = this.#queue.record
    const awaitsMirrors = mirrors.length > 0 && (settings.groupKey !== undefined || this.#mirrorHolds > 0)
    if (!awaitsMirrors && this.#commits === 0) reach.ceiling = Number.POSITIVE_INFINITY
    else if (reach.ceiling === Number.POSITIVE_INFINITY) reach.ceiling = 0
  }

  /** DELIVERY-7. Withholds the messages that are enqueued from now on. */
  withholdUntilMirrored(): DeliveryHold {
    this.#beginMirrorHold()
    return { release: () => this.#endMirrorHold() }
  }

  #beginMirrorHold(): void {
    const { reach, lastIndex } = this.#machine
    this.#mirrorHolds += 1
    if (this.#queue.record.mirrors.length > 0) reach.ceiling = Math.min(reach.ceiling, lastIndex)
  }

  #endMirrorHold(): void {
    this.#mirrorHolds -= 1
    if (this.#isClosed) return
    this.update()
    this.#pump.scheduleFlush()
  }

  /** DELIVERY-8. The messages from `index` on wait for the release, or for a watermark that is written after this call. */
  withholdFrom(index: number): DeliveryHold {
    const { reach } = this.#machine
    this.#commits += 1
    reach.ceiling = Math.min(reach.ceiling, index - 1)
    if (this.#extension !== undefined) this.#extension.index = Math.min(this.#extension.index, index - 1)
    return { release: () => this.#endCommit() }
  }

  /**
   * DELIVERY-8. The messages up to `index` are safe, and so are their commits. Overlapping commits would otherwise withhold
   * them until a watermark is safe, which a full disk prevents.
   */
  safeUpTo(index: number): void {
    const { reach } = this.#machine
    if (this.#commits > 0 && reach.ceiling < index) reach.ceiling = index
  }

  #endCommit(): void {
    this.#commits -= 1
    if (this.#isClosed) return
    this.update()
    if (this.#machine.canPump) this.#pump.scheduleFlush()
  }

  /** Called after the queue has delivered what it may. Returns true if more may be delivered now. */
  pumped(nowMs: number): boolean {
    const machine = this.#machine
    const { delivered, got } = machine.counts
    this.#pace.pumped(delivered + got, nowMs)
    if (this.#areWaitersDue) this.#callWaiters()
    if (this.isExtending) return false
    const { reach } = machine
    if (machine.withheldCount > 0) {
      this.#extend(machine.withheldCount, nowMs)
      return !this.isExtending
    }
    if (!machine.mayLeaveUndelivered(this.#isForMirrors)) this.deleteWatermark()
    else if (this.#isForGets) this.#watch()
    else if (machine.consumerCount === 0) this.#makeExact()
    else if (reach.isLimited && this.#pace.ahead > 0 && reach.left(machine.firstPriority) < this.#pace.ahead / 2) {
      this.#extend(0, nowMs) // Before a consumer has to wait for it.
    } else if (!reach.isLimited || reach.hasGaps || this.#watermarkText !== reach.exactText()) this.#watch()
    return false
  }

  /** Calls `act` once the pending watermark is safe, and the messages that it covers have been delivered. */
  whenExtended(act: () => void): void {
    this.#waiting.push(act)
  }

  /** Calls `act` once the first message may be delivered to a `basic.get`. */
  whenAllowed(act: () => void): void {
    this.#getsWaiting += 1
    this.#waiting.push(() => {
      this.#getsWaiting -= 1
      act()
    })
    if (!this.isExtending) this.#extend(0, this.#dependencies.clock.nowMs())
  }

  /** This node no longer leads the queue. */
  close(): void {
    this.#isClosed = true
    this.#extension = undefined
    this.#callWaiters()
  }

  /** Abandons a pending extension and makes the watermark exact. Further first deliveries need a new watermark. */
  resetToExact(): void {
    if (this.#isClosed) return
    this.#attempt += 1
    this.#extension = undefined
    if (this.#machine.mayLeaveUndelivered(this.#isForMirrors)) this.#makeExact()
  }

  /** The queue is about to fall asleep, so the watermark becomes exact, or is deleted if no message needs it. */
  settleWatermark(): void {
    if (this.#machine.mayLeaveUndelivered(this.#isForMirrors)) this.#makeExact()
    else this.deleteWatermark()
  }

  /** The delivery order has changed, so the watermark no longer applies. Waiters for a pending extension try again. */
  reordered(): void {
    this.#watermarkText = undefined
    if (!this.#machine.reach.isLimited && !this.isExtending) return
    this.resetToExact()
    if (!this.#machine.mayLeaveUndelivered(this.#isForMirrors)) this.deleteWatermark()
    this.#areWaitersDue = true
  }

  expect(): void {}

  /** `part` is twice the attempt for the log, and one more for the mirrors. */
  partDone(part: number): void {
    const extension = this.#extension
    if (Math.floor(part / 2) !== this.#attempt || extension === undefined) return
    const isLog = (part & 1) === 0
    if (extension.awaits === 'logAndMirrors') extension.awaits = isLog ? 'mirrors' : 'log'
    if (extension.awaits !== (isLog ? 'log' : 'mirrors')) return
    this.#extension = undefined
    this.#pace.extended(this.#dependencies.clock.nowMs())
    const { reach } = this.#machine
    const { limit, index } = extension
    if (limit === undefined) reach.free()
    else reach.limitTo(limit.index, limit.priority)
    if (reach.ceiling < index) reach.ceiling = index
    this.#mirrorsWatermark = 'current'
    this.#areWaitersDue = true
    this.#dependencies.turn.scheduler.beginStep() // One sync completes the watermarks of many queues.
    this.#pump.scheduleFlush()
  }

  /** A part fails only when the queue closes, and `close` answers the waiters. */
  partFailed(): void {}

  /** Calls the waiters, after the deliveries that the new watermark allows. */
  #callWaiters(): void {
    this.#areWaitersDue = false
    const waiting = this.#waiting
    this.#waiting = []
    for (const act of waiting) act()
  }

  #extend(wanted: number, nowMs: number): void {
    const machine = this.#machine
    this.#pace.extending(nowMs)
    const count = wanted + this.#getsWaiting + this.#pump.contents.waitingCount + this.#pace.ahead
    const isAll = machine.freshCount <= count
    const limit = { index: this.#indexAfter(count), priority: machine.firstPriority }
    this.#watermarkText = isAll ? undefined : machine.reach.textWith(limit.index, limit.priority)
    this.#await(isAll ? undefined : limit)
  }

  /** Holds back first deliveries until the watermark that covers them is safe. */
  #await(limit: Extension['limit']): void {
    const { messageLog, turn } = this.#dependencies
    const { mirrors, isDurable } = this.#queue
    this.#attempt += 1
    const part = this.#attempt * 2
    const index = mirrors === undefined ? undefined : this.#machine.skipIndex()
    this.#write(index)
    const sequence = messageLog.appendedSequence
    const awaits = mirrors === undefined ? 'log' : 'logAndMirrors'
    this.#extension = { awaits, index: index ?? this.#machine.lastIndex, limit }
    if (sequence > messageLog.durableSequence && (this.#commits > 0 || (isDurable && !this.#maySkipLog()))) {
      turn.logDirty()
      this.#dependencies.awaitDurable(sequence, this, part)
      this.#watch() // A disk that fills meanwhile must not block the deliveries that would free it.
    } else this.partDone(part)
    if (index === undefined) return
    // A crash could undo or repeat a commit until it is safe.
    if (this.#commits === 0) mirrors?.known.await(index, this, part + 1)
    else mirrors?.await(index, new RepeatedPublish(this), part + 1)
  }

  /** A full disk cannot store the watermark, so deliveries then wait only for the log's lag marker. */
  #maySkipLog(): boolean {
    const { messageLog } = this.#dependencies
    return messageLog.isDiskFull && messageLog.lag.mark(messageLog.appendedSequence)
  }

  /**
   * Deletes the watermark (DELIVERY-2). Only checks that drain a queue at once call this while undelivered messages
   * wait.
   */
  deleteWatermark(): void {
    if (!this.#machine.reach.isLimited) return
    this.#machine.reach.free()
    this.#mirrorsWatermark = 'current'
    this.#watermarkText = undefined
    this.#write(undefined)
  }

  /** Lowers the watermark to the messages that were really delivered. */
  #makeExact(): void {
    const { reach } = this.#machine
    // A settled message has no note, so its settlement must precede a watermark that no longer covers it.
    if (this.#machine.uncoverSkipped()) this.#pump.writeSettlements()
    const text = reach.exactText()
    const isNews = !reach.isLimited || text !== this.#watermarkText
    if (this.#mirrorsWatermark === 'current') reach.hold()
    this.#watermarkText = text
    if (isNews) this.#write(undefined)
  }

  /** With an `index`, the caller can wait until the mirrors have the watermark. */
  #write(index: LogIndex | undefined): void {
    const text = this.#watermarkText === undefined ? '' : watermarkNote(this.#queue.record, this.#watermarkText)
    this.#queue.note(NOTES.delivered, text, index)
  }

  #watch(): void {
    if (this.#checkTimer !== undefined) return
    const before = this.#pace.count
    this.#checkTimer = this.#dependencies.timers.after(this.#pace.pauseMs, () => {
      this.#checkTimer = undefined
      if (!this.#isClosed) this.#check(this.#pace.count - before)
    })
  }

  /** `count` is the number of deliveries since the previous check. */
  #check(count: number): void {
    const machine = this.#machine
    const extension = this.#extension
    if (extension !== undefined) {
      if (extension.awaits !== 'mirrors' && this.#maySkipLog()) {
        if (this.#commits > 0) extension.index = 0 // DELIVERY-8: only the earlier messages go ahead.
        this.partDone(this.#attempt * 2)
      } else this.#watch()
      return
    }
    if (!machine.mayLeaveUndelivered(this.#isForMirrors)) return
    if (count === 0 && this.#isForGets) {
      this.#watch()
      return
    }
    if (count === 0) {
      this.#makeExact()
      return
    }
    if (!machine.reach.isLimited && machine.freshCount > count * 8) this.#limitTo(Math.min(AHEAD_MAX, count * 2))
    this.#watch()
  }

  /** Sets a watermark, because most of the backlog will not be delivered soon and must not count as delivered. */
  #limitTo(ahead: number): void {
    const machine = this.#machine
    const { firstPriority } = machine
    const index = this.#indexAfter(ahead)
    this.#pace.ahead = ahead
    this.#watermarkText = machine.reach.textWith(index, firstPriority)
    machine.reach.limitTo(index, firstPriority)
    this.#write(undefined)
  }

  /**
   * The index that covers `count` more undelivered messages of the next priority. Requeued messages are not counted.
   */
  #indexAfter(count: number): LogIndex {
    const { reach, firstIndex, firstPriority } = this.#machine
    return (Math.max(firstIndex - 1, reach.reached(firstPriority)) + count) as LogIndex
  }
}

/** The text of the note for these watermarks of `DeliveryReach`. */
export function watermarkNote(record: QueueRecord, watermarks: string): string {
  return `${record.epoch} ${watermarks}${orderSuffix(record)}`
}

/** Names the delivery order that a note refers to, because progress in one order says nothing about another. */
function orderSuffix({ former }: QueueRecord): string {
  const { reorderedAt = 0 } = former ?? {}
  return reorderedAt === 0 ? '' : ` @${reorderedAt}`
}

/** Returns the watermark's `text` if it refers to the queue's current delivery order. */
export function ofThisOrder(text: string | undefined, record: QueueRecord): string | undefined {
  return text?.endsWith(orderSuffix(record)) === true ? text : undefined
}
