/**
 * Publishing and getting messages. RabbitMQ's routes handle single messages, for testing and debugging. Warren's serve
 * clients without AMQP: they publish batches with confirms, and fetch messages to settle later.
 */

import { type ContentParts, tableLookup } from '@warren/codec'
import type { ExchangeName, QueueName } from '@warren/kernel'
import {
  deliverAtProblem,
  isDelayQueue,
  type QueueRecord,
  readTransactionHeaders,
  routingProperties,
  stripLineBreaks,
} from '@warren/model'
import { exchangeName, nextSlice, stringsIn, TAKEN_MAX } from '@warren/operations'
import { z } from 'zod'
import { PROPERTIES, readProperties, shortString, withHeaderTypes } from '../../endpoint/body-fields.ts'
import { type Call, parameter } from '../../endpoint/call.ts'
import { endpoint, parseInput, type Resources, strictEndpoint } from '../../endpoint/endpoint.ts'
import { requireResources } from '../../endpoint/permissions.ts'
import { badRequest, HttpError, missing, unavailable } from '../../http/http-error.ts'
import { json, type Reply } from '../../http/reply.ts'
import { isObject, type JsonObject, textOf } from '../../http/request-body.ts'
import {
  asUser,
  BrokerRefusal,
  definitionRefused,
  type HttpSession,
  openSession,
} from '../../messaging/http-session.ts'
import { messageList } from '../../messaging/message-json.ts'
import { publishBatch } from '../../messaging/publish-batch.ts'
import { getMessage, peekMessages, type Received, takeMessages, UnackedBatch } from '../../messaging/take-messages.ts'

const ACK_MODES = z.enum(['ack_requeue_true', 'ack_requeue_false', 'reject_requeue_true', 'reject_requeue_false'])
const PUBLISH_BODY = z.object({
  routing_key: z.string(),
  properties: PROPERTIES,
  headers_base64: z.string().optional().describe('That of a browsed message; unchanged headers keep their AMQP types'),
  payload: z.string(),
  payload_encoding: z.enum(['string', 'base64']),
})
const GET_BODY = z.object({
  ackmode: ACK_MODES,
  count: z.int().min(0).describe('The maximum number of messages'),
  encoding: z.enum(['auto', 'base64']),
  truncate: z.int().min(0).optional().describe('The maximum number of bytes shown of each payload'),
})

const PUBLISHED_MAX = 10_000
/** Proxies and clients give up after a minute. */
const WAIT_MS_MAX = 55_000
const RETURN_MS = 60_000
const RETURN_MS_MAX = 1_800_000
const PERSISTENT = 2

const MESSAGE = z.strictObject({
  routing_key: z.string(),
  payload: z.string(),
  payload_encoding: z.enum(['string', 'base64']).default('string'),
  properties: PROPERTIES.optional(),
})
// The messages are validated one by one, so that the first invalid one ends the work.
const BATCH_BODY = z.strictObject({
  messages: z
    .array(z.unknown().meta({ documentedAs: MESSAGE }))
    .min(1)
    .max(PUBLISHED_MAX),
})
const TAKE_BODY = z.strictObject({
  count: z.int().min(1).max(TAKEN_MAX).default(1),
  wait_ms: z.int().min(0).max(WAIT_MS_MAX).default(0).describe('How long to wait for the first message'),
  return_ms: z.int().min(1_000).max(RETURN_MS_MAX).default(RETURN_MS).describe('When to requeue unsettled messages'),
})

export const MESSAGE_ROUTES: Resources = {
  '/exchanges/:vhost/:name/publish': {
    POST: endpoint('management', 'Publish a message', publish, {
      body: PUBLISH_BODY,
      permissions: 'write to the exchange',
    }),
  },
  '/queues/:vhost/:name/get': {
    POST: endpoint('management', 'Get messages from a queue', getMessages, {
      body: GET_BODY,
      permissions: 'read the queue',
    }),
  },
  '/aliveness-test/:vhost': {
    GET: endpoint('management', 'Publish and consume a test message', testAliveness, {
      permissions: 'configure, read and publish to the queue aliveness-test',
    }),
  },
  '/exchanges/:vhost/:name/messages': {
    POST: strictEndpoint('management', 'Publish a batch of messages with confirms', publishMessages, {
      body: BATCH_BODY,
      permissions: 'write to the exchange',
    }),
  },
  '/queues/:vhost/:name/messages/take': {
    POST: strictEndpoint('management', 'Fetch a batch of messages to settle later', takeBatch, {
      body: TAKE_BODY,
      permissions: 'read the queue',
    }),
  },
}

/** The limit of the messages in one response. Further messages stay in the queue. */
const RESPONSE_BYTES_MAX = 64 * 1024 ** 2
/** All steps of a smaller publish together take a few milliseconds. */
const LARGE_REQUEST_BYTES = 262_144
const ALIVENESS_QUEUE = 'aliveness-test'
const NOT_FOUND = 404
const QUOTED_LENGTH_MAX = 100

