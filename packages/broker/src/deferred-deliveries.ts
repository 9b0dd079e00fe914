/**
 * The deliveries and the bulk work that did not fit into their turn. Each belongs to the source that caused it, and
 * the sources take turns by vhost, so a wide fan-out delays only its own deliveries.
 */
import { type DeliveryBacklog, FairQueue, Fifo, type Scheduler, type WorkSource } from '@warren/kernel'

/** An object with work to do at the end of a turn. */
export interface TurnMember {
  /** Must be false at creation. Only `Turn` changes it. */
  isFlushScheduled: boolean
  /** Does all the work, or does a part and schedules itself again for the next turn. */
  flush(): void
}

/**
 * How far a source's input may get ahead of its deliveries, for each queue that waits. A queue then delivers about this
 * many messages at once, so that a wide fan-out does not cost a system call for each message.
 */
const LEAD_UNITS_PER_QUEUE = 128

export class DeferredDeliveries {
  readonly #scheduler: Scheduler
  readonly #backlogs = new Map<WorkSource, SourceBacklog>()
  readonly #waiting = new FairQueue<SourceBacklog>()

  constructor(scheduler: Scheduler) {
    this.#scheduler = scheduler
  }

  get isEmpty(): boolean {
    return this.#backlogs.size === 0
  }

  /**
   * The member must be scheduled, and is flushed by a later `flush`. `isInterrupted`: it has just been flushed, and has
   * not delivered all that its consumers can take.
   */
  add(member: TurnMember, source: WorkSource, isInterrupted: boolean): void {
    let backlog = this.#backlogs.get(source)
    if (backlog === undefined) {
      backlog = new SourceBacklog(source)
      source.backlog = backlog
      this.#backlogs.set(source, backlog)
      this.#waiting.push(source.group, backlog)
    }
    backlog.members.push(member)
    if (isInterrupted) backlog.interrupted?.add(member)
  }

  /** Gives each source a slice in turn, until `units` are used. `flushMember` does a member's work. */
  flush(units: number, flushMember: (member: TurnMember, source: WorkSource) => void): void {
    const scheduler = this.#scheduler
    const untilUnits = scheduler.units + units
    while (scheduler.units < untilUnits) {
      const backlog = this.#waiting.shift()
      if (backlog === undefined) return
      const { members, source } = backlog

      const sliceUntilUnits = scheduler.units + scheduler.sliceUnits
      for (let left = members.size; left > 0 && scheduler.units < sliceUntilUnits; left -= 1) {
        flushMember(members.shift() as TurnMember, source) // left > 0.
      }

      if (members.size > 0) this.#waiting.push(source.group, backlog)
      else {
        this.#backlogs.delete(source)
        source.backlog = undefined
      }
    }
  }
}

class SourceBacklog implements DeliveryBacklog {
  readonly source: WorkSource
  readonly members = new Fifo<TurnMember>()
  /** While the source waits: the members that were interrupted in the current round through `members`. */
  interrupted: Set<TurnMember> | undefined = undefined
  /** The source's input when it was last known not to be ahead of its deliveries. */
  #caughtUpUnits: number

  constructor(source: WorkSource) {
    this.source = source
    this.#caughtUpUnits = source.inputUnits
  }

  get isOutrun(): boolean {
    return this.source.inputUnits - this.#caughtUpUnits > LEAD_UNITS_PER_QUEUE * this.members.size
  }

  afterwards(resume: () => void): void {
    this.#awaitRound(undefined, resume)
  }

  /** The wait ends when each member has once been flushed without interruption. `unfinished` are those that have not. */
  #awaitRound(unfinished: readonly TurnMember[] | undefined, resume: () => void): void {
    const interrupted = new Set<TurnMember>()
    this.interrupted = interrupted
    const flush = (): void => {
      const left = unfinished?.filter((member) => interrupted.has(member)) ?? [...interrupted]
      if (left.length > 0) {
        this.#awaitRound(left, resume)
        return
      }
      this.interrupted = undefined
      this.#caughtUpUnits = this.source.inputUnits
      resume()
    }
    this.members.push({ isFlushScheduled: true, flush })
  }
}
