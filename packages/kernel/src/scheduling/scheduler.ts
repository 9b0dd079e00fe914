/**
 * Shares a node's one thread among everything that causes work (decision 0056). Code that works calls `charge`. Code
 * that can wait asks `mayRun` before each step, and otherwise continues in a task that it passes to `defer`.
 *
 * A turn of the event loop has three budgets: for input that is handled as it arrives, for deferred tasks, and for
 * deliveries (`Turn` in broker). Timers and the control lanes are not scheduled, so they run in every turn.
 *
 * SCHEDULER-1 The work of a turn is bounded by a few slices, plus a small part of a slice for each prepaid delivery,
 * plus the steps that had begun when a budget ran out.
 * SCHEDULER-2 A source that has done little in this turn runs at once, although heavier sources are waiting.
 * SCHEDULER-3 Deferred tasks run in turns by vhost, and within a vhost by source. A source's tasks run in order, and
 * none of its new input overtakes them.
 * SCHEDULER-4 A source waits while it publishes faster than the node can make the resulting deliveries.
 * SCHEDULER-5 An input prepays the first few deliveries that it causes. They are made in its turn, outside the budget
 * for deliveries, so that the confirms of many small clients do not overtake their deliveries.
 * SCHEDULER-6 The time for which the thread waits for a core is not charged.
 *
 * Work is counted in units, so that the simulator is deterministic. Where the start and the end of a piece of work are
 * known, the time beyond its units is charged too, so that work which nobody has counted is limited all the same.
 */

import { present } from '../assert.ts'
import type { Clock, Timers } from '../clock.ts'
import { Fifo } from '../collections/fifo.ts'
import { FairQueue } from './fair-queue.ts'
import { TurnEnd } from './turn-end.ts'
import { WorkSource } from './work-source.ts'
import { WorkTimer } from './work-timer.ts'
import { SLICE_UNITS } from './work-units.ts'
import { WorkUsage } from './work-usage.ts'

/** Once a turn's input has taken this many slices, a heavy source is read again only if no other work waits. */
const READING_SLICES = 1
/** Input that has been read is still handled up to this many, because deferring it costs a copy. */
const HEAVY_INPUT_SLICES = 3
const LIGHT_INPUT_SLICES = 5
/** A peer's records are the work of a whole turn of its node. These limits usually keep them in one sync and batch. */
const PEER_COUNTED_SLICES = 4
const PEER_TIMED_SLICES = 8
/** A margin, because the next read may take longer than the last. */
const NEXT_READ_FACTOR = 1.25
/** A source is light until it has used this part of a slice in a turn. */
const LIGHT_PART = 1 / 4
/** The clock is read once for this part of a slice, because a read costs a tenth of the time that a message takes. */
const CHECK_PART = 1 / 16
/** A step prepays this many queues or sockets, which covers a message with a few subscribers. */
const PREPAID_PER_STEP = 4
/** The input that has prepaid a delivery may take this part of a slice beyond the budget for input. */
const PREPAID_INPUT_PART = 1 / 16
/** With this many prepaid deliveries in a turn, further input waits. A larger batch would save hardly anything. */
const PREPAID_MAX = 256

/** The budget that the current work is charged to. */
type Budget = 'input' | 'tasks' | 'deliveries'

