/** MQTT sessions and retained messages. */
import { listMqttSessions, showMqttRetained } from '@warren/operations'
import { perform, strictAdapterEndpoint, withWarnings } from '../../endpoint/action-endpoint.ts'
import { type Call, parameter } from '../../endpoint/call.ts'
import { PAGE_QUERY, QUERY_FLAG, type Resources } from '../../endpoint/endpoint.ts'
import { vhostsOf } from '../../endpoint/lookups.ts'
import { json, type Reply } from '../../http/reply.ts'
import { pageOf, pageReply, selected, slicePage, sorted, sortPath, withColumns } from '../../views/selection.ts'
import { MESSAGE_QUERY, payloadForm, rawBody } from './browse-routes.ts'

const SESSIONS = {
  GET: strictAdapterEndpoint(listMqttSessions, sessions, {
    query: {
      ...PAGE_QUERY,
      ended: QUERY_FLAG.describe('Include sessions that have ended, while a node remembers their disconnect'),
    },
  }),
}
export const MQTT_ROUTES: Resources = {
  '/mqtt/sessions': SESSIONS,
  '/mqtt/sessions/:vhost': SESSIONS,
  '/mqtt/retained/:vhost/:name': {
    GET: strictAdapterEndpoint(showMqttRetained, retainedMessage, { query: MESSAGE_QUERY }),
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

async function retainedMessage(call: Call): Promise<Reply> {
  const input = { vhost: call.vhost, topic: parameter(call, 'name'), ...payloadForm(call.query) }
  const { message, queue, index } = await perform(call, showMqttRetained, input)
  return call.query.has('raw') ? rawBody(call, queue, index) : json(message)
}
