/**
 * Returns a cluster to recorded definitions, without messages. A queue is purged if that leaves nothing of its use. Any
 * other is deleted and declared again, because a purge leaves consumers, unacknowledged messages, deduplication ids
 * and the contents of streams. Users and virtual hosts are changed in place, because deleting one closes its connections.
 */
import { isDeepStrictEqual } from 'node:util'
import { type NodeId, present, type QueueUid } from '@warren/kernel'
import {
  type BindingRecord,
  type Command,
  type ExchangeRecord,
  isReservedName,
  isStream,
  LOG_EXCHANGE_PARAMETER,
  type Metadata,
  NODE_RECORDS,
  type PolicyRecord,
  type QueueRecord,
  roleOf,
  SCHEDULE_EXCHANGE,
} from '@warren/model'
import { type AppControl, actionErrorText } from '@warren/operations'

/** An earlier deletion, or a client, has removed the object. */
const ALREADY_GONE: ReadonlySet<string> = new Set(['notFound', 'noSuchVhost', 'noSuchUser'])
/** As in an import: the commands of a batch share one round of Raft. */
const BATCH_SIZE = 256

/** These exchanges remember nothing about the messages that they have routed. */
const STATELESS_TYPES: ReadonlySet<string> = new Set(['direct', 'fanout', 'topic', 'headers'])

type ClusterApp = Pick<AppControl, 'metadata' | 'propose' | 'queueStatistics' | 'purgeQueue'>
/** The running applications of all nodes. The first one proposes the changes. */
export type ClusterApps = ReadonlyMap<NodeId, ClusterApp>

export type RecordedDefinitions = ReturnType<typeof recordDefinitions>

/** Records are immutable, so the lists are a snapshot. */
export function recordDefinitions(metadata: Metadata) {
  const vhosts = [...metadata.vhosts()]
  return {
    clusterName: metadata.clusterName,
    vhosts,
    users: [...metadata.users()],
    permissions: [...metadata.permissions()],
    topicPermissions: [...metadata.topicPermissions()],
    parameters: [...metadata.parameters()].filter(
      ({ component }) => !NODE_RECORDS.has(component) && component !== LOG_EXCHANGE_PARAMETER,
    ),
    policies: [...metadata.policies()],
    operatorPolicies: vhosts.flatMap(({ name }) => [...metadata.operatorPolicies(name)]),
    queues: [...metadata.queues()].filter(({ name }) => roleOf(name).isDeletable),
    exchanges: vhosts
      .flatMap(({ name }) => [...metadata.exchanges(name)])
      .filter(({ name }) => name !== '' && !isReservedName(name)),
    bindings: vhosts
      .flatMap(({ name }) => [...metadata.bindings(name, { includesDown: true })])
      .filter(({ source }) => source !== ''),
  }
}

/** Rejects if the cluster refuses a change. */
export async function resetCluster(apps: ClusterApps, wanted: RecordedDefinitions): Promise<void> {
  const [self, app] = present([...apps][0], 'the first node')
  const proposeAll = async (commands: readonly Command[], harmless?: ReadonlySet<string>): Promise<void> => {
    for (let start = 0; start < commands.length; start += BATCH_SIZE) {
      const batch = commands.slice(start, start + BATCH_SIZE)
      for (const outcome of await Promise.all(batch.map((command) => app.propose(command)))) {
        if (!outcome.ok && harmless?.has(outcome.error.kind) !== true)
          throw new Error(`the reset has failed: ${actionErrorText(outcome.error)}`)
      }
    }
  }
  const now = recordDefinitions(app.metadata)
  const kept = await purgeableQueues(apps, now, wanted)
  // A queue that is declared again is never purged, so no kept queue may still have a message to dead-letter into it.
  const declaresQueues = wanted.queues.filter(isDefined).length > kept.size
  if (declaresQueues) await purgeAll(apps, app, kept)
  await proposeAll(topologyRemovals(now, wanted, kept), ALREADY_GONE)
  if (declaresQueues) await purgeAll(apps, app, kept) // The deleted queues could dead-letter until now.
  await proposeAll(otherRemovals(now, wanted), ALREADY_GONE)
  // Each step needs the one before it, and a node checks a command against its metadata before it proposes it.
  const left = recordDefinitions(app.metadata)
  await proposeAll(vhostsAndUsers(left, wanted))
  await proposeAll(rules(left, wanted))
  await proposeAll(declarations(app.metadata, wanted, self))
  const hasDestination = ({ vhost, destination }: BindingRecord): boolean =>
    destination.kind === 'exchange' || app.metadata.queue(vhost, destination.name) !== undefined
  const bindings = without(wanted.bindings, left.bindings, bindingKey).filter(hasDestination)
  await proposeAll(bindings.map((binding) => ({ ...binding, kind: 'bind' })))
  await purgeAll(apps, app, kept)
}

