/** Troubleshooting: alarms, findings, search by name, and the clients and sources of a queue. */
import {
  attention,
  clusterAlarms,
  deadLetterSources,
  diagnosis,
  findObjects,
  holdersOf,
  muteFinding,
  publishersOf,
} from '@warren/operations'
import type { Alarm } from '@warren/operations/types'
import { hasTag, maySee } from '../../access/caller.ts'
import { perform, strictActionEndpoint } from '../../endpoint/action-endpoint.ts'
import type { Call } from '../../endpoint/call.ts'
import {
  QUERY_FLAG,
  QUERY_TEXT,
  RATES_QUERY,
  type Resources,
  SORT_QUERY,
  strictEndpoint,
} from '../../endpoint/endpoint.ts'
import { queueOf } from '../../endpoint/lookups.ts'
import { seesUser } from '../../endpoint/permissions.ts'
import { badRequest } from '../../http/http-error.ts'
import { json, list, type Reply } from '../../http/reply.ts'
import { channelEnds, nodeOf } from '../../views/live-json.ts'
import { selected } from '../../views/selection.ts'

const LIST_SPEC = { query: { include_muted: QUERY_FLAG.describe('Also list muted findings') } }
const FINDINGS = { GET: strictEndpoint('management', 'List the problems that need attention', listFindings, LIST_SPEC) }

export const FINDING_ROUTES: Resources = {
  '/alarms': { GET: strictEndpoint('management', 'List resource alarms', alarms) },
  '/attention': FINDINGS,
  '/attention/:vhost': FINDINGS,
  '/findings/mute': { PUT: strictActionEndpoint(muteFinding, { status: [204] }) },
  '/queues/:vhost/:name/diagnosis': { GET: strictActionEndpoint(diagnosis, { reply: json }) },
  '/search': {
    GET: strictEndpoint('management', 'Search for objects by name', search, {
      query: { q: QUERY_TEXT.describe('A part of a name') },
    }),
  },
  '/queues/:vhost/:name/publishers': {
    GET: strictEndpoint('management', 'List the channels that publish to a queue', listPublishers, {
      query: { ...SORT_QUERY, ...RATES_QUERY },
    }),
  },
  '/queues/:vhost/:name/dead-letter-sources': {
    GET: strictEndpoint('management', 'List the queues that dead-letter to a queue', (call) =>
      list(deadLetterSources(call.app.metadata, queueOf(call))),
    ),
  },
  '/queues/:vhost/:name/holders': {
    GET: strictEndpoint('management', "List the channels that hold a queue's unacknowledged messages", listHolders, {
      query: SORT_QUERY,
    }),
  },
}

/** Every user may list alarms, because they block all publishers. The figures behind them need the monitoring tag. */
async function alarms(call: Call): Promise<Reply> {
  const found = await clusterAlarms(call)
  return list(found.alarms.map(({ node, resource, sinceMs = null }): Alarm => ({ node, resource, since: sinceMs })))
}

async function listFindings(call: Call): Promise<Reply> {
  const includesMuted = call.query.get('include_muted') === 'true'
  return list(await perform(call, attention, { vhost: call.vhost || undefined, includesMuted }))
}

const SEARCH_LENGTH_MAX = 255

async function search(call: Call): Promise<Reply> {
  const { app, query, caller } = call
  const text = query.get('q') ?? ''
  if (text.length > SEARCH_LENGTH_MAX)
    throw badRequest(`the search text exceeds the limit of ${SEARCH_LENGTH_MAX} characters`)
  const seesNodes = hasTag(caller, 'monitoring')
  const found = await findObjects(call, text, {
    sees: (vhost) => maySee(app, caller, vhost),
    seesNodes,
    seesUsers: hasTag(caller, 'administrator'),
    seesConnection: seesUser(call),
  })
  return list(found)
}

async function listHolders(call: Call): Promise<Reply> {
  const isVisible = seesUser(call)
  const holders = await holdersOf(call, queueOf(call).uid)
  return selected(
    holders.filter(({ user }) => isVisible(user)).map((one) => ({ ...one })),
    call.query,
  )
}

/** Other users' channels are shown only with the monitoring tag. */
async function listPublishers(call: Call): Promise<Reply> {
  const { growthOf } = call
  const isVisible = seesUser(call)
  const rows = (await publishersOf(call, queueOf(call))).filter(({ user }) => isVisible(user))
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
