/** Search by name, and a queue's publishers, dead-letter sources and holders of unacknowledged messages. */
import { deadLetterSources, findObjects, holdersOf, publishersOf } from '@warren/operations'
import { hasTag, maySee } from '../../access/caller.ts'
import type { Call } from '../../endpoint/call.ts'
import { QUERY_TEXT, RATES_QUERY, type Resources, SORT_QUERY, strictEndpoint } from '../../endpoint/endpoint.ts'
import { queueOf } from '../../endpoint/lookups.ts'
import { seesUser } from '../../endpoint/permissions.ts'
import { badRequest } from '../../http/http-error.ts'
import { list, type Reply } from '../../http/reply.ts'
import { channelEnds, nodeOf } from '../../views/live-json.ts'
import { selected } from '../../views/selection.ts'

export const SEARCH_ROUTES: Resources = {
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
