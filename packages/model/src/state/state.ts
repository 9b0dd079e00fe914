/**
 * The tables of the metadata, written by `Change` and by restoring a snapshot. Maps iterate in order of creation on
 * every replica.
 */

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
import { SharedPlacements } from '../history/shared-placements.ts'
import { DefinitionTotals } from '../memory/definition-totals.ts'
import { mergedDefinition } from '../policies/policy-definition.ts'
import type { PolicyTable } from '../policies/policy-table.ts'
import type { QueueNode } from '../routing/graph/node.ts'
import type { RoutingCounter, VhostTopology } from '../routing/topology.ts'
import type { TermStart } from '../schema/command.ts'
import { COMMIT_QUEUE } from '../schema/names.ts'
import { isStream } from '../schema/queue-types.ts'
import type {
  ExchangeRecord,
  LineageRecord,
  MemberRecord,
  ParameterRecord,
  PermissionRecord,
  PolicyDefinition,
  QueueRecord,
  QueueType,
  TopicPermissionRecord,
  UserRecord,
} from '../schema/record.ts'
import { INITIAL_SITES } from '../schema/sites/site.ts'
import { ChangeHistory } from './change-history.ts'
import { ProposerSessions } from './proposer-sessions.ts'
import { RecentDefinitions } from './recent-definitions.ts'

/**
 * The commit queue must be available whenever the targets of a commit are. A quorum queue is not: it stops with one node
 * of a pair, and does not grow with the cluster.
 */
const COMMIT_QUEUE_POLICY: PolicyDefinition = { 'ha-mode': 'all', 'ha-sync-mode': 'automatic' }

const NO_NODES: readonly NodeId[] = []

export class MetadataState {
  clusterName = ''
  appliedIndex = 0
  /** The Raft index of the last change to vhosts, exchanges, queues or bindings. */
  routingGeneration = 0
  /** The Raft index of the last change to vhosts, users or permissions. */
  permissionGeneration = 0
  /** The lineages after the founding one, oldest first. */
  readonly lineages: LineageRecord[] = []
  /** See history/term-starts.ts. */
  termStarts: readonly TermStart[] = []
  /** The enabled feature flags. */
  readonly featureFlags = new Set<string>()
  readonly vhosts = new Map<VhostName, VhostTopology>()
  readonly queuesByUid = new Map<QueueUid, QueueNode>()
  /** Exclusive queues by the connection that owns them; derived. */
  readonly queuesByOwner = new Map<string, Set<QueueUid>>()
  /** The queues that are streams; derived. No command changes a queue into a stream, or back. */
  readonly streams = new Set<QueueNode>()
  /** Has entries only for vhosts with policies. */
  readonly policies = new Map<VhostName, PolicyTable>()
  readonly operatorPolicies = new Map<VhostName, PolicyTable>()
  readonly users = new Map<UserName, UserRecord>()
  /** By `permissionKey`. */
  readonly permissions = new Map<string, PermissionRecord>()
  /** By `topicPermissionKey`. */
  readonly topicPermissions = new Map<string, TopicPermissionRecord>()
  /** By `parameterKey`. */
  readonly parameters = new Map<string, ParameterRecord>()
  sites = INITIAL_SITES
  /** The members of both sites. */
  readonly members = new Map<NodeId, MemberRecord>()
  /** The number of leaders and mirrors on each node; derived. */
  readonly #replicaCounts = new Map<NodeId, number>()
  /** The number of leaders on each node; derived. */
  readonly #leaderCounts = new Map<NodeId, number>()
  /** The current period of each node that has queues that live alone; derived. */
  readonly #lives = new Map<NodeId, NodeLife>()
  /** The estimated memory of the definitions; derived. */
  readonly totals = new DefinitionTotals()
  /** The number of queues for which `livesAlone` is false; derived. */
  #notAloneCount = 0
  /** The number of queues that have a standby replica and are down; derived. They never live alone. */
  coveredDownCount = 0
  /** The number of queues for which `hasReplicaOutOfSync` is true; derived. They never live alone. */
  outOfSyncCount = 0
  readonly shared = new SharedPlacements()
  readonly proposers = new ProposerSessions()
  readonly recent = new RecentDefinitions()
  readonly changes = new ChangeHistory()
  readonly routingCounter: RoutingCounter = { value: 0 }

  /** The current lineage. */
  get lineage(): Lineage {
    return this.lineages.at(-1)?.lineage ?? FOUNDING_LINEAGE
  }

  /** See `Metadata.apart`. */
  apart(): readonly NodeId[] {
    const { apart = [], isExclusive } = this.lineages.at(-1) ?? {}
    if (isExclusive) return []
    const stillApart = apart.filter(({ node, incarnation }) => this.members.get(node)?.incarnation === incarnation)
    return stillApart.map(({ node }) => node)
  }

  /** Undefined without standby members. */
  get standbySite(): string | undefined {
    for (const { site, isStandby } of this.members.values()) if (isStandby) return site
    return undefined
  }

