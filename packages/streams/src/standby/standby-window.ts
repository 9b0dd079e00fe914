/**
 * Limits what all streams of this node together send to one standby member.
 *
 * STANDBY-STREAM-3 The streams fill less than half of the lane's window, so they do not congest the lane and end the
 * sessions of the queues. Only the few feeds that have a turn hold read buffers. A frozen standby member therefore
 * costs a fixed amount of memory.
 */

/** The lane's window is 8 MiB. With a round trip and a sync of 100 ms, this carries 30 MB/s. */
const WINDOW_BYTES = 3_145_728
/** Several feeds read at once, so that one disk read does not leave the link idle. */
const TURNS_MAX = 4

export interface WindowUser {
  /** Continues at the end of this turn of the event loop. */
  pumpLater(): void
}

export class StandbyWindow {
  readonly #active = new Set<WindowUser>()
  readonly #waiting = new Set<WindowUser>()
  #unacknowledgedBytes = 0

  /** Whether `user` may send now. If not, it is pumped when it may. It keeps its turn until `release`. */
  take(user: WindowUser): boolean {
    if (this.#active.size < TURNS_MAX) this.#active.add(user)
    if (this.#active.has(user)) return this.#unacknowledgedBytes < WINDOW_BYTES

    this.#waiting.add(user)
    return false
  }

  get hasWaiting(): boolean {
    return this.#waiting.size > 0
  }

  release(user: WindowUser): void {
    this.#waiting.delete(user)
    if (!this.#active.delete(user)) return

    const [next] = this.#waiting
    if (next === undefined) return
    this.#waiting.delete(next)
    this.#active.add(next)
    next.pumpLater()
  }

  sent(bytes: number): void {
    this.#unacknowledgedBytes += bytes
  }

  /** The standby member has synced the bytes, or their session has ended. */
  settled(bytes: number): void {
    const wasFull = this.#unacknowledgedBytes >= WINDOW_BYTES
    this.#unacknowledgedBytes -= bytes
    if (wasFull) for (const user of this.#active) user.pumpLater()
  }
}
