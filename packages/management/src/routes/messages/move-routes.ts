/** Moves messages of a queue elsewhere, as a job. */
import type { ExchangeName } from '@warren/kernel'
import {
  isInvalidMove,
  type JobFacts,
  listJobs,
  type MessageFilter,
  type MoveDestination,
  type MoveRefusal,
  type MoveSelection,
  moveMessages,
  moveRefusalText,
  stopJob,
} from '@warren/operations'
import { demandAccess, has } from '../../access/visitor.ts'
import { selected } from '../../answers/selection.ts'
import { type Answer, DONE, json } from '../../http/answer.ts'
import { type Call, endpoint, parameter, type Resources } from '../../http/call.ts'
import { badRequest, type HttpRefusal, missing, notAuthorised, notFound, unavailable } from '../../http/refusal.ts'
import { isObject, type JsonObject, requireKeys } from '../../http/request-body.ts'
import { exchangeName } from '../queue-lookup.ts'
import { readableQueue } from './look-routes.ts'

export const MOVE_ROUTES: Resources = {
  '/queues/:vhost/:name/messages/move': { POST: endpoint('management', move) },
  '/jobs': { GET: endpoint('management', async (call) => selected([...(await visibleJobs(call))], call.query)) },
  '/jobs/:id': {
    GET: endpoint('management', async (call) => json(await jobOf(call))),
    DELETE: endpoint('management', stop),
  },
}

const INDEXES_MAX = 10_000

async function move(call: Call): Promise<Answer> {
  const record = await readableQueue(call)
  const body = call.body()
  requireKeys(body, ['select', 'to'])
  const to = destinationOf(body['to'])
  await demandTarget(call, to)
  const { name: user, rights } = call.visitor.user
  const outcome = await moveMessages(call, record, {
    ...{ select: selectionOf(body['select']), to, user, isLimited: rights === undefined },
    ...{ isCopy: body['copy'] === true, ...paceOf(body) },
  })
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

export function paceOf({ rate, dry_run: dryRun }: JsonObject): { readonly isDryRun: boolean; readonly rate?: number } {
  const isDryRun = dryRun === true
  if (rate === undefined || rate === null) return { isDryRun }
  if (typeof rate === 'number' && rate > 0) return { isDryRun, rate }
  throw badRequest('rate has to be a number above 0')
}

export function selectionOf(select: JsonObject[string] | undefined): MoveSelection {
  if (select === 'all' || (isObject(select) && select['all'] === true)) return { kind: 'all' }
  if (!isObject(select)) throw badRequest('select has to have indexes, found, first or all')
  const { indexes, found, first } = select
  if (Array.isArray(indexes)) {
    if (indexes.length > INDEXES_MAX || !indexes.every(Number.isSafeInteger))
      throw badRequest(`indexes have to be whole numbers, at most ${INDEXES_MAX}`)
    return { kind: 'indexes', indexes: indexes as readonly number[] }
  }
  if (typeof first === 'number' && Number.isSafeInteger(first) && first > 0) return { kind: 'first', count: first }
  if (isObject(found)) return { kind: 'found', filter: filterOf(found) }
  throw badRequest('select has to have indexes, found, first or all')
}

function filterOf({ contains, routing_key: routingKey, headers }: JsonObject): MessageFilter {
  const texts = isObject(headers) ? Object.entries(headers).map(([name, value]) => [name, String(value)]) : []
  const filter = {
    ...(typeof contains === 'string' && contains !== '' ? { contains } : {}),
    ...(typeof routingKey === 'string' ? { routingKey } : {}),
    ...(texts.length === 0 ? {} : { headers: Object.fromEntries(texts) }),
  }
  // Whoever misspells a name must not move everything.
  if (Object.keys(filter).length === 0) throw badRequest('found has to have contains, routing_key or headers')
  return filter
}

function destinationOf(to: JsonObject[string] | undefined): MoveDestination {
  if (to === 'origin' || (isObject(to) && to['origin'] === true)) return { kind: 'origin' }
  if (isObject(to) && to['nowhere'] === true) return { kind: 'nowhere' }
  if (isObject(to) && typeof to['queue'] === 'string') return { kind: 'queue', name: to['queue'] }
  if (isObject(to) && typeof to['exchange'] === 'string') {
    const { exchange, routing_key: routingKey } = to
    const name = exchangeName(exchange)
    return { kind: 'exchange', name, ...(typeof routingKey === 'string' ? { routingKey } : {}) }
  }
  throw badRequest('to has to have a queue, an exchange, origin or nowhere')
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
