/**
 * Writes the records of this node's queues to one standby member (decision 0069). They are those of a mirror's replication
 * session, but the standby answers only the start of a session and the marks. So a queue whose replica is up to date
 * needs no state here, and its session lasts while it falls asleep and wakes.
 *
 * QUEUEFEED-1 Nothing waits for the standby. A record that the lane cannot take is not sent, and its queue is behind.
 * QUEUEFEED-2 A queue that is not behind has had all its persistent messages, notes and settlements written to the lane
 * before each mark. During a switchover this includes the transient messages.
 * QUEUEFEED-3 A queue is behind until a new session has written its last missing message. Falling behind is a gap.
 * QUEUEFEED-4 Missing messages are paced for the whole node, by a rate and by a window that leaves half of the lane to new
 * messages.
 * QUEUEFEED-5 The memory for a standby that is frozen or away is one entry for each queue, and `waitingBytesMax`. The
 * largest new message and the records of catch-ups do not count towards it, because either can exceed it alone.
 * QUEUEFEED-6 During a switchover the standby also receives the delivery watermarks, which then cover transient messages.
 * QUEUEFEED-7 When all queues fall behind, they are listed in slices. Until the list is complete, every queue is behind.
 */
import { copyUnits, type LogIndex, type NodeId, present, type QueueUid, type Timers, WORK } from '@warren/kernel'
import type { QueueRecord } from '@warren/model'
import { type IndexRuns, SettleRanges } from '@warren/queue'
import type { Mark } from '../../standby/standby-source.ts'
import type { StandbySyncRate } from '../../standby/sync-rate.ts'
import type { Turn, TurnMember } from '../../turn.ts'
import type { MirrorLane } from '../mirror/mirrored-queue.ts'
import type { Note } from '../records/notes/note-kinds.ts'
import {
  KIND_MIRROR_SETTLE,
  writeMirrorMessage,
  writeMirrorNote,
  writeMirrorRuns,
} from '../records/wire/mirror-codec.ts'
import { type MarkAnswer, NO_ROUND, writeMark } from '../records/wire/standby-codec.ts'
import { CatchUp, type CatchUpHost, type CopiedQueue } from './catch-up.ts'

/** Half of a lane's window (QUEUEFEED-4). It allows 40 MB/s if a round trip and the standby's sync take 100 ms. */
const WINDOW_BYTES = 4_194_304
/** Each takes a few hundred bytes. With 100 ms of round trip, 20,000 queues are compared in a second. */
const CATCH_UPS_MAX = 2048
/** Settlements are collected until the next mark, or until writing them would take more than a slice. */
const SETTLED_MAX = 4096
/** A standby that owes this many answers is frozen, or so far behind that another mark would say nothing new. */
const UNANSWERED_ROUNDS_MAX = 16
/** Listing a queue as behind takes about as long as releasing this many messages. */
const LISTING_COST = 4
/** The session of a newly declared queue, which expects no answer. */
const NO_SESSION = 0

export interface StandbyLane extends MirrorLane {
  readonly waitingBytes: number
}

export interface FeedHost extends CatchUpHost {
  readonly turn: Turn
  readonly timers: Timers
  readonly syncRate: StandbySyncRate
  /** While more bytes wait for a congested lane, queues fall behind. */
  readonly waitingBytesMax: number
  countGap(): void
}

/** The queues that this node leads, and whose standby replicas are on the feed's member. */
export interface FedQueues {
  /** The uids of all queues of the cluster, including those that are declared during the iteration. */
  candidates(): Iterator<QueueUid, undefined>
  has(uid: QueueUid): boolean
  find(uid: QueueUid): CopiedQueue | undefined
}

interface UnansweredMark {
  readonly id: number
  readonly isOfRound: boolean
  /** The feed's counters when the mark was written. */
  readonly liveBytes: number
  readonly bulkBytes: number
  readonly done: ((isComplete: boolean) => void) | undefined
}

export class MemberFeed implements TurnMember {
  isFlushScheduled = false
  readonly #host: FeedHost
  readonly #member: NodeId
  readonly #queues: FedQueues
  /** Undefined while the lane is closed. */
  #lane: StandbyLane | undefined = undefined
  /** The queues that are behind and have no session, each with an estimate of the bytes that its replica lacks. */
  readonly #waiting = new Map<QueueUid, number>()
  #waitingBytes = 0
  /** The queues that have yet to be added to `#waiting`. Undefined once the list is complete (QUEUEFEED-7). */
  #unlisted: Iterator<QueueUid, undefined> | undefined = undefined
  readonly #catchUps = new Map<QueueUid, CatchUp>()
  /** The catch-ups that have notes to send, and those that have messages to send. */
  readonly #opening = new Set<CatchUp>()
  readonly #filling = new Set<CatchUp>()
  readonly #settled = new Map<QueueUid, { readonly record: QueueRecord; readonly ranges: SettleRanges }>()
  #settledCount = 0
  #unanswered: UnansweredMark[] = []
  #lastNumber = 0
  /** The bytes written for new messages and for catch-ups, and how many of them the standby has synced. */
  #liveBytes = 0
  #bulkBytes = 0
  #synced = { liveBytes: 0, bulkBytes: 0 }
  /** The size of the largest new message since nothing waited for the lane (QUEUEFEED-5). */
  #largestBytes = 0
  #lastAnswer: Omit<MarkAnswer, 'id'> = { lackingCount: 0, acceptsMessages: true }
  #isResumeScheduled = false
  #isFetching = false

