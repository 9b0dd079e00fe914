/** Routes for alarms, findings and queue diagnosis. */

import { attention, clusterAlarms, diagnosis, muteFinding } from '@warren/operations'
import { perform, strictActionEndpoint } from '../../endpoint/action-endpoint.ts'
import type { Call } from '../../endpoint/call.ts'
import { QUERY_FLAG, type Resources, strictEndpoint } from '../../endpoint/endpoint.ts'
import { json, list, type Reply } from '../../http/reply.ts'

const LIST_SPEC = { query: { include_muted: QUERY_FLAG.describe('Also list muted findings') } }

export const FINDING_ROUTES: Resources = {
  '/alarms': { GET: strictEndpoint('management', 'List resource alarms', alarms) },
  '/attention': { GET: strictEndpoint('management', 'List the problems that need attention', listFindings, LIST_SPEC) },
  '/attention/:vhost': {
    GET: strictEndpoint(
      'management',
      'List the problems of a virtual host that need attention',
      listFindings,
      LIST_SPEC,
    ),
  },
  '/findings/mute': { PUT: strictActionEndpoint(muteFinding, { status: [204] }) },
  '/queues/:vhost/:name/diagnosis': { GET: strictActionEndpoint(diagnosis, { reply: json }) },
}

/** An alarm blocks the publishers of every user, so that each may know of it; the figures behind it are for those who monitor. */
async function alarms(call: Call): Promise<Reply> {
  const found = await clusterAlarms(call)
  return list(found.alarms.map(({ node, resource, sinceMs = null }) => ({ node, resource, since: sinceMs })))
}

async function listFindings(call: Call): Promise<Reply> {
  const includesMuted = call.query.get('include_muted') === 'true'
  return list(await perform(call, attention, { vhost: call.vhost || undefined, includesMuted }))
}
