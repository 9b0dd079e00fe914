/** For clients without AMQP: publishing batches with confirms, and fetching and settling messages. */
import type { ContentParts } from '@warren/codec'
import type { ExchangeName, QueueName } from '@warren/kernel'
import { deliverAtProblem, isDelayQueue, type QueueRecord, stripLineBreaks } from '@warren/model'
import { actionErrorText, type SettledBatch, settleTaken, type TakenAnswer, type TakenTags } from '@warren/operations'
import { z } from 'zod'
import { PROPERTIES, readProperties, shortString } from '../../endpoint/body-fields.ts'
import { type Call, parameter } from '../../endpoint/call.ts'
import { parseInput, type Resources, strictEndpoint } from '../../endpoint/endpoint.ts'
import { exchangeName } from '../../endpoint/lookups.ts'
import { requirePublish } from '../../endpoint/permissions.ts'
import { badRequest, HttpError, missing, unavailable } from '../../http/http-error.ts'
import { json, type Reply } from '../../http/reply.ts'
import { isObject } from '../../http/request-body.ts'
import { asUser, definitionRefused, openSession } from '../../messaging/as-user.ts'
import { BrokerRefusal, type HttpSession } from '../../messaging/http-session.ts'
import { publishBatch } from '../../messaging/publish-batch.ts'
import { HeldBatch, takeMessages } from '../../messaging/take-messages.ts'
import { messageJson, payload } from './message-routes.ts'

const PUBLISHED_MAX = 10_000
const TAKEN_MAX = 1_000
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
const PUBLISH_BODY = z.strictObject({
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
const TAGS = z
  .custom<TakenTags>(
    (tags) => tags === 'all' || (Array.isArray(tags) && tags.length <= TAKEN_MAX && tags.every(Number.isSafeInteger)),
    `expected "all" or an array of up to ${TAKEN_MAX} tags`,
  )
  .meta({ anyOf: [{ const: 'all' }, { type: 'array', items: { type: 'integer' } }] })
const SETTLE_BODY = z
  .strictObject({ ack: TAGS.optional(), requeue: TAGS.optional(), reject: TAGS.optional() })
  .refine((body) => Object.values(body).filter((tags) => tags === 'all').length <= 1, 'only one field may be "all"')

export const CLIENT_MESSAGE_ROUTES: Resources = {
  '/exchanges/:vhost/:name/messages': {
    POST: strictEndpoint('management', 'Publish a batch of messages with confirms', publishMessages, {
      body: PUBLISH_BODY,
      permissions: 'write to the exchange',
    }),
  },
  '/queues/:vhost/:name/messages/take': {
    POST: strictEndpoint('management', 'Fetch a batch of messages to settle later', take, {
      body: TAKE_BODY,
      permissions: 'read the queue',
    }),
  },
  '/taken/:token': {
    POST: strictEndpoint('management', 'Settle fetched messages; an empty body acknowledges all', answer, {
      body: SETTLE_BODY,
    }),
    DELETE: strictEndpoint('management', 'Requeue fetched messages', requeueAll, { status: [200] }),
  },
}

/** Every message is checked before the first is published. From then on the response has a result for each. */
async function publishMessages(call: Call, { messages }: z.infer<typeof PUBLISH_BODY>): Promise<Reply> {
  const exchange = exchangeName(parameter(call, 'name'))
  const outgoing = messages.map((message, at) => outgoingOf(exchange, message, at))
  await requirePublish(call, exchange, outgoing.flatMap(routingKeysOf))
  const { fates, failure } = await asUser(call, (session) => {
    for (const [at, message] of outgoing.entries()) {
      const refusal = session.contentRefusal(message) ?? delayProblem(call, exchange, message)
      if (refusal !== undefined) throw badRequest(`message ${at}: ${refusal}`)
    }
    return publishBatch(session, outgoing)
  })
  const confirmed = fates.filter((fate) => fate === 'confirmed').length
  return json({ confirmed, results: [...fates], ...(failure === undefined ? {} : { reason: failure.message }) })
}

/** An unreadable x-deliver-at is an error only if the message reaches a delayed exchange, directly or through bindings. */
function delayProblem({ app, vhost }: Call, exchange: ExchangeName, message: ContentParts): string | undefined {
  const { headers = [] } = message.properties
  const problem = deliverAtProblem(headers)
  if (problem === undefined || app.metadata.exchange(vhost, exchange)?.type === 'x-delayed-message') return problem
  const reached: QueueRecord[] = []
  app.metadata.router.route(
    vhost,
    exchange,
    message.routingKey,
    () => headers,
    reached,
    routingKeysOf(message).slice(1),
  )
  return reached.some(({ name }) => isDelayQueue(name)) ? problem : undefined
}

/** Topic permissions also apply to the keys in the headers CC and BCC. */
function routingKeysOf({ routingKey, properties: { headers = [] } }: ContentParts): readonly string[] {
  const selected = headers.flatMap(({ name, value }) =>
    (name === 'CC' || name === 'BCC') && value.type === 'array' ? value.value : [],
  )
  return [routingKey, ...selected.flatMap((key) => (key.type === 'longstr' ? [key.value] : []))]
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

async function take(call: Call, body: z.infer<typeof TAKE_BODY>): Promise<Reply> {
  const { app, node, caller, request } = call
  const { count, wait_ms: waitMs, return_ms: returnMs } = body
  if (!app.taken.hasRoom) throw unavailable('this node holds too many unsettled batches')
  const left = new AbortController()
  const leave = (): void => left.abort()
  request.socket.once('close', leave)
  let session: HttpSession | undefined
  try {
    session = await openSession(call)
    const queue = stripLineBreaks(parameter(call, 'name')) // As basic.consume does.
    const isAutoDelete = () => app.metadata.queue(call.vhost, queue as QueueName)?.autoDelete === true // Looked up only.
    const messages = await takeMessages(session, { queue, count, waitMs, isAutoDelete, gone: left.signal })
    if (messages.length === 0 || left.signal.aborted) {
      session.close()
      return json({ token: null, messages: [] })
    }
    const token = app.taken.add(node.name, new HeldBatch(caller.user.name, session, messages), returnMs)
    const shown = messages.map((message) => ({
      tag: message.tag,
      ...messageJson(message, 'auto', Number.POSITIVE_INFINITY),
    }))
    return json({ token, messages: shown })
  } catch (error) {
    session?.close()
    throw error instanceof BrokerRefusal ? definitionRefused(error) : error
  } finally {
    request.socket.off('close', leave)
  }
}

/** An empty body acknowledges all. */
async function answer(call: Call, body: z.infer<typeof SETTLE_BODY>): Promise<Reply> {
  const { ack = Object.keys(body).length === 0 ? 'all' : [], requeue = [], reject = [] } = body
  return json(await settled(call, { ack, requeue, reject }))
}

async function requeueAll(call: Call): Promise<Reply> {
  return json(await settled(call, { ack: [], requeue: 'all', reject: [] }))
}

async function settled(call: Call, answered: TakenAnswer): Promise<Extract<SettledBatch, { left: number }>> {
  const outcome = await settleTaken(call, parameter(call, 'token'), call.caller.user.name, answered)
  if (!outcome.ok) throw unavailable(actionErrorText(outcome.error))
  if (outcome.value === null) throw missing('unknown token: its messages have been settled or requeued')
  if ('refusal' in outcome.value) throw badRequest(outcome.value.refusal)
  return outcome.value
}
