/**
 * Routes from an exchange and a routing key to a set of queues (AMQP 0-9-1 §3.1), with RabbitMQ's exchange-to-exchange
 * bindings, alternate exchanges and sender-selected distribution. A single direct, fanout, headers or default exchange
 * is not cached. Routes of a topic exchange, or of one bound to exchanges, are cached by key until the vhost's topology
 * changes.
 */
import { fullRoutingKey } from '@warren/codec'
import type { ExchangeName, NodeId, QueueName, VhostName } from '@warren/kernel'
import { LRUCache } from 'lru-cache'
import { NAME_BYTES_MAX } from '../schema/names.ts'
import type { ExchangeRecord, QueueRecord } from '../schema/record.ts'
import { type ExplainedRoute, explainRoute } from './explain-route.ts'
import { type ExchangeNode, type LocalFilters, QueueNode, type RouteTarget } from './graph/node.ts'
import { orderedPartitions, type StreamPartition, SuperStreamMatcher } from './matchers/super-stream-matcher.ts'
import type { ExplainedMessage } from './mismatch.ts'
import { type HeadersSource, RouteWalk } from './route-walk.ts'
import type { VhostTopology } from './topology.ts'

export type RouteOutcome = 'routed' | 'unroutable' | 'noExchange' | 'internal'

/** About 1 MB. Clients have a larger cache of their own. The broker's own publishes have only this one. */
const CACHED_ROUTES_MAX = 4_096
/** Stale routes hold deleted queues. They are removed after this many additions, or as many as the cache had routes. */
const SWEEP_ADDITIONS_MIN = 128
/** Limits the queues in all cached routes, plus one per route, to about 1 MB. */
const CACHED_QUEUES_MAX = 131_072

interface CachedRoute {
  readonly vhost: VhostTopology
  readonly version: number
  readonly records: readonly QueueRecord[]
}

export class Router {
  readonly #vhosts: ReadonlyMap<VhostName, VhostTopology>
  readonly #areSiblings: (one: NodeId, other: NodeId) => boolean
  readonly #walk = new RouteWalk()
  /** Created on first use, because that takes milliseconds in a process that has just started. */
  #cache: LRUCache<string, CachedRoute> | undefined = undefined
  #additionsUntilSweep = SWEEP_ADDITIONS_MIN

  constructor(vhosts: ReadonlyMap<VhostName, VhostTopology>, areSiblings: (one: NodeId, other: NodeId) => boolean) {
    this.#vhosts = vhosts
    this.#areSiblings = areSiblings
  }

  /** Names the node that this router runs on. Until then, `x-local-random` exchanges route nothing. */
  setLocalNode(node: NodeId): void {
    // A client cannot choose its node within a node group.
    this.#walk.isLocal = (other) => other === node || this.#areSiblings(node, other)
  }

  get cachedRouteCount(): number {
    return this.#cache?.size ?? 0
  }

  /** The number of bindings and exchanges that were examined since the last call, as a measure of the work. */
  takeExaminedCount(): number {
    const count = this.#walk.examinedCount
    this.#walk.examinedCount = 0
    return count
  }

  /**
   * Makes this node route the messages that match the MQTT filters to the queue, although the metadata has no bindings for
   * them. The metadata may lack the queue too. Call it again after the filters have changed, and without `local` to end it.
   */
  setLocalSubscriptions(
    { vhost, exchange }: { readonly vhost: VhostName; readonly exchange: ExchangeName },
    local?: { readonly filters: LocalFilters; readonly queue: QueueRecord },
  ): void {
    const topology = this.#vhosts.get(vhost)
    const node = topology?.exchanges.get(exchange)
    if (topology === undefined || node === undefined) return
    node.localSubscriptions = local && {
      filters: local.filters,
      target: topology.queue(local.queue.name) ?? new QueueNode(local.queue),
    }
    topology.queuesChanged()
  }

  /**
   * Routes a client's publish, which an internal exchange refuses. Replaces the contents of `out` with the distinct
   * target queues, including those that are down. `headers` is called only if an exchange needs more than the key.
   * `extraKeys` are the values of CC and BCC, and `exactTopic` is the result of `exactTopicOf` in codec.
   */
  route(
    vhost: VhostName,
    exchange: ExchangeName,
    routingKey: string,
    headers: HeadersSource,
    out: QueueRecord[],
    extraKeys?: readonly string[],
    exactTopic?: string,
  ): RouteOutcome {
    out.length = 0
    const topology = this.#vhosts.get(vhost)
    const start = topology?.exchanges.get(exchange)
    if (topology === undefined || start === undefined) return 'noExchange'
    if (start.record.internal) return 'internal'
    return this.#routeFrom(topology, start, routingKey, headers, out, extraKeys, exactTopic)
  }

  /** Like `route`, for the broker's own publishes (dead-lettering), which may use an internal exchange. */
  routeInternally(
    vhost: VhostName,
    exchange: ExchangeName,
    routingKey: string,
    headers: HeadersSource,
    out: QueueRecord[],
    extraKeys?: readonly string[],
    exactTopic?: string,
  ): RouteOutcome {
    out.length = 0
    const topology = this.#vhosts.get(vhost)
    const start = topology?.exchanges.get(exchange)
    if (topology === undefined || start === undefined) return 'noExchange'
    return this.#routeFrom(topology, start, routingKey, headers, out, extraKeys, exactTopic)
  }

