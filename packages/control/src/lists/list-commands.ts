/** The list_* commands. */

import { setImmediate as nextTurn } from 'node:timers/promises'
import type { UserName, VhostName } from '@warren/kernel'
import {
  type BindingRecord,
  DEFAULT_QUEUE_TYPE,
  EVENT_EXCHANGE_PARAMETER,
  type ExchangeRecord,
  type MemberRecord,
  type Metadata,
  type PermissionRecord,
  policyDefinitionText,
  type QueueRecord,
  SHOVEL_PROGRESS,
  TRACING,
  VHOST_DESCRIPTION,
  VHOST_LIMITS,
  VHOST_PROTECTION,
  VHOST_TAGS,
} from '@warren/model'
import {
  ABSENT,
  CHANNEL_COLUMNS,
  CONNECTION_COLUMNS,
  CONSUMER_COLUMNS,
  type Columns,
  type FeatureFlagFacts,
  featureFlagFacts,
  gatherRows,
  listRetained,
  localRows,
  type Row,
  shownParameterValue,
  toRow,
  typedTable,
  type VhostFacts,
  vhostFacts,
} from '@warren/operations'
import type { ControlReply, Json } from '@warren/rpc'
import {
  type AppContext,
  CommandRefusal,
  type ControlCommandTable,
  DONE,
  done,
  exactArguments,
  vhostOption,
} from '../adapter/command.ts'
import { noSuchUserTerm, noSuchVhost } from '../adapter/failures.ts'
import { chosenColumns, type Listed } from './columns.ts'
import { listProtocolConnections, PROTOCOL_LISTS } from './list-protocol-connections.ts'
import { listQueues, listUnresponsiveQueues } from './list-queues.ts'

/** Sending this many rows blocks the event loop for a few milliseconds. */
const EMITTED_AT_ONCE = 1000
const CONNECTION_PRESET = ['user', 'peer_host', 'peer_port', 'state']
const CHANNEL_PRESET = ['pid', 'user', 'consumer_count', 'messages_unacknowledged']
const CONSUMER_PRESET = [
  'queue_name',
  'channel_pid',
  'consumer_tag',
  'ack_required',
  'prefetch_count',
  'active',
  'arguments',
]

export const LIST_COMMANDS: ControlCommandTable = {
  list_queues: list(listQueues),
  list_unresponsive_queues: list(listUnresponsiveQueues),
  list_dropped: list((context) =>
    listRetained(context, context.app.metadata.queues(vhostOption(context.request) as VhostName)),
  ),
  list_exchanges: list(listExchanges),
  list_bindings: list(listBindings),
  list_policies: list((context) => listPolicies(context, 'policies')),
  list_operator_policies: list((context) => listPolicies(context, 'operatorPolicies')),
  list_parameters: list(listParameters),
  list_global_parameters: list(listGlobalParameters),
  list_vhosts: list(listVhosts),
  list_users: list(listUsers),
  list_permissions: list(listPermissions),
  list_user_permissions: list(listUserPermissions),
  list_topic_permissions: list(listTopicPermissions),
  list_user_topic_permissions: list(listUserTopicPermissions),
  list_connections: list((context) => listLive(context, 'connections', CONNECTION_COLUMNS, CONNECTION_PRESET)),
  ...Object.fromEntries(
    Object.entries(PROTOCOL_LISTS).map(([name, one]) => [
      name,
      list((context) => listProtocolConnections(context, one)),
    ]),
  ),
  list_channels: list((context) => listLive(context, 'channels', CHANNEL_COLUMNS, CHANNEL_PRESET)),
  list_consumers: list(listConsumers),
  list_feature_flags: list(listFeatureFlags),
}

function list(rowsOf: (context: AppContext) => Listed | Promise<Listed>): ControlCommandTable[string] {
  return {
    needs: 'running',
    async run(context): Promise<ControlReply> {
      // Every node gives the same rows once it has applied the changes that were committed before the request.
      const barrier = await context.app.barrier()
      const { rows, warnings } = await rowsOf(context)
      let emitted = 0
      for (const row of rows) {
        if (emitted > 0 && emitted % EMITTED_AT_ONCE === 0) await nextTurn()
        context.emitRow(row)
        emitted += 1
      }
      const all = barrier.ok ? warnings : [`this may be out of date: ${barrier.error.text}`, ...warnings]
      return all.length === 0 ? DONE : done({ warnings: all })
    },
  }
}

async function listLive<Item>(
  context: AppContext,
  what: 'connections' | 'channels',
  known: Columns<Item>,
  preset: readonly string[],
): Promise<Listed> {
  const columns = chosenColumns(context.request.columns, Object.keys(known), preset)
  const query = { what, columns } as const
  if (context.request.options['local'] === true) return { rows: await localRows(context, query), warnings: [] }
  return gatherRows(context, query)
}

