/** Connections, channels, consumers and applications, gathered from all nodes. */
import { setImmediate as nextTurn } from 'node:timers/promises'
import type { QueueName, VhostName } from '@warren/kernel'
import type { Json } from '@warren/model'
import {
  type Application,
  applicationFacts,
  applicationOf,
  CHANNEL_COLUMNS,
  CONNECTION_COLUMNS,
  CONSUMER_COLUMNS,
  closeClientConnection,
  gatherRows,
  type ListQuery,
  listApplications,
  listPublishers,
  parseProcessId,
  type Row,
  sessionsOf,
} from '@warren/operations'
import type { Rate, Traffic } from '@warren/operations/types'
import { hasTag } from '../access/caller.ts'
import { accepted, perform, strictAdapterEndpoint } from '../endpoint/action-endpoint.ts'
import { type Call, parameter } from '../endpoint/call.ts'
import {
  endpoint,
  type Items,
  listEndpoint,
  PAGED_RATES_QUERY,
  QUERY_TEXT,
  RATES_QUERY,
  type Resources,
  SORT_QUERY,
} from '../endpoint/endpoint.ts'
import { consumerTimeouts, vhostsOf } from '../endpoint/lookups.ts'
import { userFilter } from '../endpoint/permissions.ts'
import { badRequest, existing, notAuthorised, notFound } from '../http/http-error.ts'
import { json, NO_CONTENT, type Reply } from '../http/reply.ts'
import type { JsonObject } from '../http/request-body.ts'
import { channelEnds, channelJson, connectionJson, consumerJson, nodeOf } from '../views/live-json.ts'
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
  GET: endpoint('management', 'List connections', (call) => listClients(call, 'connections'), {
    query: CONNECTIONS_QUERY,
  }),
}
const LIST_CHANNELS = {
  GET: endpoint('management', 'List channels', (call) => listClients(call, 'channels'), { query: PAGED_RATES_QUERY }),
}
const LIST_CONSUMERS = { GET: listEndpoint('management', 'List consumers', listConsumers, CONSUMERS_QUERY) }
const APPLICATIONS = {
  GET: strictAdapterEndpoint(listApplications, applications, { query: CONNECTIONS_QUERY }),
}

