/** MQTT sessions and retained messages. */
import {
  deleteMqttRetained,
  deleteMqttSession,
  listMqttRetained,
  listMqttSessions,
  showMqttRetained,
  showMqttSession,
} from '@warren/operations'
import { z } from 'zod'
import { perform, withWarnings } from '../../endpoint/action-endpoint.ts'
import { type Call, parameter } from '../../endpoint/call.ts'
import { PAGE_QUERY, QUERY_FLAG, type Resources, strictEndpoint } from '../../endpoint/endpoint.ts'
import { vhostsOf } from '../../endpoint/lookups.ts'
import { json, NO_CONTENT, type Reply } from '../../http/reply.ts'
import { pageOf, pageReply, selected, slicePage, sorted, sortPath, withColumns } from '../../views/selection.ts'
import { MESSAGE_QUERY, payloadForm, rawBody } from './browse-routes.ts'

const SESSIONS = {
  GET: strictEndpoint('management', listMqttSessions.summary, sessions, {
    query: {
      ...PAGE_QUERY,
      ended: QUERY_FLAG.describe('Include sessions that have ended, while a node remembers their disconnect'),
    },
  }),
}
const RETAINED = {
  GET: strictEndpoint('administrator', listMqttRetained.summary, retained, {
    query: { ...PAGE_QUERY, filter: z.string().optional().describe('An MQTT topic filter') },
  }),
}

export const MQTT_ROUTES: Resources = {
  '/mqtt/sessions': SESSIONS,
  '/mqtt/sessions/:vhost': SESSIONS,
  '/mqtt/sessions/:vhost/:name': {
    GET: strictEndpoint('management', showMqttSession.summary, session),
    DELETE: strictEndpoint('administrator', deleteMqttSession.summary, deleteSession),
  },
  '/mqtt/retained': RETAINED,
  '/mqtt/retained/:vhost': RETAINED,
  '/mqtt/retained/:vhost/:name': {
    GET: strictEndpoint('administrator', showMqttRetained.summary, retainedMessage, { query: MESSAGE_QUERY }),
    DELETE: strictEndpoint('administrator', deleteMqttRetained.summary, deleteRetained, { status: [200] }),
  },
}

/** For a page in the default order, the nodes search by name and return only the rows up to that page. */
async function sessions(call: Call): Promise<Reply> {
  const { query } = call
  const page = pageOf(query)
  const input = { vhosts: vhostsOf(call), includesEnded: query.get('ended') === 'true' }
  if (page === undefined || query.get('use_regex') === 'true') {
    const { rows, warnings } = await perform(call, listMqttSessions, input)
    return withWarnings(call, selected(rows, query, true), warnings)
  }
  const isInOrder = sortPath(query).length === 0 && query.get('sort_reverse') !== 'true'
  const search = { contains: query.get('name') ?? undefined, limit: isInOrder ? page.number * page.size : undefined }
  const { rows, total, matches, warnings } = await perform(call, listMqttSessions, { ...input, ...search })
  const items = slicePage(page, sorted([...rows], query)).map(withColumns(query))
  return withWarnings(call, pageReply(page, items, { filtered: matches, total }), warnings)
}

async function session(call: Call): Promise<Reply> {
  const input = { vhost: call.vhost, clientId: parameter(call, 'name') }
  const { details, warnings } = await perform(call, showMqttSession, input)
  return withWarnings(call, json(details), warnings)
}

async function deleteSession(call: Call): Promise<Reply> {
  await perform(call, deleteMqttSession, { vhost: call.vhost, clientId: parameter(call, 'name') })
  return NO_CONTENT
}

async function retained(call: Call): Promise<Reply> {
  const filter = call.query.get('filter') ?? undefined
  const { rows, warnings } = await perform(call, listMqttRetained, { vhosts: vhostsOf(call), filter })
  return withWarnings(call, selected(rows, call.query, true), warnings)
}

async function retainedMessage(call: Call): Promise<Reply> {
  const input = { vhost: call.vhost, topic: parameter(call, 'name'), ...payloadForm(call.query) }
  const { message, queue, index } = await perform(call, showMqttRetained, input)
  return call.query.has('raw') ? rawBody(call, queue, index) : json(message)
}

async function deleteRetained(call: Call): Promise<Reply> {
  return json({
    messages: await perform(call, deleteMqttRetained, { vhost: call.vhost, filter: parameter(call, 'name') }),
  })
}
