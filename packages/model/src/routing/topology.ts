/**
 * The exchanges, queues and bindings of one vhost as a graph: at once the state and the routing table, so that one more
 * binding costs the same at ten bindings and at fifty thousand. Iteration is in order of creation everywhere a replicated
 * decision depends on it; only the SlotLists that routing walks are unordered.
 */
import { assertNever, type ExchangeName, type QueueName } from '@warren/kernel'
import { routingType } from '../arguments/exchange-arguments.ts'
import { delayQueueName, historyQueueName } from '../schema/names.ts'
import type { BindingDestination, BindingRecord, ExchangeRecord, QueueRecord, VhostRecord } from '../schema/record.ts'
import { bindingIdentity } from './graph/binding-identity.ts'
import { BindingNode, ExchangeNode, type Matcher, QueueNode, type RouteTarget } from './graph/node.ts'
import { ConsistentHashMatcher } from './matchers/consistent-hash-matcher.ts'
import { DefaultMatcher } from './matchers/default-matcher.ts'
import { DelayedMatcher } from './matchers/delayed-matcher.ts'
import { DirectMatcher } from './matchers/direct-matcher.ts'
import { HeadersMatcher } from './matchers/headers-matcher.ts'
import { allAndHistory, ListMatcher, localRandomChoice, randomChoice } from './matchers/list-matcher.ts'
import { ModulusHashMatcher } from './matchers/modulus-hash-matcher.ts'
import { TopicMatcher } from './matchers/topic-matcher.ts'

/** Shared by all vhosts of one state, so that no number comes twice, not even in a vhost that was deleted and made again. */
export interface RoutingCounter {
  value: number
}

export class VhostTopology {
  readonly record: VhostRecord
  readonly exchanges = new Map<ExchangeName, ExchangeNode>()
  readonly queues = new Map<QueueName, QueueNode>()
  /** Those that were renamed, by what they were called before. */
  readonly #renamed = new Map<QueueName, QueueNode>()
  readonly #counter: RoutingCounter
  #version: number

  constructor(record: VhostRecord, counter: RoutingCounter) {
    this.record = record
    this.#counter = counter
    this.#version = this.#nextNumber()
  }

  /** Cached routes of another version are void. */
  get version(): number {
    return this.#version
  }

  /** Hot. By its name, or by one that it had before. */
  queue(name: QueueName): QueueNode | undefined {
    return this.queues.get(name) ?? this.#renamed.get(name)
  }

  target(destination: BindingDestination): RouteTarget | undefined {
    return destination.kind === 'queue' ? this.queue(destination.name) : this.exchanges.get(destination.name)
  }

  /** By their destinations: exchanges, then queues, each in order of creation. */
  bindings(): readonly BindingNode[] {
    const found: BindingNode[] = []
    const add = (binding: BindingNode): void => {
      found.push(binding)
    }
    for (const exchange of this.exchanges.values()) exchange.inbound.forEach(add)
    for (const queue of this.queues.values()) if (queue.isBound) queue.inbound.forEach(add)
    return found
  }

  addExchange(record: ExchangeRecord): void {
    this.exchanges.set(record.name, new ExchangeNode(record, this.#createMatcher(record), this.#nextNumber()))
    // It may be an alternate exchange that was missing so far.
    this.#version = this.#nextNumber()
  }

  /** What never changes of an exchange are name and type. */
  replaceExchange(node: ExchangeNode, record: ExchangeRecord): void {
    node.record = record
    this.#version = this.#nextNumber()
  }

  /** Its bindings are gone already. */
  removeExchange(node: ExchangeNode): void {
    this.exchanges.delete(node.record.name)
    this.#version = this.#nextNumber()
  }

  /** A new queue has no bindings, so that no cached route changes (the default exchange is never cached). */
  addQueue(record: QueueRecord): QueueNode {
    const node = new QueueNode(record)
    this.queues.set(record.name, node)
    for (const name of record.former?.names ?? []) this.#renamed.set(name, node)
    return node
  }

  replaceQueue(node: QueueNode, record: QueueRecord): void {
    node.record = record
    this.#version = this.#nextNumber()
  }

  /** As `replaceQueue`, under a name that may be new. Its bindings stay, in their order. */
  renameQueue(node: QueueNode, record: QueueRecord): void {
    for (const name of node.record.former?.names ?? []) this.#renamed.delete(name)
    for (const name of record.former?.names ?? []) this.#renamed.set(name, node)
    const isRenamed = node.record.name !== record.name
    if (isRenamed) this.queues.delete(node.record.name)
    this.replaceQueue(node, record)
    if (!isRenamed) return
    this.queues.set(record.name, node)
    for (const [identity, binding] of node.isBound ? node.inbound : []) {
      const { source } = binding
      const renamed = new BindingNode({ ...binding.record, destination: node.destination }, source, node)
      source.matcher.remove(binding)
      source.matcher.add(renamed)
      node.inbound.set(identity, renamed)
    }
  }

  /** Some, without a new record: cached routes tell which of them are down. */
  queuesChanged(): void {
    this.#version = this.#nextNumber()
  }

  /** Its bindings are gone already. */
  removeQueue(node: QueueNode): void {
    this.queues.delete(node.record.name)
    for (const name of node.record.former?.names ?? []) this.#renamed.delete(name)
  }

  /** Returns the record that is kept: it shares the names of its ends, where one that was decoded has copies of its own. */
  addBinding(binding: BindingRecord, source: ExchangeNode, target: RouteTarget): BindingRecord {
    const record: BindingRecord = {
      vhost: this.record.name,
      source: source.record.name,
      destination: target.destination,
      routingKey: binding.routingKey,
      arguments: binding.arguments,
    }
    const node = new BindingNode(record, source, target)
    target.inbound.set(bindingIdentity(record), node)
    source.outbound += 1
    source.matcher.add(node)
    if (target.kind === 'exchange') source.exchangeTargets += 1
    this.#version = this.#nextNumber()
    return record
  }

  removeBinding(node: BindingNode): void {
    node.target.inbound.delete(bindingIdentity(node.record))
    node.source.outbound -= 1
    node.source.matcher.remove(node)
    if (node.target.kind === 'exchange') node.source.exchangeTargets -= 1
    this.#version = this.#nextNumber()
  }

  #nextNumber(): number {
    this.#counter.value += 1
    return this.#counter.value
  }

  #createMatcher(record: ExchangeRecord): Matcher {
    if (record.name === '') return new DefaultMatcher(this)
    const bindings = this.#createBindingMatcher(record)
    return record.type === 'x-delayed-message'
      ? new DelayedMatcher(bindings, this.queues, delayQueueName(record.name))
      : bindings
  }

  #createBindingMatcher(record: ExchangeRecord): Matcher {
    const type = routingType(record)
    switch (type) {
      case 'direct':
        return new DirectMatcher()
      case 'fanout':
      case 'x-message-deduplication': // Queues look at the ids.
        return new ListMatcher()
      case 'topic':
        return new TopicMatcher()
      case 'headers':
        return new HeadersMatcher()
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