async function listConsumers(context: AppContext): Promise<Listed> {
  const columns = chosenColumns(context.request.columns, Object.keys(CONSUMER_COLUMNS), CONSUMER_PRESET)
  const query = { what: 'consumers', columns: [...columns, 'vhost'] } as const
  const { rows, warnings } = await gatherRows(context, query)
  const vhost = vhostOption(context.request)
  const wanted = rows.filter((row) => row['vhost'] === vhost).map((row) => only(row, columns))
  return { rows: wanted, warnings }
}

function only(row: Row, columns: readonly string[]): Row {
  const selected: Record<string, Json> = {}
  for (const column of columns) selected[column] = row[column] ?? null
  return selected
}

const EXCHANGE_COLUMNS: Columns<ExchangeRecord> = {
  name: (exchange) => exchange.name,
  type: (exchange) => exchange.type,
  durable: (exchange) => exchange.durable,
  auto_delete: (exchange) => exchange.autoDelete,
  internal: (exchange) => exchange.internal,
  arguments: (exchange) => typedTable(exchange.arguments),
  policy: (exchange) => exchange.policy ?? ABSENT,
}

type BindingItem = {
  readonly source: string
  readonly destination: { readonly kind: string; readonly name: string }
  readonly routingKey: string
  readonly arguments: Json
}
const BINDING_COLUMNS: Columns<BindingItem> = {
  source_name: (binding) => binding.source,
  source_kind: () => 'exchange',
  destination_name: (binding) => binding.destination.name,
  destination_kind: (binding) => binding.destination.kind,
  routing_key: (binding) => binding.routingKey,
  arguments: (binding) => binding.arguments,
}

type VhostItem = { readonly vhost: VhostFacts; readonly members: readonly MemberRecord[] }
const VHOST_COLUMNS: Columns<VhostItem> = {
  name: ({ vhost }) => vhost.name,
  description: ({ vhost }) => vhost.description,
  tags: ({ vhost }) => vhost.tags,
  default_queue_type: ({ vhost }) => vhost.defaultQueueType ?? ABSENT,
  protected_from_deletion: ({ vhost }) => vhost.isProtected,
  tracing: ({ vhost }) => vhost.isTraced,
  cluster_state: ({ members }) => members.map((member) => [member.name, member.running ? 'running' : 'stopped']),
}

function listExchanges({ app, request }: AppContext): Listed {
  const columns = chosenColumns(request.columns, Object.keys(EXCHANGE_COLUMNS), ['name', 'type'])
  const exchanges = [...app.metadata.exchanges(vhostOption(request) as VhostName)] // Only looked up.
  return listed(exchanges.map((exchange) => toRow(exchange, EXCHANGE_COLUMNS, columns)))
}

/** The implicit bindings to the default exchange come first, as in RabbitMQ. A queue that is down has none. */
function listBindings({ app, request }: AppContext): Listed {
  const preset = Object.keys(BINDING_COLUMNS)
  const columns = chosenColumns(request.columns, preset, preset)
  const vhost = vhostOption(request) as VhostName // Only looked up.
  const queues = [...app.metadata.queues(vhost)].filter((queue) => queue.state !== 'down')
  return { rows: bindingRows(queues, [...app.metadata.bindings(vhost)], columns), warnings: [] }
}

function* bindingRows(
  queues: readonly QueueRecord[],
  bindings: readonly BindingRecord[],
  columns: readonly string[],
): Iterable<Row> {
  for (const { name } of queues) {
    const implicit = { source: '', destination: { kind: 'queue', name }, routingKey: name, arguments: [] }
    yield toRow<BindingItem>(implicit, BINDING_COLUMNS, columns)
  }
  for (const binding of bindings) {
    yield toRow<BindingItem>({ ...binding, arguments: typedTable(binding.arguments) }, BINDING_COLUMNS, columns)
  }
}

/** Sorted by ascending priority, as in RabbitMQ, and then by name. */
function listPolicies({ app, request }: AppContext, table: 'policies' | 'operatorPolicies'): Listed {
  exactArguments(request, 0)
  const policies = [...app.metadata[table](knownVhost({ app, request }))]
  policies.sort((left, right) => left.priority - right.priority || (left.name < right.name ? -1 : 1))
  return listed(
    policies.map(({ vhost, name, pattern, applyTo, definition, priority }) => ({
      vhost,
      name,
      pattern,
      'apply-to': applyTo,
      definition: policyDefinitionText(definition),
      priority,
    })),
  )
}

