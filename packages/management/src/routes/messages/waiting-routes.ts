/** Messages that are not available to consumers: retained dropped messages, scheduled messages and retry delays. */

import type { QueueRecord } from '@warren/model'
import { endPauses, listRetained, moveMessages, restoreRetained, scheduleQueue } from '@warren/operations'
import { demandAccess } from '../../access/visitor.ts'
import { selected } from '../../answers/selection.ts'
import { type Answer, json } from '../../http/answer.ts'
import type { Call } from '../../http/call.ts'
import { PAGE_QUERY, type Resources, strictEndpoint } from '../../http/endpoint.ts'
import { badRequest, missing } from '../../http/refusal.ts'
import { strictActionEndpoint } from '../action-endpoint.ts'
import { exchangeOf, queuesOf } from '../queue-lookup.ts'
import { MESSAGES_QUERY, messagesPage, readableQueue } from './look-routes.ts'
import { JOB_BODY, type JobBody, jobOptions, RESTORE_BODY } from './move-input.ts'
import { demandTarget, moveRefused } from './move-routes.ts'

export const WAITING_ROUTES: Resources = {
  '/dropped': {
    GET: strictEndpoint('management', 'List the queues with retained dropped messages', list, { query: PAGE_QUERY }),
  },
  '/dropped/:vhost': {
    GET: strictEndpoint('management', 'List the queues of a virtual host with retained dropped messages', list, {
      query: PAGE_QUERY,
    }),
  },
  '/queues/:vhost/:name/dropped/restore': {
    POST: strictEndpoint('management', 'Restore retained dropped messages to their queue', restore, {
      body: RESTORE_BODY,
    }),
  },
  '/queues/:vhost/:name/pauses': {
    DELETE: strictActionEndpoint(endPauses, { answer: (messages) => json({ messages }), status: [200] }),
  },
  '/exchanges/:vhost/:name/scheduled': {
    GET: strictEndpoint(
      'management',
      'Browse the scheduled messages of a delayed exchange',
      async (call) => messagesPage(call, await readableSchedule(call)),
      { query: MESSAGES_QUERY },
    ),
  },
  '/exchanges/:vhost/:name/scheduled/cancel': {
    POST: strictEndpoint('management', 'Cancel scheduled messages', cancel, { body: JOB_BODY }),
  },
}

async function list(call: Call): Promise<Answer> {
  const { rows } = await listRetained(call, queuesOf(call))
  return selected([...rows], call.query)
}

async function restore(call: Call, body: JobBody): Promise<Answer> {
  const record = await readableQueue(call)
  await demandTarget(call, { kind: 'queue', name: record.name })
  const { name: user, rights } = call.visitor.user
  const order = { ...jobOptions(body), user, isLimited: rights === undefined, isCopy: false }
  const outcome = await restoreRetained(call, record, order)
  if (outcome.ok) return json(outcome.value)
  if (outcome.error.kind === 'nothingKept') throw missing(`queue '${record.name}' has no retained dropped messages`)
  throw moveRefused(outcome.error)
}

async function cancel(call: Call, body: JobBody): Promise<Answer> {
  const order = { ...jobOptions(body), user: call.visitor.user.name, isLimited: false, isCopy: false }
  const outcome = await moveMessages(call, await readableSchedule(call), { ...order, to: { kind: 'nowhere' } })
  if (!outcome.ok) throw moveRefused(outcome.error)
  return json(outcome.value)
}

/** Listing and cancelling need the read permission on the exchange, as getting and purging do on a queue. */
async function readableSchedule(call: Call): Promise<QueueRecord> {
  const exchange = exchangeOf(call)
  await demandAccess(call.app, call.visitor, { vhost: exchange.vhost, kind: 'exchange', name: exchange.name }, 'read')
  const queue = scheduleQueue(call.app.metadata, exchange)
  if (!queue.ok) throw badRequest(queue.error)
  return queue.value
}
