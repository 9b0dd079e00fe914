/** The source of time. The simulator supplies a virtual one. */
export interface Clock {
  /** Monotonic milliseconds from an arbitrary origin. May jump forward after a suspend. */
  nowMs(): number
  /** Unix time in milliseconds, which may jump either way. For timestamps that users see, never for decisions. */
  wallMs(): number
  /** The CPU time that this thread has used, in milliseconds. Virtual clocks have none. */
  cpuMs?(): number
  /** The CPU time per second that the process's container or service may use. Infinity without a quota. */
  cpuQuotaMs?(): number
}

/** A pending callback. `cancel` is idempotent. */
export interface Timer {
  cancel(): void
}

/** The period of the timer that the periodic work of a process shares, so that an idle node rarely wakes up. */
export const SHARED_TICK_MS = 250

export interface Timers {
  /** Calls back once, after at least `delayMs`, which may have any length. */
  after(delayMs: number, callback: () => void): Timer
  /**
   * Calls back once, at the first shared tick that is at least `delayMs` away. A delay that begins during a tick counts
   * from the start of that tick. Virtual time has no shared tick.
   */
  onSharedTick?(delayMs: number, callback: () => void): Timer
  /** Calls back after the current turn's input is handled (setImmediate). */
  soon(callback: () => void): void
}

/** Like `timers.after`, for periodic work that may run up to `SHARED_TICK_MS` later. */
export function afterOnSharedTick(timers: Timers, delayMs: number, callback: () => void): Timer {
  return timers.onSharedTick?.(delayMs, callback) ?? timers.after(delayMs, callback)
}
