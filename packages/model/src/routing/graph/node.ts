/** The nodes and edges of a vhost's routing graph, and what an exchange type has to do in it. */

import type { FieldValue } from '@warren/codec'
import { type BasicProperties, type FieldTable, longstr } from '@warren/codec'
import type { NodeId } from '@warren/kernel'
import type { MessageProperty } from '../../arguments/exchange-arguments.ts'
import type { NodeLife } from '../../history/node-life.ts'
import type { BindingDestination, BindingRecord, ExchangeRecord, QueueRecord } from '../../schema/record.ts'
import type { SlotList } from './slot-list.ts'

/** The bindings that lead somewhere, by `bindingIdentity`, in order of creation. */
type InboundBindings = Map<string, BindingNode>

/** Small without bindings: there may be thousands that only the default exchange leads to. */
export class QueueNode {
  readonly kind = 'queue'
  /** The stamp of the last walk that reached it. */
  visit = 0
  #record: QueueRecord
  /** Of the node that it lives on alone: as far as the record knows of it. */
  #life: NodeLife | undefined = undefined
  #inbound: InboundBindings | undefined = undefined
  #destination: BindingDestination | undefined = undefined
  constructor(record: QueueRecord) {
    this.#record = record
  }

  get record(): QueueRecord {
    if (this.#life?.next !== undefined) this.#catchUp(this.#life)
    return this.#record
  }

  /** Stays as it is, unless it is said to `follow` again. */
  set record(record: QueueRecord) {
    if (record.name !== this.#record.name) this.#destination = undefined
    this.#record = record
    this.#life = undefined
  }

  /** The record without the last comings and goings of its node, perhaps: enough for what those do not change. */
  get known(): QueueRecord {
    return this.#record
  }

  /** The record, new as it is, changes with the node from now on. */
  follow(life: NodeLife): void {
    this.#life = life
  }

  get inbound(): InboundBindings {
    this.#inbound ??= new Map()
    return this.#inbound
  }

  get isBound(): boolean {
    return this.#inbound !== undefined && this.#inbound.size > 0
  }

  /** As the bindings to it name it. */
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

export class ExchangeNode {
  readonly kind = 'exchange'
  record: ExchangeRecord
  /** The stamp of the last walk that reached it. */
  visit = 0
  readonly inbound: InboundBindings = new Map()
  /** Knows the bindings that begin here. */
  readonly matcher: Matcher
  /** How many those are. */
  outbound = 0
  /** Bindings that lead to exchanges; without any, a walk ends here. */
  exchangeTargets = 0
  /** Begins the keys of its cached routes; no other exchange has it, nor an older one of its name. */
  readonly cachePrefix: string
  /** As the bindings to it name it. */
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
  /** Its place in the matcher's SlotList. */
  slot = 0
  constructor(record: BindingRecord, source: ExchangeNode, target: RouteTarget) {
    this.record = record
    this.source = source
    this.target = target
  }
}

/** Which bindings of one exchange a message takes; one implementation per exchange type. */
export interface Matcher {
  add(binding: BindingNode): void
  remove(binding: BindingNode): void
  /** All there are, in no particular order. */
  bindings(): readonly BindingNode[]
  /** Reaches the target of each binding that `key` (or the visitor's headers) matches, once or more. */
  match(key: string, visitor: RouteVisitor): void
  /** Matches the same whatever the routing key, or takes one key only: not those of CC and BCC. */
  readonly ignoresKey: boolean
  /** Depends on nothing but the routing key and the vhost's bindings. */
  readonly isCacheable: boolean
}

export interface RouteVisitor {
  /** The node that routes the message. */
  readonly localNode: NodeId | undefined
  reach(target: RouteTarget): void
  reachAll(bindings: SlotList<BindingNode>): void
  /** The queue gets the message too, and counts as no match. */
  reachAside(queue: QueueNode): void
  /** The message's headers by name, the first of equal names. */
  headers(): ReadonlyMap<string, FieldValue>
  /** Undefined when the message has none. */
  property(name: MessageProperty): string | undefined
  /** The next message may go elsewhere, though it is the same: this route is not to be kept. */
  decidesAnew(): void
}

export function routingProperties({ correlationId, messageId, timestamp }: BasicProperties): FieldTable {
  const known: readonly (readonly [MessageProperty, string | number | bigint | undefined])[] = [
    ['correlation_id', correlationId],
    ['message_id', messageId],
    ['timestamp', timestamp],
  ]
  return known.flatMap(([name, value]) => (value === undefined ? [] : [{ name, value: longstr(String(value)) }]))
}
