/** Changing the name, type and arguments of a queue in place, and spreading it. */
import { permissionsToChangeQueue } from '@warren/broker'
import type { Json } from '@warren/model'
import { changeQueue, isSpread, joinQueue, previewQueueChange, runOnQueue, spreadQueue } from '@warren/operations'
import { z } from 'zod'
import { accepted, strictActionEndpoint } from '../../endpoint/action-endpoint.ts'
import { readTable, shortString } from '../../endpoint/body-fields.ts'
import type { Call } from '../../endpoint/call.ts'
import { type Resources, strictEndpoint } from '../../endpoint/endpoint.ts'
import { queueOf } from '../../endpoint/lookups.ts'
import { requirePermissions } from '../../endpoint/permissions.ts'
import { json, type Reply } from '../../http/reply.ts'

const CHANGE_BODY = changeQueue.input.extend({ dry_run: z.boolean().default(false) }).strict()

export const CHANGE_ROUTES: Resources = {
  '/queues/:vhost/:name/change': {
    POST: strictEndpoint(changeQueue.permission.tag, changeQueue.summary, change, {
      body: CHANGE_BODY,
      permissions: 'configure the queue; a new name also needs read and write on both names',
    }),
  },
  '/queues/:vhost/:name/spread': {
    GET: strictEndpoint('management', 'Check whether a queue is spread', (call) =>
      json({ spread: isSpread(queueOf(call)) }),
    ),
    POST: strictActionEndpoint(spreadQueue, { reply: json }),
  },
  '/queues/:vhost/:name/join': { POST: strictActionEndpoint(joinQueue, { reply: json }) },
}

async function change(call: Call, { dry_run, ...input }: z.infer<typeof CHANGE_BODY>): Promise<Reply> {
  const queue = queueOf(call)
  const name = shortString(input.name ?? queue.name, 'name')
  await requirePermissions(call, permissionsToChangeQueue(queue, name, readTable(input.arguments ?? {}, 'arguments')))
  // The permissions were checked for this record, so the queue is not looked up again.
  const outcome = dry_run
    ? runOnQueue(call, previewQueueChange, queue, input)
    : runOnQueue(call, changeQueue, queue, input)
  return json(accepted<Json>(await outcome))
}
