// The queues, links and clients of the RabbitMQ that migrates, and of a second RabbitMQ that stays. The second one is
// both its upstream and its downstream broker.
import { until } from '@warren/testkit/nodes'
import type { Facts, Side } from '../interop/side.ts'
import { Publisher, Subscriber } from './roaming-clients.ts'

export const STREAM = 'log'
const QUORUM = { arguments: { 'x-queue-type': 'quorum' } }

export interface Clients {
  readonly publishers: readonly Publisher[]
  readonly subscribers: readonly Subscriber[]
  /** The clients of the migrating broker, by name, except the stream's. */
  readonly moving: ReadonlyMap<string, Publisher | Subscriber>
  readonly streamPublisher: Publisher
}

export async function createTopology(old: Side, other: Side): Promise<void> {
  await old.work(async (channel) => {
    for (const exchange of ['events', 'news']) await channel.assertExchange(exchange, 'topic')
    for (const queue of ['orders', 'news.in']) await channel.assertQueue(queue, QUORUM)
    for (const queue of ['audit', 'outbox', 'pulled']) await channel.assertQueue(queue)
    await channel.assertQueue(STREAM, { arguments: { 'x-queue-type': 'stream' } })
    await channel.bindQueue('orders', 'events', 'order.*')
    await channel.bindQueue('news.in', 'news', '#')
  })
  await other.work(async (channel) => {
    for (const exchange of ['events', 'news']) await channel.assertExchange(exchange, 'topic')
    for (const queue of ['branch', 'inbox', 'pickup']) await channel.assertQueue(queue)
    await channel.bindQueue('branch', 'events', 'order.#')
  })
  const shovels = {
    audit: {
      'src-uri': old.uri(),
      'src-exchange': 'events',
      'src-exchange-key': '#',
      'dest-uri': 'amqp://',
      'dest-queue': 'audit',
    },
    push: { 'src-uri': 'amqp://', 'src-queue': 'outbox', 'dest-uri': other.uri(), 'dest-queue': 'inbox' },
    pull: { 'src-uri': other.uri(), 'src-queue': 'pickup', 'dest-uri': old.uri(), 'dest-queue': 'pulled' },
  }
  for (const [name, value] of Object.entries(shovels)) await old.ask('PUT', `/parameters/shovel/%2F/${name}`, { value })
  await federate(old, 'news', other.uri())
  await federate(other, 'events', old.uri())

  const running = async (side: Side, path: string): Promise<number> =>
    (await side.ask<Facts[]>('GET', path)).filter(({ state, status }) => (state ?? status) === 'running').length
  await until(
    'the links run',
    async () =>
      (await running(old, '/shovels')) === 3 &&
      (await running(old, '/federation-links')) === 1 &&
      (await running(other, '/federation-links')) === 1,
    120_000,
  )
}

async function federate(side: Side, exchange: string, uri: string): Promise<void> {
  await setUpstream(side, uri)
  // A broad pattern also matches the migration's exchanges.
  const policy = {
    pattern: `^(${exchange}|migrate-.*)$`,
    'apply-to': 'exchanges',
    definition: { 'federation-upstream': 'peer' },
  }
  await side.ask('PUT', `/policies/%2F/${exchange}`, policy)
}

export async function setUpstream(side: Side, uri: string | readonly string[]): Promise<void> {
  await side.ask('PUT', '/parameters/federation-upstream/%2F/peer', { value: { uri } })
}

export async function startClients(old: Side, other: Side): Promise<Clients> {
  const [events, outbox] = [new Publisher('events', 'order.created'), new Publisher('', 'outbox')]
  const [news, pickup] = [new Publisher('news', 'sport'), new Publisher('', 'pickup')]
  const streamPublisher = new Publisher('', STREAM)
  const local = [
    new Subscriber('orders', events),
    new Subscriber('audit', events),
    new Subscriber('news.in', news),
    new Subscriber('pulled', pickup),
  ]
  const remote = [new Subscriber('branch', events), new Subscriber('inbox', outbox)]
  for (const client of [...local, events, outbox, streamPublisher]) await client.moveTo([old.uri()])
  for (const client of [...remote, news, pickup]) await client.moveTo([other.uri()])
  return {
    publishers: [events, outbox, news, pickup, streamPublisher],
    subscribers: [...local, ...remote],
    moving: new Map<string, Publisher | Subscriber>([
      ['the publisher of events', events],
      ['the publisher of outbox', outbox],
      ...local.map((subscriber) => [`the subscriber of ${subscriber.queue}`, subscriber] as const),
    ]),
    streamPublisher,
  }
}