/** The parameter components that other commands show. */
const HIDDEN_COMPONENTS: ReadonlySet<string> = new Set([
  DEFAULT_QUEUE_TYPE,
  VHOST_LIMITS,
  TRACING,
  VHOST_TAGS,
  VHOST_DESCRIPTION,
  EVENT_EXCHANGE_PARAMETER,
  VHOST_PROTECTION,
  SHOVEL_PROGRESS,
])

function listParameters({ app, request }: AppContext): Listed {
  exactArguments(request, 0)
  const vhost = knownVhost({ app, request })
  const own = [...app.metadata.parameters()].filter(
    (one) => one.vhost === vhost && !HIDDEN_COMPONENTS.has(one.component),
  )
  return listed(own.map((one) => ({ component: one.component, name: one.name, value: shownParameterValue(one) })))
}

function listGlobalParameters({ app, request }: AppContext): Listed {
  exactArguments(request, 0)
  const own = [...app.metadata.parameters()].filter(({ component }) => component === '')
  return listed(own.map(({ name, value }) => ({ name, value })))
}

function listVhosts({ app, request }: AppContext): Listed {
  const columns = chosenColumns(request.columns, Object.keys(VHOST_COLUMNS), ['name'])
  const members = [...app.metadata.members()]
  const vhosts = vhostFacts(app.metadata, app.metadata.vhosts())
  return listed(vhosts.map((vhost) => toRow({ vhost, members }, VHOST_COLUMNS, columns)))
}

function listUsers({ app, request }: AppContext): Listed {
  exactArguments(request, 0)
  return listed([...app.metadata.users()].map((user) => ({ user: user.name, tags: user.tags })))
}

function listPermissions({ app, request }: AppContext): Listed {
  exactArguments(request, 0)
  const vhost = knownVhost({ app, request })
  const permissions = [...app.metadata.permissions()].filter((permission) => permission.vhost === vhost)
  return listed(permissions.map((permission) => ({ user: permission.user, ...patterns(permission) })))
}

function listUserPermissions({ app, request }: AppContext): Listed {
  const user = knownUser({ app, request })
  const permissions = [...app.metadata.permissions()].filter((permission) => permission.user === user)
  return listed(permissions.map((permission) => ({ vhost: permission.vhost, ...patterns(permission) })))
}

function listTopicPermissions({ app, request }: AppContext): Listed {
  exactArguments(request, 0)
  const vhost = knownVhost({ app, request })
  const permissions = [...app.metadata.topicPermissions()].filter((permission) => permission.vhost === vhost)
  return listed(permissions.map(({ user, exchange, write, read }) => ({ user, exchange, write, read })))
}

function listUserTopicPermissions({ app, request }: AppContext): Listed {
  const name = knownUser({ app, request })
  const permissions = [...app.metadata.topicPermissions()].filter(({ user }) => user === name)
  return listed(permissions.map(({ vhost, exchange, write, read }) => ({ vhost, exchange, write, read })))
}

function knownVhost({ app, request }: Pick<AppContext, 'app' | 'request'>): VhostName {
  const vhost = vhostOption(request) as VhostName // Only looked up.
  if (app.metadata.vhost(vhost) === undefined) throw new CommandRefusal(noSuchVhost(vhost))
  return vhost
}

function knownUser({ app, request }: Pick<AppContext, 'app' | 'request'>): string {
  const [user = ''] = exactArguments(request, 1)
  // Only looked up.
  if (app.metadata.user(user as UserName) === undefined) throw new CommandRefusal(noSuchUserTerm(user))
  return user
}

function patterns({ configure, write, read }: PermissionRecord): Row {
  return { configure, write, read }
}

function listed(rows: readonly Row[]): Listed {
  return { rows, warnings: [] }
}

const FEATURE_FLAG_COLUMNS: Columns<FeatureFlagFacts> = {
  name: (flag) => flag.name,
  state: (flag) => flag.state,
  stability: (flag) => flag.stability,
  provided_by: () => 'warren',
  desc: (flag) => flag.description,
  doc_url: () => '',
}

function listFeatureFlags({ app, request }: AppContext): Listed {
  const columns = chosenColumns(request.columns, Object.keys(FEATURE_FLAG_COLUMNS), ['name', 'state'])
  return { rows: featureFlagRows(app.metadata, columns), warnings: [] }
}

/** Sorted by name. The default is all columns. */
export function featureFlagRows(
  metadata: Metadata,
  columns: readonly string[] = Object.keys(FEATURE_FLAG_COLUMNS),
): readonly Row[] {
  return featureFlagFacts(metadata).map((flag) => toRow(flag, FEATURE_FLAG_COLUMNS, columns))
}
