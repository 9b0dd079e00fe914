/** A metadata replica for tests, and builders for its commands. */

import type { FieldTable, FieldValue } from '@warren/codec'
import type { ExchangeName, Incarnation, NodeId, NodeName, QueueName, RoutingKey, VhostName } from '@warren/kernel'
import { type Applied, Metadata } from './metadata.ts'
import type { Command, CommandOk, DeclareExchange, DeclareQueue, NodeUp } from './schema/command.ts'
import type { DomainError } from './schema/domain-error.ts'
import type { BindingDestination, QueueRecord } from './schema/record.ts'
import { MetadataState } from './state/state.ts'
import { FEATURE_FLAG_NAMES } from './upgrades/flag-table.ts'

const MIRRORING = [
  'queue_maintenance',
  'mirrored_queues',
  'replica_succession',
  'merged_definitions',
  'quorum_queue',
  'exchange_types',
  'delayed_exchange',
  'delayed_retry',
  'dropped_retention',
  'message_groups',
  'message_group_policy',
  'message_traces',
  'streams',
]
export const vhost = '/' as VhostName
export const hare = 'hare-id' as NodeId
export const mole = 'mole-id' as NodeId
export const vole = 'vole-id' as NodeId

export const exchangeName = (text: string) => text as ExchangeName
export const queueName = (text: string) => text as QueueName
export const toQueue = (name: string): BindingDestination => ({ kind: 'queue', name: name as QueueName })
export const toExchange = (name: string): BindingDestination => ({ kind: 'exchange', name: name as ExchangeName })

/** Applies each command as a new proposal at the next index. */
export class Replica {
  /** The tables of the first `metadata`, for tests of the functions that read them. */
  readonly state = new MetadataState()
  metadata = new Metadata(this.state)
  index = 0
  /** The proposer's name. */
  name = 'test'

  apply(command: Command): Applied {
    this.index += 1
    return this.metadata.apply(this.index, {
      proposer: this.name,
      sequence: this.index,
      floor: this.index - 1,
      command,
    })
  }

  /** Applies a command that must succeed. */
  do(command: Command): CommandOk {
    const { outcome } = this.apply(command)
    if (!outcome.ok) throw new Error(`${command.kind}: ${JSON.stringify(outcome.error)}`)
    return outcome.value
  }

  /** Applies a command that must fail. */
  refuse(command: Command): DomainError {
    const { outcome } = this.apply(command)
    if (outcome.ok) throw new Error(`${command.kind} succeeded`)
    return outcome.error
  }

  declareExchange(name: string, facts: Partial<DeclareExchange> = {}): void {
    this.do(declareExchange(name, facts))
  }

  declareQueue(name: string, facts: Partial<DeclareQueue> = {}): QueueRecord {
    const declared = this.do(declareQueue(name, facts))
    if (declared.kind !== 'queueDeclared') throw new Error('no queue declared')
    return declared.queue
  }

  bind(source: string, destination: BindingDestination, routingKey = '', bindingArguments: FieldTable = []): void {
    this.do(bind(source, destination, routingKey, bindingArguments))
  }

  queue(name: string): QueueRecord | undefined {
    return this.metadata.queue(vhost, queueName(name))
  }

  hasExchange(name: string): boolean {
    return this.metadata.exchange(vhost, exchangeName(name)) !== undefined
  }

  bindings(): string[] {
    return Array.from(
      this.metadata.bindings(vhost),
      ({ source, destination, routingKey }) => `${source} -${routingKey}-> ${destination.name}`,
    )
  }
}

/** Returns a replica with the vhost `/`, the user guest and no members, in which any node may lead queues. */
export function bootstrapped(): Replica {
  const replica = new Replica()
  replica.do({ kind: 'bootstrap', clusterName: 'c', guestPasswordHash: 'hash' })
  return replica
}

/** Returns a replica with these members running. Each could reach the earlier ones when it started. */
export function clusterOf(...nodes: readonly NodeId[]): Replica {
  return joined(bootstrapped(), nodes)
}

