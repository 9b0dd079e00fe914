/** The nodes and edges of a vhost's routing graph, and the interface of an exchange type. */

import type { FieldValue } from '@warren/codec'
import { type BasicProperties, type FieldTable, longstr } from '@warren/codec'
import type { NodeId } from '@warren/kernel'
import type { MessageProperty } from '../../arguments/exchange-arguments.ts'
import type { NodeLife } from '../../history/node-life.ts'
import type { BindingDestination, BindingRecord, ExchangeRecord, QueueRecord } from '../../schema/record.ts'
import { bindingIdentity } from './binding-identity.ts'
import { InboundBindings } from './inbound-bindings.ts'
import { OutboundBindings } from './outbound-bindings.ts'
import type { SlotList } from './slot-list.ts'

/**
 * Allocates its binding table lazily, because thousands of queues may be reachable only through the default exchange.
 */
export class QueueNode {
  readonly kind = 'queue'
  /** The stamp of the last walk that reached it. */
  visit = 0
  #record: QueueRecord
  /** For a queue that `livesAlone`: the period of its node that `#record` reflects. */
  #life: NodeLife | undefined = undefined
  #inbound: InboundBindings<BindingNode> | undefined = undefined
  #destination: BindingDestination | undefined = undefined
  constructor(record: QueueRecord) {
    this.#record = record
  }

  get record(): QueueRecord {
    if (this.#life?.next !== undefined) this.#catchUp(this.#life)
    return this.#record
  }

  /** Stops the lazy updates until `follow` is called again. */
  set record(record: QueueRecord) {
    if (record.name !== this.#record.name) this.#destination = undefined
    this.#record = record
    this.#life = undefined
  }

  /** The record without pending lazy updates. Only its state and epoch fields may be stale. */
  get known(): QueueRecord {
    return this.#record
  }

  /** Updates the record lazily from now on, when its node starts or stops. */
  follow(life: NodeLife): void {
    this.#life = life
  }

  get inbound(): InboundBindings<BindingNode> {
    this.#inbound ??= new InboundBindings()
    return this.#inbound
  }

  get isBound(): boolean {
    return this.#inbound !== undefined && this.#inbound.size > 0
  }

  /** Shared by all bindings to this queue. */
  get destination(): BindingDestination {
    this.#destination ??= { kind: 'queue', name: this.#record.name }
    return this.#destination
  }

  #catchUp(known: NodeLife): void {
    let now = known
    while (now.next !== undefined) now = now.next
    this.#record = now.bringUpToDate(this.#record, known)
    this.#life = now
  }
}

/** A `FilterIndex`. */
export interface LocalFilters {
  matching(routingKey: string, exactTopic: string | undefined): readonly unknown[]
}

export class ExchangeNode {
  readonly kind = 'exchange'
  record: ExchangeRecord
  /** The stamp of the last walk that reached it. */
  visit = 0
  readonly inbound = new InboundBindings<BindingNode>()
  /** Contains the bindings whose source is this exchange. */
  matcher: Matcher
  readonly outbound = new OutboundBindings<BindingNode>()
  /** The number of outbound bindings that lead to exchanges. */
  exchangeTargets = 0
  /** Not replicated; see `Router.setLocalSubscriptions`. */
  localSubscriptions: { readonly filters: LocalFilters; readonly target: QueueNode } | undefined = undefined
  /** The prefix of its keys in the route cache. Unique even among earlier exchanges of the same name. */
  readonly cachePrefix: string
  /** Shared by all bindings to this exchange. */
  readonly destination: BindingDestination
  constructor(record: ExchangeRecord, matcher: Matcher, serial: number) {
    this.record = record
    this.destination = { kind: 'exchange', name: record.name }
    this.matcher = matcher
    this.cachePrefix = `${serial} `
  }
}

export type RouteTarget = QueueNode | ExchangeNode

export class BindingNode {
  readonly record: BindingRecord
  readonly source: ExchangeNode
  readonly target: RouteTarget
  /** The binding's position in the matcher's SlotList. */
  slot = 0
  /** Its position in `source.outbound`. */
  outboundSlot = 0
  /** Belongs to the matcher, which uses it to remove the binding without parsing its key again. */
  matcherEntry: unknown = undefined
  #identity: string | undefined = undefined
  constructor(record: BindingRecord, source: ExchangeNode, target: RouteTarget) {
    this.record = record
    this.source = source
    this.target = target
  }

  /** The binding's key in `target.inbound`. Computing it again would be most of the cost of a removal. */
  get identity(): string {
    this.#identity ??= bindingIdentity(this.record)
    return this.#identity
  }
}

/** Selects the bindings of one exchange that match a message. Each exchange type has an implementation. */
export interface Matcher {
  add(binding: BindingNode): void
  remove(binding: BindingNode): void
  /** Called instead of `remove` for each binding when the matcher is replaced, if it keeps totals outside itself. */
  discard?(): void
  /** Returns all bindings, in no particular order. */
  bindings(): readonly BindingNode[]
  /** Passes the target of each matching binding to the visitor, possibly more than once. */
  match(key: string, visitor: RouteVisitor): void
  /** True if the additional keys from CC and BCC do not apply, because the type ignores keys or uses only one. */
  readonly ignoresKey: boolean
  /** True if the result depends only on the routing key and the vhost's bindings. */
  readonly isCacheable: boolean
}

export interface RouteVisitor {
  /** True for the node that routes the message, and for the other nodes of its node group. */
  isLocal(node: NodeId): boolean
  /** The message's transaction has committed, so it passes through transactional exchanges. */
  readonly isCommitted?: boolean
  /** As `exactTopicOf` in codec. */
  readonly exactTopic?: string | undefined
  /** Reports work that does not show in the targets: bindings or trie nodes that were compared with the message. */
  examined?(count: number): void
  reach(target: RouteTarget): void
  reachAll(bindings: SlotList<BindingNode>): void
  /** Routes the message to the queue without counting that as a match. */
  reachAside(queue: QueueNode): void
  /** Returns the message's headers by name. The first of duplicate names wins. */
  headers(): ReadonlyMap<string, FieldValue>
  property(name: MessageProperty): string | undefined
  /** Reports that an identical message may be routed differently, so the route must not be cached. */
  markUncacheable(): void
}

export function routingProperties({ correlationId, messageId, timestamp }: BasicProperties): FieldTable {
  const known: readonly (readonly [MessageProperty, string | number | bigint | undefined])[] = [
    ['correlation_id', correlationId],
    ['message_id', messageId],
    ['timestamp', timestamp],
  ]
  return known.flatMap(([name, value]) => (value === undefined ? [] : [{ name, value: longstr(String(value)) }]))
}
