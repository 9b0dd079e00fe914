/**
 * Tells how far the deliveries of a queue have come, in a note that its log and its mirrors have: so only what somebody may have seen is
 * marked redelivered after a restart, and when another node leads.
 *
 * D1 What waits goes out for the first time when a note that counts it as seen is safe: synced here, and with the mirrors that are in step.
 * D2 Without a note everything counts as seen. There is none while nothing unseen waits: what comes then lies behind its end in log and
 *    lanes, so whoever has the message has that too, and it goes out at once.
 * D3 When nobody consumes, or deliveries have rested for a while, the note tells exactly what has gone out.
 * D4 While they go on it is ahead of them: by what consumers have room for, and by some milliseconds' worth once there are many. So much at
 *    most is marked although nobody has seen it, if the node dies just then.
 * D5 A full disk takes no notes, and can only be emptied: then nothing waits for it.
 *
 * Transient messages of a queue without mirrors, and exclusive queues, have no part in this: nobody finds them again. Nor have transient queues
 * with mirrors: there everything counts as seen.
 */
import type { Clock, LogIndex, Timers } from '@warren/kernel'
import type { QueueRecord } from '@warren/model'
import type { QueueMachine } from '@warren/queue'
import type { MessageLog } from '@warren/storage'
import type { ConfirmParts } from '../../../confirm-parts.ts'
import type { LocalRequest } from '../../../queue-operations.ts'
import type { Turn } from '../../../turn.ts'
import { DELIVERED_NOTE } from '../../notes/queue-notes.ts'
import type { PumpedQueue } from './pumped-queue.ts'

/** Deliveries that are further apart than this are each told exactly. */
const REST_MS = 10
/** Told ahead at most. */
const AHEAD_MAX = 8192
/** Told ahead at most of what has gone out without a rest: an eighth. So the first few are exact. */
const AHEAD_SHIFT = 3

export interface NotedDependencies {
  readonly messageLog: MessageLog
  readonly turn: Turn
  readonly clock: Clock
  readonly timers: Timers
  /** Tells `tracker` when the log has synced `sequence`. */
  awaitDurable(sequence: number, tracker: ConfirmParts, seqNo: number): void
}

interface NotedPump {
  readonly contents: { readonly waitingCount: number }
  mark(): void
}

interface Extension {
  readonly index: number
  readonly priority: number
}

export class DeliveryNotes implements ConfirmParts {
  readonly #queue: PumpedQueue
  readonly #machine: QueueMachine<LocalRequest>
  readonly #pump: NotedPump
  readonly #dependencies: NotedDependencies
  /** Without the epoch; undefined when there is no note. */
  #told: string | undefined = undefined
  /** On its way: what may go out then, `undefined` for everything. */
  #extension: Extension | undefined = undefined
  #attempt = 0
  #awaitsLog = false
  #awaitsMirrors = false
  #hasExtended = false
  #waiting: (() => void)[] = []
  #getsWaiting = 0
  #ahead = 0
  #handedOut = 0
  #handedOutAtMs = Number.NEGATIVE_INFINITY
  #extendedAtMs = Number.NEGATIVE_INFINITY
  /** How many had been handed out when deliveries began after a rest. */
  #streakStart = 0
  #isWatching = false
  /** A mirror may know less than this node; see `doubtMirrors`. */
  #isDoubtful = false
  #isClosed = false

  constructor(queue: PumpedQueue, pump: NotedPump, dependencies: NotedDependencies) {
    this.#queue = queue
    this.#machine = queue.machine
    this.#pump = pump
    this.#dependencies = dependencies
  }

  get isExtending(): boolean {
    return this.#awaitsLog || this.#awaitsMirrors
  }

