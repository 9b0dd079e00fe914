/**
 * One timer for the deadlines of all local queues: the next message expiry or retry, the end of the `x-expires`
 * lease, and the next check for idleness. Leases also run for queues that have not been opened. A deadline may wake a
 * dormant queue, so the timer handles one slice of them at a time.
 */
import type { Clock, QueueUid, Scheduler, Timer, Timers } from '@warren/kernel'
import { DueTimes } from '@warren/queue'

/** Longer waits take several steps, because Node fires a timer of 2^31 ms or more at once. */
const DELAY_MS_MAX = 3_600_000
/** Further deadlines wait for a later turn, because each may open a queue. */
const DEADLINES_AT_ONCE = 500
/** Queues must fall asleep as fast as the clients and peers of a turn can wake them, or the open ones accumulate. */
const IDLE_CHECK_SLICES = 3
/**
 * A start renews all leases, so those of all offline MQTT sessions may end together. Each ended lease is a metadata
 * change, and 2,000 of them per second leave capacity for the changes of clients.
 */
const LEASES_AT_ONCE = 200
const LEASE_ROUND_MS = 100

export interface TimedQueues {
  /** A message may have expired, or its retry delay may have ended. */
  deadlineCame(uid: QueueUid): void
  leaseEnded(uid: QueueUid): void
  idleCheckCame(uid: QueueUid): void
}

export class QueueTimes {
  /** When this node began to lead queues, in the time of `Clock.nowMs`. */
  readonly startedAtMs: number
  readonly #clock: Clock
  readonly #timers: Timers
  readonly #scheduler: Scheduler
  readonly #queues: TimedQueues
  readonly #deadlines = new DueTimes()
  readonly #leases = new DueTimes()
  readonly #idleChecks = new DueTimes()
  #timer: Timer | undefined = undefined
  #wakesAtMs = Number.POSITIVE_INFINITY
  /** No lease ends before this time. */
  #nextLeaseRoundMs = Number.NEGATIVE_INFINITY

  constructor(clock: Clock, timers: Timers, scheduler: Scheduler, queues: TimedQueues) {
    this.#scheduler = scheduler
    this.startedAtMs = clock.nowMs()
    this.#clock = clock
    this.#timers = timers
    this.#queues = queues
  }

  /** Sets the queue's next deadline, in the time of `Clock.nowMs`. Infinity for none. */
  setDeadline(uid: QueueUid, timeMs: number): void {
    this.#deadlines.set(uid, timeMs)
    this.#wakeBy(timeMs)
  }

  /** Starts the queue's lease again, or removes it if `leaseMs` is undefined. */
  setLease(uid: QueueUid, leaseMs: number | undefined): void {
    if (leaseMs === undefined) {
      this.#leases.delete(uid)
      return
    }
    const timeMs = this.#clock.nowMs() + leaseMs
    this.#leases.set(uid, timeMs)
    this.#wakeBy(timeMs)
  }

  hasLease(uid: QueueUid): boolean {
    return this.#leases.timeOf(uid) !== Number.POSITIVE_INFINITY
  }

  setIdleCheck(uid: QueueUid, delayMs: number): void {
    const timeMs = this.#clock.nowMs() + delayMs
    this.#idleChecks.set(uid, timeMs)
    this.#wakeBy(timeMs)
  }

  forget(uid: QueueUid): void {
    this.#idleChecks.delete(uid)
    this.#deadlines.delete(uid)
    this.#leases.delete(uid)
  }

  stop(): void {
    this.#timer?.cancel()
    this.#wakesAtMs = Number.NEGATIVE_INFINITY
  }

  #wakeBy(timeMs: number): void {
    if (timeMs >= this.#wakesAtMs) return
    this.#timer?.cancel()
    const nowMs = this.#clock.nowMs()
    this.#wakesAtMs = Math.min(timeMs, nowMs + DELAY_MS_MAX)
    this.#timer = this.#timers.after(Math.max(0, this.#wakesAtMs - nowMs), () => this.#wake())
  }

  #wake(): void {
    const nowMs = this.#clock.nowMs()
    const queues = this.#queues
    this.#takeSlice(this.#idleChecks, nowMs, (uid) => queues.idleCheckCame(uid), IDLE_CHECK_SLICES)
    this.#takeSlice(this.#deadlines, nowMs, (uid) => queues.deadlineCame(uid))
    if (nowMs >= this.#nextLeaseRoundMs) {
      takeDue(
        this.#leases,
        nowMs,
        (count) => count < LEASES_AT_ONCE,
        (uid) => queues.leaseEnded(uid),
      )
      if (this.#leases.nextMs <= nowMs) this.#nextLeaseRoundMs = nowMs + LEASE_ROUND_MS
    }

    const nextLeaseMs = Math.max(this.#leases.nextMs, this.#nextLeaseRoundMs)
    this.#wakesAtMs = Number.POSITIVE_INFINITY
    this.#wakeBy(Math.min(this.#idleChecks.nextMs, this.#deadlines.nextMs, nextLeaseMs))
  }

  #takeSlice(times: DueTimes, nowMs: number, take: (uid: QueueUid) => void, slices = 1): void {
    const scheduler = this.#scheduler
    const untilUnits = scheduler.units + slices * scheduler.sliceUnits
    takeDue(times, nowMs, (count) => count < DEADLINES_AT_ONCE && scheduler.units < untilUnits, take)
  }
}

/** `mayTake` gets the number of queues that were taken so far. */
function takeDue(
  times: DueTimes,
  nowMs: number,
  mayTake: (count: number) => boolean,
  take: (uid: QueueUid) => void,
): void {
  for (let count = 0; mayTake(count); count += 1) {
    const uid = times.takeDue(nowMs)
    if (uid === undefined) return
    take(uid as QueueUid) // The keys are queue uids.
  }
}
