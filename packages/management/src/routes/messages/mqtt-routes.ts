/** MQTT sessions and retained messages. */
import { deleteMqttRetained, deleteMqttSession, listMqttRetained, listMqttSessions } from '@warren/operations'
import { z } from 'zod'
import { perform, withWarnings } from '../../endpoint/action-endpoint.ts'
import { type Call, parameter } from '../../endpoint/call.ts'
import { PAGE_QUERY, type Resources, strictEndpoint } from '../../endpoint/endpoint.ts'
import { vhostsOf } from '../../endpoint/lookups.ts'
import { json, NO_CONTENT, type Reply } from '../../http/reply.ts'
import { selected } from '../../views/selection.ts'

const SESSIONS = { GET: strictEndpoint('management', listMqttSessions.summary, sessions, { query: PAGE_QUERY }) }
const RETAINED = {
  GET: strictEndpoint('administrator', listMqttRetained.summary, retained, {
    query: { ...PAGE_QUERY, filter: z.string().optional().describe('An MQTT topic filter') },
  }),
}

export const MQTT_ROUTES: Resources = {
  '/mqtt/sessions': SESSIONS,
  '/mqtt/sessions/:vhost': SESSIONS,
  '/mqtt/sessions/:vhost/:name': { DELETE: strictEndpoint('administrator', deleteMqttSession.summary, deleteSession) },
  '/mqtt/retained': RETAINED,
  '/mqtt/retained/:vhost': RETAINED,
  '/mqtt/retained/:vhost/:name': {
    DELETE: strictEndpoint('administrator', deleteMqttRetained.summary, deleteRetained, { status: [200] }),
  },
}

async function sessions(call: Call): Promise<Reply> {
  const { rows, warnings } = await perform(call, listMqttSessions, { vhosts: vhostsOf(call) })
  return withWarnings(call, selected(rows, call.query, true), warnings)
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

async function deleteRetained(call: Call): Promise<Reply> {
  return json({
    messages: await perform(call, deleteMqttRetained, { vhost: call.vhost, filter: parameter(call, 'name') }),
  })
}
