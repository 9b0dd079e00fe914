/**
 * The exchanges, queues and bindings of one vhost as a graph. It is both the state and the routing table, so adding a
 * binding needs no rebuild. Iteration is in order of creation wherever a replicated decision depends on it; only the
 * SlotLists that routing uses are unordered.
 */

import { assertNever, type ExchangeName, type QueueName } from '@warren/kernel'
import { routingType } from '../arguments/exchange-arguments.ts'
import {
  delayQueueName,
  historyQueueName,
  isReservedName,
  roleOf,
  SERVER_NAMED_PREFIX,
  transactionQueueName,
} from '../schema/names.ts'
import type { BindingDestination, BindingRecord, ExchangeRecord, QueueRecord, VhostRecord } from '../schema/record.ts'
import { DeadLetterTargets } from './dead-letter-targets.ts'
import { BindingNode, ExchangeNode, type Matcher, QueueNode, type RouteTarget } from './graph/node.ts'
import { ConsistentHashMatcher } from './matchers/consistent-hash-matcher.ts'
import { DefaultMatcher } from './matchers/default-matcher.ts'
import { DirectMatcher } from './matchers/direct-matcher.ts'
import { HeadersMatcher } from './matchers/headers-matcher.ts'
import { HoldingMatcher, holdUntilCommitted, holdUntilDue } from './matchers/holding-matcher.ts'
import { allAndHistory, ListMatcher, localRandomChoice, randomChoice } from './matchers/list-matcher.ts'
import { ModulusHashMatcher } from './matchers/modulus-hash-matcher.ts'
import { hasPartitionOrder, hasSuperStreamArgument, SuperStreamMatcher } from './matchers/super-stream-matcher.ts'
import { TopicMatcher } from './matchers/topic-matcher.ts'
import { SubscriptionMatcher, SubscriptionTotals } from './mqtt/subscription-matcher.ts'

/** Shared by all vhosts of one state, so that no number is reused, even if a vhost is deleted and recreated. */
export interface RoutingCounter {
  value: number
}

export class VhostTopology {
  readonly record: VhostRecord
  readonly exchanges = new Map<ExchangeName, ExchangeNode>()
  readonly queues = new Map<QueueName, QueueNode>()
  readonly subscriptions = new SubscriptionTotals()
  readonly deadLetterTargets = new DeadLetterTargets()
  /** The renamed queues, by their former names. */
  readonly #renamed = new Map<QueueName, QueueNode>()
  /** The queues whose names the broker derives from those of other objects. */
  readonly #derived = new Set<QueueNode>()
  readonly #counter: RoutingCounter
  #version: number
  #internalQueueCount = 0

  constructor(record: VhostRecord, counter: RoutingCounter) {
    this.record = record
    this.#counter = counter
    this.#version = this.#nextNumber()
  }

  /** A cached route with another version is stale. */
  get version(): number {
    return this.#version
  }

  /** Hot path. Finds a queue by its current or a former name. */
  queue(name: QueueName): QueueNode | undefined {
    return this.queues.get(name) ?? this.#renamed.get(name)
  }

