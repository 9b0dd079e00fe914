/** The virtual time, random source and trace of a run. A run has no other clock or source of randomness. */

import { assert, SeededRandom } from '@warren/kernel'
import { ClockSteps } from './clock-steps.ts'
import { type Event, EventHeap } from './event-heap.ts'
import { TRACE_EVENTS, Trace } from './trace.ts'

/** A run lets the real event loop turn after this many events, so that a test runner stays responsive. */
const EVENT_LOOP_EVENTS = 1_000

/** A violated property. The message has the seed and the last events. */
export class SimulationError extends Error {
  override readonly name = 'SimulationError'
  readonly seed: number
  readonly reason: string

  constructor(seed: number, atMs: number, reason: string, trace: Trace, cause: unknown) {
    super(`seed ${seed}, ${atMs.toFixed(1)} ms: ${reason}\n${trace.lines().join('\n')}\nseed ${seed}: ${reason}`, {
      cause,
    })
    this.seed = seed
    this.reason = reason
  }
}

type DormancyCounts = Record<'sleeps' | 'wakes' | 'recovered', number>

export class World {
  readonly seed: number
  readonly random: SeededRandom
  /** The dormancy counters of each start of each node. */
  readonly dormancyCounts: Readonly<DormancyCounts>[] = []
  /** Each is called after each event of `runSettled`, before its check. */
  readonly eventWatchers: (() => void)[] = []
  /** When the last `skip` has ended. */
  skippedAtMs = Number.NEGATIVE_INFINITY
  /** Set when only the shared rules remain to be checked. A workload's clients, operators and checks then stop. */
  hasWorkloadEnded = false
  /** Until a data directory is restored from a copy, no node may report that. */
  hasRestoredNodes = false
  /** How late an AMQP client's reads, pauses and closes reach a node, as with I/O threads. */
  ioLagMs = 0
  readonly clockSteps = new ClockSteps()
  readonly #events = new EventHeap()
  readonly #trace: Trace
  #nowMs = 0
  /** The time up to which the events have run. It is before the present only after `skip`. */
  #reachedMs = 0
  #scheduled = 0
  #ran = 0
  #aborted: { readonly cause: unknown } | undefined = undefined

  constructor(seed: number, traceEvents: number = TRACE_EVENTS) {
    this.seed = seed
    this.#trace = new Trace(traceEvents)
    this.random = new SeededRandom(seed)
    // Neighbouring seeds of this generator start with similar values.
    for (let i = 0; i < 8; i += 1) this.random.next()
  }

  /** True time; processes have clocks of their own. */
  get nowMs(): number {
    return this.#nowMs
  }

  /** Events so far. */
  get ran(): number {
    return this.#ran
  }

  /** For the report: how often a queue has fallen asleep, has woken, and has started dormant with a backlog. */
  get dormancy(): { readonly sleeps: number; readonly wakes: number; readonly dormantStarts: number } {
    const sum = (name: keyof DormancyCounts) => this.dormancyCounts.reduce((total, counts) => total + counts[name], 0)
    return { sleeps: sum('sleeps'), wakes: sum('wakes'), dormantStarts: sum('recovered') }
  }

  /** When the next event is due. It may be a cancelled one. */
  get nextEventMs(): number {
    return this.#events.peek()?.atMs ?? Number.POSITIVE_INFINITY
  }

  /** Setting the returned event's `run` to undefined cancels it. */
  schedule(delayMs: number, run: () => void): Event {
    assert(delayMs >= 0, 'time does not go back')
    this.#scheduled += 1
    // The inputs that waited for a stopped process must precede the later ones, also if those are overdue.
    const atMs = delayMs === 0 ? this.#reachedMs : this.#nowMs + delayMs
    const event = { atMs, sequence: this.#scheduled, run }
    this.#events.push(event)
    return event
  }

  /** Calls `act` at random intervals of 1 to `gapMsMax` ms, until `isOver` or the end of the workload. */
  repeat(gapMsMax: number, isOver: () => boolean, act: () => void): void {
    this.schedule(this.between(1, gapMsMax), () => {
      if (isOver() || this.hasWorkloadEnded) return
      act()
      this.repeat(gapMsMax, isOver, act)
    })
  }

  /** Lets time pass without events, as if all machines were suspended. The overdue events then run in their order. */
  skip(ms: number): void {
    this.note('skip', ms)
    this.#nowMs += ms
    this.skippedAtMs = this.#nowMs
  }

  /** Notes an event for the failure report. `details` must not change afterwards. */
  note(what: string, ...details: readonly unknown[]): void {
    this.#trace.add(this.#nowMs, what, details)
  }

  /** Runs events until `untilMs` or until `isDone` holds after an event. Returns true in the second case. */
  run(untilMs: number, isDone: () => boolean = () => false): boolean {
    while (this.#step(untilMs) !== 'none') if (isDone()) return true
    this.#advanceTo(untilMs)
    return false
  }

  /** Like `run`, but lets promises settle after each event. `check` is called when they have. */
  async runSettled(untilMs: number, isDone: () => boolean = () => false, check?: () => void): Promise<boolean> {
    let events = 0
    for (let step = this.#step(untilMs); step !== 'none'; step = this.#step(untilMs)) {
      // The first wait yields to the event loop, because the caller may not be a promise.
      if (step === 'ran' || events === 0) {
        await settled(events % EVENT_LOOP_EVENTS === 0)
        events += 1
        this.throwIfAborted()
        for (const watcher of this.eventWatchers) watcher()
        check?.()
      }
      if (isDone()) return true
    }
    this.#advanceTo(untilMs)
    return false
  }

  /** Ends `runSettled` from within a promise, where a thrown error would not be caught. */
  abort(cause: unknown): void {
    this.#aborted ??= { cause }
  }

  throwIfAborted(): void {
    if (this.#aborted !== undefined) this.#failFor(this.#aborted.cause)
  }

  /** Ends the run. */
  fail(reason: string, cause?: unknown): never {
    const error =
      cause instanceof SimulationError ? cause : new SimulationError(this.seed, this.#nowMs, reason, this.#trace, cause)
    this.abort(error) // A check may run within a node's code, which may catch the error.
    throw error
  }

  chance(probability: number): boolean {
    return this.random.next() < probability
  }

  /** Uniform in [from, to). */
  between(from: number, to: number): number {
    return from + this.random.next() * (to - from)
  }

  pick<T>(choices: readonly T[]): T | undefined {
    return choices[this.random.below(choices.length)]
  }

  /** Runs the next event, if it is due by then. */
  #step(untilMs: number): 'ran' | 'cancelled' | 'none' {
    const event = this.#events.peek()
    if (event === undefined || event.atMs > untilMs) return 'none'
    this.#events.pop()
    this.#advanceTo(event.atMs)
    if (event.run === undefined) return 'cancelled'
    this.#ran += 1
    try {
      event.run()
    } catch (error) {
      this.#failFor(error)
    }
    return 'ran'
  }

  #advanceTo(timeMs: number): void {
    this.#reachedMs = Math.max(this.#reachedMs, timeMs)
    this.#nowMs = Math.max(this.#nowMs, timeMs)
  }

  #failFor(cause: unknown): never {
    this.fail(cause instanceof Error ? cause.message : String(cause), cause)
  }
}

/** Called from a promise, a tick's callback runs when no promise is ready, and costs no turn of the event loop. */
function settled(yieldsToEventLoop: boolean): Promise<void> {
  // biome-ignore lint/style/noRestrictedGlobals: the simulator itself runs on the real event loop.
  return new Promise((resolve) => (yieldsToEventLoop ? setImmediate(resolve) : process.nextTick(resolve)))
}
