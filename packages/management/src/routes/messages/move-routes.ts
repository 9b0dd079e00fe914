/** Jobs that move, copy or delete the messages of a queue. */
import type { ExchangeName, VhostName } from '@warren/kernel'
import { type JobFacts, listJobs, type MoveDestination, moveMessages, runOnQueue, stopJob } from '@warren/operations'
import { hasTag, maySee } from '../../access/caller.ts'
import { accepted, contextOf, permittedQueue } from '../../endpoint/action-endpoint.ts'
import { type Call, parameter } from '../../endpoint/call.ts'
import { PAGE_QUERY, type Resources, strictEndpoint } from '../../endpoint/endpoint.ts'
import { requireAccess, requirePublish, seesUser } from '../../endpoint/permissions.ts'
import { badRequest, existing, notAuthorised } from '../../http/http-error.ts'
import { json, NO_CONTENT, type Reply } from '../../http/reply.ts'
import { selected } from '../../views/selection.ts'
import { destinationOf, jobOptions, MOVE_BODY, type MoveBody } from './move-input.ts'

export const MOVE_ROUTES: Resources = {
  '/queues/:vhost/:name/messages/move': {
    POST: strictEndpoint('management', 'Start a job that moves, copies or deletes messages', move, {
      body: MOVE_BODY,
      permissions: 'read the queue and publish to the destination',
    }),
  },
  '/jobs': {
    GET: strictEndpoint('management', 'List jobs', async (call) => selected(await visibleJobs(call), call.query), {
      query: PAGE_QUERY,
    }),
  },
  '/jobs/:id': {
    GET: strictEndpoint('management', 'Get a job', async (call) => json(await jobOf(call))),
    DELETE: strictEndpoint('management', 'Stop a job', stop),
  },
}

async function move(call: Call, body: MoveBody): Promise<Reply> {
  const record = await permittedQueue(call, 'read')
  const to = destinationOf(body.to)
  await requireTarget(call, to)
  const input = { ...jobOptions(body), to, isCopy: body.copy === true }
  return json(accepted(await runOnQueue(contextOf(call), moveMessages, record, input)))
}

/** A move publishes: to the exchange, or through the default exchange to a queue. The job checks each message again. */
export async function requireTarget(call: Call, to: MoveDestination): Promise<void> {
  if (to.kind === 'nowhere') return
  const { app, caller, vhost } = call
  const exchange = (to.kind === 'exchange' ? to.name : '') as ExchangeName // Looked up only.
  await requirePublish(call, exchange, to.kind === 'exchange' && to.routingKey !== undefined ? [to.routingKey] : [])
  if (to.kind === 'queue') await requireAccess(call, 'write', 'queue', to.name)
  const dependsOnMessage = to.kind === 'origin' || app.metadata.exchange(vhost, exchange)?.type === 'topic'
  // The job runs on the queue's leader, which cannot ask an authentication backend about this user.
  if (dependsOnMessage && caller.user.rights !== undefined)
    throw badRequest('a user of an authentication backend cannot move to the origin or a topic exchange: name a queue')
}

async function visibleJobs(call: Call): Promise<readonly JobFacts[]> {
  const isVisible = seesUser(call)
  return (await listJobs(call)).filter(
    (job) => isVisible(job.user) && maySee(call.app, call.caller, job.vhost as VhostName),
  )
}

async function jobOf(call: Call): Promise<JobFacts> {
  return existing((await visibleJobs(call)).find(({ id }) => id === parameter(call, 'id')))
}

async function stop(call: Call): Promise<Reply> {
  const { id, user } = await jobOf(call)
  if (user !== call.caller.user.name && !hasTag(call.caller, 'administrator'))
    throw notAuthorised('User not authorised to access object')
  accepted(await stopJob(call, id))
  return NO_CONTENT
}
