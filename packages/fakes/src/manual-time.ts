/** A clock and timers that only move when a test moves them. Timers fire by due time, then in the order they were set. */
import type { Clock, Timer, Timers } from '@warren/kernel'

const WALL_START_MS = 1_700_000_000_000

interface ManualTimeOptions {
  /** The default is not zero, so that a test notices code that mistakes a time of zero for "unset". */
  readonly startMs?: number
  /** Makes `soon` a timer without delay. By default its callbacks wait for `step`. */
  readonly soonIsTimer?: boolean
}

type Pending = { readonly atMs: number; readonly callback: () => void; isCancelled: boolean }

export class ManualTime implements Clock, Timers {
  readonly #soonIsTimer: boolean
  /** Sorted so that the timer to fire next is the last element. */
  readonly #timers: Pending[] = []
  #soon: (() => void)[] = []
  #nowMs: number

  constructor({ startMs = 1_000, soonIsTimer = false }: ManualTimeOptions = {}) {
    this.#nowMs = startMs
    this.#soonIsTimer = soonIsTimer
  }

  nowMs(): number {
    return this.#nowMs
  }

  wallMs(): number {
    return WALL_START_MS + this.#nowMs
  }

  get pendingTimers(): number {
    return this.#timers.filter((timer) => !timer.isCancelled).length
  }

  after(delayMs: number, callback: () => void): Timer {
    const timer: Pending = { atMs: this.#nowMs + Math.max(0, delayMs), callback, isCancelled: false }
    this.#timers.splice(this.#timers.findLastIndex(({ atMs }) => atMs > timer.atMs) + 1, 0, timer)
    return {
      cancel() {
        timer.isCancelled = true
      },
    }
  }

  soon(callback: () => void): void {
    if (this.#soonIsTimer) this.after(0, callback)
    else this.#soon.push(callback)
  }

  /** Runs the callbacks that were passed to `soon`. Returns false if there were none. */
  step(): boolean {
    const soon = this.#soon
    this.#soon = []
    for (const callback of soon) callback()
    return soon.length > 0
  }

  /** Lets `ms` pass without firing timers, as in a suspended process. Overdue timers fire at the next `advance`. */
  skip(ms: number): void {
    this.#nowMs += ms
  }

  /** Lets `ms` pass and fires the timers that become due. Stops early once `isDone` returns true. */
  advance(ms: number, isDone: () => boolean = () => false): void {
    const endMs = this.#nowMs + ms
    while (!isDone()) {
      if (this.#fireNext(endMs)) continue
      this.#nowMs = endMs
      return
    }
  }

  /** For code that awaits promises: fires the next timer and lets promises settle. Returns false if no timer is set. */
  async nextTimer(): Promise<boolean> {
    await promisesSettled()
    if (!this.#fireNext(Number.POSITIVE_INFINITY)) return false
    await promisesSettled()
    return true
  }

  /** Fires timers until `promise` settles. Throws if the timers run out first. */
  async until<Value>(promise: Promise<Value>): Promise<Value> {
    let isSettled = false
    const mark = (): void => {
      isSettled = true
    }
    promise.then(mark, mark)
    while (!isSettled) {
      const hasFired = await this.nextTimer()
      if (!hasFired && !isSettled) throw new Error('the promise cannot settle: no timer is left')
    }
    return promise
  }

  #fireNext(endMs: number): boolean {
    const next = this.#timers.at(-1)
    if (next === undefined || next.atMs > endMs) return false
    this.#timers.pop()
    this.#nowMs = Math.max(this.#nowMs, next.atMs) // A timer is overdue after `skip`.
    if (!next.isCancelled) next.callback()
    return true
  }
}

export function promisesSettled(): Promise<void> {
  return new Promise((resolve) => setImmediate(resolve))
}
