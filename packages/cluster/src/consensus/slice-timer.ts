/**
 * Sizes the slices of a command by their duration, which SLICED-1 allows. An open queue costs the listeners several times
 * as much as a dormant one. The wall clock counts, because a node that waits for a core must send its heartbeats too.
 */
import type { Clock } from '@warren/kernel'

/** One Raft tick. Metadata changes wait for the last slice, so shorter slices would leave too much time to other work. */
const SLICE_MS = 100
/** A slice may last as long as the other work before it, or that work would starve the command. Raft times out at 1 s. */
const BUSY_SLICE_MS_MAX = 300
/** A slice shrinks at most to this part of its full size. */
const SMALLEST_PART = 1 / 16

export class SliceTimer {
  readonly #clock: Clock
  readonly #queuesMax: number
  #part = 1
  #beganAtMs = 0
  /** The end of the previous slice, while the command is unfinished. */
  #endedAtMs: number | undefined = undefined

  constructor(clock: Clock, queuesMax: number) {
    this.#clock = clock
    this.#queuesMax = queuesMax
  }

  /** Returns the number of queues for this slice. */
  begin(): number {
    this.#beganAtMs = this.#clock.nowMs()
    return Math.ceil(this.#part * this.#queuesMax)
  }

  /** Returns the time since the end of the command's previous slice, or 0 for its first. */
  end(isLast: boolean): number {
    const nowMs = this.#clock.nowMs()
    const passedMs = nowMs - (this.#endedAtMs ?? nowMs)
    const otherWorkMs = this.#beganAtMs - (this.#endedAtMs ?? this.#beganAtMs)
    const targetMs = Math.max(SLICE_MS, Math.min(BUSY_SLICE_MS_MAX, otherWorkMs))
    const fittingPart = this.#part * Math.min(2, targetMs / (nowMs - this.#beganAtMs))
    this.#part = isLast ? 1 : Math.min(1, Math.max(SMALLEST_PART, fittingPart))
    this.#endedAtMs = isLast ? undefined : nowMs
    return passedMs
  }
}
