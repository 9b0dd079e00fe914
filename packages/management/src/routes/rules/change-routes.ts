/** Queues that change in place: name, type and arguments. */

import { permissionsToChangeQueue } from '@warren/broker'
import { domainErrorText } from '@warren/model'
import {
  changeQueue,
  isSpread,
  joinQueue,
  parseSpreadBy,
  previewQueueChange,
  type QueueWishes,
  spreadQueue,
} from '@warren/operations'
import { z } from 'zod'
import { demandAccess } from '../../access/visitor.ts'
import { readTable, shortString } from '../../answers/properties-json.ts'
import { type Answer, json } from '../../http/answer.ts'
import type { Call } from '../../http/call.ts'
import { FREE_OBJECT, type Resources, strictEndpoint } from '../../http/endpoint.ts'
import { demandPermissions } from '../../http/permissions.ts'
import { badRequest, unavailable } from '../../http/refusal.ts'
import { queueOf } from '../queue-lookup.ts'

const CHANGE_BODY = z.strictObject({
  name: z.string().optional(),
  type: z.string().optional(),
  arguments: FREE_OBJECT.optional(),
  forget: z.boolean().default(false),
  dry_run: z.boolean().default(false),
})
const SPREAD_BODY = z.strictObject({ by: z.string() })

export const CHANGE_ROUTES: Resources = {
  '/queues/:vhost/:name/change': {
    POST: strictEndpoint('management', 'Change the name, type or arguments of a queue', change, { body: CHANGE_BODY }),
  },
  '/queues/:vhost/:name/spread': {
    GET: strictEndpoint('management', 'Check whether a queue is spread', (call) =>
      json({ spread: isSpread(queueOf(call)) }),
    ),
    POST: strictEndpoint('management', 'Spread a queue over several queues', spread, { body: SPREAD_BODY }),
  },
  '/queues/:vhost/:name/join': { POST: strictEndpoint('management', 'Join a spread queue', join) },
}

async function change(call: Call, body: z.infer<typeof CHANGE_BODY>): Promise<Answer> {
  const record = queueOf(call)
  const { name = record.name, type, forget } = body
  const wanted = body.arguments ?? {}
  const typeArgument = wanted['x-queue-type']
  if (type !== undefined && typeArgument !== undefined && typeArgument !== type)
    throw badRequest('"type" differs from the argument "x-queue-type"')
  const wishes: QueueWishes = { name, ...(type === undefined ? {} : { type }), arguments: wanted, forgets: forget }
  await demandPermissions(
    call,
    permissionsToChangeQueue(record, shortString(name, 'name'), readTable(wanted, 'arguments')),
  )
  if (!body.dry_run) return answered(call, name, await changeQueue(call.app, record, wishes))
  const preview = await previewQueueChange(call, record, wishes)
  return preview.ok ? json(preview.value) : answered(call, name, preview)
}

async function spread(call: Call, body: z.infer<typeof SPREAD_BODY>): Promise<Answer> {
  const record = queueOf(call)
  const by = parseSpreadBy(body.by)
  if (by === undefined) throw badRequest('"by" must be header:NAME or routing-key')
  await demandAccess(call.app, call.visitor, record, 'configure')
  return answered(call, record.name, await spreadQueue(call.app, record, by))
}

async function join(call: Call): Promise<Answer> {
  const record = queueOf(call)
  await demandAccess(call.app, call.visitor, record, 'configure')
  return answered(call, record.name, await joinQueue(call.app, record))
}

function answered({ vhost }: Call, name: string, outcome: Awaited<ReturnType<typeof joinQueue>>): Answer {
  if (outcome.ok) return json({ vhost, name })
  const { error } = outcome
  if (error.kind === 'unavailable') throw unavailable(error.text)
  if (error.kind === 'notSpread') throw badRequest('the queue is not spread')
  throw badRequest(domainErrorText(error).text)
}