export class Scheduler {
  /** The simulator lowers it. */
  sliceUnits: number = SLICE_UNITS
  /** The most messages that are published, delivered or settled as one operation. With 1, each is handled alone. */
  runLengthMax = 128
  /** The units of the current turn. */
  units = 0
  /** The number of the current turn. Turns with hardly any work are counted as one. */
  turn = 0
  /** For the simulator's check of SCHEDULER-1. */
  onTurnEnd: ((units: number) => void) | undefined = undefined
  /** For the tests that check that runs form. */
  onRun: ((kind: 'publish' | 'deliver' | 'settle', length: number) => void) | undefined = undefined
  readonly usage = new WorkUsage()
  /** The source of the work that has no other: timers, disk completions and metadata changes. */
  readonly broker = new WorkSource('broker', 'broker')
  /** The source that is charged now. */
  current: WorkSource = this.broker
  readonly turnEnd: TurnEnd
  readonly #timer: WorkTimer
  readonly #waiting = new FairQueue<WorkSource>()
  readonly #byVhost = new Map<string, WorkSource>()
  #budget: Budget = 'input'
  /** The value of `units` up to which the sources have been charged. */
  #attributedUnits = 0
  #inputUnits = 0
  /** Units that the tasks of this turn have caused to be spent after they return. */
  #reservedUnits = 0
  #checkAtUnits = 1
  #isTurnEndScheduled = false
  /** The source whose tasks are running, and the value of `units` at which its slice ends. */
  #served: WorkSource | undefined = undefined
  #servedUntilUnits = 0
  #timedSinceUnits = 0
  /** The part of `units` that was timed, but not counted. */
  #uncountedUnits = 0
  /** The deliveries that the current step may still prepay. */
  #prepayable = 0
  /** The deliveries that were prepaid in this turn, and the units that they add to the budget for input. */
  #prepaid = 0
  #prepaidInputUnits = 0

  /** Without a clock, only counted units are charged. */
  constructor(timers: Timers, clock?: Clock) {
    this.turnEnd = new TurnEnd(timers, clock)
    this.#timer = new WorkTimer(clock)
  }

  /** The units of the current turn that do not depend on the speed of the machine. */
  get countedUnits(): number {
    return this.units - this.#uncountedUnits
  }

