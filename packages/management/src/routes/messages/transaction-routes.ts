/** The transactions of a transactional exchange. Reading them needs the read permission on it, and deciding the write permission. */
import type { Access, QueueRecord } from '@warren/model'
import { decideTransaction, listTransactions, runOnQueue, showTransaction, transactionQueue } from '@warren/operations'
import { z } from 'zod'
import { accepted, contextOf } from '../../endpoint/action-endpoint.ts'
import { type Call, parameter } from '../../endpoint/call.ts'
import { type Resources, strictEndpoint } from '../../endpoint/endpoint.ts'
import { exchangeOf } from '../../endpoint/lookups.ts'
import { requireAccess } from '../../endpoint/permissions.ts'
import { json, NO_CONTENT, type Reply } from '../../http/reply.ts'

const DECISION = z.strictObject({ outcome: decideTransaction.input.shape.outcome })

export const TRANSACTION_ROUTES: Resources = {
  '/exchanges/:vhost/:name/transactions': {
    GET: strictEndpoint('management', listTransactions.summary, list, {
      query: { count: z.coerce.number().int().optional().describe('The most transactions to list; 1,000 by default') },
      permissions: 'read the exchange',
    }),
  },
  '/exchanges/:vhost/:name/transactions/:id': {
    GET: strictEndpoint('management', showTransaction.summary, show, { permissions: 'read the exchange' }),
    POST: strictEndpoint('management', decideTransaction.summary, decide, {
      body: DECISION,
      status: [204],
      permissions: 'write to the exchange',
    }),
  },
}

async function list(call: Call): Promise<Reply> {
  const count = call.query.get('count')
  const input = count === null ? {} : { count: Number(count) }
  return json(accepted(await runOnQueue(contextOf(call), listTransactions, await permitted(call, 'read'), input)))
}

async function show(call: Call): Promise<Reply> {
  const input = { id: parameter(call, 'id') }
  return json(accepted(await runOnQueue(contextOf(call), showTransaction, await permitted(call, 'read'), input)))
}

async function decide(call: Call, { outcome }: z.infer<typeof DECISION>): Promise<Reply> {
  const input = { id: parameter(call, 'id'), outcome }
  accepted(await runOnQueue(contextOf(call), decideTransaction, await permitted(call, 'write'), input))
  return NO_CONTENT
}

async function permitted(call: Call, access: Access): Promise<QueueRecord> {
  const exchange = exchangeOf(call)
  await requireAccess(call, access, 'exchange', exchange.name)
  return accepted(transactionQueue(call.app.metadata, exchange))
}