  memberIds(site: 'primary' | 'standby'): readonly NodeId[] {
    const ids: NodeId[] = []
    for (const { id, isStandby } of this.members.values()) if (isStandby === (site === 'standby')) ids.push(id)
    return ids
  }

  /** True for a member of the primary site, running or not. */
  isPrimary(node: NodeId): boolean {
    return this.members.get(node)?.isStandby === false
  }

  exchange(vhost: VhostName, name: ExchangeName): ExchangeRecord | undefined {
    return this.vhosts.get(vhost)?.exchanges.get(name)?.record
  }

  /** Also finds a queue by a former name. */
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

  /** Returns the current records, by vhost and in order of declaration. */
  queuesWhere(isWanted: (queue: QueueNode) => boolean): readonly QueueRecord[] {
    const found: QueueRecord[] = []
    for (const topology of this.vhosts.values()) {
      // A starting node runs this before V8 has optimised it, when iterators over thousands of queues take
      // milliseconds.
      const nodes = [...topology.queues.values()]
      for (let i = 0; i < nodes.length; i += 1) {
        const node = nodes[i] as QueueNode // Within bounds.
        if (isWanted(node)) found.push(node.record)
      }
    }
    return found
  }

  /** Returns the queues that must be updated eagerly when a node starts or stops (see `livesAlone`). */
  queuesNotAlone(): readonly QueueRecord[] {
    return this.#notAloneCount === 0 ? [] : this.queuesWhere(({ known }) => !livesAlone(known))
  }

  /** Visits the queues in the order of `queuesWhere`, and yields after each. `visit` may delete queues, but must add none. */
  *visitQueues(visit: (queue: QueueNode) => void): Generator<undefined, void> {
    for (const topology of this.vhosts.values()) {
      for (const queue of topology.queues.values()) {
        visit(queue)
        yield
      }
    }
  }

