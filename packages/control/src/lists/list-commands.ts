/** The list_* commands. */

import type { BindingRecord, ExchangeRecord, MemberRecord, QueueRecord } from '@warren/model'
import {
  ABSENT,
  CHANNEL_COLUMNS,
  CONNECTION_COLUMNS,
  CONSUMER_COLUMNS,
  type Columns,
  groupStates,
  listBindings,
  listClients,
  listConsumers,
  listExchanges,
  listFeatureFlags,
  listVhosts,
  type Row,
  toRow,
  typedTable,
  type VhostFacts,
} from '@warren/operations'
import type { ControlReply, Json } from '@warren/rpc'
import { catchUp, listReply, resultOf } from '../adapter/action-command.ts'
import { type AppContext, type ControlCommandTable, vhostOption } from '../adapter/command.ts'
import { chosenColumns, type Listed } from './columns.ts'
import { listProtocolConnections, PROTOCOL_LISTS } from './list-protocol-connections.ts'
import { listUnresponsiveQueues, queueList } from './list-queues.ts'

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
  list_queues: list(queueList),
  list_unresponsive_queues: list(listUnresponsiveQueues),
  list_exchanges: list(exchangeList),
  list_bindings: list(bindingList),
  list_vhosts: list(vhostList),
  list_connections: list((context) => listLive(context, 'connections', CONNECTION_COLUMNS, CONNECTION_PRESET)),
  ...Object.fromEntries(
    Object.entries(PROTOCOL_LISTS).map(([name, one]) => [
      name,
      list((context) => listProtocolConnections(context, one)),
    ]),
  ),
  list_channels: list((context) => listLive(context, 'channels', CHANNEL_COLUMNS, CHANNEL_PRESET)),
  list_consumers: list(consumerList),
  list_feature_flags: list(featureFlagList),
}

function list(rowsOf: (context: AppContext) => Listed | Promise<Listed>): ControlCommandTable[string] {
  return {
    needs: 'running',
    async run(context): Promise<ControlReply> {
      const stale = await catchUp(context.app)
      const { rows, warnings } = await rowsOf(context)
      return listReply(context, rows, [...stale, ...warnings])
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
  return resultOf(context, listClients, { what, columns, isLocal: context.request.options['local'] === true })
}

async function consumerList(context: AppContext): Promise<Listed> {
  const columns = chosenColumns(context.request.columns, Object.keys(CONSUMER_COLUMNS), CONSUMER_PRESET)
  const { rows, warnings } = await resultOf(context, listConsumers, { vhosts: [vhostOption(context.request)], columns })
  return { rows: rows.map((row) => only(row, columns)), warnings }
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
  cluster_state: ({ members }) => groupStates(members),
}

async function exchangeList(context: AppContext): Promise<Listed> {
  const columns = chosenColumns(context.request.columns, Object.keys(EXCHANGE_COLUMNS), ['name', 'type'])
  const exchanges = await resultOf(context, listExchanges, { vhosts: [vhostOption(context.request)] })
  return listed(exchanges.map((exchange) => toRow(exchange, EXCHANGE_COLUMNS, columns)))
}

/** The implicit bindings to the default exchange come first, as in RabbitMQ. */
async function bindingList(context: AppContext): Promise<Listed> {
  const preset = Object.keys(BINDING_COLUMNS)
  const columns = chosenColumns(context.request.columns, preset, preset)
  const [{ queues = [], bindings = [] } = {}] = await resultOf(context, listBindings, {
    vhosts: [vhostOption(context.request)],
  })
  return { rows: bindingRows(queues, bindings, columns), warnings: [] }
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

async function vhostList(context: AppContext): Promise<Listed> {
  const { app, request } = context
  const columns = chosenColumns(request.columns, Object.keys(VHOST_COLUMNS), ['name'])
  const members = [...app.metadata.members()]
  const vhosts = await resultOf(context, listVhosts, {})
  return listed(vhosts.map((vhost) => toRow({ vhost, members }, VHOST_COLUMNS, columns)))
}

async function featureFlagList(context: AppContext): Promise<Listed> {
  const flags = await resultOf(context, listFeatureFlags, {})
  const columns = chosenColumns(context.request.columns, Object.keys(flags[0] ?? {}), ['name', 'state'])
  return listed(flags.map((flag) => only(flag, columns)))
}

function listed(rows: readonly Row[]): Listed {
  return { rows, warnings: [] }
}
