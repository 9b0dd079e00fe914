/** What needs somebody's attention, and why a queue grows. */

import { clusterAlarms, clusterAttention, diagnoseQueue } from '@warren/operations'
import { has, maySee } from '../../access/visitor.ts'
import { type Answer, json, list } from '../../http/answer.ts'
import type { Call } from '../../http/call.ts'
import { type Resources, strictEndpoint } from '../../http/endpoint.ts'
import { seesUser } from '../../http/permissions.ts'
import { unavailable } from '../../http/refusal.ts'
import { queueOf } from '../queue-lookup.ts'

export const FINDING_ROUTES: Resources = {
  '/alarms': { GET: strictEndpoint('management', 'List resource alarms', alarms) },
  '/attention': { GET: strictEndpoint('management', 'List the problems that need attention', attention) },
  '/attention/:vhost': {
    GET: strictEndpoint('management', 'List the problems of a virtual host that need attention', attention),
  },
  '/queues/:vhost/:name/diagnosis': { GET: strictEndpoint('management', 'Explain why a queue is growing', diagnosis) },
}

/** An alarm blocks the publishers of every user, so that each may know of it; the figures behind it are for those who monitor. */
async function alarms(call: Call): Promise<Answer> {
  const found = await clusterAlarms(call)
  return list(found.alarms.map(({ node, resource, sinceMs = null }) => ({ node, resource, since: sinceMs })))
}

async function attention(call: Call): Promise<Answer> {
  const { app, visitor } = call
  const seesAll = has(visitor, 'monitoring')
  const sees = (vhost: Parameters<typeof maySee>[2]): boolean =>
    call.vhost === '' ? maySee(app, visitor, vhost) : vhost === call.vhost
  return list(await clusterAttention(call, { sees, isWhole: seesAll, seesUser: seesUser(call) }))
}

async function diagnosis(call: Call): Promise<Answer> {
  const findings = await diagnoseQueue(call, queueOf(call), seesUser(call))
  if (!findings.ok) throw unavailable(findings.error.text)
  return json(findings.value)
}