  /** In order of creation. Includes the queues that a command can reach without their present names. */
  selectQueues(names: Iterable<QueueName>): readonly QueueNode[] {
    const selected = new Set([...this.#derived, ...this.#renamed.values()])
    for (const name of names) {
      const node = this.queues.get(name)
      if (node !== undefined) selected.add(node)
    }
    return [...selected].sort((one, other) => one.known.uid - other.known.uid)
  }

  target(destination: BindingDestination): RouteTarget | undefined {
    return destination.kind === 'queue' ? this.queue(destination.name) : this.exchanges.get(destination.name)
  }

  /** The queues that count towards limits: all but the broker's internal ones. */
  get clientQueueCount(): number {
    return this.queues.size - this.#internalQueueCount
  }

  /** Ordered by destination: exchanges, then queues, each in order of creation. */
  bindings(queues: Iterable<QueueNode> = this.queues.values()): readonly BindingNode[] {
    const found: BindingNode[] = []
    for (const exchange of this.exchanges.values()) exchange.inbound.appendTo(found)
    for (const queue of queues) if (queue.isBound) queue.inbound.appendTo(found)
    return found
  }

  addExchange(record: ExchangeRecord): void {
    this.exchanges.set(record.name, new ExchangeNode(record, this.#createMatcher(record), this.#nextNumber()))
    // The new exchange may be an alternate exchange that was missing.
    this.#version = this.#nextNumber()
  }

  /** The exchange's name and type must not change. */
  replaceExchange(node: ExchangeNode, record: ExchangeRecord): void {
    node.record = record
    this.#version = this.#nextNumber()
  }

  /** The exchange's bindings must have been removed. */
  removeExchange(node: ExchangeNode): void {
    this.exchanges.delete(node.record.name)
    this.#version = this.#nextNumber()
  }

  /** A new queue has no bindings and the default exchange is never cached, so the version stays. */
  addQueue(record: QueueRecord): QueueNode {
    const node = new QueueNode(record)
    if (roleOf(record.name).isInternal) this.#internalQueueCount += 1
    if (isReservedName(record.name) && !record.name.startsWith(SERVER_NAMED_PREFIX)) this.#derived.add(node)
    this.deadLetterTargets.count(record.settings, 1)
    this.queues.set(record.name, node)
    for (const name of record.former?.names ?? []) this.#renamed.set(name, node)
    return node
  }

  replaceQueue(node: QueueNode, record: QueueRecord): void {
    this.deadLetterTargets.count(node.known.settings, -1)
    this.deadLetterTargets.count(record.settings, 1)
    node.record = record
    this.#version = this.#nextNumber()
  }

  /** Like `replaceQueue`, but the name may change. The bindings stay, in their order. */
  renameQueue(node: QueueNode, record: QueueRecord): void {
    for (const name of node.record.former?.names ?? []) this.#renamed.delete(name)
    for (const name of record.former?.names ?? []) this.#renamed.set(name, node)
    const isRenamed = node.record.name !== record.name
    if (isRenamed) this.queues.delete(node.record.name)
    this.replaceQueue(node, record)
    if (!isRenamed) return
    this.queues.set(record.name, node)
    for (const binding of node.isBound ? node.inbound.values() : []) {
      const { source } = binding
      const renamed = new BindingNode({ ...binding.record, destination: node.destination }, source, node)
      source.matcher.remove(binding)
      source.matcher.add(renamed)
      source.outbound.delete(binding)
      source.outbound.add(renamed)
      node.inbound.set(renamed)
    }
  }

  /** Invalidates the cached routes, which contain queue records, when a node's start or stop changes those lazily. */
  queuesChanged(): void {
    this.#version = this.#nextNumber()
  }

  /** The queue's bindings must have been removed. */
  removeQueue(node: QueueNode): void {
    if (roleOf(node.record.name).isInternal) this.#internalQueueCount -= 1
    this.#derived.delete(node)
    this.deadLetterTargets.count(node.known.settings, -1)
    this.queues.delete(node.record.name)
    for (const name of node.record.former?.names ?? []) this.#renamed.delete(name)
  }

  /** Returns the stored record, which shares its name strings with the source and target to save memory. */
  addBinding(binding: BindingRecord, source: ExchangeNode, target: RouteTarget): BindingRecord {
    const record: BindingRecord = {
      vhost: this.record.name,
      source: source.record.name,
      destination: target.destination,
      routingKey: binding.routingKey,
      arguments: binding.arguments,
    }
    const node = new BindingNode(record, source, target)
    target.inbound.set(node)
    source.outbound.add(node)
    if (source.matcher instanceof SubscriptionMatcher && source.record.type === 'direct' && hasPartitionOrder(node))
      source.matcher = new SuperStreamMatcher(false, source.matcher)
    source.matcher.add(node)
    if (target.kind === 'exchange') source.exchangeTargets += 1
    this.#version = this.#nextNumber()
    return record
  }

  removeBinding(node: BindingNode): void {
    node.target.inbound.delete(node)
    node.source.outbound.delete(node)
    node.source.matcher.remove(node)
    if (node.target.kind === 'exchange') node.source.exchangeTargets -= 1
    this.#version = this.#nextNumber()
  }

  /** Removes and returns all bindings from the exchange. Replacing the matcher is faster than emptying it. */
  removeOutbound(source: ExchangeNode): readonly BindingNode[] {
    const bindings = source.outbound.takeAll()
    for (const binding of bindings) binding.target.inbound.delete(binding)
    this.#replaceMatcher(source)
    return bindings
  }

  /** Removes and returns all bindings to the queue or exchange, in order of creation. */
  removeInbound(target: RouteTarget): readonly BindingNode[] {
    const bindings = target.inbound.takeAll()
    for (const binding of bindings) {
      binding.source.outbound.delete(binding)
      if (target.kind === 'exchange') binding.source.exchangeTargets -= 1
    }

    const emptied = new Set<ExchangeNode>()
    for (const binding of bindings) {
      if (binding.source.outbound.size === 0) emptied.add(binding.source)
      else binding.source.matcher.remove(binding)
    }
    for (const source of emptied) this.#replaceMatcher(source)

    this.#version = this.#nextNumber()
    return bindings
  }

  #replaceMatcher(source: ExchangeNode): void {
    source.matcher.discard?.()
    source.matcher = this.#createMatcher(source.record)
    source.exchangeTargets = 0
    this.#version = this.#nextNumber()
  }

  #nextNumber(): number {
    this.#counter.value += 1
    return this.#counter.value
  }

  #createMatcher(record: ExchangeRecord): Matcher {
    if (record.name === '') return new DefaultMatcher(this)
    const bindings = this.#createBindingMatcher(record)
    if (record.type === 'x-transactional')
      return new HoldingMatcher(bindings, this.queues, transactionQueueName(record.name), holdUntilCommitted)
    return record.type === 'x-delayed-message'
      ? new HoldingMatcher(bindings, this.queues, delayQueueName(record.name), holdUntilDue)
      : bindings
  }

  #createBindingMatcher(record: ExchangeRecord): Matcher {
    const type = routingType(record)
    switch (type) {
      case 'direct': {
        const direct = new SubscriptionMatcher(new DirectMatcher(), this.subscriptions)
        return hasSuperStreamArgument(record) ? new SuperStreamMatcher(true, direct) : direct
      }
      case 'fanout':
        return new SubscriptionMatcher(new ListMatcher(), this.subscriptions)
      case 'x-message-deduplication': // The target queues do the deduplication.
        return new ListMatcher()
      case 'topic':
        return new SubscriptionMatcher(new TopicMatcher(), this.subscriptions)
      case 'headers':
        return new SubscriptionMatcher(new HeadersMatcher(), this.subscriptions)
      case 'x-consistent-hash':
        return new ConsistentHashMatcher(record.arguments)
      case 'x-modulus-hash':
        return new ModulusHashMatcher()
      case 'x-random':
        return new ListMatcher(randomChoice())
      case 'x-local-random':
        return new ListMatcher(localRandomChoice())
      case 'x-recent-history':
        return new ListMatcher(allAndHistory(this.queues, historyQueueName(record.name)))
      default:
        return assertNever(type)
    }
  }
}
