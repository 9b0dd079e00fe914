/** Lets a few feeds read their logs at once, because each needs read buffers and disk time. The others wait in order. */

const TURNS_MAX = 4

export interface TurnTaker {
  /** Continues at the end of this turn of the event loop. */
  pumpLater(): void
}

export class ReadTurns {
  readonly #active = new Set<TurnTaker>()
  readonly #waiting = new Set<TurnTaker>()

  get hasWaiting(): boolean {
    return this.#waiting.size > 0
  }

  has(feed: TurnTaker): boolean {
    return this.#active.has(feed)
  }

  /** If it returns false, the feed is pumped when its turn comes. A turn lasts until `release`. */
  take(feed: TurnTaker): boolean {
    if (this.#active.size < TURNS_MAX) this.#active.add(feed)
    if (!this.#active.has(feed)) this.#waiting.add(feed)
    return this.#active.has(feed)
  }

  release(feed: TurnTaker): void {
    this.#waiting.delete(feed)
    if (!this.#active.delete(feed)) return

    const [next] = this.#waiting
    if (next === undefined) return
    this.#waiting.delete(next)
    this.#active.add(next)
    next.pumpLater()
  }

  pumpActive(): void {
    for (const feed of this.#active) feed.pumpLater()
  }
}
