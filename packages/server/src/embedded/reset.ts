/**
 * Returns a cluster to recorded definitions, without messages. Queues and exchanges are deleted and declared again,
 * because a purge leaves unacknowledged, delayed and deduplicated messages and the contents of streams. Users and
 * virtual hosts are changed in place, because deleting one closes its connections.
 */
import { isDeepStrictEqual } from 'node:util'
import type { NodeId } from '@warren/kernel'
import {
  type BindingRecord,
  type Command,
  type ExchangeRecord,
  isReservedName,
  LOG_EXCHANGE_PARAMETER,
  type Metadata,
  NODE_RECORDS,
  type PolicyRecord,
  type QueueRecord,
  roleOf,
  SCHEDULE_EXCHANGE,
} from '@warren/model'
import { actionErrorText, type ImportPlace } from '@warren/operations'

/** An earlier deletion, or a client, has removed the object. */
const ALREADY_GONE: ReadonlySet<string> = new Set(['notFound', 'noSuchVhost', 'noSuchUser'])
/** As in an import: the commands of a batch share one round of Raft. */
const BATCH_SIZE = 256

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
export async function resetCluster({ node, app }: ImportPlace, wanted: RecordedDefinitions): Promise<void> {
  const proposeAll = async (commands: readonly Command[], harmless?: ReadonlySet<string>): Promise<void> => {
    for (let start = 0; start < commands.length; start += BATCH_SIZE) {
      const batch = commands.slice(start, start + BATCH_SIZE)
      for (const outcome of await Promise.all(batch.map((command) => app.propose(command)))) {
        if (!outcome.ok && harmless?.has(outcome.error.kind) !== true)
          throw new Error(`the reset has failed: ${actionErrorText(outcome.error)}`)
      }
    }
  }
  await proposeAll(removals(recordDefinitions(app.metadata), wanted), ALREADY_GONE)
  // Each step needs the one before it, and a node checks a command against its metadata before it proposes it.
  const left = recordDefinitions(app.metadata)
  await proposeAll(vhostsAndUsers(left, wanted))
  await proposeAll(rules(left, wanted))
  await proposeAll(declarations(wanted, node.id))
  await proposeAll(wanted.bindings.filter(isDeclarable(wanted)).map((binding) => ({ ...binding, kind: 'bind' })))
}

/** Parameters come first, so that shovels stop and virtual hosts lose their protection from deletion. */
function removals(now: RecordedDefinitions, wanted: RecordedDefinitions): readonly Command[] {
  const extraVhosts = without(now.vhosts, wanted.vhosts)
  return [
    ...without(now.parameters, wanted.parameters).map(
      ({ component, vhost, name }): Command => ({ kind: 'clearParameter', component, vhost, name }),
    ),
    ...now.queues.map(({ vhost, name, uid }): Command => ({ kind: 'deleteQueue', vhost, name, uid, force: true })),
    ...now.exchanges.map(({ vhost, name }): Command => ({ kind: 'deleteExchange', vhost, name, ifUnused: false })),
    // These do not end with a queue or an exchange.
    ...now.bindings
      .filter(
        ({ source, destination }) =>
          destination.kind === 'exchange' && [source, destination.name].every(isReservedName),
      )
      .map((binding): Command => ({ ...binding, kind: 'unbind' })),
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
    ...extraVhosts.map(({ name }): Command => ({ kind: 'deleteVhost', name })),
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

function declarations({ queues, exchanges }: RecordedDefinitions, leader: NodeId): readonly Command[] {
  const declareExchange = ({ vhost, name, type, durable, autoDelete, internal, ...rest }: ExchangeRecord): Command => ({
    kind: 'declareExchange',
    ...{ vhost, name, type, durable, autoDelete, internal, arguments: rest.arguments },
  })
  const declareQueue = ({
    vhost,
    name,
    durable,
    autoDelete,
    former,
    quorumDefaults,
    ...rest
  }: QueueRecord): Command => ({
    kind: 'declareQueue',
    ...{ vhost, name, durable, autoDelete, arguments: rest.arguments },
    ...{ exclusive: false, serverNamed: false, leader, mirrors: [] },
    ...(former && { former }),
    ...(quorumDefaults && { quorumDefaults }),
  })
  return [
    ...exchanges.filter(({ name }) => name !== SCHEDULE_EXCHANGE).map(declareExchange),
    ...queues.filter(isDefined).map(declareQueue),
  ]
}

/** False for the queues that the broker or a shovel has declared for itself. */
function isDefined({ name, exclusiveOwner }: QueueRecord): boolean {
  return exclusiveOwner === undefined && !isReservedName(name)
}

function isDeclarable({ queues }: RecordedDefinitions): (binding: BindingRecord) => boolean {
  const defined = new Set(queues.filter(isDefined).map(({ vhost, name }) => `${vhost}\0${name}`))
  return ({ vhost, destination }) => destination.kind === 'exchange' || defined.has(`${vhost}\0${destination.name}`)
}

/** The records that `others` lacks. An unchanged record is usually the same object. */
function without<Item>(records: readonly Item[], others: readonly Item[]): readonly Item[] {
  const same = new Set(others)
  return records.filter((record) => !same.has(record) && !others.some((other) => isDeepStrictEqual(record, other)))
}
