/**
 * Finds messages that left a source queue without being moved. The sum of the queue's ready messages and those that the
 * shovel has taken grows with each publish, and shrinks only if a message leaves in another way. Publishes between two
 * readings hide as many departures, so the results are lower bounds.
 */

export interface SourceReading {
  readonly ready: number
  /** The messages that the shovel had moved or skipped before it asked for `ready`. */
  readonly taken: number
  readonly hasOtherConsumers: boolean
  /** Whether the queue or its messages have a TTL, or the queue drops messages to make room for a larger one. */
  readonly mayExpire: boolean
}

export class SourceCount {
  /** Messages that left while the queue had other consumers. */
  consumed = 0
  /** Messages that left while it had none, and that a TTL explains. */
  expired = 0
  /** All others: they were purged, dropped at the delivery limit, lost in a restart or fetched with basic.get. */
  vanished = 0
  #expected = 0
  #hadOtherConsumers = false
  /** The previous reading, if its sum was too low. */
  #shortfall: { readonly count: number; readonly taken: number } | undefined

  /** The last reading needs a second one, because a delivery or a requeue may have been under way. */
  get isInDoubt(): boolean {
    return this.#shortfall !== undefined
  }

  /** Forgets the readings. Another node or the opposite shovel may have moved messages since. */
  restart(): void {
    this.#expected = 0
    this.#hadOtherConsumers = false
    this.#shortfall = undefined
  }

  /** Returns the number of messages that this reading shows to have vanished. */
  observe({ ready, taken, hasOtherConsumers, mayExpire }: SourceReading): number {
    const count = this.#expected - ready - taken
    const previous = this.#shortfall
    const hadOtherConsumers = this.#hadOtherConsumers || hasOtherConsumers
    if (count > 0 && previous?.taken !== taken) {
      this.#hadOtherConsumers = hadOtherConsumers
      this.#shortfall = { count, taken }
      return 0
    }
    const gone = Math.max(0, Math.min(count, previous?.count ?? 0))
    this.#expected = Math.max(this.#expected - gone, ready + taken)
    this.#hadOtherConsumers = hasOtherConsumers || (hadOtherConsumers && count > gone)
    this.#shortfall = count > gone ? { count: count - gone, taken } : undefined
    if (hadOtherConsumers) this.consumed += gone
    else if (mayExpire) this.expired += gone
    else this.vanished += gone
    return hadOtherConsumers || mayExpire ? 0 : gone
  }
}