  /** As `visitQueues`, for the queues of `queuesNotAlone`. */
  *visitNotAlone(visit: (queue: QueueRecord) => void): Generator<undefined, void> {
    if (this.#notAloneCount === 0) return
    yield* this.visitQueues(({ known }) => {
      if (!livesAlone(known)) visit(known)
    })
  }

  get aloneCount(): number {
    return this.queuesByUid.size - this.#notAloneCount
  }

  /** Returns the wanted queues that live alone. `isWanted` gets the known record, so that no other record is updated. */
  queuesAlone(isWanted: (known: QueueRecord) => boolean): readonly QueueRecord[] {
    if (this.aloneCount === 0) return []
    return this.queuesWhere(({ known }) => livesAlone(known) && isWanted(known))
  }

  /** Adds a new queue to the derived tables. */
  indexQueue(node: QueueNode): void {
    const { uid, exclusiveOwner } = node.record
    this.queuesByUid.set(uid, node)
    if (isStream(node.record)) this.streams.add(node)
    this.#countReplicas(node.record, 1)
    if (isCoveredAndDown(node.record)) this.coveredDownCount += 1
    if (hasReplicaOutOfSync(node.record)) this.outOfSyncCount += 1
    this.#followNode(node)
    if (exclusiveOwner === undefined) return
    const owned = this.queuesByOwner.get(exclusiveOwner)
    if (owned === undefined) this.queuesByOwner.set(exclusiveOwner, new Set([uid]))
    else owned.add(uid)
  }

  /** Updates the derived tables after a queue's record was replaced. Its uid and owner must not change. */
  queueReplaced(before: QueueRecord, node: QueueNode): void {
    const queue = node.record
    if (!livesAlone(before)) this.#notAloneCount -= 1
    this.#followNode(node)
    this.coveredDownCount += Number(isCoveredAndDown(queue)) - Number(isCoveredAndDown(before))
    this.outOfSyncCount += Number(hasReplicaOutOfSync(queue)) - Number(hasReplicaOutOfSync(before))
    if (before.leader === queue.leader && before.mirrors === queue.mirrors) return
    this.#countReplicas(before, -1)
    this.#countReplicas(queue, 1)
  }

  unindexQueue(node: QueueNode): void {
    const { uid, exclusiveOwner } = node.known
    this.#countReplicas(node.known, -1)
    if (!livesAlone(node.known)) this.#notAloneCount -= 1
    if (isCoveredAndDown(node.known)) this.coveredDownCount -= 1
    if (hasReplicaOutOfSync(node.known)) this.outOfSyncCount -= 1
    this.streams.delete(node)
    this.queuesByUid.delete(uid)
    if (exclusiveOwner === undefined) return
    const owned = this.queuesByOwner.get(exclusiveOwner)
    owned?.delete(uid)
    if (owned?.size === 0) this.queuesByOwner.delete(exclusiveOwner)
  }

  /** Records a member's start or stop for its queues that live alone. Returns false if it never had any. */
  nodeStateChanged(node: NodeId, isUp: boolean, index: number): boolean {
    const life = this.#lives.get(node)
    if (life === undefined) return false
    const start = { index, begunAt: begunAt(this, index), siteChange: this.sites.lastChange }
    this.#lives.set(node, isUp ? life.comesUp(start) : life.goesDown())
    for (const topology of this.vhosts.values()) topology.queuesChanged()
    return true
  }

  replicaCount(node: NodeId): number {
    return this.#replicaCounts.get(node) ?? 0
  }

  leaderCount(node: NodeId): number {
    return this.#leaderCounts.get(node) ?? 0
  }

  /** Lets a copy that lacks queues choose nodes by their real load. */
  copyLoadFrom(original: MetadataState): void {
    for (const [node, count] of original.#replicaCounts) this.#replicaCounts.set(node, count)
    for (const [node, count] of original.#leaderCounts) this.#leaderCounts.set(node, count)
  }

  /** Returns the vhost's own name string. Sharing it saves memory and makes comparisons fast. */
  sharedVhost(vhost: VhostName): VhostName {
    return this.vhosts.get(vhost)?.record.name ?? vhost
  }

  /** Returns the member's own id string, for the same reason as `sharedVhost`. */
  sharedId(node: NodeId): NodeId {
    return this.members.get(node)?.id ?? node
  }

  sharedIds(nodes: readonly NodeId[]): readonly NodeId[] {
    return nodes.length === 0 ? NO_NODES : nodes.map((node) => this.sharedId(node))
  }

  isRunning(node: NodeId): boolean {
    return this.members.get(node)?.running === true
  }

  /** True if the node is running and not drained, so it may get replicas and lead queues. */
  takesReplicas(node: NodeId): boolean {
    const member = this.members.get(node)
    return member?.running === true && !member.isDraining
  }

  isDemoted(node: NodeId): boolean {
    return this.members.get(node)?.demotion !== undefined
  }

  isHung(node: NodeId): boolean {
    return this.members.get(node)?.demotion === 'hung'
  }

  /** The first of the nodes that are least demoted (DEMOTION-3). */
  healthiest(nodes: readonly NodeId[]): NodeId | undefined {
    return nodes.find((node) => !this.isDemoted(node)) ?? nodes.find((node) => !this.isHung(node)) ?? nodes[0]
  }

  /**
   * Returns the queue's policy merged with its operator policy. Undefined if it has neither. With `type`, the result
   * has the keys that such a queue obeys; without, those that were written.
   */
  definitionFor(
    { name: queue, operatorPolicy, policy, vhost }: Pick<QueueRecord, 'name' | 'operatorPolicy' | 'policy' | 'vhost'>,
    type?: QueueType,
  ): PolicyDefinition | undefined {
    if (queue === COMMIT_QUEUE) return COMMIT_QUEUE_POLICY
    const named = (tables: ReadonlyMap<VhostName, PolicyTable>, name: PolicyName | undefined) => {
      const found = name === undefined ? undefined : tables.get(vhost)?.get(name)
      return type === undefined ? found?.record.definition : found?.appliedTo(type)
    }
    return mergedDefinition(named(this.policies, policy), named(this.operatorPolicies, operatorPolicy))
  }

  /** For error texts. Returns the id if the node is no longer a member. */
  nodeName(node: NodeId): NodeName {
    return this.members.get(node)?.name ?? (node as string as NodeName)
  }

  #followNode(node: QueueNode): void {
    const { record } = node
    if (!livesAlone(record)) {
      this.#notAloneCount += 1
      return
    }
    let life = this.#lives.get(record.leader)
    if (life === undefined) {
      life = new NodeLife()
      this.#lives.set(record.leader, life)
    }
    node.follow(life)
  }

  #countReplicas(queue: QueueRecord, change: 1 | -1): void {
    const counts = this.#replicaCounts
    this.#leaderCounts.set(queue.leader, this.leaderCount(queue.leader) + change)
    counts.set(queue.leader, this.replicaCount(queue.leader) + change)
    for (const node of queue.mirrors) counts.set(node, this.replicaCount(node) + change)
  }
}

function isCoveredAndDown({ standby, state }: QueueRecord): boolean {
  return standby !== undefined && state === 'down'
}

/** True if several disks store the queue's new messages, but not those of all its replicas. */
function hasReplicaOutOfSync({ durable, syncSet, mirrors }: QueueRecord): boolean {
  return durable && syncSet.length > 1 && syncSet.length <= mirrors.length
}

/** The length delimits the parts, because a name may contain any character. */
export function permissionKey(user: UserName, vhost: VhostName): string {
  return `${user.length},${user}${vhost}`
}

export function topicPermissionKey(user: UserName, vhost: VhostName, exchange: ExchangeName): string {
  return `${user.length},${vhost.length},${user}${vhost}${exchange}`
}

export function parameterKey({ component, vhost, name }: Omit<ParameterRecord, 'value'>): string {
  return JSON.stringify([component, vhost, name])
}
