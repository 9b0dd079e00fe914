/** The clients of a queue on all nodes: its publishers, the queues that dead-letter to it, and its consumers' deliveries. */

import { type ExchangeName, ok, type QueueName, type QueueUid } from '@warren/kernel'
import type { Metadata, QueueRecord } from '@warren/model'
import { z } from 'zod'
import { gatherRows } from '../lists/clients.ts'
import type { Row } from '../lists/columns.ts'
import type { MessageHolder } from '../messages/message-view.ts'
import type { AppControl, Place } from '../node/node-control.ts'
import { defineAction, defineQueueAction, seesUser } from '../registry/action.ts'
import { QUEUE_UID } from '../registry/fields.ts'
import { runOnAllNodes } from '../registry/run-action.ts'

/** Per node. */
const HOLDERS_MAX = 500
/** Per response. */
const SOURCES_MAX = 500

/** The form that nodes exchange. */
type LocalHolder = MessageHolder & { readonly messages: number }
/** `unacked_ms` is the age of the oldest unacknowledged delivery, and `held_ms` is its former name. */
export type Holder = LocalHolder & { readonly unacked_ms: number }

/** This node's consumers, those with the most messages first. O(unacknowledged messages). */
function localHolders(app: AppControl, uid: QueueUid): readonly LocalHolder[] {
  const byConsumer = new Map<string, { -readonly [Field in keyof LocalHolder]: LocalHolder[Field] }>()
  let last: { -readonly [Field in keyof LocalHolder]: LocalHolder[Field] } | undefined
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
  destroys: false,
  permission: { tag: 'monitoring' },
  runsOn: 'allNodes',
  run: ({ app }, { uid }) => ok(localHolders(app, uid)),
})

/** Without the consumers of a node that does not respond. */
export async function holdersOf(place: Place, uid: QueueUid): Promise<readonly Holder[]> {
  const { answers } = await runOnAllNodes(place, heldByConsumer, { uid })
  return mostFirst(answers.flatMap(({ value }) => value)).map((one) => ({ ...one, unacked_ms: one.held_ms }))
}

function mostFirst(holders: LocalHolder[]): readonly LocalHolder[] {
  return holders.sort((one, other) => other.messages - one.messages)
}

/** The default exchange also routes by the former names of a renamed queue. */
function hasName({ name, former }: QueueRecord, routingKey: string | undefined): boolean {
  return name === routingKey || former?.names.some((each) => each === routingKey) === true
}

const COLUMNS = ['pid', 'name', 'user', 'vhost', 'published', 'last_exchange', 'last_routing_key']

/** The channels whose last exchange and routing key route to the queue, those that published most first. */
async function publishersOf(place: Place, record: QueueRecord): Promise<readonly Row[]> {
  const { metadata } = place.app
  const { rows } = await gatherRows(place, { what: 'channels', columns: COLUMNS })
  const sources = metadata.router.sourcesOf(record.vhost, record.name)
  const known = new Map<string, boolean>()
  const routesToQueue = (exchange: ExchangeName, routingKey: string): boolean => {
    if (exchange === '') return hasName(record, routingKey)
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

export const listHolders = defineQueueAction({
  name: 'listHolders',
  summary: "List the channels that hold a queue's unacknowledged messages",
  destroys: false,
  permission: { tag: 'management' },
  async run(context, _input, { uid }) {
    const holders = await holdersOf(context, uid)
    return ok<readonly Holder[]>(holders.filter(({ user }) => seesUser(context, user)))
  },
  route: { at: 'GET /queues/:vhost/:name/unacked', section: 'Troubleshooting', responds: 'sorted' },
  commands: [
    {
      name: 'list_unacked',
      aliases: ['holders'],
      sentAs: 'holders',
      section: 'Queues',
      summary: 'Lists the unacknowledged message count of each consumer of a queue, and the age of its oldest delivery',
      banner: "Listing unacknowledged messages of queue '<queue>' in vhost '{vhost}' ...",
      output: {
        kind: 'list',
        preset: 'channel consumer_tag user messages unacked_ms',
        columns: 'channel consumer_tag user messages unacked_ms held_ms',
        formerNames: { unacked_ms: 'held_ms' },
      },
      catchesUp: true,
    },
  ],
})

export const listPublishers = defineQueueAction({
  name: 'listPublishers',
  summary: 'List the channels that publish to a queue',
  destroys: false,
  permission: { tag: 'management' },
  async run(context, _input, queue) {
    const publishers = await publishersOf(context, queue)
    return ok(publishers.filter(({ user }) => seesUser(context, user)))
  },
  commands: [
    {
      name: 'publishers',
      section: 'Queues',
      summary: 'Lists the channels whose most recent message was routed to the queue',
      banner: "Listing publishers of queue '<queue>' in vhost '{vhost}' ...",
      output: {
        kind: 'list',
        preset: 'channel user exchange routing_key published',
        rows: (publishers) => ({
          rows: publishers.map(({ name, last_exchange: exchange, last_routing_key: key, ...row }) => ({
            ...row,
            channel: name ?? '',
            exchange: exchange ?? '',
            routing_key: key ?? '',
          })),
        }),
      },
      catchesUp: true,
    },
  ],
})

export const listDeadLetterSources = defineQueueAction({
  name: 'listDeadLetterSources',
  summary: 'List the queues that dead-letter to a queue',
  destroys: false,
  permission: { tag: 'management' },
  run: ({ app }, _input, queue) => ok(deadLetterSources(app.metadata, queue)),
  route: { at: 'GET /queues/:vhost/:name/dead-letter-sources', section: 'Troubleshooting', responds: 'list' },
})

/**
 * Includes every queue whose dead letter exchange has a route to this queue, whatever the routing key. O(queues of the
 * vhost).
 */
function deadLetterSources(metadata: Metadata, record: QueueRecord): readonly QueueName[] {
  const { vhost, name } = record
  const exchanges = metadata.router.sourcesOf(vhost, name)
  const found: QueueName[] = []
  for (const { name: source, settings } of metadata.queues(vhost)) {
    const { deadLetterExchange: exchange, deadLetterRoutingKey: key } = settings
    if (exchange === undefined) continue
    if (exchange === '' ? hasName(record, key) : exchanges.has(exchange)) found.push(source)
    if (found.length === SOURCES_MAX) break
  }
  return found
}
