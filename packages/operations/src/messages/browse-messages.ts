/** Browses the messages of any queue from any node. Nothing is consumed, marked, counted or delayed. */

import type { MessagePeek, PeekedMessage } from '@warren/broker'
import { contentBodyBytes, copyBodyPart } from '@warren/codec'
import { type LogIndex, ok } from '@warren/kernel'
import { isDelayQueue, isStream, type QueueRecord } from '@warren/model'
import { z } from 'zod'
import { TimedSlices } from '../node/activity.ts'
import type { Place } from '../node/node-control.ts'
import { defineAction, defineQueueAction, type Outcome, refusal } from '../registry/action.ts'
import type { CommandRows } from '../registry/entry-points.ts'
import { QUEUE_UID } from '../registry/fields.ts'
import { runOnAllNodes, runOnQueue } from '../registry/run-action.ts'
import { peekStream, scanStream } from './browse-stream.ts'
import { BROWSE_OPTIONS, BROWSE_USAGE, MESSAGE_COLUMNS, PAYLOAD_OPTIONS } from './message-options.ts'
import { MESSAGES_QUERY, type MessagesPage, type MessagesQuery, PAGE_BYTES_MAX, SEARCH_MS } from './message-page.ts'
import { MESSAGE_FILTER, type MessageHolder, type MessageView, matchesFilter, messageView } from './message-view.ts'

const INDEXES_AT_ONCE = 256

export { MESSAGES_QUERY, type MessagesPage }

/** Runs on the leader, and yields regularly so that it delays neither clients nor heartbeats. */
async function scanMessages(peek: MessagePeek, query: MessagesQuery): Promise<MessagesPage> {
  const { isBackwards, count } = query
  const endMs = performance.now() + SEARCH_MS
  const slices = new TimedSlices()
  const items: MessageView[] = []
  let scanned = 0
  let payloads = 0
  for (let from = await firstIndex(peek, query); ;) {
    const indexes = peek.near(from, isBackwards, INDEXES_AT_ONCE)
    for (const index of indexes) {
      const isOver = scanned > 0 && performance.now() > endMs
      if (items.length === count || payloads > PAGE_BYTES_MAX || isOver)
        return { items, next: index, scanned, end: false }
      const view = await peekMessage(peek, index, (message) =>
        matchesFilter(message, query) ? messageView(message, query) : undefined,
      )
      scanned += 1
      if (view !== undefined) {
        items.push(view)
        payloads += view.payload.length
      }
      if (slices.isUsedUp) await slices.next()
    }
    const last = indexes.at(-1)
    if (last === undefined || indexes.length < INDEXES_AT_ONCE) return { items, next: null, scanned, end: true }
    from = isBackwards ? last - 1 : last + 1
  }
}

/** Applies `take` to a message while its content is valid. Resolves to undefined if the message is not in the queue. */
export function peekMessage<Found>(
  peek: MessagePeek,
  index: LogIndex,
  take: (message: PeekedMessage) => Found,
): Promise<Found | undefined> {
  return new Promise((resolve, reject) => {
    peek.read(index, (message) => {
      try {
        resolve(message === undefined ? undefined : take(message))
      } catch (error) {
        reject(error)
      }
    })
  })
}

async function firstIndex(peek: MessagePeek, { from, fromMs, isBackwards }: MessagesQuery): Promise<number> {
  if (fromMs === undefined) return from ?? (isBackwards ? Number.POSITIVE_INFINITY : 0)
  return isBackwards ? (await firstArrivedFrom(peek, fromMs + 1)) - 1 : firstArrivedFrom(peek, fromMs)
}

/**
 * The lowest index of a message that arrived at `timeMs` or later, or an index past the last message. The search is
 * binary, because arrival times ascend with the index.
 */
export async function firstArrivedFrom(peek: MessagePeek, timeMs: number): Promise<number> {
  let low = peek.near(0, false, 1)[0] ?? 0
  let high = (peek.near(Number.POSITIVE_INFINITY, true, 1)[0] ?? 0) + 1
  while (low < high) {
    const middle = Math.floor((low + high) / 2)
    const [index] = peek.near(middle, false, 1)
    const arrivedMs = index === undefined ? undefined : await peekMessage(peek, index, (message) => message.arrivedMs)
    if (index === undefined || arrivedMs === undefined || arrivedMs >= timeMs) high = middle
    else low = index + 1
  }
  return low
}

/** Messages in one page. */
export const MESSAGES_MAX = 500
const COUNT_DEFAULT = 50
/** Payload bytes of each message in a page, unless `truncate` is given. */
const LIST_BYTES = 1_000
/** Payload bytes of one message in one response between nodes. */
const BODY_BYTES_MAX = 1024 ** 2
const EMPTY_PAGE: MessagesPage = { items: [], next: null, scanned: 0, end: true }

const PAYLOAD_FORM = { truncate: z.number().optional(), isBase64: z.boolean() }

