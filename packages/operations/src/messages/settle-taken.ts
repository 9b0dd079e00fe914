/** Settles messages that were taken over HTTP, on the node that holds them. Any node accepts the request. */

import { ok } from '@warren/kernel'
import { z } from 'zod'
import type { Place } from '../node/node-control.ts'
import type { SettledBatch, TakenAnswer } from '../node/taken-messages.ts'
import { defineAction, type Outcome } from '../registry/action.ts'
import { runningNodeNamed, runOnNode } from '../registry/run-action.ts'

const TAGS = z.union([z.literal('all'), z.array(z.number()).readonly()])

export const settleTakenBatch = defineAction({
  name: 'settleTaken',
  summary: 'Acknowledge, requeue or reject taken messages',
  input: z.object({
    token: z.string(),
    user: z.string(),
    answer: z.object({ ack: TAGS, requeue: TAGS, reject: TAGS }),
  }),
  permission: { tag: 'management' },
  runsOn: 'namedNode',
  run: async ({ app }, { token, user, answer }) => ok(await app.taken.settle(token, user, answer)),
})

/** The token ends in the name of the node. The result is null for an unknown token. */
export async function settleTaken(
  place: Place,
  token: string,
  user: string,
  answer: TakenAnswer,
): Promise<Outcome<SettledBatch | null>> {
  const node = runningNodeNamed(place, token.slice(token.indexOf('.') + 1))
  return node === undefined ? ok(null) : runOnNode(place, settleTakenBatch, node, { token, user, answer })
}
