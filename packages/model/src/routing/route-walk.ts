/** Walks the routing graph from an exchange to a set of queues. One instance is reused for all messages. */
import { type FieldTable, type FieldValue, tableLookup } from '@warren/codec'
import type { NodeId } from '@warren/kernel'
import type { MessageProperty } from '../arguments/exchange-arguments.ts'
import type { QueueRecord } from '../schema/record.ts'
import type { BindingNode, ExchangeNode, LocalFilters, QueueNode, RouteTarget, RouteVisitor } from './graph/node.ts'
import type { SlotList } from './graph/slot-list.ts'
import type { VhostTopology } from './topology.ts'

/**
 * Returns the message's headers, or its properties under the names of `MessageProperty`. Any call, including one for
 * `nothing`, tells the caller that the route is valid for this message only.
 */
export type HeadersSource = (part?: 'properties' | 'nothing') => FieldTable | undefined
const NO_KEYS: readonly string[] = []
const NO_FIELDS: FieldTable = []
const NO_HEADERS: HeadersSource = () => undefined

export class RouteWalk implements RouteVisitor {
  isLocal: (node: NodeId) => boolean = () => false
  isCommitted = false
  exactTopic: string | undefined = undefined
  /** The bindings and exchanges that walks have examined. The router resets it. */
  examinedCount = 0
  #stamp = 0
  #matched = 0
  readonly #pending: ExchangeNode[] = []
  #records: QueueRecord[] = []
  #headersSource = NO_HEADERS
  #headers: Map<string, FieldValue> | undefined = undefined
  #isCacheable = true

  /** True if the last walk depended only on the bindings and the routing key. */
  get isCacheable(): boolean {
    return this.#isCacheable
  }

  /** Appends to `out` every queue that the message reaches from `start`, each once. */
  run(
    vhost: VhostTopology,
    start: ExchangeNode,
    key: string,
    extraKeys: readonly string[] | undefined,
    headers: HeadersSource,
    out: QueueRecord[],
  ): void {
    this.#stamp += 1
    this.#records = out
    this.#headersSource = headers
    this.#headers = undefined
    this.#isCacheable = true
    start.visit = this.#stamp
    this.#pending.push(start)
    for (;;) {
      const exchange = this.#pending.pop()
      if (exchange === undefined) break
      this.#visit(vhost, exchange, key, extraKeys ?? NO_KEYS)
    }
    this.#headersSource = NO_HEADERS // The function refers to its publisher, whose connection may close.
  }

  examined(count: number): void {
    this.examinedCount += count
  }

  reachAll(bindings: SlotList<BindingNode>): void {
    const items = bindings.items
    this.examinedCount += items.length
    for (let i = 0; i < items.length; i += 1) this.reach((items[i] as BindingNode).target) // Within bounds.
  }

  /**
   * A queue that is down is included in the result, so that its publisher gets a nack. It does not count as a match,
   * because RabbitMQ hides its bindings, so the message can still reach the alternate exchange.
   */
  reach(target: RouteTarget): void {
    if (target.kind === 'exchange' || target.record.state === 'running') this.#matched += 1
    if (target.visit === this.#stamp) return
    target.visit = this.#stamp
    if (target.kind === 'queue') this.#records.push(target.record)
    else this.#pending.push(target)
  }

  reachAside(queue: QueueNode): void {
    if (queue.visit === this.#stamp) return
    queue.visit = this.#stamp
    this.#records.push(queue.record)
  }

  /** Builds the map on first use. The first of duplicate names wins. */
  headers(): ReadonlyMap<string, FieldValue> {
    if (this.#headers === undefined) {
      this.#headers = new Map()
      for (const entry of this.#headersSource() ?? []) {
        if (!this.#headers.has(entry.name)) this.#headers.set(entry.name, entry.value)
      }
    }
    return this.#headers
  }

  property(name: MessageProperty): string | undefined {
    const value = tableLookup(this.#headersSource('properties') ?? NO_FIELDS, name)
    return value?.type === 'longstr' ? value.value : undefined
  }

  markUncacheable(): void {
    this.#headersSource('nothing')
  }

  #matchesAny(filters: LocalFilters, key: string, extraKeys: readonly string[]): boolean {
    return [key, ...extraKeys].some((each) => filters.matching(each, this.exactTopic).length > 0)
  }

  #visit(vhost: VhostTopology, exchange: ExchangeNode, key: string, extraKeys: readonly string[]): void {
    const matcher = exchange.matcher
    if (!matcher.isCacheable) this.#isCacheable = false
    this.#matched = 0
    this.examinedCount += 1 + extraKeys.length
    matcher.match(key, this)
    if (!matcher.ignoresKey) {
      for (let i = 0; i < extraKeys.length; i += 1) matcher.match(extraKeys[i] as string, this) // Within bounds.
    }
    const local = exchange.localSubscriptions
    if (local !== undefined && this.#matchesAny(local.filters, key, extraKeys)) this.reach(local.target)
    const name = exchange.record.alternateExchange
    if (this.#matched > 0 || name === undefined || name === '') return // The default exchange cannot be an alternate.
    if (exchange.record.type === 'x-transactional' && !this.isCommitted) return // Its internal queue is down.
    const alternate = vhost.exchanges.get(name)
    if (alternate !== undefined) this.reach(alternate)
  }
}
