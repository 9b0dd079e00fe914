/** Browsing the messages of a queue, retained MQTT messages and MQTT sessions, without changing them. */

import { Readable } from 'node:stream'
import type { QueueName, VhostName } from '@warren/kernel'
import type { QueueRecord } from '@warren/model'
import {
  type ActionInput,
  browseMessages,
  browseScheduled,
  listMqttSessions,
  type MqttSessionRow,
  readMessageBody,
  runOnQueue,
  showMessage,
  showMqttRetained,
} from '@warren/operations'
import { z } from 'zod'
import {
  accepted,
  PLAIN_NOT_FOUND,
  perform,
  permittedSubject,
  strictAdapterEndpoint,
  withWarnings,
} from '../../endpoint/action-endpoint.ts'
import { type Call, parameter } from '../../endpoint/call.ts'
import {
  type Endpoint,
  PAGE_QUERY,
  QUERY_FLAG,
  QUERY_NUMBER,
  QUERY_TEXT,
  type QueryShape,
  type Resources,
} from '../../endpoint/endpoint.ts'
import { statisticsOf, vhostsOf } from '../../endpoint/lookups.ts'
import { badRequest, existing, notFound } from '../../http/http-error.ts'
import { json, type Reply } from '../../http/reply.ts'
import {
  isNamedColumn,
  pageOf,
  pageReply,
  selected,
  slicePage,
  sorted,
  sortPath,
  withColumns,
} from '../../views/selection.ts'
import { decompressPayload } from './decompress.ts'

const PAYLOAD_QUERY: QueryShape = {
  truncate: QUERY_NUMBER.describe('The maximum number of bytes shown of a payload'),
  encoding: z.enum(['auto', 'base64']),
}
const MESSAGE_QUERY: QueryShape = {
  ...PAYLOAD_QUERY,
  raw: QUERY_TEXT.describe('Download the payload'),
  unpack: QUERY_TEXT.describe('With raw: decompress gzip, deflate, br or zstd'),
}
const MESSAGES_QUERY: QueryShape = {
  ...PAYLOAD_QUERY,
  from: QUERY_TEXT.describe('A message index or an ISO 8601 time'),
  order: QUERY_TEXT.describe('asc or desc'),
  count: QUERY_TEXT.describe('The maximum number of messages'),
  contains: QUERY_TEXT.describe('Only messages that contain this text'),
  routing_key: QUERY_TEXT.describe('Only messages with this routing key'),
  'header.*': QUERY_TEXT.describe('header.NAME=VALUE: only messages with this header'),
}

export const BROWSE_ROUTES: Resources = {
  '/queues/:vhost/:name/messages': { GET: browseEndpoint(browseMessages) },
  '/queues/:vhost/:name/messages/:index': {
    GET: strictAdapterEndpoint(showMessage, getMessage, { query: MESSAGE_QUERY }),
  },
  '/exchanges/:vhost/:name/scheduled': { GET: browseEndpoint(browseScheduled) },
}

const HEADER = 'header.'

function browseEndpoint(action: typeof browseMessages): Endpoint {
  const run = async (call: Call) => json(await perform(call, action, () => browseInput(call.query)))
  return strictAdapterEndpoint(action, run, { query: MESSAGES_QUERY })
}

function browseInput(query: URLSearchParams): ActionInput<typeof browseMessages> {
  const order = query.get('order') ?? 'asc'
  if (order !== 'asc' && order !== 'desc') throw badRequest('order must be asc or desc')
  const headers = [...query].flatMap(([name, value]) =>
    name.startsWith(HEADER) ? [[name.slice(HEADER.length), value]] : [],
  )
  return {
    ...payloadForm(query),
    from: query.get('from') || undefined,
    count: numberOf(query, 'count'),
    isBackwards: order === 'desc',
    contains: query.get('contains') ?? undefined,
    routingKey: query.get('routing_key') ?? undefined,
    headers: headers.length === 0 ? undefined : Object.fromEntries(headers),
  }
}

async function getMessage(call: Call): Promise<Reply> {
  const record = await permittedSubject(call, showMessage)
  const index = Number(parameter(call, 'index'))
  if (!Number.isSafeInteger(index)) throw notFound()
  if (call.query.has('raw')) return rawBody(call, record, index)
  const message = await runOnQueue(call, showMessage, record, { index, ...payloadForm(call.query) })
  return json(accepted(message, PLAIN_NOT_FOUND))
}

