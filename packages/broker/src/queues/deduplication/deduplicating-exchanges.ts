/** Tracks the exchanges of type `x-message-deduplication`, and which of them lie on the route to a queue. */
import type { MetadataAccess } from '@warren/cluster'
import {
  type ExchangeRecord,
  ignoresDeduplicationHeader,
  type Metadata,
  type MetadataEvent,
  type QueueRecord,
} from '@warren/model'

/** The deduplicating exchange on the route, by the exchange to which a message was published. */
export type ExchangesOnTheWay = ReadonlyMap<string, ExchangeRecord>

export class DeduplicatingExchanges {
  /** Hot. Whether the cluster has any deduplicating exchange. */
  isOn = false
  readonly #metadata: Pick<MetadataAccess, 'current'>
  readonly #onChange: () => void

  /** `onChange` is called when a deduplicating exchange may have been declared or deleted. */
  constructor(metadata: Pick<MetadataAccess, 'current' | 'onEvents' | 'onRestored'>, onChange: () => void) {
    this.#metadata = metadata
    this.#onChange = onChange
    this.isOn = isAny(metadata.current)
    metadata.onEvents((events) => {
      for (let i = 0; i < events.length; i += 1) {
        if (!concerns(events[i] as MetadataEvent)) continue // Within bounds.
        this.#refresh()
        return
      }
    })
    metadata.onRestored(() => this.#refresh())
  }

  /** Increases when the result of `exchangesLeadingTo` may have changed. */
  get generation(): number {
    return this.#metadata.current.routingGeneration
  }

  /** Whether the queue's own deduplication ignores the id in a message's header. */
  ignoresHeader(queue: QueueRecord): boolean {
    return ignoresDeduplicationHeader(queue)
  }

  /**
   * If a route has several deduplicating exchanges, the first that the router lists counts. O(bindings on all routes to
   * the queue).
   */
  exchangesLeadingTo({ vhost, name }: QueueRecord): ExchangesOnTheWay {
    const { current: metadata } = this.#metadata
    const found = new Map<string, ExchangeRecord>()
    const passed = Array.from(metadata.router.sourcesOf(vhost, name), (source) => metadata.exchange(vhost, source))
    const deduplicating = passed.filter((exchange) => exchange?.deduplication !== undefined)
    for (const exchange of deduplicating) if (exchange !== undefined) found.set(exchange.name, exchange)
    for (const exchange of deduplicating) {
      if (exchange === undefined) continue
      for (const before of metadata.router.exchangesBefore(vhost, exchange.name)) {
        if (!found.has(before)) found.set(before, exchange)
      }
    }
    return found
  }

  #refresh(): void {
    this.isOn = isAny(this.#metadata.current)
    this.#onChange()
  }
}

function isAny(metadata: Metadata): boolean {
  for (const { name } of metadata.vhosts()) {
    for (const { deduplication } of metadata.exchanges(name)) if (deduplication !== undefined) return true
  }
  return false
}

/** The exchanges of a deleted vhost have no events of their own. */
function concerns(event: MetadataEvent): boolean {
  if (event.kind === 'vhostDeleted') return true
  const isOfExchange = event.kind === 'exchangeDeclared' || event.kind === 'exchangeDeleted'
  return isOfExchange && event.exchange.deduplication !== undefined
}
