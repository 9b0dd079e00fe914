/**
 * Estimates the write latency of the local disk. Under load, a leader whose disk is as fast as a round trip to a peer
 * syncs entries before it sends them (`RaftNode.setDiskFirst`), which saves one message per follower. For a single
 * change that would only add latency, because a write to a shared disk takes longer than those messages.
 */

/** A round trip to a nearby peer, including the work at both ends. */
const QUICK_MS = 1
/** On a busy machine only the fastest writes show the speed of the disk. Their effect fades over this many writes. */
const REMEMBERED = 32
/** After this long the leader stops waiting for its own disk: two followers can commit without it. */
const HANGING_MS = 50

export class DiskLatency {
  #quickestMs = QUICK_MS
  #begunMs: number | undefined = undefined

  began(nowMs: number): void {
    this.#begunMs = nowMs
  }

  ended(nowMs: number): void {
    if (this.#begunMs === undefined) return
    const tookMs = nowMs - this.#begunMs
    this.#quickestMs = Math.min(
      tookMs,
      this.#quickestMs + (Math.min(tookMs, HANGING_MS) - this.#quickestMs) / REMEMBERED,
    )
    this.#begunMs = undefined
  }

  isQuick(nowMs: number): boolean {
    const isHanging = this.#begunMs !== undefined && nowMs - this.#begunMs > HANGING_MS
    return !isHanging && this.#quickestMs < QUICK_MS
  }
}
