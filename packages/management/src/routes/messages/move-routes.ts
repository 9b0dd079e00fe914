/** Jobs that move, copy or delete messages, and messages that are dropped, scheduled, delayed or damaged. */
import type { ExchangeName, VhostName } from '@warren/kernel'
import type { QueueRecord } from '@warren/model'
import {
  endRetryDelays,
  forgetDamaged,
  type JobFacts,
  listDamaged,
  listJobs,
  listRetained,
  type MessageFilter,
  type MoveDestination,
  type MoveOrder,
  moveMessages,
  parseSelection,
  restoreDropped,
  runOnQueue,
  scheduleQueue,
  stopJob,
} from '@warren/operations'
import { z } from 'zod'
import { hasTag, maySee } from '../../access/caller.ts'
import { accepted, contextOf, permittedQueue, strictActionEndpoint } from '../../endpoint/action-endpoint.ts'
import { type Call, parameter } from '../../endpoint/call.ts'
import { FREE_OBJECT, PAGE_QUERY, type Resources, strictEndpoint } from '../../endpoint/endpoint.ts'
import { exchangeName, exchangeOf, queueOf, queuesOf, vhostsOf } from '../../endpoint/lookups.ts'
import { requireAccess, requirePublish, seesUser } from '../../endpoint/permissions.ts'
import { badRequest, existing, notAuthorised } from '../../http/http-error.ts'
import { json, list, NO_CONTENT, type Reply } from '../../http/reply.ts'
import { selected } from '../../views/selection.ts'
import { MESSAGES_QUERY, messagesPage } from './browse-routes.ts'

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

const DROPPED = {
  GET: strictEndpoint('management', 'List retained dropped messages', listDropped, { query: PAGE_QUERY }),
}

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
  '/dropped': DROPPED,
  '/dropped/:vhost': DROPPED,
  '/queues/:vhost/:name/dropped/restore': {
    POST: strictEndpoint('management', 'Restore retained dropped messages to their queue', restore, {
      body: RESTORE_BODY,
      permissions: 'read and publish to the queue',
    }),
  },
  '/queues/:vhost/:name/pauses': {
    DELETE: strictActionEndpoint(endRetryDelays, { reply: (messages) => json({ messages }), status: [200] }),
  },
  '/exchanges/:vhost/:name/scheduled': {
    GET: strictEndpoint(
      'management',
      'Browse the scheduled messages of a delayed exchange',
      async (call) => messagesPage(call, await readableSchedule(call)),
      { query: MESSAGES_QUERY, permissions: 'read the exchange' },
    ),
  },
  '/exchanges/:vhost/:name/scheduled/cancel': {
    POST: strictEndpoint('management', 'Cancel scheduled messages', cancel, {
      body: JOB_BODY,
      permissions: 'read the exchange',
    }),
  },
  '/damaged-messages': { GET: strictEndpoint('management', 'List messages damaged on disk', allDamaged) },
  '/damaged-messages/:vhost/:name': {
    GET: strictEndpoint('management', 'List the damaged messages of a queue', damagedOfQueue),
    DELETE: strictActionEndpoint(forgetDamaged),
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
async function requireTarget(call: Call, to: MoveDestination): Promise<void> {
  if (to.kind === 'nowhere') return
  const { app, caller, vhost } = call
  const exchange = (to.kind === 'exchange' ? to.name : '') as ExchangeName // Looked up only.
  await requirePublish(call, exchange, to.kind === 'exchange' && to.routingKey !== undefined ? [to.routingKey] : [])
  if (to.kind === 'queue') await requireAccess(call, 'write', 'queue', to.name)
  const dependsOnMessage = to.kind === 'origin' || app.metadata.exchange(vhost, exchange)?.type === 'topic'
  // The job runs on the queue's leader, which cannot ask an authentication backend about this user.
  if (dependsOnMessage && caller.user.permissions !== undefined)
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

async function listDropped(call: Call): Promise<Reply> {
  const { rows } = await listRetained(call, queuesOf(call))
  return selected(rows, call.query)
}

async function restore(call: Call, body: JobBody): Promise<Reply> {
  const record = await permittedQueue(call, 'read')
  await requireTarget(call, { kind: 'queue', name: record.name })
  return json(accepted(await runOnQueue(contextOf(call), restoreDropped, record, jobOptions(body))))
}

async function cancel(call: Call, body: JobBody): Promise<Reply> {
  const input = { ...jobOptions(body), to: { kind: 'nowhere' }, isCopy: false } as const
  return json(accepted(await runOnQueue(contextOf(call), moveMessages, await readableSchedule(call), input)))
}

/** Listing and cancelling need the read permission on the exchange, as getting and purging do on a queue. */
async function readableSchedule(call: Call): Promise<QueueRecord> {
  const exchange = exchangeOf(call)
  await requireAccess(call, 'read', 'exchange', exchange.name)
  return accepted(scheduleQueue(call.app.metadata, exchange))
}

async function allDamaged(call: Call): Promise<Reply> {
  const vhosts = new Set<unknown>(vhostsOf(call))
  const { rows } = await listDamaged(call)
  return list(rows.filter(({ vhost }) => vhosts.has(vhost)))
}

async function damagedOfQueue(call: Call): Promise<Reply> {
  const { vhost, name } = queueOf(call)
  const { rows } = await listDamaged(call)
  return list(rows.filter((row) => row['vhost'] === vhost && row['queue'] === name))
}