  /** Hot. Charges an integer number of units to the current source. */
  charge(units: number): void {
    this.units += units
    if (this.units >= this.#checkAtUnits) this.#check()
  }

  /** Hot. Makes `source` the current one, and returns whether it may take another step now. */
  mayRun(source: WorkSource): boolean {
    if (source !== this.current || this.#budget === 'deliveries') this.#switchTo(source, this.#budgetOf(source))
    if (source === this.#served) return this.units < this.#servedUntilUnits
    if (source.tasks !== undefined) return false // New input does not overtake the source's deferred tasks.

    const unattributed = this.units - this.#attributedUnits
    const input = this.#inputUnits + unattributed - this.#prepaidInputUnits
    if (input < HEAVY_INPUT_SLICES * this.sliceUnits) return true
    if (source.kind === 'peer' && this.#mayPeerContinue(input)) return true
    const isLight = source.turnUnits + unattributed < LIGHT_PART * this.sliceUnits
    return isLight && input < LIGHT_INPUT_SLICES * this.sliceUnits
  }

  /**
   * Hot. Begins a step that may prepay deliveries (SCHEDULER-5). Each read and each task is such a step. Call this where
   * one read or task can serve many clients that each wait for their result.
   */
  beginStep(): void {
    this.#prepayable = PREPAID_PER_STEP
  }

  /** The rest of the current step prepays no delivery. */
  endStep(): void {
    this.#prepayable = 0
  }

  /** Hot. Returns whether the current step pays for one more delivery. */
  prepay(): boolean {
    if (this.#prepayable === 0 || this.#budget === 'deliveries') return false
    this.#prepayable -= 1
    this.#prepaid += 1

    const units = Math.floor(PREPAID_INPUT_PART * this.sliceUnits)
    if (this.#prepaid > PREPAID_MAX) this.#prepaidInputUnits = 0
    else if (this.#budget === 'input') this.#prepaidInputUnits += units
    else this.#servedUntilUnits += units
    return true
  }

  /** Runs `task` in a later turn. The task may take one step without asking `mayRun`. */
  defer(source: WorkSource, task: () => void): void {
    if (source.tasks === undefined) {
      source.tasks = new Fifo()
      this.#enqueue(source)
    }
    source.tasks.push(task)
  }

  /** For asynchronous code: resolves when the source may do one slice of work, which is charged in advance. */
  nextSlice(source: WorkSource): Promise<void> {
    return new Promise((resolve) =>
      this.defer(source, () => {
        this.charge(this.sliceUnits)
        resolve()
      }),
    )
  }

  /** Called by a task that lets input arrive later in the turn, so that fewer other tasks run beside that input. */
  reserve(units: number): void {
    this.#reservedUnits += units
  }

  /** The source begins to handle what it has read from the network. `endInput` must follow. */
  beginInput(source: WorkSource): void {
    this.#switchTo(source, 'input')
    if (source.backlog === undefined) this.beginStep()
    this.#startTiming()
  }

  /** Returns false if the source should not be read again before a task that it defers has run. */
  endInput(source: WorkSource): boolean {
    this.end()
    if (source.backlog?.isOutrun === true) return false // The source publishes faster than the node delivers.
    if (source.turnUnits < LIGHT_PART * this.sliceUnits) return true
    if (source.tasks !== undefined) return false
    if (this.#inputUnits < READING_SLICES * this.sliceUnits) return true

    // Each pause costs system calls, and splits the batches for the disk and the lanes. So while no other work waits,
    // the source is read again if a similar read would still be handled at once.
    const nextReadUnits = NEXT_READ_FACTOR * (this.units - this.#timedSinceUnits)
    const isAlone = this.#waiting.size === 0 && source.backlog === undefined
    return isAlone && this.#inputUnits + nextReadUnits < HEAVY_INPUT_SLICES * this.sliceUnits
  }

  /** Hot. Charges deliveries to the source that has caused them, until `end` or the next call. */
  beginDeliveries(source: WorkSource): void {
    if (source !== this.current || this.#budget !== 'deliveries') this.#switchTo(source, 'deliveries')
    if (!this.#timer.isRunning) this.#startTiming()
  }

  /** Ends the input or the deliveries that have begun. */
  end(): void {
    this.#switchTo(this.broker, 'input')
    this.#prepayable = 0
    this.#timer.stop()
  }

  /** Runs the continuation of an asynchronous operation as work of its source. */
  runAs(source: WorkSource, action: () => void): void {
    const [outer, outerBudget] = [this.current, this.#budget]
    const wasTiming = this.#timer.isRunning
    this.#switchTo(source, this.#budgetOf(source))
    if (!wasTiming) this.#startTiming()
    try {
      action()
    } finally {
      this.#switchTo(outer, outerBudget)
      if (!wasTiming) this.#timer.stop()
    }
  }

  /** The source of a vhost's work that no connection to this node has caused. */
  ofVhost(vhost: string): WorkSource {
    let source = this.#byVhost.get(vhost)
    if (source === undefined) {
      source = new WorkSource('broker', 'queues')
      source.vhost = vhost
      this.#byVhost.set(vhost, source)
    }
    return source
  }

  forgetVhost(vhost: string): void {
    this.#byVhost.delete(vhost)
    this.usage.forgetVhost(vhost)
  }

  #mayPeerContinue(inputUnits: number): boolean {
    const { sliceUnits } = this
    return this.countedUnits < PEER_COUNTED_SLICES * sliceUnits && inputUnits < PEER_TIMED_SLICES * sliceUnits
  }

  #budgetOf(source: WorkSource): Budget {
    return source === this.#served ? 'tasks' : 'input'
  }

  /** Attributes the units since the last call to the current source, and makes `next` the current one. */
  #switchTo(next: WorkSource, budget: Budget): void {
    this.#chargeTime()
    const { current } = this
    const units = this.units - this.#attributedUnits
    this.#attributedUnits = this.units
    if (units > 0) this.usage.add(current, units)
    if (this.#budget !== 'deliveries') current.inputUnits += units
    if (this.#budget === 'input') {
      current.turnUnits += units
      this.#inputUnits += units
    }

    this.current = next
    this.#budget = budget
    // The time has just been charged, so a short step needs no further read of the clock.
    if (this.#isTurnEndScheduled) this.#postponeCheck()
    if (next.turn !== this.turn) {
      next.turn = this.turn
      next.turnUnits = 0
    }
  }

  #startTiming(): void {
    this.#timer.start()
    this.#timedSinceUnits = this.units
  }

  /** Raises the units of the work that is being timed to the time that it has taken. */
  #chargeTime(): void {
    if (!this.#timer.isRunning) return
    const timedUnits = this.#timer.readUnits(this.units - this.#timedSinceUnits)
    if (this.#timedSinceUnits + timedUnits <= this.units) return

    this.#uncountedUnits += this.#timedSinceUnits + timedUnits - this.units
    this.units = this.#timedSinceUnits + timedUnits
    this.#scheduleTurnEnd()
  }

  #check(): void {
    this.#chargeTime()
    this.#postponeCheck()
    this.#scheduleTurnEnd()
  }

  #postponeCheck(): void {
    this.#checkAtUnits = this.units + Math.ceil(CHECK_PART * this.sliceUnits)
  }

  #enqueue(source: WorkSource): void {
    this.#waiting.push(source.group, source)
    this.#scheduleTurnEnd()
  }

  #scheduleTurnEnd(): void {
    if (this.#isTurnEndScheduled) return
    this.#isTurnEndScheduled = true
    this.turnEnd.schedule(this.#nextTurn)
  }

  readonly #nextTurn = (): void => {
    this.#timer.stop() // Work that has thrown before its end must not be charged the idle time since.
    this.end()
    this.onTurnEnd?.(this.units)

    // The tasks get as much more as the prepaying input, or new input would keep overtaking the clients that wait.
    const taskUnits = (1 + PREPAID_INPUT_PART * Math.min(this.#prepaid, PREPAID_MAX)) * this.sliceUnits
    this.#resetBudgets()
    this.#runTasks(taskUnits)
  }

  #resetBudgets(): void {
    this.#isTurnEndScheduled = false
    this.turn += 1
    this.units = 0
    this.#uncountedUnits = 0
    this.#prepaid = 0
    this.#prepaidInputUnits = 0
    this.#attributedUnits = 0
    this.#inputUnits = 0
    this.#reservedUnits = 0
    this.#postponeCheck()
  }

  /** SCHEDULER-3. Serves the waiting sources in turn, until they have taken `taskUnits`. */
  #runTasks(taskUnits: number): void {
    const shareUnits = Math.max(this.sliceUnits, Math.floor(taskUnits / Math.max(1, this.#waiting.size)))

    // A source that returns to the queue during this loop waits for the next turn.
    for (let left = this.#waiting.size; left > 0; left -= 1) {
      if (this.units + this.#reservedUnits >= taskUnits || this.#prepaid >= PREPAID_MAX) break
      const source = present(this.#waiting.shift(), 'only this loop takes sources from the queue')
      if (source.backlog?.isOutrun === true) source.backlog.afterwards(() => this.#enqueue(source))
      else this.#serve(source, this.#unitsFor(source, shareUnits))
    }

    if (this.#waiting.size > 0) this.#scheduleTurnEnd()
  }

  /** `shareUnits` is an equal part of the turn's budget for tasks. */
  #unitsFor(source: WorkSource, shareUnits: number): number {
    // The node's own tasks, such as TLS handshakes, prepay nothing, and must not slow down as turns get longer.
    if (source.kind === 'broker') return shareUnits
    // A busy peer's records are always parked. With a single slice, it would cause three times the syncs and batches.
    if (source.kind === 'peer' && this.#waiting.size === 0) return HEAVY_INPUT_SLICES * this.sliceUnits
    return this.sliceUnits
  }

  /** Runs the source's present tasks until they have taken `units`. */
  #serve(source: WorkSource, units: number): void {
    const tasks = present(source.tasks, 'SCHEDULER-3: a source waits only once, and only while it has tasks')
    this.#served = source
    this.#servedUntilUnits = this.units + units
    this.runAs(source, () => {
      for (let left = tasks.size; left > 0 && this.mayRun(source); left -= 1) {
        if (source.backlog === undefined) this.beginStep()
        tasks.shift()?.()
        this.#chargeTime()
      }
    })
    this.#served = undefined
    this.#prepayable = 0

    if (tasks.size > 0) this.#enqueue(source)
    else source.tasks = undefined
  }
}
