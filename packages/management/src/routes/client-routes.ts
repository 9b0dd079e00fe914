/** Connections, channels, consumers and applications, gathered from all nodes. */
import { ITEM_US, type QueueName, type VhostName } from '@warren/kernel'
import type { Json } from '@warren/model'
import {
  type Application,
  applicationFacts,
  applicationOfRow,
  CHANNEL_COLUMNS,
  CONNECTION_COLUMNS,
  CONSUMER_COLUMNS,
  closeConnections,
  gatherRows,
  inSlices,
  type ListQuery,
  listApplications,
  listClients,
  listConsumers,
  listPublishers,
  parseProcessId,
  type Row,
  sessionsOf,
  showClient,
} from '@warren/operations'
import type { Rate, Traffic } from '@warren/operations/types'
import {
  accepted,
  adapterEndpoint,
  listEndpoint,
  perform,
  performAtPath,
  strictAdapterEndpoint,
} from '../endpoint/action-endpoint.ts'
import { type Call, parameter } from '../endpoint/call.ts'
import {
  type Items,
  PAGED_RATES_QUERY,
  QUERY_TEXT,
  RATES_QUERY,
  type Resources,
  SORT_QUERY,
} from '../endpoint/endpoint.ts'
import { consumerTimeouts } from '../endpoint/lookups.ts'
import { badRequest, existing } from '../http/http-error.ts'
import { json, NO_CONTENT, type Reply } from '../http/reply.ts'
import type { JsonObject } from '../http/request-body.ts'
import { channelEnds, channelJson, connectionJson, consumerJson, nodeFieldsOf } from '../views/live-json.ts'
import { unknownRate } from '../views/rates.ts'
import {
  isNamed,
  mapInBatches,
  nameFilter,
  pageOf,
  pageReply,
  selected,
  slicePage,
  sorted,
  sortPath,
  withColumns,
} from '../views/selection.ts'

const CONNECTIONS_QUERY = {
  ...PAGED_RATES_QUERY,
  application: QUERY_TEXT.describe('Only the connections of this application'),
  user: QUERY_TEXT.describe('Only the connections of this user'),
}
const CONSUMERS_QUERY = { ...RATES_QUERY, queue: QUERY_TEXT.describe('Only consumers of this queue') }
const LIST_CONNECTIONS = {
  GET: adapterEndpoint(listClients, (call) => clientsReply(call, 'connections'), {
    summary: 'List connections',
    query: {
      ...CONNECTIONS_QUERY,
      old_password: QUERY_TEXT.describe('With true, only the connections that use a replaced password'),
    },
  }),
}
const LIST_CHANNELS = {
  GET: adapterEndpoint(listClients, (call) => clientsReply(call, 'channels'), {
    summary: 'List channels',
    query: PAGED_RATES_QUERY,
  }),
}
const LIST_CONSUMERS = { GET: listEndpoint(listConsumers, consumersJson, { query: CONSUMERS_QUERY }) }
const APPLICATIONS = {
  GET: strictAdapterEndpoint(listApplications, applications, { query: CONNECTIONS_QUERY }),
}

export const CLIENT_ROUTES: Resources = {
  '/connections': LIST_CONNECTIONS,
  '/vhosts/:vhost/connections': LIST_CONNECTIONS,
  '/connections/:name': {
    GET: adapterEndpoint(showClient, showConnection, { summary: 'Get a connection', query: RATES_QUERY }),
    DELETE: adapterEndpoint(closeConnections, closeAtPath, {
      summary: 'Close a connection; the X-Reason header gives the reason',
      hasDryRun: true,
    }),
  },
  '/connections/:name/channels': {
    GET: listEndpoint(showClient, connectionChannels, {
      summary: 'List the channels of a connection',
      query: RATES_QUERY,
    }),
  },
  '/connections/:name/sessions': {
    GET: adapterEndpoint(showClient, connectionSessions, { summary: 'List the sessions of an AMQP 1.0 connection' }),
  },
  '/connections/username/:user': {
    GET: listEndpoint(listClients, userConnections, { summary: 'List the connections of a user', query: RATES_QUERY }),
    DELETE: adapterEndpoint(closeConnections, closeAtPath, {
      summary: 'Close all connections of a user',
      hasDryRun: true,
    }),
  },
  '/channels': LIST_CHANNELS,
  '/vhosts/:vhost/channels': LIST_CHANNELS,
  '/channels/:name': {
    GET: adapterEndpoint(showClient, showChannel, { summary: 'Get a channel', query: RATES_QUERY }),
  },
  '/consumers': LIST_CONSUMERS,
  '/consumers/:vhost': LIST_CONSUMERS,
  '/applications': APPLICATIONS,
  '/applications/:vhost': APPLICATIONS,
}

