/** The connections, publishers and consumers of the stream protocol, as in RabbitMQ's stream management plugin. */
import { gatherStreamClients, type Row, type StreamClientKind } from '@warren/operations'
import { type Call, parameter } from '../../endpoint/call.ts'
import {
  endpoint,
  type Items,
  listEndpoint,
  PAGED_RATES_QUERY,
  RATES_QUERY,
  type Resources,
} from '../../endpoint/endpoint.ts'
import { vhostsOf } from '../../endpoint/lookups.ts'
import { userFilter } from '../../endpoint/permissions.ts'
import { existing } from '../../http/http-error.ts'
import { json, type Reply } from '../../http/reply.ts'
import type { JsonObject } from '../../http/request-body.ts'
import { channelEnds, connectionJson } from '../../views/live-json.ts'
import { mapInBatches, selected } from '../../views/selection.ts'
import { closeNamedConnection } from '../client-routes.ts'

const CONNECTIONS = {
  GET: endpoint('management', 'List stream connections', listConnections, { query: PAGED_RATES_QUERY }),
}
const PUBLISHERS = { GET: listEndpoint('management', 'List stream publishers', listPublishers, RATES_QUERY) }
const CONSUMERS = { GET: listEndpoint('management', 'List stream consumers', listConsumers, RATES_QUERY) }

export const STREAM_CLIENT_ROUTES: Resources = {
  '/stream/connections': CONNECTIONS,
  '/stream/connections/:vhost': CONNECTIONS,
  '/stream/connections/:vhost/:name': {
    GET: endpoint('management', 'Get a stream connection', showConnection, { query: RATES_QUERY }),
    DELETE: endpoint('management', 'Close a stream connection', async (call) => {
      await namedConnection(call)
      return closeNamedConnection(call)
    }),
  },
  '/stream/connections/:vhost/:name/publishers': PUBLISHERS,
  '/stream/connections/:vhost/:name/consumers': CONSUMERS,
  '/stream/publishers': PUBLISHERS,
  '/stream/publishers/:vhost': PUBLISHERS,
  '/stream/publishers/:vhost/:queue': PUBLISHERS,
  '/stream/consumers': CONSUMERS,
  '/stream/consumers/:vhost': CONSUMERS,
}

/** The caller's own rows, or all with the monitoring tag, for the vhost, connection and stream that the path names. */
async function rowsOf(call: Call, what: StreamClientKind): Promise<readonly Row[]> {
  const { name, queue } = call.parameters
  if (name !== undefined && what !== 'connections') await namedConnection(call)
  const { rows } = await gatherStreamClients(call, what)
  const vhosts = new Set<unknown>(vhostsOf(call))
  const isVisible = userFilter(call)
  return rows.filter(
    (row) =>
      isVisible(row['user']) &&
      vhosts.has(row['vhost']) &&
      (name === undefined || name === (row['connection_name'] ?? row['name'])) &&
      (queue === undefined || queue === row['stream']),
  )
}

async function namedConnection(call: Call): Promise<Row> {
  return existing((await rowsOf(call, 'connections')).find(({ name }) => name === parameter(call, 'name')))
}

async function listConnections(call: Call): Promise<Reply> {
  const rows = await rowsOf(call, 'connections')
  return selected(await mapInBatches(rows, (row) => connectionJson(row, call.growthOf)), call.query, true)
}

async function showConnection(call: Call): Promise<Reply> {
  return json(connectionJson(await namedConnection(call), call.growthOf))
}

async function listPublishers(call: Call): Promise<Items> {
  return mapInBatches(await rowsOf(call, 'publishers'), (row) => {
    const { publisher_id = 0, reference = '', messages_published, messages_confirmed, messages_errored } = row
    const counts = {
      published: Number(messages_published),
      confirmed: Number(messages_confirmed),
      errored: Number(messages_errored),
    }
    const growth = call.growthOf(`stream publisher ${row['connection_pid']} ${publisher_id}`, counts)
    return { publisher_id, reference, ...growth.details(counts, 'msg_rates'), ...ownerJson(row) }
  })
}

async function listConsumers(call: Call): Promise<Items> {
  return mapInBatches(await rowsOf(call, 'consumers'), (row) => {
    const fields = ['subscription_id', 'offset', 'offset_lag', 'credits', 'active', 'activity_status', 'properties']
    const counts = { consumed: Number(row['messages_consumed']) }
    const growth = call.growthOf(`stream consumer ${row['connection_pid']} ${row['subscription_id']}`, counts)
    const shown = Object.fromEntries(fields.map((field) => [field, row[field] ?? null]))
    return { ...shown, ...growth.details(counts, 'msg_rates'), ...ownerJson(row) }
  })
}

function ownerJson({ connection_name: name = '', node = '', user = '', stream = '', vhost = '' }: Row): JsonObject {
  const { peer_host, peer_port } = channelEnds(String(name))
  return { queue: { name: stream, vhost }, connection_details: { name, node, peer_host, peer_port, user } }
}
