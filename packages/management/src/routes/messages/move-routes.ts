import {
  cancelScheduled,
  type MessageFilter,
  type MoveDestination,
  type MoveOrder,
  moveMessages,
  parseSelection,
  restoreDropped,
} from '@warren/operations'
import { z } from 'zod'
import { perform, strictAdapterEndpoint } from '../../endpoint/action-endpoint.ts'
import type { Call } from '../../endpoint/call.ts'
import { FREE_OBJECT, type Resources } from '../../endpoint/endpoint.ts'
import { exchangeName } from '../../endpoint/lookups.ts'
import { badRequest } from '../../http/http-error.ts'
import { json, type Reply } from '../../http/reply.ts'

/** `"all"` is short for `{"all":true}`, and `"origin"` for `{"origin":true}`. */
function withShorthand<Schema extends z.ZodType>(word: string, schema: Schema) {
  return z.preprocess((value) => (value === word ? { [word]: true } : value), schema)
}

const FILTER = z.strictObject({
  contains: z.string().optional(),
  routing_key: z.string().optional(),
  headers: FREE_OBJECT.optional(),
})
const SELECT = withShorthand(
  'all',
  z.strictObject({
    all: z.literal(true).optional(),
    first: z.number().optional().describe('This many messages from the head of the queue'),
    indexes: z.array(z.number()).optional().describe('The messages with these indexes'),
    found: FILTER.optional().describe('The messages that match this filter'),
  }),
)
const TO = withShorthand(
  'origin',
  z.strictObject({
    queue: z.string().optional(),
    exchange: z.string().optional(),
    routing_key: z.string().optional(),
    origin: z.literal(true).optional().describe('The queue that each message was dead-lettered from'),
    nowhere: z.literal(true).optional().describe('Delete the messages'),
  }),
)

const JOB_BODY = z.strictObject({
  select: SELECT,
  rate: z.number().positive().nullish().describe('The maximum number of messages per second'),
  dry_run: z.boolean().optional().describe('Only count the messages'),
})
const RESTORE_BODY = JOB_BODY.extend({ select: SELECT.default({ all: true }) })
const MOVE_BODY = JOB_BODY.extend({
  to: TO,
  copy: z.boolean().optional().describe('Keep the messages in the source queue'),
})

type JobBody = z.infer<typeof JOB_BODY>
type MoveBody = z.infer<typeof MOVE_BODY>

/** Throws HttpError, like the other functions of this file. */
function jobOptions(body: JobBody): Pick<MoveOrder, 'select' | 'rate' | 'isDryRun'> {
  const { found, ...criteria } = body.select
  const select = parseSelection({ ...criteria, filter: found && filterOf(found) })
  if (!select.ok) throw badRequest(`invalid field "select": ${select.error}`)
  return { select: select.value, isDryRun: body.dry_run === true, rate: body.rate ?? undefined }
}

function filterOf({ contains, routing_key: routingKey, headers }: z.infer<typeof FILTER>): MessageFilter {
  const texts = Object.entries(headers ?? {}).map(([name, value]) => {
    if (typeof value !== 'object') return [name, String(value)]
    throw badRequest('invalid field "select.found.headers": each value must be a string, a number or a boolean')
  })
  return { contains, routingKey, headers: headers && Object.fromEntries(texts) }
}

function destinationOf(to: MoveBody['to']): MoveDestination {
  const { queue, exchange, origin, nowhere, routing_key: routingKey } = to
  if ([queue, exchange, origin, nowhere].filter((value) => value !== undefined).length !== 1) {
    throw badRequest('"to" must contain exactly one of: queue, exchange, origin, nowhere')
  }
  if (exchange !== undefined) {
    return { kind: 'exchange', name: exchangeName(exchange), ...(routingKey === undefined ? {} : { routingKey }) }
  }
  if (routingKey !== undefined) throw badRequest('"to.routing_key" requires "to.exchange"')
  if (queue !== undefined) return { kind: 'queue', name: queue }
  return { kind: origin === true ? 'origin' : 'nowhere' }
}

export const MOVE_ROUTES: Resources = {
  '/queues/:vhost/:name/messages/move': { POST: strictAdapterEndpoint(moveMessages, move, { body: MOVE_BODY }) },
  '/queues/:vhost/:name/dropped/restore': {
    POST: strictAdapterEndpoint(restoreDropped, restore, { body: RESTORE_BODY }),
  },
  '/exchanges/:vhost/:name/scheduled/cancel': {
    POST: strictAdapterEndpoint(cancelScheduled, cancel, { body: JOB_BODY }),
  },
}

async function move(call: Call, body: MoveBody): Promise<Reply> {
  const input = () => ({ to: destinationOf(body.to), ...jobOptions(body), isCopy: body.copy === true })
  return json(await perform(call, moveMessages, input))
}

async function restore(call: Call, body: JobBody): Promise<Reply> {
  return json(await perform(call, restoreDropped, () => jobOptions(body)))
}

async function cancel(call: Call, body: JobBody): Promise<Reply> {
  return json(await perform(call, cancelScheduled, jobOptions(body)))
}
