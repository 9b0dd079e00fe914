/** Moves messages of a queue elsewhere, as a job. */
import type { ExchangeName } from '@warren/kernel'
import {
  isInvalidMove,
  type JobFacts,
  listJobs,
  type MoveDestination,
  type MoveRefusal,
  moveMessages,
  moveRefusalText,
  stopJob,
} from '@warren/operations'
import { demandAccess, has } from '../../access/visitor.ts'
import { selected } from '../../answers/selection.ts'
import { type Answer, DONE, json } from '../../http/answer.ts'
import { type Call, parameter, type Resources } from '../../http/call.ts'
import { badRequest, type HttpRefusal, missing, notAuthorised, notFound, unavailable } from '../../http/refusal.ts'
import { PAGE_QUERY, strictEndpoint } from '../../http/strict-endpoint.ts'
import { readableQueue } from './look-routes.ts'
import { destinationOf, jobOptions, MOVE_BODY, type MoveBody } from './move-input.ts'

export const MOVE_ROUTES: Resources = {
  '/queues/:vhost/:name/messages/move': { POST: strictEndpoint('management', { body: MOVE_BODY }, move) },
  '/jobs': {
    GET: strictEndpoint('management', { query: PAGE_QUERY }, async (call) =>
      selected([...(await visibleJobs(call))], call.query),
    ),
  },
  '/jobs/:id': {
    GET: strictEndpoint('management', {}, async (call) => json(await jobOf(call))),
    DELETE: strictEndpoint('management', {}, stop),
  },
}

async function move(call: Call, body: MoveBody): Promise<Answer> {
  const record = await readableQueue(call)
  const to = destinationOf(body.to)
  await demandTarget(call, to)
  const { name: user, rights } = call.visitor.user
  const order = { ...jobOptions(body), to, user, isLimited: rights === undefined, isCopy: body.copy === true }
  const outcome = await moveMessages(call, record, order)
  if (!outcome.ok) throw moveRefused(outcome.error)
  return json(outcome.value)
}

async function demandTarget({ app, visitor, vhost }: Call, to: MoveDestination): Promise<void> {
  if (to.kind === 'nowhere') return
  if (to.kind !== 'origin') await demandAccess(app, visitor, { vhost, kind: to.kind, name: to.name }, 'write')
  const exchange = to.kind === 'exchange' ? app.metadata.exchange(vhost, to.name as ExchangeName) : undefined // Looked up only.
  if (visitor.user.rights === undefined || (to.kind !== 'origin' && exchange?.type !== 'topic')) return
  throw badRequest('of a user of another backend it is not known beforehand where each message may go: name a queue')
}

export function moveRefused(refusal: MoveRefusal): HttpRefusal {
  const text = moveRefusalText(refusal)
  if (refusal.kind === 'noTarget') return missing(text)
  return isInvalidMove(refusal) ? badRequest(text) : unavailable(text)
}

async function visibleJobs(call: Call): Promise<readonly JobFacts[]> {
  const { user } = call.visitor
  return (await listJobs(call)).filter((job) => has(call.visitor, 'monitoring') || job.user === user.name)
}

async function jobOf(call: Call): Promise<JobFacts> {
  const job = (await visibleJobs(call)).find(({ id }) => id === parameter(call, 'id'))
  if (job === undefined) throw notFound()
  return job
}

async function stop(call: Call): Promise<Answer> {
  const { id, user } = await jobOf(call)
  if (user !== call.visitor.user.name && !has(call.visitor, 'administrator'))
    throw notAuthorised('User not authorised to access object')
  const stopped = await stopJob(call, id)
  if (!stopped.ok) throw unavailable(stopped.error.text)
  return DONE
}
