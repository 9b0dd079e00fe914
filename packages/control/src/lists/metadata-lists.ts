/** The lists that need only the metadata. */
import type { UserName, VhostName } from '@warren/kernel'
import {
  type BindingRecord,
  DEFAULT_QUEUE_TYPE,
  EVENT_EXCHANGE_PARAMETER,
  type ExchangeRecord,
  type MemberRecord,
  type PermissionRecord,
  type PolicyRecord,
  policyDefinitionText,
  type QueueRecord,
  TRACING,
  VHOST_DESCRIPTION,
  VHOST_LIMITS,
  VHOST_PROTECTION,
  VHOST_TAGS,
} from '@warren/model'
import {
  ABSENT,
  type Columns,
  type Row,
  shownParameterValue,
  toRow,
  typedTable,
  type VhostFacts,
  vhostFacts,
} from '@warren/operations'
import type { Json } from '@warren/rpc'
import { type AppContext, CommandRefusal, exactArguments, vhostOption } from '../adapter/command.ts'
import { noSuchUserTerm, noSuchVhost } from '../adapter/failures.ts'
import { chosenColumns } from './columns.ts'
import type { Listed } from './list-commands.ts'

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

export function listExchanges({ app, request }: AppContext): Listed {
  const columns = chosenColumns(request.columns, Object.keys(EXCHANGE_COLUMNS), ['name', 'type'])
  const exchanges = [...app.metadata.exchanges(vhostOption(request) as VhostName)] // Only looked up.
  return listed(exchanges.map((exchange) => toRow(exchange, EXCHANGE_COLUMNS, columns)))
}

/** The implicit bindings to the default exchange come first, as in RabbitMQ. A queue that is down has none. */
export function listBindings({ app, request }: AppContext): Listed {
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

export function listPolicies({ app, request }: AppContext): Listed {
  exactArguments(request, 0)
  return policyRows(app.metadata.policies(knownVhost({ app, request })))
}

export function listOperatorPolicies({ app, request }: AppContext): Listed {
  exactArguments(request, 0)
  return policyRows(app.metadata.operatorPolicies(knownVhost({ app, request })))
}

/** Sorted by ascending priority, as in RabbitMQ, and then by name. */
function policyRows(records: Iterable<PolicyRecord>): Listed {
  const policies = [...records]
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
])

export function listParameters({ app, request }: AppContext): Listed {
  exactArguments(request, 0)
  const vhost = knownVhost({ app, request })
  const own = [...app.metadata.parameters()].filter(
    (one) => one.vhost === vhost && !HIDDEN_COMPONENTS.has(one.component),
  )
  return listed(own.map((one) => ({ component: one.component, name: one.name, value: shownParameterValue(one) })))
}

export function listGlobalParameters({ app, request }: AppContext): Listed {
  exactArguments(request, 0)
  const own = [...app.metadata.parameters()].filter(({ component }) => component === '')
  return listed(own.map(({ name, value }) => ({ name, value })))
}

export function listVhosts({ app, request }: AppContext): Listed {
  const columns = chosenColumns(request.columns, Object.keys(VHOST_COLUMNS), ['name'])
  const members = [...app.metadata.members()]
  const vhosts = vhostFacts(app.metadata, app.metadata.vhosts())
  return listed(vhosts.map((vhost) => toRow({ vhost, members }, VHOST_COLUMNS, columns)))
}

export function listUsers({ app, request }: AppContext): Listed {
  exactArguments(request, 0)
  return listed([...app.metadata.users()].map((user) => ({ user: user.name, tags: user.tags })))
}

export function listPermissions({ app, request }: AppContext): Listed {
  exactArguments(request, 0)
  const vhost = knownVhost({ app, request })
  const permissions = [...app.metadata.permissions()].filter((permission) => permission.vhost === vhost)
  return listed(permissions.map((permission) => ({ user: permission.user, ...patterns(permission) })))
}

export function listUserPermissions({ app, request }: AppContext): Listed {
  const user = knownUser({ app, request })
  const permissions = [...app.metadata.permissions()].filter((permission) => permission.user === user)
  return listed(permissions.map((permission) => ({ vhost: permission.vhost, ...patterns(permission) })))
}

export function listTopicPermissions({ app, request }: AppContext): Listed {
  exactArguments(request, 0)
  const vhost = knownVhost({ app, request })
  const permissions = [...app.metadata.topicPermissions()].filter((permission) => permission.vhost === vhost)
  return listed(permissions.map(({ user, exchange, write, read }) => ({ user, exchange, write, read })))
}

export function listUserTopicPermissions({ app, request }: AppContext): Listed {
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