  /** Those of a transient queue are not told: what waits there would wait for them, behind all that is on its way to them. */
  get #isForMirrors(): boolean {
    return this.#queue.mirrors !== undefined && this.#queue.record.durable
  }

  /** What may go out is still on its way from the disk. */
  get #isForGets(): boolean {
    return this.#pump.contents.waitingCount > 0
  }

  /** Hot. Something unseen waits, and there is no note; or there is one, and nothing waits. */
  get isDue(): boolean {
    const machine = this.#machine
    if (machine.reach.isLimited) return machine.readyCount === 0 && !this.isExtending
    return machine.mayLeaveUnseen(this.#isForMirrors)
  }

  /** What the queue holds has been adopted; `word`: how far deliveries had come, undefined when nobody can tell. */
  begin(word: string | undefined): void {
    const { reach } = this.#machine
    if (word === undefined || this.#machine.readyCount === 0) return
    reach.hold()
    this.#told = reach.exactText()
  }

  /** Somebody else has led the queue meanwhile, and may have given out anything. */
  doubtOwn(): void {
    const { reach, lastIndex } = this.#machine
    reach.coverAll(lastIndex)
    reach.free()
    this.#told = undefined
  }

  /** The queue is led in a new epoch. */
  renew(): void {
    this.#write(undefined)
  }

  /** Another node may take over that knows less than this one: it has to be told before anything goes out. */
  doubtMirrors(): void {
    this.#isDoubtful = this.#machine.readyCount > 0
    if (this.#isDoubtful) this.#machine.reach.holdAll()
  }

  /** All has gone out that may. True when more may go out now. */
  pumped(nowMs: number): boolean {
    const machine = this.#machine
    const { delivered, got } = machine.counts
    if (delivered + got !== this.#handedOut) {
      this.#handedOut = delivered + got
      this.#handedOutAtMs = nowMs
    }
    if (this.#hasExtended) this.#tellWaiting()
    if (this.isExtending) return false
    const { reach } = machine
    if (machine.withheldCount > 0) {
      this.#extend(machine.withheldCount, nowMs)
      return !this.isExtending
    }
    if (!machine.mayLeaveUnseen(this.#isForMirrors)) this.endNote()
    else if (this.#isForGets) this.#watch()
    else if (machine.consumerCount === 0) this.#tellExactly()
    else if (reach.isLimited && this.#ahead > 0 && reach.left(machine.firstPriority) < this.#ahead / 2) {
      this.#extend(0, nowMs) // Before anybody has to wait for it.
    } else if (!reach.isLimited || this.#told !== reach.exactText()) this.#watch()
    return false
  }

  /** `act` when what is on its way has been told, and what may go out then has. */
  whenExtended(act: () => void): void {
    this.#waiting.push(act)
  }

  /** `act` when the first message may go out: for a basic.get. */
  whenAllowed(act: () => void): void {
    this.#getsWaiting += 1
    this.#waiting.push(() => {
      this.#getsWaiting -= 1
      act()
    })
    if (!this.isExtending) this.#extend(0, this.#dependencies.clock.nowMs())
  }

  /** The node stops, or the queue is led here no more. */
  close(): void {
    this.#isClosed = true
    this.#awaitsLog = false
    this.#awaitsMirrors = false
    this.#tellWaiting()
  }

  /** What has gone out is told exactly, whatever is on its way: nothing more will go out before that is told anew. */
  rest(): void {
    if (this.#isClosed) return
    this.#attempt += 1
    this.#awaitsLog = false
    this.#awaitsMirrors = false
    if (this.#machine.mayLeaveUnseen(this.#isForMirrors)) this.#tellExactly()
  }

  /** The queue has another order, of which the note says nothing. Whoever waits for what was on its way looks again. */
  reordered(): void {
    this.#told = undefined
    if (!this.#machine.reach.isLimited && !this.isExtending) return
    this.rest()
    if (!this.#machine.mayLeaveUnseen(this.#isForMirrors)) this.endNote()
    this.#hasExtended = true
  }

  expect(): void {}

  /** Even numbers are of the log, odd ones of the mirrors. */
  partDone(part: number): void {
    if (part >> 1 !== this.#attempt || !this.isExtending) return
    if ((part & 1) === 0) this.#awaitsLog = false
    else this.#awaitsMirrors = false
    if (this.isExtending) return
    const { reach } = this.#machine
    if (this.#extension === undefined) reach.free()
    else reach.limitTo(this.#extension.index, this.#extension.priority)
    this.#isDoubtful = false
    this.#hasExtended = true
    this.#pump.mark()
  }

  /** The queue is led here no more. */
  partFailed(): void {}

  /** What may go out has: whoever waited for that has his turn. */
  #tellWaiting(): void {
    this.#hasExtended = false
    const waiting = this.#waiting
    this.#waiting = []
    for (const act of waiting) act()
  }

  #extend(wanted: number, nowMs: number): void {
    const machine = this.#machine
    this.#setAhead(nowMs)
    const count = wanted + this.#getsWaiting + this.#pump.contents.waitingCount + this.#ahead
    const isAll = machine.freshCount <= count
    const extension = { index: this.#indexAfter(count), priority: machine.firstPriority }
    this.#extension = isAll ? undefined : extension
    this.#told = isAll ? undefined : machine.reach.textWith(extension.index, extension.priority)
    this.#await()
  }

  /** D4 */
  #setAhead(nowMs: number): void {
    const sinceMs = nowMs - this.#extendedAtMs
    this.#extendedAtMs = nowMs
    if (nowMs - this.#handedOutAtMs > REST_MS) this.#streakStart = this.#handedOut
    const most = Math.min(AHEAD_MAX, (this.#handedOut - this.#streakStart) >> AHEAD_SHIFT)
    const pace = sinceMs < REST_MS ? 2 : sinceMs > REST_MS * 4 ? 0.5 : 1
    this.#ahead = Math.min(most, Math.max(1, Math.floor(this.#ahead * pace)))
  }

  /** D1 */
  #await(): void {
    const { messageLog, turn } = this.#dependencies
    const { mirrors, isDurable } = this.#queue
    this.#attempt += 1
    const part = this.#attempt * 2
    const index = mirrors === undefined ? undefined : this.#machine.skipIndex()
    this.#write(index)
    const sequence = messageLog.appendedSequence
    this.#awaitsLog = true
    this.#awaitsMirrors = mirrors !== undefined
    if (isDurable && !messageLog.lacksRoom && sequence > messageLog.durableSequence) {
      turn.logDirty()
      this.#dependencies.awaitDurable(sequence, this, part)
      this.#watch() // D5
    } else this.partDone(part)
    if (index !== undefined) mirrors?.known.await(index, this, part + 1)
  }

  /** D2. When something unseen waits, only for checks, which empty a queue in one go. */
  endNote(): void {
    if (!this.#machine.reach.isLimited) return
    this.#machine.reach.free()
    this.#isDoubtful = false
    this.#told = undefined
    this.#write(undefined)
  }

  /** D3 */
  #tellExactly(): void {
    const { reach } = this.#machine
    const text = reach.exactText()
    const isNews = !reach.isLimited || text !== this.#told
    if (!this.#isDoubtful) reach.hold()
    this.#told = text
    if (isNews) this.#write(undefined)
  }

  /** `index`: for its way to the mirrors to be awaited. */
  #write(index: LogIndex | undefined): void {
    const { epoch, record } = this.#queue
    const text = this.#told === undefined ? '' : `${epoch} ${this.#told}${orderWord(record)}`
    this.#queue.note(DELIVERED_NOTE, text, index)
  }

  #watch(): void {
    if (this.#isWatching) return
    this.#isWatching = true
    const before = this.#handedOut
    this.#dependencies.timers.after(REST_MS, () => {
      this.#isWatching = false
      if (!this.#isClosed) this.#look(this.#handedOut - before)
    })
  }

  /** `count` messages have gone out since the look before. */
  #look(count: number): void {
    const machine = this.#machine
    if (this.isExtending) {
      if (this.#awaitsLog && this.#dependencies.messageLog.lacksRoom)
        this.partDone(this.#attempt * 2) // D5
      else this.#watch()
      return
    }
    if (!machine.mayLeaveUnseen(this.#isForMirrors)) return
    if (count === 0 && this.#isForGets) {
      this.#watch()
      return
    }
    if (count === 0) {
      this.#tellExactly()
      return
    }
    if (!machine.reach.isLimited && machine.freshCount > count * 8) this.#limitTo(Math.min(AHEAD_MAX, count * 2))
    this.#watch()
  }

  /** Most of what waits will not go out for long: it is not to count as seen. */
  #limitTo(ahead: number): void {
    const machine = this.#machine
    const { firstPriority } = machine
    const index = this.#indexAfter(ahead)
    this.#ahead = ahead
    this.#told = machine.reach.textWith(index, firstPriority)
    machine.reach.limitTo(index, firstPriority)
    this.#write(undefined)
  }

  /** With `count` more unseen ones up to it, of the priority that is next. Those that came back, and go out before them, are none. */
  #indexAfter(count: number): LogIndex {
    const { reach, firstIndex, firstPriority } = this.#machine
    return (Math.max(firstIndex - 1, reach.reached(firstPriority)) + count) as LogIndex
  }
}

/** Names the delivery order that a note refers to, because progress in one order says nothing about another. */
function orderWord({ former }: QueueRecord): string {
  const { reorderedAt = 0 } = former ?? {}
  return reorderedAt === 0 ? '' : ` @${reorderedAt}`
}

/** `text` of the note, if it is about the order that the queue has now. */
export function ofThisOrder(text: string | undefined, record: QueueRecord): string | undefined {
  return text?.endsWith(orderWord(record)) === true ? text : undefined
}
