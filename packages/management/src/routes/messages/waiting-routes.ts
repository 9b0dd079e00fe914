/** Messages that are not available to consumers: dropped, scheduled, delayed for a retry, or damaged on disk. */
import type { QueueRecord } from '@warren/model'
import {
  endPauses,
  forgetDamaged,
  listDamaged,
  listRetained,
  moveMessages,
  restoreDropped,
  runOnQueue,
  scheduleQueue,
} from '@warren/operations'
import { accepted, contextOf, permittedQueue, strictActionEndpoint } from '../../endpoint/action-endpoint.ts'
import type { Call } from '../../endpoint/call.ts'
import { PAGE_QUERY, type Resources, strictEndpoint } from '../../endpoint/endpoint.ts'
import { exchangeOf, queueOf, queuesOf, vhostsOf } from '../../endpoint/lookups.ts'
import { requireAccess } from '../../endpoint/permissions.ts'
import { json, list, type Reply } from '../../http/reply.ts'
import { selected } from '../../views/selection.ts'
import { MESSAGES_QUERY, messagesPage } from './browse-routes.ts'
import { JOB_BODY, type JobBody, jobOptions, RESTORE_BODY, requireTarget } from './move-routes.ts'

const DROPPED = {
  GET: strictEndpoint('management', 'List retained dropped messages', listDropped, { query: PAGE_QUERY }),
}

export const WAITING_ROUTES: Resources = {
  '/dropped': DROPPED,
  '/dropped/:vhost': DROPPED,
  '/queues/:vhost/:name/dropped/restore': {
    POST: strictEndpoint('management', 'Restore retained dropped messages to their queue', restore, {
      body: RESTORE_BODY,
      permissions: 'read and publish to the queue',
    }),
  },
  '/queues/:vhost/:name/pauses': {
    DELETE: strictActionEndpoint(endPauses, { reply: (messages) => json({ messages }), status: [200] }),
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