export const CLIENT_ROUTES: Resources = {
  '/connections': LIST_CONNECTIONS,
  '/vhosts/:vhost/connections': LIST_CONNECTIONS,
  '/connections/:name': {
    GET: endpoint('management', 'Get a connection', showConnection, { query: RATES_QUERY }),
    DELETE: endpoint('management', 'Close a connection; the X-Reason header gives the reason', closeNamedConnection),
  },
  '/connections/:name/channels': {
    GET: listEndpoint('management', 'List the channels of a connection', connectionChannels, RATES_QUERY),
  },
  '/connections/:name/sessions': {
    GET: endpoint('management', 'List the sessions of an AMQP 1.0 connection', connectionSessions),
  },
  '/connections/username/:user': {
    GET: listEndpoint('management', 'List the connections of a user', userConnections, RATES_QUERY),
    DELETE: endpoint('management', 'Close all connections of a user', closeOfUser),
  },
  '/channels': LIST_CHANNELS,
  '/vhosts/:vhost/channels': LIST_CHANNELS,
  '/channels/:name': { GET: endpoint('management', 'Get a channel', showChannel, { query: RATES_QUERY }) },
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

async function listClients(call: Call, what: What): Promise<Reply> {
  const { query, growthOf } = call
  const show = what === 'connections' ? connectionJson : channelJson
  const page = pageOf(query)
  const [key, ...inner] = sortPath(query)
  if (page === undefined || inner.length > 0 || (key !== undefined && !PLAIN_KEYS[what].has(key))) {
    return selected(await mapInBatches(await rowsOf(call, what), (row) => show(row, growthOf)), query, true)
  }
  const isByOwnName = what === 'connections' && ['name', 'application'].some((name) => query.has(name))
  const columns = ['pid', 'name', 'user', 'vhost', ...(isByOwnName ? ['user_provided_name'] : [])]
  if (key !== undefined) columns.push(key)
  if (what === 'connections' && query.has('name')) columns.push('details')
  const all = await rowsOf(call, what, { columns })
  const matches = nameFilter(query)
  const wanted = all.filter((row) => isNamed(row, matches))
  const pids = slicePage(page, sorted(wanted, query)).map(({ pid }) => String(pid))
  const rows = new Map((await rowsOf(call, what, { columns: COLUMNS[what], pids })).map((row) => [row['pid'], row]))
  const items = pids.flatMap((pid) => {
    const row = rows.get(pid) // It may have closed in the meantime.
    return row === undefined ? [] : [withColumns(query)(show(row, growthOf))]
  })
  return pageReply(page, items, { filtered: wanted.length, total: all.length })
}

/** Returns the caller's own rows, or all rows with the monitoring tag. */
async function rowsOf(
  call: Call,
  what: What,
  asked: Pick<ListQuery, 'columns' | 'pids'> = { columns: COLUMNS[what] },
): Promise<readonly Row[]> {
  const { rows } = await gatherRows(call, { what, ...asked })
  const isVisible = userFilter(call)
  const isMeant = what === 'connections' ? applicationFilter(call.query) : () => true
  return rows.filter(
    (row) => isVisible(row['user']) && (call.vhost === '' || row['vhost'] === call.vhost) && isMeant(row),
  )
}

/** Filters by the query parameters `application` and `user`. */
function applicationFilter(query: URLSearchParams): (row: Row) => boolean {
  const [application, user] = [query.get('application'), query.get('user')]
  return (row) =>
    (user === null || row['user'] === user) &&
    (application === null || applicationOf(String(row['user_provided_name'])) === application)
}

async function listConsumers(call: Call): Promise<Items> {
  const consumers = await gatherRows(call, { what: 'consumers', columns: COLUMNS.consumers })
  await nextTurn()
  const channels = await gatherRows(call, { what: 'channels', columns: ['name', 'user'] })
  const users = new Map<string, Json>(channels.rows.map((row) => [String(row['name']), row['user'] ?? '']))
  const vhosts = new Set<unknown>(vhostsOf(call))
  const isVisible = userFilter(call)
  const isShown = (row: Row): boolean => isVisible(users.get(String(row['channel_name']))) && vhosts.has(row['vhost'])
  const queue = call.query.get('queue')
  const rows = consumers.rows.filter((row) => (queue === null || row['queue_name'] === queue) && isShown(row))
  return mapInBatches(rows, consumerFormatter(call, users))
}

function consumerFormatter(call: Call, users: ReadonlyMap<string, Json>): (row: Row) => JsonObject {
  const timeoutOf = consumerTimeouts(call)
  return (row) => {
    const queue = call.app.metadata.queue(row['vhost'] as VhostName, row['queue_name'] as QueueName) // Looked up only.
    return { ...consumerJson(row, users, call.growthOf), consumer_timeout: timeoutOf(queue) }
  }
}

/** Finds the connection or channel in the path. Access to another user's needs the tag `seeing`. */
async function named(call: Call, what: What, seeing: 'monitoring' | 'administrator'): Promise<Row> {
  const { rows } = await gatherRows(call, { what, columns: COLUMNS[what] })
  const row = existing(rows.find((one) => one['name'] === parameter(call, 'name')))
  if (row['user'] === call.caller.user.name || hasTag(call.caller, seeing)) return row
  throw notAuthorised('User not authorised to access object')
}

async function showConnection(call: Call): Promise<Reply> {
  return json(connectionJson(await named(call, 'connections', 'monitoring'), call.growthOf))
}

async function showChannel(call: Call): Promise<Reply> {
  const row = await named(call, 'channels', 'monitoring')
  const { rows } = await gatherRows(call, { what: 'consumers', columns: COLUMNS.consumers })
  const users = new Map([[String(row['name']), row['user'] ?? '']])
  const own = rows.filter((one) => one['channel_name'] === row['name']).map(consumerFormatter(call, users))
  const details = { consumer_details: own, deliveries: [], publishes: [] }
  return json({ ...channelJson(row, call.growthOf), ...details })
}

async function connectionChannels(call: Call): Promise<Items> {
  const connection = await named(call, 'connections', 'monitoring')
  const rows = (await rowsOf(call, 'channels')).filter((row) => row['connection'] === connection['pid'])
  return rows.map((row) => channelJson(row, call.growthOf))
}

/** Only AMQP 1.0 has sessions. */
async function connectionSessions(call: Call): Promise<Reply> {
  const connection = await named(call, 'connections', 'monitoring')
  const parsed = connection['protocol_label'] === 'amqp10' ? parseProcessId(String(connection['pid'])) : undefined
  if (parsed?.kind !== 'connection') throw badRequest('connection does not use AMQP 1.0')
  return json(existing(accepted(await sessionsOf(call, parsed.id)) ?? undefined))
}

async function userConnections(call: Call): Promise<Items> {
  const rows = (await rowsOf(call, 'connections')).filter((row) => row['user'] === parameter(call, 'user'))
  return rows.map((row) => connectionJson(row, call.growthOf))
}

export async function closeNamedConnection(call: Call): Promise<Reply> {
  await close(call, await named(call, 'connections', 'administrator'))
  return NO_CONTENT
}

async function closeOfUser(call: Call): Promise<Reply> {
  const user = parameter(call, 'user')
  if (user !== call.caller.user.name && !hasTag(call.caller, 'administrator'))
    throw notAuthorised('User not authorised to access object')
  const rows = (await rowsOf(call, 'connections')).filter((row) => row['user'] === user)
  for (const row of rows) await close(call, row)
  return NO_CONTENT
}

async function close(call: Call, row: Row): Promise<void> {
  const parsed = parseProcessId(String(row['pid']))
  if (parsed?.kind !== 'connection') throw notFound()
  const reason = call.request.headers['x-reason']
  accepted(await closeClientConnection(call, parsed.id, String(reason ?? 'Closed via management plugin')))
}

/** Processing this many connections takes a few milliseconds. */
const CONNECTIONS_PER_TURN = 500

async function applications(call: Call): Promise<Reply> {
  const all = (await perform(call, listApplications, { vhost: call.vhost || undefined })).applications
  const isMeant = applicationFilter(call.query)
  const shown: JsonObject[] = []
  let counted = 0
  for (const application of all.filter(({ connections: [first = {}] }) => isMeant(first))) {
    counted += application.connections.length
    if (counted > CONNECTIONS_PER_TURN) {
      counted = 0
      await nextTurn()
    }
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
      node: nodeOf(row['pid']),
      user: row['user'] ?? '',
      exchange: row['last_exchange'] ?? '',
      routing_key: row['last_routing_key'] ?? '',
      ...growth.details({ publish }, 'msg_rates'),
    }
  })
  return selected(shown, call.query)
}
