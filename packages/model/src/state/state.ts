/** The tables of the metadata. `Change` and the restoring of a snapshot write them. Maps iterate in order of creation on every replica. */
import type {
  ExchangeName,
  Lineage,
  NodeId,
  NodeName,
  PolicyName,
  QueueName,
  QueueUid,
  UserName,
  VhostName,
} from '@warren/kernel'
import { begunAt, FOUNDING_LINEAGE } from '../history/lineage.ts'
import { livesAlone, NodeLife } from '../history/node-life.ts'
import { mergedDefinition } from '../policies/policy-definition.ts'
import type { PolicyTable } from '../policies/policy-table.ts'
import type { QueueNode } from '../routing/graph/node.ts'
import type { RoutingCounter, VhostTopology } from '../routing/topology.ts'
import type {
  ExchangeRecord,
  LineageRecord,
  MemberRecord,
  ParameterRecord,
  PermissionRecord,
  PolicyDefinition,
  QueueRecord,
  TopicPermissionRecord,
  UserRecord,
} from '../schema/record.ts'
import { ProposerSessions } from './proposer-sessions.ts'
import { RecentDefinitions } from './recent-definitions.ts'

const NO_NODES: readonly NodeId[] = []

export class MetadataState {
  clusterName = ''
  appliedIndex = 0
  /** The Raft index of the last change to vhosts, exchanges, queues or bindings. */
  routingGeneration = 0
  /** The Raft index of the last change to vhosts, users or permissions. */
  permissionGeneration = 0
  /** Those begun after the founding one, oldest first. */
  readonly lineages: LineageRecord[] = []
  /** Enabled ones. */
  readonly featureFlags = new Set<string>()
  readonly vhosts = new Map<VhostName, VhostTopology>()
  readonly queuesByUid = new Map<QueueUid, QueueNode>()
  /** Exclusive queues by the connection that owns them; derived. */
  readonly queuesByOwner = new Map<string, Set<QueueUid>>()
  /** Of the vhosts that have some. */
  readonly policies = new Map<VhostName, PolicyTable>()
  readonly operatorPolicies = new Map<VhostName, PolicyTable>()
  readonly users = new Map<UserName, UserRecord>()
  /** By `permissionKey`. */
  readonly permissions = new Map<string, PermissionRecord>()
  /** By `topicPermissionKey`. */
  readonly topicPermissions = new Map<string, TopicPermissionRecord>()
  /** By `parameterKey`. */
  readonly parameters = new Map<string, ParameterRecord>()
  readonly members = new Map<NodeId, MemberRecord>()
  /** Of leaders and mirrors, by node; derived. */
  readonly #replicaCounts = new Map<NodeId, number>()
  /** Of the nodes that queues live on alone, the newest one; derived. */
  readonly #lives = new Map<NodeId, NodeLife>()
  /** The queues that do not; derived. */
  readonly #notAlone = new Set<QueueNode>()
  readonly proposers = new ProposerSessions()
  readonly recent = new RecentDefinitions()
  readonly routingCounter: RoutingCounter = { value: 0 }

  /** The newest one. */
  get lineage(): Lineage {
    return this.lineages.at(-1)?.lineage ?? FOUNDING_LINEAGE
  }

  /** See `Metadata.apart`. */
  apart(): readonly NodeId[] {
    const { apart = [] } = this.lineages.at(-1) ?? {}
    const isAway = apart.filter(({ node, incarnation }) => this.members.get(node)?.incarnation === incarnation)
    return isAway.map(({ node }) => node)
  }

  exchange(vhost: VhostName, name: ExchangeName): ExchangeRecord | undefined {
    return this.vhosts.get(vhost)?.exchanges.get(name)?.record
  }

  /** Also by a name that it had before. */
  queue(vhost: VhostName, name: QueueName): QueueRecord | undefined {
    return this.vhosts.get(vhost)?.queue(name)?.record
  }

  permission(user: UserName, vhost: VhostName): PermissionRecord | undefined {
    return this.permissions.get(permissionKey(user, vhost))
  }

  topicPermission(user: UserName, vhost: VhostName, exchange: ExchangeName): TopicPermissionRecord | undefined {
    return this.topicPermissions.get(topicPermissionKey(user, vhost, exchange))
  }

  queueByUid(uid: QueueUid): QueueRecord | undefined {
    return this.queuesByUid.get(uid)?.record
  }

  /** As they are when the call is made, by vhost and in order of declaration. */
  queuesWhere(isWanted: (queue: QueueNode) => boolean): readonly QueueRecord[] {
    const found: QueueRecord[] = []
    for (const topology of this.vhosts.values()) {
      // Whoever starts does this before V8 has compiled it: to step through thousands by iterators would take milliseconds.
      const nodes = [...topology.queues.values()]
      for (let i = 0; i < nodes.length; i += 1) {
        const node = nodes[i] as QueueNode // Within bounds.
        if (isWanted(node)) found.push(node.record)
      }
    }
    return found
  }

