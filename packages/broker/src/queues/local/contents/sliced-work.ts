/**
 * What a queue has to do for millions of messages: those of a consumer that has died come back, or it is purged. A slice of that is done in each
 * turn, so that nobody waits long for the event loop. Until all is done the queue hands nothing out, nor tells how much it has: so it is for
 * everybody as if it took no time. The same holds while it gets another order.
 */
import type { LogIndex } from '@warren/kernel'

/** Let go of in a slice: some milliseconds. */
export const DROPPED_MAX = 65_536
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

export class SlicedWork {
  #jobs: Job[] = []
  #isHeldUp = false
  #waiting: (() => void)[] = []

  get isUnderWay(): boolean {
    return this.#isHeldUp || this.hasMore
  }

  /** `step` has something to do. */
  get hasMore(): boolean {
    return this.#jobs.length > 0
  }

  /** Until `goOn`: what the next order goes by is on its way from the disk. */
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

  /** `drop` as `Job.work`. */
  beginPurge(drop: (max: number) => number): void {
    this.#jobs.push({ cost: 1, work: drop })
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

  /** One of them may begin something new: the others wait for that, too. */
  #tell(): void {
    if (!this.isUnderWay) for (const act of this.#waiting.splice(0)) this.whenDone(act)
  }
}
