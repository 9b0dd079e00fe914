/** The connections, publishers and consumers of the stream protocol, as in RabbitMQ's stream management plugin. */

import type { QueueName } from '@warren/kernel'
import { closeConnections, listStreamClients, type Row, type StreamClientKind } from '@warren/operations'
import { adapterEndpoint, listEndpoint, performAtPath } from '../../endpoint/action-endpoint.ts'
import { type Call, parameter } from '../../endpoint/call.ts'
import { type Items, PAGED_RATES_QUERY, RATES_QUERY, type Resources } from '../../endpoint/endpoint.ts'
import { existing } from '../../http/http-error.ts'
import { json, type Reply } from '../../http/reply.ts'
import type { JsonObject } from '../../http/request-body.ts'
import { channelEnds, connectionJson } from '../../views/live-json.ts'
import { mapInBatches, selected } from '../../views/selection.ts'
import { closeAtPath } from '../client-routes.ts'

const CONNECTIONS = {
  GET: adapterEndpoint(listStreamClients, listConnections, {
    summary: 'List stream connections',
    query: PAGED_RATES_QUERY,
  }),
}
const PUBLISHERS = {
  GET: listEndpoint(listStreamClients, listPublishers, { summary: 'List stream publishers', query: RATES_QUERY }),
}
const CONSUMERS = {
  GET: listEndpoint(listStreamClients, listConsumers, { summary: 'List stream consumers', query: RATES_QUERY }),
}

export const STREAM_CLIENT_ROUTES: Resources = {
  '/stream/connections': CONNECTIONS,
  '/stream/connections/:vhost': CONNECTIONS,
  '/stream/connections/:vhost/:name': {
    GET: adapterEndpoint(listStreamClients, showConnection, { summary: 'Get a stream connection', query: RATES_QUERY }),
    DELETE: adapterEndpoint(
      closeConnections,
      async (call) => {
        await namedConnection(call)
        return closeAtPath(call)
      },
      { summary: 'Close a stream connection', hasDryRun: true },
    ),
  },
  '/stream/connections/:vhost/:name/publishers': PUBLISHERS,
  '/stream/connections/:vhost/:name/consumers': CONSUMERS,
  '/stream/publishers': PUBLISHERS,
  '/stream/publishers/:vhost': PUBLISHERS,
  '/stream/publishers/:vhost/:queue': PUBLISHERS,
  '/stream/consumers': CONSUMERS,
  '/stream/consumers/:vhost': CONSUMERS,
}

/** The rows of the vhost, connection and stream that the path names. */
async function rowsOf(call: Call, what: StreamClientKind): Promise<readonly Row[]> {
  const { name, queue } = call.parameters
  if (name !== undefined && what !== 'connections') await namedConnection(call)
  if (queue !== undefined) existing(call.app.metadata.queue(call.vhost, queue as QueueName)) // Only looked up.
  const { rows } = await performAtPath(call, listStreamClients, { what })
  return rows.filter(
    (row) =>
      (name === undefined || name === (row['connection_name'] ?? row['name'])) &&
      (queue === undefined || queue === row['stream']),
  )
}

async function namedConnection(call: Call): Promise<Row> {
  return existing((await rowsOf(call, 'connections')).find(({ name }) => name === parameter(call, 'name')))
}

async function listConnections(call: Call): Promise<Reply> {
  const rows = await rowsOf(call, 'connections')
  return selected(await mapInBatches(rows, (row) => connectionJson(row, call)), call.query, true)
}

async function showConnection(call: Call): Promise<Reply> {
  return json(connectionJson(await namedConnection(call), call))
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
