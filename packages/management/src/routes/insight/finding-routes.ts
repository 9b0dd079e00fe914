/** What needs somebody's attention, and why a queue grows. */

import { attention, clusterAlarms, diagnosis } from '@warren/operations'
import { type Answer, json, list } from '../../http/answer.ts'
import type { Call } from '../../http/call.ts'
import { type Resources, strictEndpoint } from '../../http/endpoint.ts'
import { perform, strictActionEndpoint } from '../action-endpoint.ts'

export const FINDING_ROUTES: Resources = {
  '/alarms': { GET: strictEndpoint('management', 'List resource alarms', alarms) },
  '/attention': { GET: strictEndpoint('management', 'List the problems that need attention', listFindings) },
  '/attention/:vhost': {
    GET: strictEndpoint('management', 'List the problems of a virtual host that need attention', listFindings),
  },
  '/queues/:vhost/:name/diagnosis': { GET: strictActionEndpoint(diagnosis, { answer: json }) },
}

/** An alarm blocks the publishers of every user, so that each may know of it; the figures behind it are for those who monitor. */
async function alarms(call: Call): Promise<Answer> {
  const found = await clusterAlarms(call)
  return list(found.alarms.map(({ node, resource, sinceMs = null }) => ({ node, resource, since: sinceMs })))
}

async function listFindings(call: Call): Promise<Answer> {
  return list(await perform(call, attention, { vhost: call.vhost || undefined }))
}