/** Publishes as mandatory and waits for the confirm, so that the response tells whether a queue has the message. */
async function publish(call: Call, body: JsonObject): Promise<Reply> {
  await pauseIfLarge(call)
  const message: ContentParts = {
    exchange: exchangeName(parameter(call, 'name')),
    routingKey: textOf(body['routing_key'], 'routing_key'),
    properties: withHeaderTypes(readProperties(body['properties']), body['headers_base64']),
    body: payload(body),
  }
  await pauseIfLarge(call)
  const isRouted = await asUser(
    call,
    (session) => confirmed(session, message),
    ({ code, message: text }) => badRequest(`${code} ${text}`),
  )
  return json({ routed: isRouted })
}

/** Parsing a request, decoding its payloads and publishing them each take a step of their own. */
async function pauseIfLarge({ raw }: Call): Promise<void> {
  if (raw.length > LARGE_REQUEST_BYTES) await nextSlice()
}

function payload(body: JsonObject): Buffer {
  const text = textOf(body['payload'], 'payload')
  if (body['payload_encoding'] === 'string') return Buffer.from(text)
  if (body['payload_encoding'] === 'base64') {
    if (!/^[A-Za-z0-9+/\s]*(?:={1,2}\s*)?$/.test(text))
      throw badRequest(['not_base64', text.slice(0, QUOTED_LENGTH_MAX)]).explained({
        field: 'payload',
        text: 'The body is not valid base64.',
      })
    return Buffer.from(text, 'base64')
  }
  throw badRequest(['unsupported_encoding', body['payload_encoding'] ?? ''])
}

async function confirmed(session: HttpSession, message: ContentParts): Promise<boolean> {
  const refusal = session.contentRefusal(message)
  if (refusal !== undefined) throw badRequest(`406 ${refusal}`)
  const { fates, failure, limit } = await publishBatch(session, [message])
  if (failure !== undefined) throw failure
  if (fates[0] === 'refused') {
    const cause = limit === undefined ? '' : ` Cause: ${limit}.`
    throw badRequest(`rejected Unable to publish message. Check queue limits.${cause}`)
  }
  return fates[0] === 'confirmed'
}

async function getMessages(call: Call, body: JsonObject): Promise<Reply> {
  const mode = body['ackmode']
  if (!ACK_MODES.safeParse(mode).success) throw badRequest(`unknown ackmode: ${textOf(mode, 'ackmode')}`)
  const { count, encoding } = body
  const wanted = Number(textOf(count, 'count'))
  if (!Number.isSafeInteger(wanted) || wanted < 0) throw badRequest(['not_integer', count ?? ''])
  if (encoding !== 'auto' && encoding !== 'base64') throw badRequest(['unsupported_encoding', encoding ?? ''])
  const truncate =
    body['truncate'] === undefined ? Number.POSITIVE_INFINITY : Number(textOf(body['truncate'], 'truncate'))
  const queue = parameter(call, 'name')
  // A paused queue delivers nothing, and a single active consumer's queue nothing to others. But a get that would
  // requeue the messages only inspects them, and takes no tokens from a queue with a rate limit.
  const record = call.app.metadata.queue(call.vhost, queue as QueueName) // Only looked up.
  const isReserved = record?.pausedAtMs !== undefined || record?.settings.singleActiveConsumer === true
  const isLimited = record?.settings.deliveryRate !== undefined
  const isBrowsing = (isReserved || isLimited) && String(mode).endsWith('_true')
  const messages = await asUser(
    call,
    (session) =>
      isBrowsing
        ? peekMessages(session, queue, wanted, RESPONSE_BYTES_MAX, call.holdResponse)
        : take(session, call, wanted, String(mode)),
    ({ code, message: text }) => (code === NOT_FOUND ? missing(text) : badRequest(text)),
  )
  return messageList(messages, { encoding, shownBytesMax: truncate })
}

/** Messages are requeued only after the last get, or each get would return the same message. */
async function take(session: HttpSession, call: Call, count: number, mode: string): Promise<readonly Received[]> {
  const queue = parameter(call, 'name')
  const noAck = mode === 'ack_requeue_false'
  const messages: Received[] = []
  let bytes = 0
  while (messages.length < count && bytes < RESPONSE_BYTES_MAX) {
    const received = await getMessage(session, queue, noAck)
    if (received === undefined) break
    messages.push(received)
    bytes += received.bytes
    if (!call.holdResponse(received.bytes)) break
  }
  if (noAck || messages.length === 0) return messages
  await session.request({}, (channel, done) => {
    channel.settle(0, true, mode.endsWith('_true') ? 'release' : 'discard')
    done()
  })
  return messages
}

/** Sends one message through a dedicated queue, which is not deleted afterwards (RabbitMQ). */
async function testAliveness(call: Call): Promise<Reply> {
  const message = { exchange: '', routingKey: ALIVENESS_QUEUE, properties: {}, body: Buffer.from('test_message') }
  const spec = { queue: ALIVENESS_QUEUE, durable: false, exclusive: false, autoDelete: false, arguments: [] }
  const isAlive = await asUser(call, async (session) => {
    await session.request({}, (channel, done) => channel.declareQueue(spec, () => done()))
    await session.publish(message)
    return (await getMessage(session, ALIVENESS_QUEUE, true)) !== undefined
  })
  if (!isAlive) throw new HttpError(503, { status: 'failed', reason: 'the test message was not received' })
  return json({ status: 'ok' })
}