  /** Like `routeInternally`, for a message that a transactional exchange releases. */
  routeCommitted(
    vhost: VhostName,
    exchange: ExchangeName,
    routingKey: string,
    headers: HeadersSource,
    out: QueueRecord[],
    extraKeys: readonly string[],
  ): void {
    this.#walk.isCommitted = true
    this.routeInternally(vhost, exchange, routingKey, headers, out, extraKeys) // With extra keys, nothing is cached.
    this.#walk.isCommitted = false
  }

  /**
   * Traces the route that a message would take, for diagnostics; may take milliseconds. Undefined for an unknown
   * exchange.
   */
  explain(vhost: VhostName, exchange: ExchangeName, message: ExplainedMessage): ExplainedRoute | undefined {
    const topology = this.#vhosts.get(vhost)
    const start = topology?.exchanges.get(exchange)
    if (topology === undefined || start === undefined) return undefined
    return explainRoute(topology, start, { ...message, isLocal: this.#walk.isLocal })
  }

  /** The partitions in order. Undefined unless the exchange is a super stream. */
  partitionsOf(vhost: VhostName, exchange: ExchangeName): readonly StreamPartition[] | undefined {
    const matcher = this.#vhosts.get(vhost)?.exchanges.get(exchange)?.matcher
    return matcher instanceof SuperStreamMatcher && matcher.isSuperStream ? matcher.partitions() : undefined
  }

  /** The partitions that stream clients see, for whom any exchange is a super stream. Undefined for an unknown one. */
  boundStreams(vhost: VhostName, exchange: ExchangeName): readonly QueueName[] | undefined {
    const matcher = this.#vhosts.get(vhost)?.exchanges.get(exchange)?.matcher
    if (matcher === undefined) return undefined
    const hashed = matcher instanceof SuperStreamMatcher ? matcher.hashedBindings() : undefined
    return (hashed ?? orderedPartitions(matcher.bindings())).map(({ target }) => target.record.name as QueueName) // Only streams.
  }

  /** Returns the exchanges from which a message with some key and headers can reach the queue. */
  sourcesOf(vhost: VhostName, queue: QueueName): ReadonlySet<ExchangeName> {
    const topology = this.#vhosts.get(vhost)
    return this.#before(topology, topology?.queue(queue))
  }

  /** Whether a message with some key and headers can reach a queue that `isWanted` from the exchange. */
  reachesQueue(vhost: VhostName, exchange: ExchangeName, isWanted: (queue: QueueRecord) => boolean): boolean {
    const exchanges = this.#vhosts.get(vhost)?.exchanges
    const reached = new Set([exchanges?.get(exchange)])
    for (const node of reached) {
      const { alternateExchange } = node?.record ?? {}
      if (alternateExchange !== undefined) reached.add(exchanges?.get(alternateExchange))
      for (const { target } of node?.matcher.bindings() ?? []) {
        if (target.kind === 'exchange') reached.add(target)
        else if (isWanted(target.record)) return true
      }
    }
    return false
  }

  /** Like `sourcesOf`, for an exchange. The result includes the exchange itself only if it is part of a cycle. */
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
    exactTopic: string | undefined,
  ): RouteOutcome {
    this.#walk.exactTopic = exactTopic
    const key = fullRoutingKey(routingKey, exactTopic)
    if (
      extraKeys === undefined &&
      key.length <= NAME_BYTES_MAX &&
      isWorthCaching(start.record, start.exchangeTargets)
    ) {
      this.#routeCached(vhost, start, key, headers, out)
    } else {
      this.#walk.run(vhost, start, key, extraKeys, headers, out)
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
    const { exactTopic } = this.#walk
    const address = start.cachePrefix + routingKey
    const cacheKey = exactTopic === undefined ? address : `mqtt ${exactTopic}\0${address}`
    const cached = this.#cache?.get(cacheKey)
    if (cached !== undefined && cached.version === vhost.version) {
      const records = cached.records
      this.#walk.examined(records.length)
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
    this.#cache.set(cacheKey, { vhost, version: vhost.version, records: out.slice() })
    this.#additionsUntilSweep -= 1
    if (this.#additionsUntilSweep === 0) this.#sweep(this.#cache)
  }

  /** Amortised O(1) for each addition. */
  #sweep(cache: LRUCache<string, CachedRoute>): void {
    const stale: string[] = []
    cache.forEach(({ vhost, version }, key) => {
      if (version !== vhost.version || this.#vhosts.get(vhost.record.name) !== vhost) stale.push(key)
    })
    for (const key of stale) cache.delete(key)
    this.#additionsUntilSweep = Math.max(SWEEP_ADDITIONS_MIN, cache.size)
  }
}

function isWorthCaching(record: ExchangeRecord, exchangeTargets: number): boolean {
  return record.type === 'topic' || (exchangeTargets > 0 && record.type !== 'headers')
}
