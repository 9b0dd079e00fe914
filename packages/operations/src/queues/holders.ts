/** Who holds how many messages of a queue: consumers that have not acknowledged them, wherever they are connected. */
import type { QueueUid } from '@warren/kernel'
import { PEER_TIMEOUT_MS, type Place } from '../lists/gather.ts'
import type { AppControl } from '../node/node-control.ts'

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
export function heldHere(app: AppControl, uid: QueueUid): readonly Holder[] {
  const held = new Map<string, { -readonly [Field in keyof Holder]: Holder[Field] }>()
  let last: { -readonly [Field in keyof Holder]: Holder[Field] } | undefined
  app.tellHeld(uid, ({ channelName, consumerTag, user, heldMs }) => {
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

/** On all nodes; one that does not answer leaves its part out. */
export async function holdersOf({ node, app }: Place, uid: QueueUid): Promise<readonly Holder[]> {
  const running = [...app.metadata.members()].filter((member) => member.running)
  const answers = await Promise.all(
    running.map(async ({ id }) => {
      if (id === node.id) return heldHere(app, uid)
      const answer = await app.askPeer(id, { kind: 'heldByConsumer', uid }, PEER_TIMEOUT_MS)
      return answer.ok ? (answer.value as readonly Holder[]) : [] // Its own heldHere.
    }),
  )
  return mostFirst(answers.flat())
}

function mostFirst(holders: Holder[]): readonly Holder[] {
  return holders.sort((one, other) => other.messages - one.messages)
}
