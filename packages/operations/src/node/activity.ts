/**
 * Lets asynchronous operator code share the node's thread through the scheduler. An entry point, such as the HTTP API,
 * runs its requests in an `Activity`. Any function below it runs its loops with `inSlices`, and so all
 * requests of an activity together get at most one slice in each turn.
 */
import { AsyncLocalStorage } from 'node:async_hooks'
import { setImmediate as nextTurn } from 'node:timers/promises'
import { ASYNC_SLICE_US, AsyncSlices, type Scheduler, WorkSource } from '@warren/kernel'

/** It follows each chain of promises, so nodes that share a process do not share their activities. */
const CURRENT = new AsyncLocalStorage<() => Promise<void>>()

export class Activity {
  readonly #nextSlice: () => Promise<void>

  /** Operators see `name` in the node's workload. */
  constructor(scheduler: Scheduler, name: string) {
    const source = new WorkSource('broker', name)
    this.#nextSlice = () => scheduler.nextSlice(source)
  }

  run<Value>(work: () => Value): Value {
    return CURRENT.run(this.#nextSlice, work)
  }
}

/**
 * Resolves when the current activity may do a millisecond or two of work. Outside an activity, as during a node's
 * start, it waits for the next turn.
 */
export function nextSlice(): Promise<void> {
  return CURRENT.getStore()?.() ?? nextTurn()
}

/** Begins an operation of the current activity whose items have an estimated cost. */
export function inSlices(): AsyncSlices {
  return new AsyncSlices(nextSlice)
}

/** As `AsyncSlices`, for items whose cost must be measured, such as messages of any size that a filter examines. */
export class TimedSlices {
  readonly #sliceMs: number
  #begunMs = performance.now()

  constructor(sliceUs = ASYNC_SLICE_US) {
    this.#sliceMs = sliceUs / 1_000
  }

  get isUsedUp(): boolean {
    return performance.now() - this.#begunMs >= this.#sliceMs
  }

  async next(): Promise<void> {
    await nextSlice()
    this.#begunMs = performance.now()
  }
}