export const browseMessages = defineQueueAction({
  name: 'browseMessages',
  summary: 'Browse the messages of a queue without consuming them',
  input: MESSAGE_FILTER.extend({
    ...PAYLOAD_FORM,
    from: z.string().optional(),
    count: z.number().default(COUNT_DEFAULT),
    isBackwards: z.boolean(),
  }),
  destroys: false,
  permission: { tag: 'management', queue: 'read' },
  run(place, { from, truncate = LIST_BYTES, contains, ...query }, queue) {
    if (query.count < 1 || query.count > MESSAGES_MAX)
      return refusal('invalid', `count must be from 1 to ${MESSAGES_MAX}`)
    const start =
      from === undefined ? {} : /^\d{1,15}$/.test(from) ? { from: Number(from) } : { fromMs: Date.parse(from) }
    if (Number.isNaN(start.fromMs)) return refusal('invalid', 'from must be a message index or an ISO 8601 time')
    const bytesMax = Math.min(truncate, BODY_BYTES_MAX)
    return readMessagePage(place, queue, { ...query, ...start, bytesMax, contains: contains || undefined })
  },
  commands: [
    {
      name: 'list_messages',
      section: 'Queues',
      summary: 'Lists the messages of a queue without consuming them',
      usage: `[--vhost <vhost>] <queue> ${BROWSE_USAGE}`,
      options: BROWSE_OPTIONS,
      banner: "Listing messages of queue '<queue>' in vhost '{vhost}' ...",
      output: {
        kind: 'list',
        preset: 'index state arrived exchange routing_key payload_bytes payload',
        columns: MESSAGE_COLUMNS,
        rows: pageRows,
      },
      errors: { invalid: '--{error}' },
    },
  ],
})

export function pageRows({ items, next, scanned }: MessagesPage): CommandRows {
  return {
    rows: items,
    warnings: next === null ? [] : [`${scanned} messages were scanned; continue with --from ${next}`],
  }
}

export const showMessage = defineQueueAction({
  name: 'showMessage',
  summary: 'Get one message without consuming it',
  input: z.object({ ...PAYLOAD_FORM, index: z.int() }),
  destroys: false,
  permission: { tag: 'management', queue: 'read' },
  async run(place, { index, truncate = BODY_BYTES_MAX, isBase64 }, queue) {
    const bytesMax = Math.min(truncate, BODY_BYTES_MAX)
    const page = await readMessagePage(place, queue, { from: index, isBackwards: false, count: 1, bytesMax, isBase64 })
    if (!page.ok) return page
    const message = page.value.items.find((item) => item.index === index)
    return message === undefined ? refusal('missing', 'The queue has no such message') : ok(message)
  },
  commands: [
    {
      name: 'show_message',
      section: 'Queues',
      summary: 'Shows one message of a queue without consuming it',
      usage: '[--vhost <vhost>] <queue> <index>',
      arguments: [{ name: 'index', text: 'Message index, as list_messages shows it' }],
      options: PAYLOAD_OPTIONS,
      banner: "Showing message <index> of queue '<queue>' in vhost '{vhost}' ...",
      output: { kind: 'json' },
      errors: { invalid: 'the index must be an integer' },
    },
  ],
})

export const readMessages = defineQueueAction({
  name: 'messages',
  summary: "Read a page of messages on the queue's leader",
  input: MESSAGES_QUERY,
  destroys: false,
  permission: { tag: 'management', queue: 'read' },
  runsOn: 'queueLeader',
  async run(place, query, uid) {
    const record = place.app.metadata.queueByUid(uid)
    if (record !== undefined && isStream(record)) return scanStream(place, record, query)
    const peek = place.app.messages(uid)
    return ok(peek === undefined ? EMPTY_PAGE : await scanMessages(peek, query))
  },
})

/** The result is null if the message is no longer in the queue. */
export const readMessageBody = defineQueueAction({
  name: 'messageBody',
  summary: "Read a part of a message's body",
  input: z.object({ index: z.number(), from: z.number(), bytesMax: z.number().default(BODY_BYTES_MAX) }),
  destroys: false,
  permission: { tag: 'management', queue: 'read' },
  runsOn: 'queueLeader',
  async run(place, { index, ...part }, uid) {
    const take = ({ source, contentStart, contentEnd }: PeekedMessage) => ({
      bodyBytes: contentBodyBytes(source, contentStart),
      base64: copyBodyPart(source, contentStart, contentEnd, part).toString('base64'),
    })
    const record = place.app.metadata.queueByUid(uid)
    if (record !== undefined && isStream(record)) {
      const body = await peekStream(place, record, index, take)
      return body.ok ? ok(body.value ?? null) : body
    }
    const peek = place.app.messages(uid)
    return ok((peek && (await peekMessage(peek, index as LogIndex, take))) ?? null)
  },
})

export const findHolders = defineAction({
  name: 'holders',
  summary: 'Find the consumers that have not acknowledged these messages',
  input: z.object({ uid: QUEUE_UID, indexes: z.array(z.number()) }),
  destroys: false,
  permission: { tag: 'monitoring' },
  runsOn: 'allNodes',
  run({ app }, { uid, indexes }) {
    const wanted = new Set(indexes)
    const found: [index: number, MessageHolder][] = []
    app.clients.forEachUnacked(uid, ({ index, channelName, consumerTag, user, unackedMs }) => {
      if (wanted.has(index))
        found.push([index, { channel: channelName, consumer_tag: consumerTag, user, held_ms: Math.round(unackedMs) }])
    })
    return ok(found)
  },
})

export async function readMessagePage(
  place: Place,
  queue: QueueRecord,
  query: MessagesQuery,
): Promise<Outcome<MessagesPage>> {
  const found = await runOnQueue(place, readMessages, queue, query)
  if (!found.ok) return found
  const page = isDelayQueue(queue.name) ? { ...found.value, items: found.value.items.map(asScheduled) } : found.value
  const indexes = page.items.filter(({ state }) => state === 'unacked').map(({ index }) => index)
  if (indexes.length === 0) return ok(page)
  const { answers } = await runOnAllNodes(place, findHolders, { uid: queue.uid, indexes })
  const holders = new Map(answers.flatMap(({ value }) => value))
  return ok({ ...page, items: page.items.map((item) => ({ ...item, held_by: holders.get(item.index) ?? null })) })
}

/** A delayed-message exchange stores the due time of a message as its expiry time in the internal queue. */
function asScheduled(item: MessageView): MessageView {
  return item.state === 'ready' ? { ...item, state: 'scheduled', due: item.expires } : item
}