  constructor(host: FeedHost, member: NodeId, queues: FedQueues) {
    this.#host = host
    this.#member = member
    this.#queues = queues
  }

  get behindCount(): number {
    return Math.max(this.#waiting.size + this.#catchUps.size, this.#lastAnswer.lackingCount)
  }

  /** An estimate of the bytes that the standby lacks. O(catch-ups). */
  get pendingBytes(): number {
    let unsentBytes = this.#waitingBytes
    for (const { pendingBytes } of this.#catchUps.values()) unsentBytes += pendingBytes

    const unsyncedBytes = this.#liveBytes - this.#synced.liveBytes + this.#bulkBytes - this.#synced.bulkBytes
    return Math.min(unsentBytes, this.#host.messageLog.liveBytes) + unsyncedBytes // Consumed messages are not sent.
  }

  /** Hot. Sends a newly enqueued message, whose record is the range `start` to `end` of `source`. */
  message(record: QueueRecord, index: LogIndex, source: Buffer, start: number, end: number): void {
    const lane = this.#laneFor(record.uid, end - start)
    if (lane === undefined) return

    writeMirrorMessage(lane.writer, record, index, 0, source, start, end)
    lane.scheduleFlushLater()
    this.#liveBytes += end - start
    this.#largestBytes = Math.max(this.#largestBytes, end - start)
    this.#host.scheduler.charge(WORK.record + copyUnits(end - start))
  }

  note(record: QueueRecord, note: Note): void {
    this.#catchUps.get(record.uid)?.noteChanged(note)
    const lane = this.#laneFor(record.uid, 0)
    if (lane === undefined) return

    writeMirrorNote(lane.writer, record, note, 0 as LogIndex)
    lane.scheduleFlushLater()
  }

  /** Hot. The message has left the queue. The standby defers settlements anyway, so they are sent in large batches. */
  settled(record: QueueRecord, index: LogIndex): void {
    let settled = this.#settled.get(record.uid)
    if (settled === undefined) {
      settled = { record, ranges: new SettleRanges() }
      this.#settled.set(record.uid, settled)
    }

    settled.ranges.add(index)
    this.#settledCount += 1
    if (this.#settledCount >= SETTLED_MAX) this.#writeSettled()
  }

  /** A new queue is empty, so its session needs no comparison, and it is not behind. */
  declared(record: QueueRecord): void {
    const lane = this.#laneFor(record.uid, 0)
    if (lane === undefined) return

    new CatchUp({ record, handle: undefined }, NO_SESSION, 0, this.#host).open(lane)
    lane.scheduleFlushLater()
  }

  /** QUEUEFEED-3. The queue needs a new session. `lackedBytes` is added to the estimate of what its replica lacks. */
  fallBehind(uid: QueueUid, lackedBytes = 0): void {
    const bytes = lackedBytes + this.forget(uid)
    this.#waiting.set(uid, bytes)
    this.#waitingBytes += bytes
    this.#host.countGap()
    this.#continueSoon()
  }

  /** QUEUEFEED-7. Replaces a listing that has not ended. */
  fallBehindWithAll(): void {
    const unlisted = this.#queues.candidates()
    this.#unlisted = unlisted
    this.#host.countGap()
    this.#host.turn.inSlices(() => (this.#unlisted === unlisted ? this.#listNext(unlisted) : undefined))
  }

  /** Stops bringing the queue up to date. Returns the estimate of the bytes that its replica lacks. */
  forget(uid: QueueUid): number {
    const waitingBytes = this.#waiting.get(uid) ?? 0
    this.#waiting.delete(uid)
    this.#waitingBytes -= waitingBytes

    const catchUp = this.#catchUps.get(uid)
    if (catchUp === undefined) return waitingBytes
    this.#catchUps.delete(uid)
    this.#opening.delete(catchUp)
    this.#filling.delete(catchUp)
    return catchUp.pendingBytes
  }

  opened(lane: StandbyLane): void {
    this.#lane = lane
    this.#continueSoon()
  }

  /** The records in transit are lost, and the standby may have restarted. */
  closed(): void {
    const unanswered = this.#unanswered
    this.stop()
    this.#synced = { liveBytes: this.#liveBytes, bulkBytes: this.#bulkBytes }
    this.#lastAnswer = { lackingCount: 0, acceptsMessages: true }
    this.fallBehindWithAll()
    for (const { done } of unanswered) done?.(false)
  }

  /** Nothing more is written. */
  stop(): void {
    this.#lane = undefined
    this.#unanswered = []
    this.#unlisted = undefined
  }

  writable(): void {
    this.#continueSoon()
  }

  /** The standby has reported which of the queue's messages it has. */
  compared(uid: QueueUid, session: number, have: IndexRuns): void {
    const catchUp = this.#catchUps.get(uid)
    if (catchUp?.session !== session || catchUp.phase !== 'comparing') return

    catchUp.compared(have)
    this.#filling.add(catchUp)
    this.#continueSoon()
  }

  /** The standby has discarded records of the queue, or has damaged messages. */
  sessionWanted(uid: QueueUid): void {
    if (this.#queues.has(uid)) this.fallBehind(uid)
  }

  /** Calls `done` once, with true if the standby has everything on disk, unless it never answers (QUEUEFEED-2). */
  mark(mark: Mark, done: (isComplete: boolean) => void): void {
    const lane = this.#lane
    const owedCount = this.#unanswered.filter(({ isOfRound }) => isOfRound).length
    if (lane === undefined || owedCount >= UNANSWERED_ROUNDS_MAX) {
      done(false)
      return
    }

    this.#writeSettled()
    const isBehind = this.#waiting.size + this.#catchUps.size > 0 || this.#unlisted !== undefined
    this.#writeMark(lane, mark, isBehind ? undefined : done)
    if (isBehind) done(false)
  }

  answered(answer: MarkAnswer): void {
    const mark = this.#unanswered[0]
    if (mark?.id !== answer.id) return

    this.#unanswered.shift()
    this.#synced = mark
    this.#lastAnswer = answer
    if (this.#lane?.waitingBytes === 0) this.#largestBytes = 0
    this.#continueSoon()
    mark.done?.(answer.lackingCount === 0)
  }

  /** Called every second. */
  tick(): void {
    this.#writeSettled()

    // The deletion of a vhost has no event for each queue, and the standby does not answer for a deleted queue.
    for (const uid of this.#catchUps.keys()) if (!this.#queues.has(uid)) this.forget(uid)

    // Without rounds, no answer would report the end of the standby's alarm.
    const needsAnswer = !this.#lastAnswer.acceptsMessages && this.#unanswered.length === 0
    if (needsAnswer && this.#lane !== undefined) this.#writeMark(this.#lane, NO_ROUND, undefined)

    // A read is not answered if its message is damaged.
    this.#isFetching = false
    this.#continueSoon()
  }

  /** Does one slice of the work for the queues that are behind. */
  flush(): void {
    const lane = this.#lane
    if (lane === undefined || this.#unlisted !== undefined) return

    const { scheduler } = this.#host
    const untilUnits = scheduler.units + scheduler.sliceUnits
    const bytesBefore = this.#bulkBytes
    const waiting = this.#waiting.keys() // One for the slice, because each new iterator skips all deleted entries.
    let hasMore = true
    while (hasMore && scheduler.units < untilUnits) {
      scheduler.charge(1)
      hasMore = this.#mayCatchUp(lane) && (this.#openNext(lane, waiting) || this.#fillNext(lane))
    }

    if (this.#bulkBytes > bytesBefore) this.#writeMark(lane, NO_ROUND, undefined)
    lane.scheduleFlushLater()
    if (hasMore) this.#continueSoon()
  }

  /** QUEUEFEED-7. Returns the cost, or undefined when the list is complete. */
  #listNext(unlisted: Iterator<QueueUid, undefined>): number | undefined {
    const uid = unlisted.next().value
    if (uid === undefined) {
      this.#unlisted = undefined
      this.#continueSoon()
      return undefined
    }

    if (this.#queues.has(uid)) this.fallBehind(uid)
    return LISTING_COST
  }

  /** Hot. QUEUEFEED-1. Undefined if a record of the queue cannot be sent. `bytes` is the size of its message. */
  #laneFor(uid: QueueUid, bytes: number): StandbyLane | undefined {
    const lackedBytes = this.#waiting.size === 0 ? undefined : this.#waiting.get(uid)
    if (lackedBytes !== undefined) {
      this.#waiting.set(uid, lackedBytes + bytes)
      this.#waitingBytes += bytes
      return undefined
    }
    // The standby receives nothing else until the last slice opens the session.
    if (this.#opening.size > 0 && this.#catchUps.get(uid)?.phase === 'opening') return undefined

    // Every queue counts as behind until the list is complete.
    const lane = this.#unlisted === undefined ? this.#lane : undefined
    // A large message or a catch-up alone can exceed the limit.
    const exemptBytes = this.#largestBytes + this.#bulkBytes - this.#synced.bulkBytes
    if (lane !== undefined && lane.waitingBytes <= this.#host.waitingBytesMax + exemptBytes) return lane
    this.fallBehind(uid, bytes)
    return undefined
  }

  #writeSettled(): void {
    for (const { record, ranges } of this.#settled.values()) {
      const lane = this.#queues.has(record.uid) ? this.#laneFor(record.uid, 0) : undefined
      if (lane === undefined) continue
      writeMirrorRuns(lane.writer, KIND_MIRROR_SETTLE, record, ranges)
      lane.scheduleFlushLater()
    }
    this.#settled.clear()
    this.#settledCount = 0
  }

  #writeMark(lane: StandbyLane, mark: Mark, done: UnansweredMark['done']): void {
    this.#lastNumber += 1
    const id = this.#lastNumber
    const isOfRound = mark !== NO_ROUND
    this.#unanswered.push({ id, isOfRound, liveBytes: this.#liveBytes, bulkBytes: this.#bulkBytes, done })

    const appliedIndex = isOfRound ? this.#host.appliedIndex() : 0
    writeMark(lane.writer, { ...mark, id, appliedIndex, wallMs: this.#host.clock.wallMs() })
    lane.scheduleFlush()
  }

  #continueSoon(): void {
    const hasWork = this.#waiting.size + this.#opening.size + this.#filling.size > 0
    if (hasWork && this.#lane !== undefined) this.#host.turn.deliveriesDue(this)
  }

  /** QUEUEFEED-4. A writable lane, an answer or a timer continues the work. */
  #mayCatchUp(lane: StandbyLane): boolean {
    if (lane.isCongested || this.#bulkBytes - this.#synced.bulkBytes >= WINDOW_BYTES) return false

    const delayMs = this.#host.syncRate.delayMs(this.#member)
    if (delayMs <= 0) return true
    if (this.#isResumeScheduled) return false

    this.#isResumeScheduled = true
    this.#host.timers.after(Math.ceil(delayMs), () => {
      this.#isResumeScheduled = false
      this.#continueSoon()
    })
    return false
  }

  #countBulk(bytes: number): void {
    const { scheduler, syncRate } = this.#host
    this.#bulkBytes += bytes
    syncRate.sent(this.#member, bytes)
    scheduler.charge(copyUnits(bytes))
  }

  /** Works on the opening of one session. Returns false if none can be opened. */
  #openNext(lane: StandbyLane, waiting: Iterator<QueueUid, undefined>): boolean {
    if (this.#opening.size === 0 && !this.#beginCatchUp(waiting)) return false
    const [catchUp] = this.#opening
    if (catchUp === undefined) return true // The queue that had waited longest is gone.

    // The list that opens the session omits the settled messages, which must not be reported after it.
    const { uid } = catchUp.record
    this.#settled.delete(uid)
    const written = catchUp.open(lane)
    if (written === 'outdated') this.fallBehind(uid)
    else this.#countBulk(written)

    if (catchUp.phase !== 'opening') this.#opening.delete(catchUp)
    return true
  }

  /** Takes the queue that has waited longest. Returns false if none waits, or too many have a catch-up. */
  #beginCatchUp(waiting: Iterator<QueueUid, undefined>): boolean {
    if (this.#waiting.size === 0 || this.#catchUps.size >= CATCH_UPS_MAX) return false
    const uid = present(waiting.next().value, 'the iterator has passed only deleted entries')

    const queue = this.#queues.find(uid) // The notes that this may write are not sent, because the queue still waits.
    const pendingBytes = this.forget(uid)
    if (queue === undefined) return true

    this.#lastNumber += 1
    const catchUp = new CatchUp(queue, this.#lastNumber, pendingBytes, this.#host)
    this.#catchUps.set(uid, catchUp)
    this.#opening.add(catchUp)
    return true
  }

  /** Sends one slice of missing messages. Returns false if none can be sent. */
  #fillNext(lane: StandbyLane): boolean {
    const catchUp = this.#isFetching ? undefined : this.#nextToFill()
    if (catchUp === undefined) return false

    const { bytes, isBlocked } = catchUp.fill(lane, this.#fetched)
    this.#countBulk(bytes)
    this.#isFetching = isBlocked && !lane.isCongested
    if (catchUp.phase === 'sent') this.forget(catchUp.record.uid)
    return !isBlocked
  }

  #nextToFill(): CatchUp | undefined {
    for (const catchUp of this.#filling) if (this.#lastAnswer.acceptsMessages || !catchUp.needsMessages) return catchUp
    return undefined
  }

  /** The message stays in memory only until the end of this turn. */
  readonly #fetched = (): void => {
    this.#isFetching = false
    this.flush()
  }
}
