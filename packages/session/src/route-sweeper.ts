/** Drops the cached routes of a node after queues have been deleted (ROUTE-CACHE-1). */
import type { RouteCache } from '@warren/broker'
import type { Timer, Timers } from '@warren/kernel'
import type { OpenConnection } from './client-connection.ts'

/** A sweep visits every channel, so it covers all deletions of this period. */
const DELAY_MS = 1_000

interface RouteHolders {
  readonly sharedRoutes: { values(): Iterable<RouteCache> }
  readonly connections: ReadonlyMap<unknown, OpenConnection>
}

export class RouteSweeper {
  readonly #holders: RouteHolders
  readonly #timers: Timers
  #timer: Timer | undefined = undefined

  constructor(holders: RouteHolders, timers: Timers) {
    this.#holders = holders
    this.#timers = timers
  }

  schedule(): void {
    this.#timer ??= this.#timers.after(DELAY_MS, () => this.#sweep())
  }

  stop(): void {
    this.#timer?.cancel()
  }

  #sweep(): void {
    const { sharedRoutes, connections } = this.#holders
    this.#timer = undefined
    for (const routes of sharedRoutes.values()) routes.queuesDeleted()
    for (const { session } of connections.values()) {
      if (session === undefined) continue
      session.routes.queuesDeleted()
      for (const channel of session.channels) channel.dropOutdatedRoute()
    }
  }
}