/** All purges start in one turn, so that no message moves to a queue that has been purged already. */
async function purgeAll(apps: ClusterApps, app: ClusterApp, uids: ReadonlySet<QueueUid>): Promise<void> {
  const purged = [...app.metadata.queues()].filter(({ uid }) => uids.has(uid))
  for (const outcome of await Promise.all(purged.map((queue) => (apps.get(queue.leader) ?? app).purgeQueue(queue))))
    if (!outcome.ok) throw new Error(`the reset has failed: a queue cannot be purged (${outcome.error.kind})`)
}

/** The queues that are as they were declared, and hold only ready messages. */
async function purgeableQueues(
  apps: ClusterApps,
  now: RecordedDefinitions,
  wanted: RecordedDefinitions,
): Promise<ReadonlySet<QueueUid>> {
  const changed = new Set(without(now.queues, wanted.queues.filter(isDefined), nameKey, queueFields))
  const purgeable = new Set<QueueUid>()
  for (const queue of now.queues) {
    const hasOtherState = isStream(queue) || queue.pausedAtMs !== undefined || queue.settings.expiresMs !== undefined
    if (changed.has(queue) || hasOtherState || !isDefined(queue)) continue
    const statistics = await apps.get(queue.leader)?.queueStatistics(queue.uid, false)
    if (statistics === undefined) continue
    const { consumers, messagesUnacknowledged, messagesDelayed, messagesDeadLettered, idsRemembered } = statistics
    const counts = [consumers, messagesUnacknowledged, messagesDelayed, messagesDeadLettered, idsRemembered]
    if (counts.every((count) => (count ?? 0) === 0)) purgeable.add(queue.uid)
  }
  return purgeable
}

function topologyRemovals(
  now: RecordedDefinitions,
  wanted: RecordedDefinitions,
  kept: ReadonlySet<QueueUid>,
): readonly Command[] {
  const stateless = wanted.exchanges.filter(({ type }) => STATELESS_TYPES.has(type))
  const keptNames = new Set(now.queues.filter(({ uid }) => kept.has(uid)).map(nameKey))
  // The other bindings end with their queue.
  const outlastsQueues = ({ vhost, destination: { kind, name } }: BindingRecord): boolean =>
    kind === 'exchange' || keptNames.has(nameKey({ vhost, name }))
  return [
    // Parameters come first, so that shovels stop and virtual hosts lose their protection from deletion.
    ...without(now.parameters, wanted.parameters).map(
      ({ component, vhost, name }): Command => ({ kind: 'clearParameter', component, vhost, name }),
    ),
    ...without(now.bindings.filter(outlastsQueues), wanted.bindings, bindingKey).map(
      (binding): Command => ({ ...binding, kind: 'unbind' }),
    ),
    ...now.queues
      .filter(({ uid }) => !kept.has(uid))
      .map(({ vhost, name, uid }): Command => ({ kind: 'deleteQueue', vhost, name, uid, force: true })),
    ...without(now.exchanges, stateless, nameKey, exchangeFields).map(
      ({ vhost, name }): Command => ({ kind: 'deleteExchange', vhost, name, ifUnused: false }),
    ),
  ]
}

function otherRemovals(now: RecordedDefinitions, wanted: RecordedDefinitions): readonly Command[] {
  return [
    ...without(now.policies, wanted.policies).map(({ vhost, name }): Command => ({ kind: 'clearPolicy', vhost, name })),
    ...without(now.operatorPolicies, wanted.operatorPolicies).map(
      ({ vhost, name }): Command => ({ kind: 'clearOperatorPolicy', vhost, name }),
    ),
    ...without(now.topicPermissions, wanted.topicPermissions).map(
      ({ user, vhost, exchange }): Command => ({ kind: 'clearTopicPermissions', user, vhost, exchange }),
    ),
    ...now.permissions
      .filter(({ user, vhost }) => !wanted.permissions.some((one) => one.user === user && one.vhost === vhost))
      .map(({ user, vhost }): Command => ({ kind: 'clearPermissions', user, vhost })),
    ...now.users
      .filter(({ name }) => !wanted.users.some((user) => user.name === name))
      .map(({ name }): Command => ({ kind: 'deleteUser', name })),
    ...without(now.vhosts, wanted.vhosts).map(({ name }): Command => ({ kind: 'deleteVhost', name })),
  ]
}

