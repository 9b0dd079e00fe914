/** One connection, or one channel, where it counts: for its vhost, for its user. */
import type { ConnectionLimiter, Entered, Place } from './connection-limiter.ts'

export class LimitSlot {
  readonly places: readonly Place[]
  /** For the doorkeeper: it has been let in. */
  isHeld = false
  /** For the doorkeeper: somebody who goes first has come since the other nodes were asked. */
  isOvertaken = false
  readonly #connectionLimiter: ConnectionLimiter
  #hasEnded = false

  constructor(connectionLimiter: ConnectionLimiter, places: readonly Place[]) {
    this.#connectionLimiter = connectionLimiter
    this.places = places
  }

  get hasEnded(): boolean {
    return this.#hasEnded
  }

  /** Goes in if none of the places is limited; else `enter` has to ask. */
  enterFreely(): boolean {
    this.isHeld = this.#connectionLimiter.enterFreely(this)
    return this.isHeld
  }

  /** `done` is called once, perhaps during the call, unless `leave` comes before: with the limit that is in the way, if there is one. */
  enter(done: Entered): void {
    this.#connectionLimiter.enter(this, done)
  }

  /** Idempotent. */
  leave(): void {
    if (this.#hasEnded) return
    this.#hasEnded = true
    this.#connectionLimiter.release(this)
  }
}
