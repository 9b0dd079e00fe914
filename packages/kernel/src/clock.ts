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

export interface Timers {
  /** Calls back once, after at least `delayMs`, which may have any length. */
  after(delayMs: number, callback: () => void): Timer
  /** Calls back after the current turn's input is handled (setImmediate). */
  soon(callback: () => void): void
}
