// The contents of the queues in babc4b5.data, which has no manifest. The recorder uses some of the same names.
import type { Options } from 'amqplib'

export interface StoredMessage {
  readonly exchange: string
  readonly routingKey: string
  readonly body: Buffer
  readonly properties: Options.Publish
}

export interface StoredQueue {
  readonly vhost: string
  readonly name: string
  readonly arguments: Readonly<Record<string, unknown>>
  /** The messages in order, without those that were acknowledged. */
  readonly messages: readonly StoredMessage[]
}

export const UNICODE_VHOST = 'größe/中文'
export const UNICODE_QUEUE = 'очередь 📬'
const FANOUT = 'to-several'
const MIRRORED = 'ha.orders'
/** This queue existed only on the losing side of a partition, so its messages are in `kept-aside/`. */
export const KEPT_ASIDE = 'kept aside'
export const KEPT_MESSAGES = 40
/** Every third of these messages was acknowledged, starting with the first. */
const PUBLISHED = 300
/** These messages went to three queues, each of which acknowledged a different part. */
const SHARED = 60
const SHARING = [
  { name: 'shared.whole', from: 0, to: SHARED },
  { name: 'shared.tail', from: 25, to: SHARED },
  { name: 'shared.none', from: SHARED, to: SHARED },
] as const
/** Published through three nodes in turn, with the first 40 acknowledged, and as many again through the last node. */
const MIRRORED_PUBLISHED = 90
const MIRRORED_ACKNOWLEDGED = 40
const LARGE_BODIES = [300_000, 1_500_000] as const

export function textOf(queue: string, number: number): Buffer {
  return Buffer.from(`${queue} ${number}`)
}

function largeBody(bytes: number): Buffer {
  return Buffer.alloc(bytes, `${bytes} octets, and again: `)
}

export const PERSISTENT = { deliveryMode: 2 } as const
/** Every AMQP property. The expiration is too long to be reached. */
export const ALL_PROPERTIES: Options.Publish = {
  ...PERSISTENT,
  contentType: 'text/größe',
  contentEncoding: 'identity',
  headers: { number: 1, yes: true, nested: { list: ['a', 2, null] }, ключ: 'значение' },
  priority: 7,
  correlationId: 'c-1',
  replyTo: 'answers',
  expiration: '315360000000',
  messageId: 'm-1',
  timestamp: 1_700_000_000,
  type: 'order',
  appId: 'stored-data',
}

function sent(queue: string, from: number, to: number, exchange = ''): readonly StoredMessage[] {
  const routingKey = exchange === '' ? queue : ''
  return Array.from({ length: to - from }, (_, i) => {
    return { exchange, routingKey, body: textOf(exchange || queue, from + i), properties: PERSISTENT }
  })
}

export const STORED_QUEUES: readonly StoredQueue[] = [
  {
    vhost: '/',
    name: 'plain',
    arguments: {},
    messages: sent('plain', 0, PUBLISHED).filter((_, i) => i % 3 !== 0),
  },
  ...SHARING.map(({ name, from, to }) => {
    return { vhost: '/', name, arguments: {}, messages: sent(name, from, to, FANOUT) }
  }),
  {
    vhost: '/',
    name: 'large',
    arguments: { 'x-max-length': 1000, 'x-message-ttl': 31_536_000_000 },
    messages: LARGE_BODIES.map((bytes) => {
      return { exchange: '', routingKey: 'large', body: largeBody(bytes), properties: PERSISTENT }
    }),
  },
  { vhost: '/', name: 'emptied', arguments: {}, messages: [] },
  {
    vhost: UNICODE_VHOST,
    name: UNICODE_QUEUE,
    arguments: {},
    messages: [
      { exchange: 'события', routingKey: 'a.größe.b', body: Buffer.from('тело'), properties: ALL_PROPERTIES },
      { exchange: 'события', routingKey: 'a.größe.c', body: Buffer.alloc(0), properties: PERSISTENT },
    ],
  },
  {
    vhost: '/',
    name: MIRRORED,
    arguments: {},
    messages: sent(MIRRORED, MIRRORED_ACKNOWLEDGED, 2 * MIRRORED_PUBLISHED),
  },
]
