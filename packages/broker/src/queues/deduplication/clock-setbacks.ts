/**
 * Notices when this node's clock is set back, and records how far each queue had come by then (DEDUP-5). An expiry time
 * alone cannot show that it is from before the step, because the clock passes the same times again.
 */
import type { QueueUid } from '@warren/kernel'

/** A replicated expiry time can be late by the delay of its lane. A smaller step is not corrected. */
export const CLOCK_TOLERANCE_MS = 60_000
/** Each step takes memory for every queue with ids. A clock that keeps jumping loses its oldest steps. */
const SETBACKS_MAX = 4

export interface Setback {
  /** The wall time just after the step. */
  readonly wallMs: number
  /** The last index of each queue or replica that had ids then. */
  readonly lastIndexes: ReadonlyMap<QueueUid, number>
  /** The wall time minus the monotonic time, before the step. */
  readonly formerOffsetMs: number
}

export type LastIndexes = () => Iterable<readonly [QueueUid, number]>

export class ClockSetbacks {
  readonly #lastIndexes: LastIndexes
  readonly #setbacks: Setback[] = []
  /** The wall time minus the monotonic time, at the last check. */
  #offsetMs = Number.NEGATIVE_INFINITY

  constructor(lastIndexes: LastIndexes) {
    this.#lastIndexes = lastIndexes
  }

  /** The oldest first. */
  get all(): readonly Setback[] {
    return this.#setbacks
  }

  /** Called for each id, and periodically, so that an idle node notices a step in time. O(queues) after a step. */
  check(wallMs: number, nowMs: number): void {
    const formerOffsetMs = this.#offsetMs
    this.#offsetMs = wallMs - nowMs
    if (formerOffsetMs - this.#offsetMs <= CLOCK_TOLERANCE_MS) return

    this.#setbacks.push({ wallMs, formerOffsetMs, lastIndexes: new Map(this.#lastIndexes()) })
    if (this.#setbacks.length > SETBACKS_MAX) this.#setbacks.shift()
  }
}
