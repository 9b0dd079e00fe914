/** RabbitMQ's routes for publishing and getting single messages, meant for testing and debugging. */
import type { ContentParts } from '@warren/codec'
import { propertiesJson } from '@warren/operations'
import { z } from 'zod'
import { PROPERTIES, readProperties } from '../../endpoint/body-fields.ts'
import { type Call, parameter } from '../../endpoint/call.ts'
import { endpoint, type Resources } from '../../endpoint/endpoint.ts'
import { exchangeName } from '../../endpoint/lookups.ts'
import { badRequest, HttpError, missing } from '../../http/http-error.ts'
import { json, list, type Reply } from '../../http/reply.ts'
import { type JsonObject, textOf } from '../../http/request-body.ts'
import { asUser } from '../../messaging/as-user.ts'
import type { HttpSession } from '../../messaging/http-session.ts'
import { publishBatch } from '../../messaging/publish-batch.ts'
import { getMessage, type Received } from '../../messaging/take-messages.ts'

const ACK_MODES = z.enum(['ack_requeue_true', 'ack_requeue_false', 'reject_requeue_true', 'reject_requeue_false'])
const PUBLISH_BODY = z.object({
  routing_key: z.string(),
  properties: PROPERTIES,
  payload: z.string(),
  payload_encoding: z.enum(['string', 'base64']),
})
const GET_BODY = z.object({
  ackmode: ACK_MODES,
  count: z.int().min(0).describe('The maximum number of messages'),
  encoding: z.enum(['auto', 'base64']),
  truncate: z.int().min(0).optional().describe('The maximum number of bytes shown of each payload'),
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
}

/** The limit of the payloads in one response. Further messages stay in the queue. */
const RESPONSE_BYTES_MAX = 64 * 1024 ** 2
const ALIVENESS_QUEUE = 'aliveness-test'
const NOT_FOUND = 404
const QUOTED_LENGTH_MAX = 100

/** Publishes as mandatory and waits for the confirm, so that the response tells whether a queue has the message. */
async function publish(call: Call, body: JsonObject): Promise<Reply> {
  const message: ContentParts = {
    exchange: exchangeName(parameter(call, 'name')),
    routingKey: textOf(body['routing_key'], 'routing_key'),
    properties: readProperties(body['properties']),
    body: payload(body),
  }
  const isRouted = await asUser(
    call,
    (session) => confirmed(session, message),
    ({ code, message: text }) => badRequest(`${code} ${text}`),
  )
  return json({ routed: isRouted })
}

export function payload(body: JsonObject): Buffer {
  const text = textOf(body['payload'], 'payload')
  if (body['payload_encoding'] === 'string') return Buffer.from(text)
  if (body['payload_encoding'] === 'base64') {
    if (!/^[A-Za-z0-9+/\s]*(?:={1,2}\s*)?$/.test(text))
      throw badRequest(['not_base64', text.slice(0, QUOTED_LENGTH_MAX)])
    return Buffer.from(text, 'base64')
  }
  throw badRequest(['unsupported_encoding', body['payload_encoding'] ?? ''])
}

async function confirmed(session: HttpSession, message: ContentParts): Promise<boolean> {
  const refusal = session.contentRefusal(message)
  if (refusal !== undefined) throw badRequest(`406 ${refusal}`)
  const { fates, failure } = await publishBatch(session, [message])
  if (failure !== undefined) throw failure
  if (fates[0] === 'refused') throw badRequest('rejected Unable to publish message. Check queue limits.')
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
  const messages = await asUser(
    call,
    (session) => take(session, parameter(call, 'name'), wanted, String(mode)),
    ({ code, message: text }) => (code === NOT_FOUND ? missing(text) : badRequest(text)),
  )
  return list(messages.map((message) => messageJson(message, encoding, truncate)))
}

/** Messages are requeued only after the last get, or each get would return the same message. */
async function take(session: HttpSession, queue: string, count: number, mode: string): Promise<readonly Received[]> {
  const noAck = mode === 'ack_requeue_false'
  const messages: Received[] = []
  let bytes = 0
  while (messages.length < count && bytes < RESPONSE_BYTES_MAX) {
    const received = await getMessage(session, queue, noAck)
    if (received === undefined) break
    messages.push(received)
    bytes += received.body.length
  }
  if (noAck || messages.length === 0) return messages
  await session.request({}, (channel, done) => {
    channel.settle(0, true, mode.endsWith('_true') ? 'release' : 'discard')
    done()
  })
  return messages
}

export function messageJson(message: Received, encoding: string, truncate: number): JsonObject {
  const { properties, body, remaining } = message
  const shown = body.subarray(0, truncate)
  const isText = encoding === 'auto' && Buffer.from(shown.toString()).equals(shown)
  return {
    payload_bytes: body.length,
    redelivered: message.redelivered,
    exchange: message.exchange,
    routing_key: message.routingKey,
    ...(remaining === undefined ? {} : { message_count: remaining }),
    properties: propertiesJson(properties),
    payload: isText ? shown.toString() : shown.toString('base64'),
    payload_encoding: isText ? 'string' : 'base64',
  }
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