function vhostsAndUsers(now: RecordedDefinitions, wanted: RecordedDefinitions): readonly Command[] {
  const users = without(wanted.users, now.users).flatMap(({ name, passwordHash, tags }): Command[] =>
    now.users.some((user) => user.name === name)
      ? [
          { kind: 'changePassword', name, passwordHash },
          { kind: 'setUserTags', name, tags },
        ]
      : [{ kind: 'addUser', name, passwordHash, tags }],
  )
  return [
    ...(now.clusterName === wanted.clusterName ? [] : [{ kind: 'setClusterName' as const, name: wanted.clusterName }]),
    ...users,
    ...without(wanted.vhosts, now.vhosts).map((vhost): Command => ({ ...vhost, kind: 'addVhost' })),
  ]
}

function rules(now: RecordedDefinitions, wanted: RecordedDefinitions): readonly Command[] {
  const fieldsOf = (policy: PolicyRecord) => ({ ...policy, definition: JSON.stringify(policy.definition) })
  return [
    ...without(wanted.permissions, now.permissions).map((one): Command => ({ ...one, kind: 'setPermissions' })),
    ...without(wanted.topicPermissions, now.topicPermissions).map(
      (one): Command => ({ ...one, kind: 'setTopicPermissions' }),
    ),
    ...without(wanted.parameters, now.parameters).map((one): Command => ({ ...one, kind: 'setParameter' })),
    ...without(wanted.policies, now.policies).map((one): Command => ({ ...fieldsOf(one), kind: 'setPolicy' })),
    ...without(wanted.operatorPolicies, now.operatorPolicies).map(
      (one): Command => ({ ...fieldsOf(one), kind: 'setOperatorPolicy' }),
    ),
  ]
}

function declarations(metadata: Metadata, wanted: RecordedDefinitions, leader: NodeId): readonly Command[] {
  const placement = { exclusive: false, serverNamed: false, leader, mirrors: [] }
  return [
    ...wanted.exchanges
      .filter(({ vhost, name }) => name !== SCHEDULE_EXCHANGE && metadata.exchange(vhost, name) === undefined)
      .map((exchange): Command => ({ kind: 'declareExchange', ...exchangeFields(exchange) })),
    ...wanted.queues
      .filter((queue) => isDefined(queue) && metadata.queue(queue.vhost, queue.name) === undefined)
      .map((queue): Command => ({ kind: 'declareQueue', ...queueFields(queue), ...placement })),
  ]
}

function exchangeFields({ vhost, name, type, durable, autoDelete, internal, arguments: given }: ExchangeRecord) {
  return { vhost, name, type, durable, autoDelete, internal, arguments: given }
}

function queueFields({ vhost, name, durable, autoDelete, arguments: given, former, quorumDefaults }: QueueRecord) {
  return {
    vhost,
    name,
    durable,
    autoDelete,
    arguments: given,
    ...(former && { former }),
    ...(quorumDefaults && { quorumDefaults }),
  }
}

/** False for the queues that the broker or a connection has declared for itself. */
function isDefined({ name, exclusiveOwner }: QueueRecord): boolean {
  return exclusiveOwner === undefined && !isReservedName(name)
}

function nameKey({ vhost, name }: { readonly vhost: string; readonly name: string }): string {
  return `${vhost}\0${name}`
}

function bindingKey({ source, destination, routingKey }: BindingRecord): string {
  return `${source}\0${destination.name}\0${routingKey}`
}

/** The records whose `fieldsOf` no record of `others` has. Equal records have the same key, which keeps long lists fast. */
function without<Item>(
  records: readonly Item[],
  others: readonly Item[],
  keyOf: (record: Item) => string = () => '',
  fieldsOf: (record: Item) => unknown = (record) => record,
): readonly Item[] {
  const byKey = Map.groupBy(others, keyOf)
  return records.filter((record) => {
    const similar = byKey.get(keyOf(record)) ?? []
    return !similar.includes(record) && !similar.some((other) => isDeepStrictEqual(fieldsOf(record), fieldsOf(other)))
  })
}
