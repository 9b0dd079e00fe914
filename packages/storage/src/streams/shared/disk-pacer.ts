/**
 * Spaces out the disk reads of streams while queues sync messages. A replay would otherwise take all the disk and CPU
 * time that it can get, and each confirm of a queue would wait behind it.
 */
import type { Clock } from '@warren/kernel'
import type { DiskSharing } from './stream-types.ts'

/** Queues count as active for this long after a write. */
const ACTIVE_MS = 250
/** Timers are no more precise than this, so a shorter wait is added to the next one. */
const WAIT_MS_MIN = 1

export class DiskPacer {
  readonly #clock: Clock
  readonly #sharing: DiskSharing | undefined
  #queueWrites: number | undefined = undefined
  #activeUntilMs = 0
  /** The time up to which earlier operations have used their share. */
  #freeAtMs = 0

  constructor(clock: Clock, sharing: DiskSharing | undefined) {
    this.#clock = clock
    this.#sharing = sharing
  }

  /** Reserves `costMs` for an operation. Returns a promise if the operation must wait for its turn. */
  reserveTime(costMs: number): Promise<void> | undefined {
    const sharing = this.#sharing
    if (sharing === undefined) return undefined
    const nowMs = this.#clock.nowMs()
    const queueWrites = sharing.queueWrites()
    if (queueWrites !== (this.#queueWrites ?? queueWrites)) this.#activeUntilMs = nowMs + ACTIVE_MS
    this.#queueWrites = queueWrites
    if (nowMs >= this.#activeUntilMs) return undefined
    const waitMs = Math.max(0, this.#freeAtMs - nowMs)
    this.#freeAtMs = nowMs + waitMs + costMs
    return waitMs < WAIT_MS_MIN ? undefined : new Promise((resolve) => sharing.timers.after(waitMs, resolve))
  }
}