export const PUBLISHER_ROUTES: Resources = {
  '/queues/:vhost/:name/publishers': {
    GET: strictAdapterEndpoint(listPublishers, publishers, { query: { ...SORT_QUERY, ...RATES_QUERY } }),
  },
}

const COLUMNS: { readonly [what in What | 'consumers']: readonly string[] } = {
  connections: Object.keys(CONNECTION_COLUMNS),
  channels: Object.keys(CHANNEL_COLUMNS),
  consumers: Object.keys(CONSUMER_COLUMNS),
}

type What = 'connections' | 'channels'

/**
 * Fields that rows and responses share. To sort by one of them, only that column is gathered first, and full rows only
 * for the page.
 */
const PLAIN_KEYS: { readonly [what in What]: ReadonlySet<string> } = {
  connections: new Set([
    ...['name', 'user', 'vhost', 'state', 'channels', 'peer_host', 'peer_port', 'connected_at', 'recv_oct', 'send_oct'],
    ...['recv_cnt', 'send_cnt', 'frame_max', 'channel_max', 'timeout'],
  ]),
  channels: new Set([
    ...['name', 'user', 'vhost', 'number', 'consumer_count', 'messages_unacknowledged', 'messages_unconfirmed'],
    ...['messages_uncommitted', 'acks_uncommitted', 'prefetch_count', 'confirm', 'transactional'],
  ]),
}

async function clientsReply(call: Call, what: What): Promise<Reply> {
  const { query } = call
  const show = what === 'connections' ? connectionJson : channelJson
  const page = pageOf(query)
  const [key, ...inner] = sortPath(query)
  if (page === undefined || inner.length > 0 || (key !== undefined && !PLAIN_KEYS[what].has(key))) {
    return selected(await mapInBatches(await rowsOf(call, what), (row) => show(row, call)), query, true)
  }
  const isByOwnName = what === 'connections' && ['name', 'application'].some((name) => query.has(name))
  const columns = ['pid', 'name', 'user', 'vhost', ...(isByOwnName ? ['user_provided_name', 'details'] : [])]
  if (key !== undefined) columns.push(key)
  if (what === 'connections' && query.has('old_password')) columns.push('old_password')
  const all = await rowsOf(call, what, { columns })
  const matches = nameFilter(query)
  const wanted = all.filter((row) => isNamed(row, matches))
  const pids = slicePage(page, sorted(wanted, query)).map(({ pid }) => String(pid))
  const rows = new Map((await rowsOf(call, what, { columns: COLUMNS[what], pids })).map((row) => [row['pid'], row]))
  const items = pids.flatMap((pid) => {
    const row = rows.get(pid) // It may have closed in the meantime.
    return row === undefined ? [] : [withColumns(query)(show(row, call))]
  })
  return pageReply(page, items, { filtered: wanted.length, total: all.length })
}

async function rowsOf(
  call: Call,
  what: What,
  asked: Pick<ListQuery, 'columns' | 'pids'> = { columns: COLUMNS[what] },
): Promise<readonly Row[]> {
  const { rows } = await performAtPath(call, listClients, { what, ...asked })
  return what === 'connections' ? rows.filter(applicationFilter(call.query)) : rows
}

/** Filters by the query parameters `application`, `user` and `old_password`. */
function applicationFilter(query: URLSearchParams): (row: Row) => boolean {
  const [application, user] = [query.get('application'), query.get('user')]
  const isOnlyOld = query.get('old_password') === 'true'
  return (row) =>
    (user === null || row['user'] === user) &&
    (application === null || applicationOfRow(row) === application) &&
    (!isOnlyOld || row['old_password'] === true)
}

async function consumersJson(call: Call): Promise<Items> {
  const { rows, users } = await performAtPath(call, listConsumers, { columns: COLUMNS.consumers })
  const queue = call.query.get('queue')
  return mapInBatches(
    rows.filter((row) => queue === null || row['queue_name'] === queue),
    consumerFormatter(call, users),
  )
}

function consumerFormatter(call: Call, users: ReadonlyMap<string, Json>): (row: Row) => JsonObject {
  const withTimeout = consumerTimeouts(call)
  return (row) => {
    const queue = call.app.metadata.queue(row['vhost'] as VhostName, row['queue_name'] as QueueName) // Looked up only.
    return withTimeout(consumerJson(row, users, call), queue)
  }
}

