/** Who holds how many messages of a queue: consumers that have not acknowledged them, wherever they are connected. */

import { ok, type QueueUid } from '@warren/kernel'
import { z } from 'zod'
import type { AppControl, Place } from '../node/node-control.ts'
import { defineAction } from '../registry/action.ts'
import { QUEUE_UID } from '../registry/fields.ts'
import { runOnAllNodes } from '../registry/run-action.ts'

/** Of one node. */
const HOLDERS_MAX = 500

export type Holder = {
  readonly channel: string
  /** Empty for what was had by basic.get. */
  readonly consumer_tag: string
  readonly user: string
  readonly messages: number
  /** Of the one that it has held longest; up to a minute too low. */
  readonly held_ms: number
}

/** Of the clients of this node, those with most messages first. O(unacknowledged). */
function heldHere(app: AppControl, uid: QueueUid): readonly Holder[] {
  const held = new Map<string, { -readonly [Field in keyof Holder]: Holder[Field] }>()
  let last: { -readonly [Field in keyof Holder]: Holder[Field] } | undefined
  app.clients.tellHeld(uid, ({ channelName, consumerTag, user, heldMs }) => {
    // A channel tells one after the other, and most have one consumer.
    if (last?.channel !== channelName || last.consumer_tag !== consumerTag) {
      const key = JSON.stringify([channelName, consumerTag])
      last = held.get(key) ?? { channel: channelName, consumer_tag: consumerTag, user, messages: 0, held_ms: 0 }
      held.set(key, last)
    }
    last.messages += 1
    last.held_ms = Math.max(last.held_ms, Math.round(heldMs))
  })
  return mostFirst([...held.values()]).slice(0, HOLDERS_MAX)
}

export const heldByConsumer = defineAction({
  name: 'heldByConsumer',
  summary: "Count a queue's unacknowledged messages by consumer",
  input: z.object({ uid: QUEUE_UID }),
  permission: { tag: 'monitoring' },
  runsOn: 'allNodes',
  run: ({ app }, { uid }) => ok(heldHere(app, uid)),
})

/** Without the consumers of a node that does not respond. */
export async function holdersOf(place: Place, uid: QueueUid): Promise<readonly Holder[]> {
  const { answers } = await runOnAllNodes(place, heldByConsumer, { uid })
  return mostFirst(answers.flatMap(({ value }) => value))
}

function mostFirst(holders: Holder[]): readonly Holder[] {
  return holders.sort((one, other) => other.messages - one.messages)
}