/** Like `clusterOf`, with the feature flags for mirrored queues enabled. */
export function mirroredCluster(...nodes: readonly NodeId[]): Replica {
  const replica = new Replica()
  replica.do({ kind: 'bootstrap', clusterName: 'c', guestPasswordHash: 'hash', featureFlags: MIRRORING })
  return joined(replica, nodes)
}

/** Like `clusterOf`, for members of the current version, in which all feature flags or the given ones are enabled. */
export function currentCluster(nodes: readonly NodeId[], featureFlags = FEATURE_FLAG_NAMES): Replica {
  const replica = new Replica()
  replica.do({ kind: 'bootstrap', clusterName: 'c', guestPasswordHash: 'hash', featureFlags })
  return joined(replica, nodes, currentNodeUp)
}

export function allFlagsExcept({ name }: { readonly name: string }): readonly string[] {
  return FEATURE_FLAG_NAMES.filter((other) => other !== name)
}

function joined(replica: Replica, nodes: readonly NodeId[], up: typeof currentNodeUp = nodeUp): Replica {
  for (const [i, id] of nodes.entries()) {
    replica.do(addMember(id))
    replica.do(up(id, 1, nodes.slice(0, i)))
  }
  return replica
}

export function addMember(id: NodeId, role: 'disc' | 'ram' = 'disc'): Command {
  return { kind: 'addMember', id, name: `rabbit@${id}` as NodeName, role, host: 'h', clusterPort: 25672 }
}

/** `reachableNodes` are the reachable nodes, in `peerIncarnation`. The node supports mirrored queues. */
export function nodeUp(
  node: NodeId,
  incarnation: number,
  reachableNodes: readonly NodeId[] = [],
  peerIncarnation = 1,
): NodeUp {
  return {
    kind: 'nodeUp',
    node,
    incarnation: incarnation as Incarnation,
    host: 'h',
    clusterPort: 25672,
    amqpPort: 5672,
    version: '1',
    reachableNodes: reachableNodes.map((peer) => ({ node: peer, incarnation: peerIncarnation as Incarnation })),
    featureFlags: MIRRORING,
  }
}

/** Like `nodeUp`, for a node that supports all feature flags. */
export function currentNodeUp(node: NodeId, incarnation: number, reachableNodes: readonly NodeId[] = []): NodeUp {
  return { ...nodeUp(node, incarnation, reachableNodes), featureFlags: FEATURE_FLAG_NAMES }
}

export function nodeDown(node: NodeId, incarnation: number): Command {
  return { kind: 'nodeDown', node, incarnation: incarnation as Incarnation }
}

export function setDraining(node: NodeId, incarnation: number, isDraining = true): Command {
  return { kind: 'setDraining', node, incarnation: incarnation as Incarnation, isDraining }
}

export function declareExchange(name: string, facts: Partial<DeclareExchange> = {}): DeclareExchange {
  return {
    kind: 'declareExchange',
    vhost,
    name: exchangeName(name),
    type: 'direct',
    durable: true,
    autoDelete: false,
    internal: false,
    arguments: [],
    ...facts,
  }
}

export function declareQueue(name: string, facts: Partial<DeclareQueue> = {}): DeclareQueue {
  return {
    kind: 'declareQueue',
    vhost,
    name: queueName(name),
    durable: true,
    autoDelete: false,
    connection: 'connection-1',
    exclusive: false,
    serverNamed: false,
    arguments: [],
    leader: hare,
    mirrors: [],
    ...facts,
  }
}

export function bind(
  source: string,
  destination: BindingDestination,
  routingKey = '',
  bindingArguments: FieldTable = [],
): Extract<Command, { kind: 'bind' }> {
  return {
    kind: 'bind',
    vhost,
    source: exchangeName(source),
    destination,
    routingKey: routingKey as RoutingKey,
    arguments: bindingArguments,
  }
}

export function table(fields: Readonly<Record<string, FieldValue>>): FieldTable {
  return Object.entries(fields).map(([name, value]) => ({ name, value }))
}
