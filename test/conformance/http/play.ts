// Sends the requests to one broker and writes down its answers, with a word in place of what differs from start to start.

import { setTimeout as sleep } from 'node:timers/promises'
import { connect } from 'amqplib'
import { NEWER_REQUESTS } from './newer-requests.ts'
import { type HttpRequest, requestText } from './request-forms.ts'
import { LIVE_REQUESTS, REQUESTS } from './requests.ts'

export interface HttpTarget {
  readonly name: string
  /** `http://127.0.0.1:15672` */
  readonly url: string
  readonly node: string
  readonly amqpPort: number
  /** Where its files are; transcripts do not tell. */
  readonly folder: string
  /** Until what happened is in its statistics. */
  readonly statisticsMs: number
}

export type JsonValue = null | boolean | number | string | readonly JsonValue[] | { readonly [name: string]: JsonValue }
export interface HttpAnswer {
  readonly request: string
  readonly status: number
  readonly headers: Readonly<Record<string, string>>
  readonly body: JsonValue
}

const HEADERS = ['allow', 'content-type', 'location', 'www-authenticate', 'x-frame-options']
const ANSWER_MS = 30_000

/** `hasNewer`: the broker has the routes of RabbitMQ 4.2. */
export async function playRequests(target: HttpTarget, hasNewer = true): Promise<readonly HttpAnswer[]> {
  const answers: HttpAnswer[] = []
  for (const request of REQUESTS) answers.push(await ask(target, request, ''))
  const client = await connect(`amqp://guest:guest@127.0.0.1:${target.amqpPort}`, {
    clientProperties: { connection_name: 'observed' },
  })
  client.on('error', () => undefined) // It is closed through the API at the end.
  const channel = await client.createConfirmChannel()
  channel.on('error', () => undefined)
  await channel.assertQueue('watched', { durable: true, arguments: { 'x-max-length': 100 } })
  await channel.prefetch(2)
  await channel.consume('watched', () => undefined, { consumerTag: 'watcher', arguments: { 'x-priority': 3 } })
  for (let i = 0; i < 5; i += 1) channel.sendToQueue('watched', Buffer.from('12345'), { persistent: true })
  await channel.waitForConfirms()
  answers.push(...(await askWithClient(target, LIVE_REQUESTS)))
  return hasNewer ? [...answers, ...(await playNewer(target))] : answers
}

async function playNewer(target: HttpTarget): Promise<readonly HttpAnswer[]> {
  const client = await connect(`amqp://guest:guest@127.0.0.1:${target.amqpPort}`)
  const channel = await client.createConfirmChannel()
  await channel.assertQueue('exclusive', { exclusive: true })
  channel.sendToQueue('exclusive', Buffer.from('12345'))
  await channel.waitForConfirms()
  await channel.get('exclusive', { noAck: true })
  return askWithClient(target, NEWER_REQUESTS).finally(() => client.close())
}

/** `{connection}` stands for the one connection that is open. */
async function askWithClient(target: HttpTarget, requests: readonly HttpRequest[]): Promise<readonly HttpAnswer[]> {
  await sleep(target.statisticsMs)
  const listed = await ask(target, { method: 'GET', path: '/connections?columns=name' }, '', false)
  const names = listed.body as readonly { readonly name: string }[]
  const answers: HttpAnswer[] = []
  for (const request of requests) answers.push(await ask(target, request, names.at(-1)?.name ?? 'none'))
  return answers
}

async function ask(
  target: HttpTarget,
  request: HttpRequest,
  connection: string,
  isNeutral = true,
): Promise<HttpAnswer> {
  const { url, node, amqpPort, folder } = target
  const fill = (text: string, encode: (part: string) => string): string =>
    text
      .replaceAll('{node}', encode(node))
      .replaceAll('{connection}', encode(connection))
      .replaceAll('{amqp}', String(amqpPort))
  const body = typeof request.body === 'string' ? request.body : JSON.stringify(request.body)
  const as = request.as === undefined ? 'guest:guest' : request.as
  const response = await fetch(`${url}/api${fill(request.path, encodeURIComponent)}`, {
    method: request.method,
    headers: {
      'content-type': 'application/json',
      ...(as === null ? {} : { authorization: `Basic ${Buffer.from(as).toString('base64')}` }),
      ...request.headers,
    },
    ...(body === undefined ? {} : { body: fill(body, (part) => part) }),
    signal: AbortSignal.timeout(ANSWER_MS),
  })
  const text = await response.text()
  const neutral = (value: string): string =>
    isNeutral
      ? value
          .replaceAll(connection === '' ? '\0' : connection, '{connection}')
          .replaceAll(folder, '{folder}')
          .replaceAll(node, '{node}')
      : value
  const headers = HEADERS.flatMap((name) => {
    const value = response.headers.get(name)
    return value === null ? [] : [[name, name === 'allow' ? value.split(', ').sort().join(', ') : value]]
  })
  return {
    request: requestText(request),
    status: response.status,
    headers: Object.fromEntries(headers),
    body: text === '' ? '' : parsed(neutral(text)),
  }
}

/** As it is, where it is no JSON. */
function parsed(text: string): JsonValue {
  try {
    return JSON.parse(text) as JsonValue
  } catch {
    return text
  }
}