async function showConnection(call: Call): Promise<Reply> {
  return json(connectionJson(await performAtPath(call, showClient, { what: 'connections' }), call))
}

async function showChannel(call: Call): Promise<Reply> {
  const row = await performAtPath(call, showClient, { what: 'channels' })
  const { rows } = await gatherRows(call, { what: 'consumers', columns: COLUMNS.consumers })
  const users = new Map([[String(row['name']), row['user'] ?? '']])
  const own = rows.filter((one) => one['channel_name'] === row['name']).map(consumerFormatter(call, users))
  const details = { consumer_details: own, deliveries: [], publishes: [] }
  return json({ ...channelJson(row, call), ...details })
}

async function connectionChannels(call: Call): Promise<Items> {
  const connection = await performAtPath(call, showClient, { what: 'connections' })
  const rows = (await rowsOf(call, 'channels')).filter((row) => row['connection'] === connection['pid'])
  return rows.map((row) => channelJson(row, call))
}

/** Only AMQP 1.0 has sessions. */
async function connectionSessions(call: Call): Promise<Reply> {
  const connection = await performAtPath(call, showClient, { what: 'connections' })
  const parsed = connection['protocol_label'] === 'amqp10' ? parseProcessId(String(connection['pid'])) : undefined
  if (parsed?.kind !== 'connection') throw badRequest('connection does not use AMQP 1.0')
  return json(existing(accepted(await sessionsOf(call, parsed.id)) ?? undefined))
}

async function userConnections(call: Call): Promise<Items> {
  const rows = (await rowsOf(call, 'connections')).filter((row) => row['user'] === parameter(call, 'user'))
  return rows.map((row) => connectionJson(row, call))
}

/** Closes the connection that the path names, or those of its user that the same GET lists. */
export async function closeAtPath(call: Call): Promise<Reply> {
  // Node.js reads a header as Latin-1, but the reason is UTF-8, as in RabbitMQ.
  const reason = Buffer.from(
    String(call.request.headers['x-reason'] ?? 'Closed via management plugin'),
    'latin1',
  ).toString()
  const application = 'user' in call.parameters ? (call.query.get('application') ?? undefined) : undefined
  await performAtPath(call, closeConnections, { reason, application })
  return NO_CONTENT
}

async function applications(call: Call): Promise<Reply> {
  const all = (await perform(call, listApplications, { vhost: call.vhost || undefined })).applications
  const isMeant = applicationFilter(call.query)
  const shown: JsonObject[] = []
  const slices = inSlices()
  for (const application of all.filter(({ connections: [first = {}] }) => isMeant(first))) {
    slices.charge(application.connections.length * ITEM_US.clientRow)
    if (slices.isUsedUp) await slices.next()
    shown.push({ ...applicationFacts(application), ...traffic(call, application) })
  }
  return selected(shown, call.query, true)
}

/** Sums the rates of the connections that have two samples. The rate is unknown if none has. */
function traffic({ growthOf, query }: Call, { connections }: Application): Traffic {
  const rates = connections.map((row) => {
    const bytes = { recv_oct: Number(row['recv_oct']), send_oct: Number(row['send_oct']) }
    return growthOf(`connection ${String(row['pid'])}`, bytes).rates
  })
  const sum = (counter: string): Rate => {
    const known = rates.flatMap((one) => one[counter] ?? [])
    return { rate: known.length === 0 ? unknownRate(query) : known.reduce((total, rate) => total + rate) }
  }
  return { recv_oct_details: sum('recv_oct'), send_oct_details: sum('send_oct') }
}

/** Adds the rate of each publisher, which only the HTTP API samples. */
async function publishers(call: Call): Promise<Reply> {
  const { growthOf } = call
  const rows = await perform(call, listPublishers, {})
  const shown = rows.map((row) => {
    const publish = Number(row['published'])
    const growth = growthOf(`publisher ${String(row['pid'])}`, { publish })
    return {
      channel: row['name'] ?? '',
      connection: channelEnds(String(row['name'])).connection_name,
      node: nodeFieldsOf(call, row['pid']).node,
      user: row['user'] ?? '',
      exchange: row['last_exchange'] ?? '',
      routing_key: row['last_routing_key'] ?? '',
      ...growth.details({ publish }, 'msg_rates'),
    }
  })
  return selected(shown, call.query)
}