/** Every message is checked before the first is published. From then on the response has a result for each. */
async function publishMessages(call: Call, { messages }: z.infer<typeof BATCH_BODY>): Promise<Reply> {
  const exchange = exchangeName(parameter(call, 'name'))
  await pauseIfLarge(call)
  const outgoing = messages.map((message, at) => outgoingOf(exchange, message, at))
  await pauseIfLarge(call)
  const routingKeys = outgoing.flatMap(routingKeysOf)
  await requireResources(call, () => [{ kind: 'publish', name: exchange, routingKeys }])
  const { fates, failure, limit } = await asUser(call, (session) => {
    for (const [at, message] of outgoing.entries()) {
      const refusal =
        session.contentRefusal(message) ??
        delayProblem(call, exchange, message) ??
        transactionProblem(call, exchange, message)
      if (refusal !== undefined) throw badRequest(`message ${at}: ${refusal}`)
    }
    return publishBatch(session, outgoing)
  })
  const confirmed = fates.filter((fate) => fate === 'confirmed').length
  const reason = failure?.message ?? limit
  return json({ confirmed, results: [...fates], ...(reason === undefined ? {} : { reason }) })
}

/** An unreadable x-deliver-at is an error only if the message reaches a delayed exchange, directly or through bindings. */
function delayProblem({ app, vhost }: Call, exchange: ExchangeName, message: ContentParts): string | undefined {
  const { headers = [] } = message.properties
  const problem = deliverAtProblem(headers)
  if (problem === undefined || app.metadata.exchange(vhost, exchange)?.type === 'x-delayed-message') return problem
  const reached: QueueRecord[] = []
  const extraKeys = routingKeysOf(message).slice(1)
  const partOf = (part?: string) => (part === undefined ? headers : routingProperties(message.properties))
  app.metadata.router.route(vhost, exchange, message.routingKey, partOf, reached, extraKeys)
  return reached.some(({ name }) => isDelayQueue(name)) ? problem : undefined
}

function transactionProblem({ app, vhost }: Call, exchange: ExchangeName, message: ContentParts): string | undefined {
  if (app.metadata.exchange(vhost, exchange)?.type !== 'x-transactional') return undefined
  const { headers = [] } = message.properties
  const read = readTransactionHeaders((name) => tableLookup(headers, name), message.body.length, 'direct')
  return read.ok ? undefined : read.error
}

/** Topic permissions also apply to the keys in the headers CC and BCC. */
function routingKeysOf({ routingKey, properties: { headers = [] } }: ContentParts): readonly string[] {
  return [routingKey, ...stringsIn(headers, 'CC'), ...stringsIn(headers, 'BCC')]
}

function outgoingOf(exchange: string, json: unknown, at: number): ContentParts {
  const message = parseInput(MESSAGE, json, ['messages', at])
  try {
    return {
      exchange,
      routingKey: shortString(message.routing_key, 'routing_key'),
      properties: { deliveryMode: PERSISTENT, ...readProperties(message.properties) },
      body: payload({ payload: message.payload, payload_encoding: message.payload_encoding }),
    }
  } catch (error) {
    if (!(error instanceof HttpError) || !isObject(error.body)) throw error
    throw badRequest(`message ${at}: ${[error.body['reason']].flat().join(' ')}`)
  }
}

async function takeBatch(call: Call, body: z.infer<typeof TAKE_BODY>): Promise<Reply> {
  const { app, node, caller, request } = call
  const { count, wait_ms: waitMs, return_ms: returnMs } = body
  if (!app.taken.hasCapacity) throw unavailable('this node holds too many unsettled batches')
  const left = new AbortController()
  const leave = (): void => left.abort()
  request.socket.once('close', leave)
  let session: HttpSession | undefined
  try {
    session = await openSession(call)
    const queue = stripLineBreaks(parameter(call, 'name')) // As basic.consume does.
    const isAutoDelete = () => app.metadata.queue(call.vhost, queue as QueueName)?.autoDelete === true // Looked up only.
    const messages = await takeMessages(session, {
      queue,
      count,
      waitMs,
      isAutoDelete,
      gone: left.signal,
      hold: call.holdResponse,
    })
    if (messages.length === 0 || left.signal.aborted) {
      session.close()
      return json({ token: null, messages: [] })
    }
    const token = app.taken.add(node.name, new UnackedBatch(caller.user.name, session, messages), returnMs)
    return await messageList(messages, {
      encoding: 'auto',
      shownBytesMax: Number.POSITIVE_INFINITY,
      showsTags: true,
      before: `{"token":${JSON.stringify(token)},"messages":`,
      after: '}',
    })
  } catch (error) {
    session?.close()
    throw error instanceof BrokerRefusal ? definitionRefused(error) : error
  } finally {
    request.socket.off('close', leave)
  }
}
