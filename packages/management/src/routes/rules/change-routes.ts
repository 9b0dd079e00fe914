/** Queues that change in place: name, type and arguments. */
import { domainErrorText } from '@warren/model'
import { changeQueue, isSpread, joinQueue, parseSpreadBy, type QueueWishes, spreadQueue } from '@warren/operations'
import { demandAccess } from '../../access/visitor.ts'
import { type Answer, json } from '../../http/answer.ts'
import { type Call, endpoint, type Resources } from '../../http/call.ts'
import { badRequest, unavailable } from '../../http/refusal.ts'
import { isObject, type JsonObject } from '../../http/request-body.ts'
import { queueOf } from '../queue-lookup.ts'

export const CHANGE_ROUTES: Resources = {
  '/queues/:vhost/:name/change': { POST: endpoint('management', change) },
  '/queues/:vhost/:name/spread': {
    GET: endpoint('management', (call) => json({ spread: isSpread(queueOf(call)) })),
    POST: endpoint('management', spread),
  },
  '/queues/:vhost/:name/join': { POST: endpoint('management', join) },
}

/** It takes the right to configure the queue, under its new name as well, and what a declaration with the arguments takes. */
async function change(call: Call): Promise<Answer> {
  const { app, visitor, vhost } = call
  const record = queueOf(call)
  const wishes = wishesOf(call.body())
  const { name = record.name } = wishes
  await demandAccess(app, visitor, { vhost, name: record.name }, 'configure')
  await demandAccess(app, visitor, { vhost, name }, 'configure')
  const exchange = wishes.arguments?.['x-dead-letter-exchange']
  if (typeof exchange === 'string') {
    await demandAccess(app, visitor, { vhost, name }, 'read')
    await demandAccess(app, visitor, { vhost, kind: 'exchange', name: exchange }, 'write')
  }
  return answered(call, name, await changeQueue(app, record, wishes))
}

async function spread(call: Call): Promise<Answer> {
  const { app, visitor, vhost } = call
  const record = queueOf(call)
  const by = parseSpreadBy(String(call.body()['by'] ?? ''))
  if (by === undefined) throw badRequest('by has to be header:NAME or routing-key')
  await demandAccess(app, visitor, { vhost, name: record.name }, 'configure')
  return answered(call, record.name, await spreadQueue(app, record, by))
}

async function join(call: Call): Promise<Answer> {
  const record = queueOf(call)
  await demandAccess(call.app, call.visitor, { vhost: call.vhost, name: record.name }, 'configure')
  return answered(call, record.name, await joinQueue(call.app, record))
}

function answered({ vhost }: Call, name: string, outcome: Awaited<ReturnType<typeof joinQueue>>): Answer {
  if (outcome.ok) return json({ vhost, name })
  const { error } = outcome
  if (error.kind === 'unavailable') throw unavailable(error.text)
  if (error.kind === 'notSpread') throw badRequest('the queue is not spread')
  throw badRequest(error.kind === 'invalidName' ? 'a queue name has 1 to 255 bytes' : domainErrorText(error).text)
}

function wishesOf(body: JsonObject): QueueWishes {
  const { name, type, arguments: wanted, forget } = body
  const unknown = Object.keys(body).find((key) => !['name', 'type', 'arguments', 'forget'].includes(key))
  if (unknown !== undefined) throw badRequest(`${unknown} is none of name, type, arguments and forget`)
  if (name !== undefined && typeof name !== 'string') throw badRequest('name has to be a text')
  if (type !== undefined && typeof type !== 'string') throw badRequest('type has to be a text')
  if (wanted !== undefined && !isObject(wanted)) throw badRequest('arguments has to be an object')
  if (forget !== undefined && typeof forget !== 'boolean') throw badRequest('forget has to be true or false')
  return {
    ...(name === undefined ? {} : { name }),
    ...(type === undefined ? {} : { type }),
    ...(wanted === undefined ? {} : { arguments: wanted }),
    forgets: forget === true,
  }
}
