/**
 * What a queue has to do for millions of messages: those of a consumer that has died come back, it is purged, or they are too many or too old. A
 * slice of that is done in each turn, so that nobody waits long for the event loop. Until all is done the queue does nothing else, nor tells how
 * much it has: so it is for everybody as if it took no time. The same holds while a new leader asks which messages clients still hold.
 */

import type { Clock, LogIndex } from '@warren/kernel'
import type { ConsumerRequest, CreditSource, QueueMachine } from '@warren/queue'
import { DROPPED_MAX } from '../../../turn.ts'

/** Deliveries per queue and turn: enough to fill an outbox, few enough that a full queue does not stall its neighbours. */
export const PUMP_BUDGET = 4096
/** To put a message back in its place takes as long as to let go of so many. */
const RETURN_COST = 4
/** In a slice. */
export const RETURNED_MAX = DROPPED_MAX / RETURN_COST

interface Job {
  /** Of one message. */
  readonly cost: number
  /** Sees to at most `max` messages, and says to how many: fewer when that was all. */
  work(max: number): number
}

type SlicedMachine = Pick<
  QueueMachine<ConsumerRequest<CreditSource>>,
  'isOverfull' | 'lastIndex' | 'nextDeadlineMs' | 'pump' | 'purge'
>

export class SlicedWork {
  readonly #machine: SlicedMachine
  readonly #clock: Clock
  #jobs: Job[] = []
  #isHeldUp = false
  #waiting: (() => void)[] = []

  constructor(machine: SlicedMachine, clock: Clock) {
    this.#machine = machine
    this.#clock = clock
  }

  get isUnderWay(): boolean {
    return this.#isHeldUp || this.hasMore
  }

  /** `step` has something to do. */
  get hasMore(): boolean {
    return this.#jobs.length > 0
  }

  /** Until `goOn`: the other nodes have yet to report what their clients hold. */
  holdUp(): void {
    this.#isHeldUp = true
  }

  goOn(): void {
    this.#isHeldUp = false
    this.#tell()
  }

  beginReturn(indexes: Float64Array, giveBack: (index: LogIndex) => void): void {
    let at = 0
    const work = (max: number): number => {
      const from = at
      for (; at < indexes.length && at < from + max; at += 1) giveBack(indexes[at] as LogIndex) // As it was given.
      return at - from
    }
    this.#jobs.push({ cost: RETURN_COST, work })
  }

  /** Drops what waits now, not what comes meanwhile. `done` hears how many those were: also if the queue was closed before the last. */
  purge(done: (count: number) => void): void {
    const last = this.#machine.lastIndex
    let count = 0
    const work = (max: number): number => {
      const dropped = this.#machine.purge(last, max)
      count += dropped
      return dropped
    }
    this.#jobs.push({ cost: 1, work })
    this.step()
    this.whenDone(() => done(count))
  }

  /** Pumps until there is nothing left to do. False when a slice was not enough: the rest is under way. */
  pumpAll(nowMs: number): boolean {
    if (this.#pump(DROPPED_MAX, nowMs) < DROPPED_MAX) return true
    this.#jobs.push({ cost: 1, work: (max) => this.#dropMore(max) })
    return false
  }

  /** Once a turn, while it is under way. */
  step(): void {
    let budget = DROPPED_MAX
    for (let job = this.#jobs[0]; job !== undefined && budget > 0; job = this.#jobs[0]) {
      const max = Math.ceil(budget / job.cost)
      const messages = job.work(max)
      budget -= messages * job.cost
      if (messages < max) this.#jobs.shift()
    }
    this.#tell()
  }

  /** `act` when all of it is done, or the queue is closed; at once if nothing is under way. */
  whenDone(act: () => void): void {
    if (this.isUnderWay) this.#waiting.push(act)
    else act()
  }

  /** Whoever closes the queue looks after its messages. */
  close(): void {
    this.#jobs = []
    this.#isHeldUp = false
    this.#tell()
  }

  /** As `Job.work`. Nobody waits for mere deliveries: fast consumers might want a slice in each turn for long. */
  #dropMore(max: number): number {
    const nowMs = this.#clock.nowMs()
    const hasDrops = this.#machine.isOverfull || this.#machine.nextDeadlineMs <= nowMs
    return hasDrops && !this.#isHeldUp ? this.#pump(max, nowMs) : 0
  }

  /** As `Job.work`; it may be a few more. */
  #pump(max: number, nowMs: number): number {
    let messages = 0
    while (messages < max && this.#machine.pump(PUMP_BUDGET, nowMs)) messages += PUMP_BUDGET
    return messages
  }

  /** One of them may begin something new: the others wait for that, too. */
  #tell(): void {
    if (!this.isUnderWay) for (const act of this.#waiting.splice(0)) this.whenDone(act)
  }
}
