/**
 * From an exchange and a routing key to a set of queues (AMQP 0-9-1 §3.1; RabbitMQ: exchange-to-exchange bindings, alternate
 * exchanges, sender-selected distribution). A lone direct, fanout, headers or default exchange is one look-up and is
 * not cached; a topic exchange, or one that leads to exchanges, is cached by its routing key until a binding of the vhost changes.
 */
import type { ExchangeName, NodeId, QueueName, VhostName } from '@warren/kernel'
import { LRUCache } from 'lru-cache'
import type { ExchangeRecord, QueueRecord } from '../schema/record.ts'
import { type ExplainedRoute, explainRoute } from './explain-route.ts'
import type { ExchangeNode, RouteTarget } from './graph/node.ts'
import type { ExplainedMessage } from './misfit.ts'
import { type HeadersSource, RouteWalk } from './route-walk.ts'
import type { VhostTopology } from './topology.ts'

export type RouteOutcome = 'routed' | 'unroutable' | 'noExchange' | 'internal'

/** Enough for the keys that come again and again; where every message has a key of its own, more would only cost memory. */
const CACHED_ROUTES_MAX = 16_384
/** Queues over all cached routes, with one for each route itself: a route to ten thousand queues counts as many. 1 MB. */
const CACHED_QUEUES_MAX = 131_072

interface CachedRoute {
  readonly version: number
  readonly records: readonly QueueRecord[]
}

export class Router {
  readonly #vhosts: ReadonlyMap<VhostName, VhostTopology>
  readonly #walk = new RouteWalk()
  /** Made when there is something for it: that takes milliseconds in a process that has just begun. */
  #cache: LRUCache<string, CachedRoute> | undefined = undefined

  constructor(vhosts: ReadonlyMap<VhostName, VhostTopology>) {
    this.#vhosts = vhosts
  }

  /** Names the node that this router runs on. Until then, `x-local-random` exchanges route nothing. */
  setLocalNode(node: NodeId): void {
    this.#walk.localNode = node
  }

  /**
   * Replaces the contents of `out` by the queues that the message reaches, each once, those that are down among them: look at
   * `state`. `routed` when there is any. A client's publish: an internal exchange takes none. `headers` is called at most once, and only when a headers exchange is met.
   * `extraKeys` are the members of CC and BCC.
   */
  route(
    vhost: VhostName,
    exchange: ExchangeName,
    routingKey: string,
    headers: HeadersSource,
    out: QueueRecord[],
    extraKeys?: readonly string[],
  ): RouteOutcome {
    out.length = 0
    const topology = this.#vhosts.get(vhost)
    const start = topology?.exchanges.get(exchange)
    if (topology === undefined || start === undefined) return 'noExchange'
    if (start.record.internal) return 'internal'
    return this.#routeFrom(topology, start, routingKey, headers, out, extraKeys)
  }

  /** As `route`, for the broker's own publishes (dead-lettering), which may go to an internal exchange. */
  routeInternally(
    vhost: VhostName,
    exchange: ExchangeName,
    routingKey: string,
    headers: HeadersSource,
    out: QueueRecord[],
    extraKeys?: readonly string[],
  ): RouteOutcome {
    out.length = 0
    const topology = this.#vhosts.get(vhost)
    const start = topology?.exchanges.get(exchange)
    if (topology === undefined || start === undefined) return 'noExchange'
    return this.#routeFrom(topology, start, routingKey, headers, out, extraKeys)
  }

  /** The way that a message would go from the exchange, step by step; undefined without that exchange. For people: it takes milliseconds. */
  explain(vhost: VhostName, exchange: ExchangeName, message: ExplainedMessage): ExplainedRoute | undefined {
    const topology = this.#vhosts.get(vhost)
    const start = topology?.exchanges.get(exchange)
    if (topology === undefined || start === undefined) return undefined
    return explainRoute(topology, start, { ...message, localNode: this.#walk.localNode })
  }

  /** Exchanges from which some message may reach the queue, whatever its key and headers. O(those and their bindings). */
  sourcesOf(vhost: VhostName, queue: QueueName): ReadonlySet<ExchangeName> {
    const topology = this.#vhosts.get(vhost)
    return this.#before(topology, topology?.queue(queue))
  }

  /** Likewise for an exchange, which is not among them unless it leads to itself. */
  exchangesBefore(vhost: VhostName, exchange: ExchangeName): ReadonlySet<ExchangeName> {
    const topology = this.#vhosts.get(vhost)
    return this.#before(topology, topology?.exchanges.get(exchange))
  }

  #before(topology: VhostTopology | undefined, end: RouteTarget | undefined): ReadonlySet<ExchangeName> {
    const sources = new Set<ExchangeName>()
    const targets: RouteTarget[] = end === undefined ? [] : [end]
    for (const target of targets) {
      const before = Array.from(target.inbound.values(), ({ source }) => source)
      if (target.kind === 'exchange') {
        for (const node of topology?.exchanges.values() ?? [])
          if (node.record.alternateExchange === target.record.name) before.push(node)
      }
      for (const source of before) {
        if (sources.has(source.record.name)) continue
        sources.add(source.record.name)
        targets.push(source)
      }
    }
    return sources
  }

  #routeFrom(
    vhost: VhostTopology,
    start: ExchangeNode,
    routingKey: string,
    headers: HeadersSource,
    out: QueueRecord[],
    extraKeys: readonly string[] | undefined,
  ): RouteOutcome {
    if (extraKeys === undefined && isWorthCaching(start.record, start.exchangeTargets)) {
      this.#routeCached(vhost, start, routingKey, headers, out)
    } else {
      this.#walk.run(vhost, start, routingKey, extraKeys, headers, out)
    }
    return out.length > 0 ? 'routed' : 'unroutable'
  }

  #routeCached(
    vhost: VhostTopology,
    start: ExchangeNode,
    routingKey: string,
    headers: HeadersSource,
    out: QueueRecord[],
  ): void {
    const cacheKey = start.cachePrefix + routingKey
    const cached = this.#cache?.get(cacheKey)
    if (cached !== undefined && cached.version === vhost.version) {
      const records = cached.records
      for (let i = 0; i < records.length; i += 1) out.push(records[i] as QueueRecord) // Within bounds.
      return
    }
    this.#walk.run(vhost, start, routingKey, undefined, headers, out)
    if (!this.#walk.isCacheable) return
    this.#cache ??= new LRUCache({
      max: CACHED_ROUTES_MAX,
      maxSize: CACHED_QUEUES_MAX,
      sizeCalculation: (route) => 1 + route.records.length,
    })
    this.#cache.set(cacheKey, { version: vhost.version, records: out.slice() })
  }
}

function isWorthCaching(record: ExchangeRecord, exchangeTargets: number): boolean {
  return record.type === 'topic' || (exchangeTargets > 0 && record.type !== 'headers')
}