  /** Those whose changes are made one by one (see `livesAlone`): of thousands mostly few. */
  queuesNotAlone(): readonly QueueRecord[] {
    // They were not entered in order of declaration.
    return this.#notAlone.size === 0 ? [] : this.queuesWhere((queue) => this.#notAlone.has(queue))
  }

  /** Enters a new queue into the tables by uid and by owner. */
  indexQueue(node: QueueNode): void {
    const { uid, exclusiveOwner } = node.record
    this.queuesByUid.set(uid, node)
    this.#countReplicas(node.record, 1)
    this.#followNode(node)
    if (exclusiveOwner === undefined) return
    const owned = this.queuesByOwner.get(exclusiveOwner)
    if (owned === undefined) this.queuesByOwner.set(exclusiveOwner, new Set([uid]))
    else owned.add(uid)
  }

  /** A known queue has a new record; uid and owner stay. */
  queueReplaced(before: QueueRecord, node: QueueNode): void {
    const queue = node.record
    this.#followNode(node)
    if (before.leader === queue.leader && before.mirrors === queue.mirrors) return
    this.#countReplicas(before, -1)
    this.#countReplicas(queue, 1)
  }

  unindexQueue(node: QueueNode): void {
    const { uid, exclusiveOwner } = node.known
    this.#countReplicas(node.known, -1)
    this.#notAlone.delete(node)
    this.queuesByUid.delete(uid)
    if (exclusiveOwner === undefined) return
    const owned = this.queuesByOwner.get(exclusiveOwner)
    owned?.delete(uid)
    if (owned?.size === 0) this.queuesByOwner.delete(exclusiveOwner)
  }

  /** A member comes or goes, and with it the queues that live there alone. Whether there are any. */
  nodeTurned(node: NodeId, isUp: boolean, index: number): boolean {
    const life = this.#lives.get(node)
    if (life === undefined) return false
    const start = { index, begunAt: begunAt(this.lineage, index) }
    this.#lives.set(node, isUp ? life.comesUp(start) : life.goesDown())
    for (const topology of this.vhosts.values()) topology.queuesChanged()
    return true
  }

  replicaCount(node: NodeId): number {
    return this.#replicaCounts.get(node) ?? 0
  }

  /** As its own record has it: one string for all who name it takes less memory, and is compared at a glance. */
  sharedVhost(vhost: VhostName): VhostName {
    return this.vhosts.get(vhost)?.record.name ?? vhost
  }

  /** As `sharedVhost`. */
  sharedId(node: NodeId): NodeId {
    return this.members.get(node)?.id ?? node
  }

  sharedIds(nodes: readonly NodeId[]): readonly NodeId[] {
    return nodes.length === 0 ? NO_NODES : nodes.map((node) => this.sharedId(node))
  }

  isRunning(node: NodeId): boolean {
    return this.members.get(node)?.running === true
  }

  /** It runs, and is not drained: it may get replicas, and lead. */
  takesReplicas(node: NodeId): boolean {
    const member = this.members.get(node)
    return member?.running === true && !member.isDraining
  }

  /** What the policies that a queue names make together; undefined when it names none. */
  definitionFor({
    operatorPolicy,
    policy,
    vhost,
  }: Pick<QueueRecord, 'operatorPolicy' | 'policy' | 'vhost'>): PolicyDefinition | undefined {
    const named = (tables: ReadonlyMap<VhostName, PolicyTable>, name: PolicyName | undefined) =>
      name === undefined ? undefined : tables.get(vhost)?.get(name)?.record.definition
    return mergedDefinition(named(this.policies, policy), named(this.operatorPolicies, operatorPolicy))
  }

  /** For texts: the name of a member, or the bare id of one that is none any more. */
  nodeName(node: NodeId): NodeName {
    return this.members.get(node)?.name ?? (node as string as NodeName)
  }

  #followNode(node: QueueNode): void {
    const { record } = node
    if (!livesAlone(record)) {
      this.#notAlone.add(node)
      return
    }
    this.#notAlone.delete(node)
    let life = this.#lives.get(record.leader)
    if (life === undefined) {
      life = new NodeLife()
      this.#lives.set(record.leader, life)
    }
    node.follow(life)
  }

  #countReplicas(queue: QueueRecord, change: 1 | -1): void {
    const counts = this.#replicaCounts
    counts.set(queue.leader, this.replicaCount(queue.leader) + change)
    for (const node of queue.mirrors) counts.set(node, this.replicaCount(node) + change)
  }
}

/** Lengths keep apart what the names alone would not: every character may be in a name. */
export function permissionKey(user: UserName, vhost: VhostName): string {
  return `${user.length},${user}${vhost}`
}

export function topicPermissionKey(user: UserName, vhost: VhostName, exchange: ExchangeName): string {
  return `${user.length},${vhost.length},${user}${vhost}${exchange}`
}

export function parameterKey({ component, vhost, name }: Omit<ParameterRecord, 'value'>): string {
  return JSON.stringify([component, vhost, name])
}
