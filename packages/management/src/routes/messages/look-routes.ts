/** Looks into queues: messages stay where they are, as they are. What takes them is in message-routes.ts. */
import { Readable } from 'node:stream'
import type { QueueRecord } from '@warren/model'
import { lookAtMessage, lookAtMessages, MESSAGES_MAX, messageBodyPart } from '@warren/operations'
import { z } from 'zod'
import { type Answer, json } from '../../http/answer.ts'
import { type Call, parameter } from '../../http/call.ts'
import { QUERY_NUMBER, QUERY_TEXT, type QueryShape, type Resources, strictEndpoint } from '../../http/endpoint.ts'
import { badRequest, notFound, unavailable } from '../../http/refusal.ts'
import { permittedQueue } from '../action-endpoint.ts'
import { queueOf } from '../queue-lookup.ts'
import { unpackedBody } from './unpacked-body.ts'

const PAYLOAD_QUERY: QueryShape = { truncate: QUERY_NUMBER, encoding: z.enum(['auto', 'base64']) }
export const MESSAGES_QUERY: QueryShape = {
  ...PAYLOAD_QUERY,
  from: QUERY_TEXT,
  order: QUERY_TEXT,
  count: QUERY_TEXT,
  contains: QUERY_TEXT,
  routing_key: QUERY_TEXT,
  'header.*': QUERY_TEXT,
}

export const LOOK_ROUTES: Resources = {
  '/queues/:vhost/:name/messages': {
    GET: strictEndpoint(
      'management',
      'Browse the messages of a queue without consuming them',
      async (call) => messagesPage(call, await readableQueue(call)),
      { query: MESSAGES_QUERY },
    ),
  },
  '/queues/:vhost/:name/messages/:index': {
    GET: strictEndpoint('management', 'Get one message without consuming it', showMessage, {
      query: { ...PAYLOAD_QUERY, raw: QUERY_TEXT, unpack: QUERY_TEXT },
    }),
  },
}

const COUNT_DEFAULT = 50
/** Of a payload in a list, unless `truncate` says otherwise. */
const LIST_BYTES = 1_000
/** Of one message: what is more comes with `raw`. */
const WHOLE_BYTES_MAX = 1024 ** 2
const HEADER = 'header.'

export async function messagesPage(call: Call, record: QueueRecord): Promise<Answer> {
  const { query } = call
  const count = numberOf(query, 'count') ?? COUNT_DEFAULT
  if (count < 1 || count > MESSAGES_MAX) throw badRequest(`count must be from 1 to ${MESSAGES_MAX}`)
  const order = query.get('order') ?? 'asc'
  if (order !== 'asc' && order !== 'desc') throw badRequest('order must be asc or desc')
  const [contains, routingKey] = [query.get('contains') ?? '', query.get('routing_key')]
  const headers = [...query].flatMap(([name, value]) =>
    name.startsWith(HEADER) ? [[name.slice(HEADER.length), value]] : [],
  )
  const page = await lookAtMessages(call, record, {
    ...startOf(query),
    isBackwards: order === 'desc',
    count,
    ...payloadForm(query, LIST_BYTES),
    ...(contains === '' ? {} : { contains }),
    ...(routingKey === null ? {} : { routingKey }),
    ...(headers.length === 0 ? {} : { headers: Object.fromEntries(headers) }),
  })
  if (!page.ok) throw unavailable(page.error.text)
  return json(page.value)
}

async function showMessage(call: Call): Promise<Answer> {
  const record = await readableQueue(call)
  const index = Number(parameter(call, 'index'))
  if (!Number.isSafeInteger(index)) throw notFound()
  if (call.query.has('raw')) return rawBody(call, index)
  const message = await lookAtMessage(call, record, { index, ...payloadForm(call.query, WHOLE_BYTES_MAX) })
  if (!message.ok) throw unavailable(message.error.text)
  if (message.value === undefined) throw notFound()
  return json(message.value)
}

/** Always to be saved, whatever it is: shown by a browser, it could be a page that acts for who looks at it. */
async function rawBody(call: Call, index: number): Promise<Answer> {
  const record = queueOf(call)
  const partFrom = async (from: number): Promise<{ readonly bodyBytes: number; readonly part: Buffer } | undefined> => {
    const answer = await messageBodyPart(call, record, { index, from })
    if (!answer.ok) throw unavailable(answer.error.text)
    return answer.value
  }
  const first = await partFrom(0)
  if (first === undefined) throw notFound()
  async function* parts(): AsyncGenerator<Buffer> {
    let sent = 0
    for (let found = first; found !== undefined && found.part.length > 0; found = await partFrom(sent)) {
      yield found.part
      sent += found.part.length
      if (sent === found.bodyBytes) return
    }
    if (sent < (first?.bodyBytes ?? 0)) throw new Error('the message went while it was sent')
  }
  const packing = call.query.get('unpack')
  const whole = packing === null ? undefined : await unpackedBody(parts(), packing)
  const headers = {
    'content-disposition': `attachment; filename="message-${index}.bin"`,
    'x-content-type-options': 'nosniff',
  }
  if (whole !== undefined) return { kind: 'octets', bytes: whole.length, parts: Readable.from([whole]), headers }
  return { kind: 'octets', bytes: first.bodyBytes, parts: parts(), headers }
}

export function readableQueue(call: Call): Promise<QueueRecord> {
  return permittedQueue(call, 'read')
}

/** `from`: an index, or a time as in `2026-12-22T14:03:00Z`. */
function startOf(query: URLSearchParams): { readonly from?: number; readonly fromMs?: number } {
  const from = query.get('from') ?? ''
  if (from === '') return {}
  if (/^\d{1,15}$/.test(from)) return { from: Number(from) }
  const fromMs = Date.parse(from)
  if (Number.isNaN(fromMs)) throw badRequest('from must be a message index or an ISO 8601 time')
  return { fromMs }
}

function payloadForm(query: URLSearchParams, bytes: number): { readonly bytesMax: number; readonly isBase64: boolean } {
  const bytesMax = Math.min(numberOf(query, 'truncate') ?? bytes, WHOLE_BYTES_MAX)
  return { bytesMax, isBase64: query.get('encoding') === 'base64' }
}

function numberOf(query: URLSearchParams, name: string): number | undefined {
  const text = query.get(name) ?? ''
  if (text === '') return undefined
  if (!/^\d{1,15}$/.test(text)) throw badRequest(['not_integer', name])
  return Number(text)
}
