/** The clients of a queue on all nodes: the consumers that hold its unacknowledged messages, and its publishers. */

import { type ExchangeName, ok, type QueueUid } from '@warren/kernel'
import type { QueueRecord } from '@warren/model'
import { z } from 'zod'
import { gatherRows } from '../lists/clients.ts'
import type { Row } from '../lists/columns.ts'
import type { MessageHolder } from '../messages/message-view.ts'
import type { AppControl, Place } from '../node/node-control.ts'
import { defineAction } from '../registry/action.ts'
import { QUEUE_UID } from '../registry/fields.ts'
import { runOnAllNodes } from '../registry/run-action.ts'

/** Per node. */
const HOLDERS_MAX = 500

/** `held_ms` is the age of the oldest unacknowledged delivery. */
export type Holder = MessageHolder & { readonly messages: number }

/** This node's consumers, those with the most messages first. O(unacknowledged messages). */
function localHolders(app: AppControl, uid: QueueUid): readonly Holder[] {
  const byConsumer = new Map<string, { -readonly [Field in keyof Holder]: Holder[Field] }>()
  let last: { -readonly [Field in keyof Holder]: Holder[Field] } | undefined
  app.clients.forEachUnacked(uid, ({ channelName, consumerTag, user, unackedMs }) => {
    // Deliveries are reported channel by channel, and most channels have one consumer.
    if (last?.channel !== channelName || last.consumer_tag !== consumerTag) {
      const key = JSON.stringify([channelName, consumerTag])
      last = byConsumer.get(key) ?? { channel: channelName, consumer_tag: consumerTag, user, messages: 0, held_ms: 0 }
      byConsumer.set(key, last)
    }
    last.messages += 1
    last.held_ms = Math.max(last.held_ms, Math.round(unackedMs))
  })
  return mostFirst([...byConsumer.values()]).slice(0, HOLDERS_MAX)
}

export const heldByConsumer = defineAction({
  name: 'heldByConsumer',
  summary: "Count a queue's unacknowledged messages by consumer",
  input: z.object({ uid: QUEUE_UID }),
  permission: { tag: 'monitoring' },
  runsOn: 'allNodes',
  run: ({ app }, { uid }) => ok(localHolders(app, uid)),
})

/** Without the consumers of a node that does not respond. */
export async function holdersOf(place: Place, uid: QueueUid): Promise<readonly Holder[]> {
  const { answers } = await runOnAllNodes(place, heldByConsumer, { uid })
  return mostFirst(answers.flatMap(({ value }) => value))
}

function mostFirst(holders: Holder[]): readonly Holder[] {
  return holders.sort((one, other) => other.messages - one.messages)
}

const COLUMNS = ['pid', 'name', 'user', 'vhost', 'published', 'last_exchange', 'last_routing_key']

/** The channels whose last exchange and routing key route to the queue, those that published most first. */
export async function publishersOf(place: Place, record: QueueRecord): Promise<readonly Row[]> {
  const { metadata } = place.app
  const { rows } = await gatherRows(place, { what: 'channels', columns: COLUMNS })
  const sources = metadata.router.sourcesOf(record.vhost, record.name)
  const known = new Map<string, boolean>()
  const routesToQueue = (exchange: ExchangeName, routingKey: string): boolean => {
    if (exchange === '') return routingKey === record.name
    if (!sources.has(exchange)) return false
    const address = `${exchange.length} ${exchange}${routingKey}`
    const isKnown = known.get(address)
    if (isKnown !== undefined) return isKnown
    let needsMore = false
    const reached: QueueRecord[] = []
    // A route that depends on the message's headers is assumed to match.
    const noteMore = (): undefined => {
      needsMore = true
      return undefined
    }
    metadata.router.route(record.vhost, exchange, routingKey, noteMore, reached)
    const found = needsMore || reached.some(({ uid }) => uid === record.uid)
    known.set(address, found)
    return found
  }
  const found = rows.filter(({ vhost, last_exchange: exchange, last_routing_key: key }) => {
    // Only looked up.
    return (
      vhost === record.vhost && typeof exchange === 'string' && routesToQueue(exchange as ExchangeName, String(key))
    )
  })
  return found.sort((one, other) => Number(other['published']) - Number(one['published']))
}
