/** Publish counters per exchange. A channel adds to them when its address changes, not for each message. */
import type { ExchangeCount } from '@warren/broker'
import type { MetadataAccess } from '@warren/cluster'
import type { ExchangeName, VhostName } from '@warren/kernel'

type Count = { -readonly [Name in Exclude<keyof ExchangeCount, 'vhost' | 'exchange'>]: number }

export class ExchangeCounts {
  readonly #metadata: MetadataAccess
  readonly #byVhost = new Map<VhostName, Map<ExchangeName, Count>>()

  constructor(metadata: MetadataAccess) {
    this.#metadata = metadata
  }

  /** The counters to add to. Undefined for a deleted exchange, so that there are never more counters than exchanges. */
  of(vhost: VhostName, exchange: ExchangeName): Count | undefined {
    return this.#byVhost.get(vhost)?.get(exchange) ?? this.#enter(vhost, exchange)
  }

  forget(vhost: VhostName, exchange: ExchangeName): void {
    this.#byVhost.get(vhost)?.delete(exchange)
  }

  forgetVhost(vhost: VhostName): void {
    this.#byVhost.delete(vhost)
  }

  list(): readonly ExchangeCount[] {
    return [...this.#byVhost].flatMap(([vhost, exchanges]) =>
      Array.from(exchanges, ([exchange, count]) => ({ vhost, exchange, ...count })),
    )
  }

  #enter(vhost: VhostName, exchange: ExchangeName): Count | undefined {
    if (this.#metadata.current.exchange(vhost, exchange) === undefined) return undefined
    const count: Count = { published: 0, routed: 0, confirmed: 0, nacked: 0, returned: 0, dropped: 0 }
    const exchanges = this.#byVhost.get(vhost)
    if (exchanges === undefined) this.#byVhost.set(vhost, new Map([[exchange, count]]))
    else exchanges.set(exchange, count)
    return count
  }
}
