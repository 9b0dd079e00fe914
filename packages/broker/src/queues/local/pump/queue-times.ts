/**
 * One timer for the deadlines of all local queues: the next message expiry or retry, and the end of the `x-expires`
 * lease. Leases also run for queues that have not been opened.
 */
import type { Clock, QueueUid, Timer, Timers } from '@warren/kernel'
import { DueTimes } from '@warren/queue'

/** Longer waits take several steps, because Node fires a timer of 2^31 ms or more at once. */
const DELAY_MS_MAX = 3_600_000

export interface TimedQueues {
  /** A message may have expired, or its retry delay may have ended. */
  deadlineCame(uid: QueueUid): void
  leaseEnded(uid: QueueUid): void
}

export class QueueTimes {
  readonly #clock: Clock
  readonly #timers: Timers
  readonly #queues: TimedQueues
  readonly #deadlines = new DueTimes()
  readonly #leases = new DueTimes()
  #timer: Timer | undefined = undefined
  #wakesAtMs = Number.POSITIVE_INFINITY

  constructor(clock: Clock, timers: Timers, queues: TimedQueues) {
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

  forget(uid: QueueUid): void {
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
    for (let uid = this.#deadlines.takeDue(nowMs); uid !== undefined; uid = this.#deadlines.takeDue(nowMs)) {
      this.#queues.deadlineCame(uid as QueueUid) // The keys are queue uids.
    }
    for (let uid = this.#leases.takeDue(nowMs); uid !== undefined; uid = this.#leases.takeDue(nowMs)) {
      this.#queues.leaseEnded(uid as QueueUid) // The keys are queue uids.
    }
    this.#wakesAtMs = Number.POSITIVE_INFINITY
    this.#wakeBy(Math.min(this.#deadlines.nextMs, this.#leases.nextMs))
  }
}
