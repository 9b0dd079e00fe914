/**
 * Bulk work that may involve millions of messages: requeueing those of a lost consumer, purging, and dropping expired
 * or excess messages. One slice is done per turn, so that the event loop is never blocked for long. Until the work is
 * complete, the queue neither delivers nor reports its length, so the work appears atomic. The same applies while a new
 * leader loads its messages or collects claims (`DeliveryClaims`).
 */

import type { Clock, LogIndex } from '@warren/kernel'
import type { ConsumerRequest, CreditSource, QueueMachine } from '@warren/queue'
import type { MessageRange } from '../../../queue-operations.ts'
import { DROPPED_MAX } from '../../../turn.ts'
import { wasUnacked } from './counted-messages.ts'

/** Deliveries per queue and turn: enough to fill an outbox, few enough that a full queue does not stall its neighbours. */
export const PUMP_BUDGET = 4096
/** Requeueing a message takes as long as dropping this many. */
const RETURN_COST = 4
/** The most messages that one slice requeues. */
export const RETURNED_MAX = DROPPED_MAX / RETURN_COST

interface Job {
  /** The cost of one message, relative to dropping it. */
  readonly cost: number
  /** Processes at most `max` messages and returns their number. Fewer than `max` means that the job is complete. */
  work(max: number): number
}

type SlicedMachine = Pick<
  QueueMachine<ConsumerRequest<CreditSource>>,
  | 'isBlocked'
  | 'isInterrupted'
  | 'isOverfull'
  | 'lastIndex'
  | 'nextDeadlineMs'
  | 'pump'
  | 'purge'
  | 'purgeOne'
  | 'stored'
  | 'waitingBetween'
>

export class SlicedWork {
  readonly #machine: SlicedMachine
  readonly #clock: Clock
  #jobs: Job[] = []
  #blocks = 0
  #waiting: (() => void)[] = []

  constructor(machine: SlicedMachine, clock: Clock) {
    this.#machine = machine
    this.#clock = clock
  }

  get isUnderWay(): boolean {
    return this.#blocks > 0 || this.hasMore
  }

  /** Whether `step` has work to do. */
  get hasMore(): boolean {
    return this.#jobs.length > 0
  }

  /** Blocks the queue until `unblock` has been called once for each `block`. */
  block(): void {
    this.#blocks += 1
    this.#machine.isBlocked = true
  }

  unblock(): void {
    this.#blocks -= 1
    this.#machine.isBlocked = this.#blocks > 0
    this.#callWaiters()
  }

  beginReturn(indexes: Float64Array, giveBack: (index: LogIndex) => void): void {
    let at = 0
    const work = (max: number): number => {
      const from = at
      // The array holds log indexes.
      for (; at < indexes.length && at < from + max; at += 1) giveBack(indexes[at] as LogIndex)
      return at - from
    }
    this.#jobs.push({ cost: RETURN_COST, work })
  }

  /**
   * Drops the messages of the range, or without one those that wait now, but no later ones. `done` receives their
   * number, even if the queue closes first.
   */
  purge(range: MessageRange | undefined, done: (count: number) => void): void {
    const machine = this.#machine
    const { lastIndex } = machine
    let from = range?.first ?? 0
    let count = 0
    const work = (max: number): number => {
      if (range === undefined) {
        const dropped = machine.purge(lastIndex, max)
        count += dropped
        return dropped
      }

      const indexes = machine.waitingBetween(from, range.last, max)
      for (const index of indexes) {
        if (count === range.count) return 0
        if (wasUnacked(range, index, () => machine.stored.peek(index))) continue
        machine.purgeOne(index)
        count += 1
      }
      from = (indexes.at(-1) ?? range.last) + 1
      return indexes.length
    }
    // Taking a message by its index costs about as much as requeueing it.
    this.#jobs.push({ cost: range === undefined ? 1 : RETURN_COST, work })
    this.step()
    this.whenDone(() => done(count))
  }

  /** Drops the oldest ready messages for as long as `isOver` is true, but no later ones. `done` is as for `purge`. */
  purgeWhile(isOver: () => boolean, done: (count: number) => void): void {
    const { lastIndex } = this.#machine
    let count = 0
    const work = (max: number): number => {
      let dropped = 0
      while (dropped < max && isOver() && this.#machine.purge(lastIndex, 1) === 1) dropped += 1
      count += dropped
      return dropped
    }
    this.#jobs.push({ cost: RETURN_COST, work })
    this.step()
    this.whenDone(() => done(count))
  }

  /** Pumps until nothing is left to do. Returns false if one slice was not enough; a job then does the remainder. */
  pumpAll(nowMs: number): boolean {
    let deliveriesLeft = DROPPED_MAX - this.#pump(DROPPED_MAX, nowMs)
    if (deliveriesLeft > 0 && !this.#machine.isInterrupted) return true

    // Deliveries alone keep the job running only up to a limit, because fast consumers could prolong it forever.
    const work = (max: number): number => {
      const laterMs = this.#clock.nowMs()
      const hasDrops = this.#machine.isOverfull || this.#machine.nextDeadlineMs <= laterMs
      const hasDeliveries = this.#machine.isInterrupted && deliveriesLeft > 0
      if (this.#blocks > 0 || !(hasDrops || hasDeliveries)) return 0
      const messages = this.#pump(max, laterMs)
      deliveriesLeft -= messages
      return this.#machine.isInterrupted ? max : messages
    }
    this.#jobs.push({ cost: 1, work })
    return false
  }

  /** Does one slice. Called once per turn while `hasMore`. */
  step(): void {
    let budget = DROPPED_MAX
    for (let job = this.#jobs[0]; job !== undefined && budget > 0; job = this.#jobs[0]) {
      const max = Math.ceil(budget / job.cost)
      const messages = job.work(max)
      budget -= messages * job.cost
      if (messages < max) this.#jobs.shift()
    }
    this.#callWaiters()
  }

  /** Calls `act` once all work is complete or the queue is closed, which may be at once. */
  whenDone(act: () => void): void {
    if (this.isUnderWay) this.#waiting.push(act)
    else act()
  }

  /** Abandons the jobs. The caller releases the queue's messages. */
  close(): void {
    this.#jobs = []
    this.#blocks = 0
    this.#callWaiters()
  }

  /** As `Job.work`, but it may exceed `max` slightly, and stops when the machine is interrupted. */
  #pump(max: number, nowMs: number): number {
    let messages = 0
    const machine = this.#machine
    while (messages < max && machine.pump(PUMP_BUDGET, nowMs) && !machine.isInterrupted) messages += PUMP_BUDGET
    return messages
  }

  /** Calls the waiters. If one of them starts new work, the remaining ones wait for that too. */
  #callWaiters(): void {
    if (!this.isUnderWay) for (const act of this.#waiting.splice(0)) this.whenDone(act)
  }
}