/** The payload is always an attachment: a browser that displayed it could run its scripts with the user's session. */
async function rawBody(call: Call, record: QueueRecord, index: number): Promise<Reply> {
  const partFrom = async (from: number): Promise<{ readonly bodyBytes: number; readonly part: Buffer } | undefined> => {
    const body = accepted(await runOnQueue(call, readMessageBody, record, { index, from }))
    return body === null ? undefined : { bodyBytes: body.bodyBytes, part: Buffer.from(body.base64, 'base64') }
  }
  const first = existing(await partFrom(0))
  async function* parts(): AsyncGenerator<Buffer> {
    let sent = 0
    for (
      let found: typeof first | undefined = first;
      found !== undefined && found.part.length > 0;
      found = await partFrom(sent)
    ) {
      yield found.part
      sent += found.part.length
      if (sent === found.bodyBytes) return
    }
    if (sent < first.bodyBytes) throw new Error('the message left the queue during the download')
  }
  const encoding = call.query.get('unpack')
  const whole = encoding === null ? undefined : await decompressPayload(parts(), encoding)
  const headers = {
    'content-disposition': `attachment; filename="message-${index}.bin"`,
    'x-content-type-options': 'nosniff',
  }
  if (whole !== undefined) return { kind: 'binary', bytes: whole.length, parts: Readable.from([whole]), headers }
  return { kind: 'binary', bytes: first.bodyBytes, parts: parts(), headers }
}

function payloadForm(query: URLSearchParams): {
  readonly truncate: number | undefined
  readonly isBase64: boolean
} {
  return { truncate: numberOf(query, 'truncate'), isBase64: query.get('encoding') === 'base64' }
}

function numberOf(query: URLSearchParams, name: string): number | undefined {
  const text = query.get(name) ?? ''
  if (text === '') return undefined
  if (!/^\d{1,15}$/.test(text)) throw badRequest(['not_integer', name])
  return Number(text)
}

const SESSIONS = {
  GET: strictAdapterEndpoint(listMqttSessions, sessions, {
    query: {
      ...PAGE_QUERY,
      ended: QUERY_FLAG.describe('Include sessions that have ended, while a node remembers their disconnect'),
    },
  }),
}
export const MQTT_ROUTES: Resources = {
  '/mqtt/sessions': SESSIONS,
  '/mqtt/sessions/:vhost': SESSIONS,
  '/mqtt/retained/:vhost/:name': {
    GET: strictAdapterEndpoint(showMqttRetained, retainedMessage, { query: MESSAGE_QUERY }),
  },
}

/** For a page in the default order, the nodes search by name and return only the rows up to that page. */
async function sessions(call: Call): Promise<Reply> {
  const { query } = call
  const page = pageOf(query)
  const input = { vhosts: vhostsOf(call), includesEnded: query.get('ended') === 'true' }
  if (page === undefined || query.get('use_regex') === 'true') {
    const { rows, warnings } = await perform(call, listMqttSessions, input)
    return withWarnings(call, selected(await withBacklogs(call, rows), query, true), warnings)
  }
  const isInOrder = sortPath(query).length === 0 && query.get('sort_reverse') !== 'true'
  const search = { contains: query.get('name') ?? undefined, limit: isInOrder ? page.number * page.size : undefined }
  const { rows, total, matches, warnings } = await perform(call, listMqttSessions, { ...input, ...search })
  const items = (await withBacklogs(call, slicePage(page, sorted([...rows], query)))).map(withColumns(query))
  return withWarnings(call, pageReply(page, items, { filtered: matches, total }), warnings)
}

/** Asks the leaders of the sessions' queues, so it does nothing unless `columns` names the field. */
async function withBacklogs(call: Call, rows: readonly MqttSessionRow[]): Promise<readonly MqttSessionRow[]> {
  if (!isNamedColumn(call.query, 'messages_ready')) return rows
  const queues = rows.map(
    ({ vhost, queue }) =>
      queue === null ? undefined : call.app.metadata.queue(vhost as VhostName, queue as QueueName), // Only looked up.
  )
  const numbers = await statisticsOf(
    call,
    queues.filter((queue) => queue !== undefined),
  )
  return rows.map((row, index) => {
    const queue = queues[index]
    const ready = queue && numbers.get(queue.uid)?.messagesReady
    return ready === undefined ? row : { ...row, messages_ready: ready }
  })
}

async function retainedMessage(call: Call): Promise<Reply> {
  const input = { vhost: call.vhost, topic: parameter(call, 'name'), ...payloadForm(call.query) }
  const { message, queue, index } = await perform(call, showMqttRetained, input)
  return call.query.has('raw') ? rawBody(call, queue, index) : json(message)
}
