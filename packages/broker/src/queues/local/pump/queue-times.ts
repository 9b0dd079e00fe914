/**
 * What queues of this node wait for: their next message to expire, and the end of the lease of those that nobody uses (`x-expires`). One
 * timer for all of them, those included that have not been opened since the start.
 */
import type { Clock, QueueUid, Timer, Timers } from '@warren/kernel'
import { DueTimes } from '@warren/queue'

/** A longer delay than 2^31 ms makes a timer of Node end at once. */
const DELAY_MS_MAX = 3_600_000

export interface TimedQueues {
  /** A message may have expired. */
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

  /** When the next message of the queue expires; Infinity for none. In the time of `Clock.nowMs`, as the rest. */
  setDeadline(uid: QueueUid, timeMs: number): void {
    this.#deadlines.set(uid, timeMs)
    this.#wakeBy(timeMs)
  }

  /** The queue is used, or has none: its lease begins anew. */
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
      this.#queues.deadlineCame(uid as QueueUid) // `setDeadline` was given it.
    }
    for (let uid = this.#leases.takeDue(nowMs); uid !== undefined; uid = this.#leases.takeDue(nowMs)) {
      this.#queues.leaseEnded(uid as QueueUid) // As above.
    }
    this.#wakesAtMs = Number.POSITIVE_INFINITY
    this.#wakeBy(Math.min(this.#deadlines.nextMs, this.#leases.nextMs))
  }
}
