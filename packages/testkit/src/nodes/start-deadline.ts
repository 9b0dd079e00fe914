// The deadline of a node's start. It does not count the time in which nodes work, or wait for a CPU on a busy machine.

/** A node in an endless loop also looks busy, so a start ends after this multiple of its timeout in any case. */
const EXTENSION_MAX = 15
/** An idle node that repeats its peer discovery is runnable for a few percent of the time. */
const BUSY_SHARE = 0.3
const SAMPLE_MS = 1_000

export interface StartActivity {
  nowMs(): number
  /** The total time in which the nodes have run or waited for a CPU, or undefined if the system does not report it. */
  runnableMs(): number | undefined
  isMachineOverloaded(): boolean
}

export class StartDeadline {
  readonly #timeoutMs: number
  readonly #activity: StartActivity
  readonly #startMs: number
  #sampleMs: number
  /** It is first read after one sample's time, so that a quick start costs nothing. */
  #runnableMs: number | undefined
  #idleMs = 0

  constructor(timeoutMs: number, activity: StartActivity) {
    this.#timeoutMs = timeoutMs
    this.#activity = activity
    this.#startMs = activity.nowMs()
    this.#sampleMs = this.#startMs
  }

  get elapsedMs(): number {
    return this.#activity.nowMs() - this.#startMs
  }

  get hasPassed(): boolean {
    return this.#idleMs >= this.#timeoutMs || this.elapsedMs >= EXTENSION_MAX * this.#timeoutMs
  }

  /** Counts the time since the previous sample, unless the nodes were busy in it. */
  sample(): void {
    const intervalMs = this.#activity.nowMs() - this.#sampleMs
    if (intervalMs < SAMPLE_MS) return
    const runnableMs = this.#activity.runnableMs()
    const isBusy =
      runnableMs === undefined || this.#runnableMs === undefined
        ? this.#activity.isMachineOverloaded()
        : runnableMs - this.#runnableMs >= BUSY_SHARE * intervalMs
    if (!isBusy) this.#idleMs += intervalMs
    this.#sampleMs += intervalMs
    this.#runnableMs = runnableMs
  }
}
