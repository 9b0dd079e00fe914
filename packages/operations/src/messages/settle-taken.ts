/** Settles messages that were taken over HTTP, on the node that holds them. Any node accepts the request. */

import { ok, present } from '@warren/kernel'
import { z } from 'zod'
import type { TakenAnswer, TakenTags } from '../node/taken-messages.ts'
import {
  type ActionContext,
  actionErrorText,
  defineAction,
  type Outcome,
  refusal,
  unavailable,
} from '../registry/action.ts'
import { runningNodeNamed, runOnNode } from '../registry/run-action.ts'

/** The most messages in one batch. */
export const TAKEN_MAX = 1_000

const TAGS = z
  .custom<TakenTags>(
    (tags) => tags === 'all' || (Array.isArray(tags) && tags.length <= TAKEN_MAX && tags.every(Number.isSafeInteger)),
    `expected "all" or an array of up to ${TAKEN_MAX} tags`,
  )
  .meta({ anyOf: [{ const: 'all' }, { type: 'array', items: { type: 'integer' } }] })
const SETTLE_BODY = z
  .strictObject({ ack: TAGS.optional(), requeue: TAGS.optional(), reject: TAGS.optional() })
  .refine((body) => Object.values(body).filter((tags) => tags === 'all').length <= 1, 'only one field may be "all"')
const ANSWER = z.object({ ack: TAGS, requeue: TAGS, reject: TAGS })

export const settleTakenBatch = defineAction({
  name: 'settleTaken',
  summary: 'Acknowledge, requeue or reject taken messages',
  input: z.object({ token: z.string(), user: z.string(), answer: ANSWER }),
  destroys: false,
  permission: { tag: 'management' },
  runsOn: 'namedNode',
  run: async ({ app }, { token, user, answer }) => ok(await app.taken.settle(token, user, answer)),
})

export const settleTaken = defineAction({
  name: 'settleTakenMessages',
  summary: 'Settle fetched messages; an empty body acknowledges all',
  input: z.object({ token: z.string(), answer: ANSWER }),
  destroys: false,
  permission: { tag: 'management' },
  run: (context, { token, answer }) => settle(context, token, answer),
  route: {
    at: 'POST /taken/:token',
    section: 'Messages',
    body: {
      schema: SETTLE_BODY,
      toInput(body: z.output<typeof SETTLE_BODY>) {
        const { ack = Object.keys(body).length === 0 ? 'all' : [], requeue = [], reject = [] } = body
        return ok({ answer: { ack, requeue, reject } })
      },
    },
    responds: 'json',
  },
})

export const requeueTaken = defineAction({
  name: 'requeueTaken',
  summary: 'Requeue fetched messages',
  input: z.object({ token: z.string() }),
  destroys: false,
  permission: { tag: 'management' },
  run: (context, { token }) => settle(context, token, { ack: [], requeue: 'all', reject: [] }),
  route: { at: 'DELETE /taken/:token', section: 'Messages', responds: 'json' },
})

/** The token ends in the name of the node. That node settles only the caller's own batches. */
async function settle(
  context: ActionContext,
  token: string,
  answer: TakenAnswer,
): Promise<Outcome<{ readonly left: number }>> {
  const node = runningNodeNamed(context, token.slice(token.indexOf('.') + 1))
  const user = present(context.user).principal.name
  const settled =
    node === undefined ? ok(null) : await runOnNode(context, settleTakenBatch, node, { token, user, answer })
  if (!settled.ok) return unavailable(actionErrorText(settled.error))
  if (settled.value === null) return refusal('missing', 'unknown token: its messages have been settled or requeued')
  return 'refusal' in settled.value ? refusal('invalid', settled.value.refusal) : ok(settled.value)
}
