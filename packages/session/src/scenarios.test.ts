/** Runs the protocol scenarios against the session API itself, with no wire format in between. */
import { ByteWriter, contentBitsOffset, copyBody, encodeContent, PUBLISH_MANDATORY } from '@warren/codec'
import { expect, test } from 'vitest'
import { BrokerCluster } from '../../amqp/test-support/broker-cluster.ts'
import type { ScenarioClient, ScenarioLogin } from '../test-support/scenario-driver.ts'
import { runScenarios } from '../test-support/scenarios.ts'
import type { ClientConnection, SessionChannel, SessionError } from './index.ts'

const TRAFFIC = { receivedBytes: 0, receivedCount: 0, sentBytes: 0, sentCount: 0, sendPending: 0 }
const FACTS = {
  state: 'running',
  channelMax: 1,
  frameMax: 0,
  heartbeatSeconds: 0,
  clientProperties: [],
  ...TRAFFIC,
} as const
const QUEUE = { durable: true, exclusive: false, autoDelete: false, arguments: [] }

class DirectClient implements ScenarioClient {
  readonly #cluster: BrokerCluster
  readonly #connection: ClientConnection
  readonly #events: unknown[] = []
  readonly #requests: ((channel: SessionChannel) => void)[] = []
  readonly #unconfirmed = new Set<number>()
  #channel: SessionChannel | undefined
  #published = 0
  #holds = 0

  constructor(cluster: BrokerCluster, node: string, login: ScenarioLogin) {
    this.#cluster = cluster
    const facts = { peerHost: '127.0.0.1', peerPort: 1, host: '127.0.0.1', port: 2 }
    const transport = { facts, pauseReading() {}, resumeReading() {}, destroy: () => this.disconnect() }
    const refused = (error: SessionError): void => void this.#events.push(error)
    const connection = cluster.node(node).broker.connect({ name: 'direct', metricsLabel: 'direct' }, transport, {
      output: { hasCapacity: () => true, isFull: () => false },
      refused,
      holdInput: () => this.#hold(1),
      resumeInput: () => this.#hold(-1),
      blocked: (reason) => void this.#events.push(reason === undefined ? 'unblocked' : 'blocked'),
      forceClose: () => {
        this.#events.push('closed')
        this.disconnect()
      },
      tick: () => false,
      facts: () => FACTS,
    })
    this.#connection = connection
    const sink = {
      ready: () => this.#drain(),
      refused,
      aborted: refused,
      returned: () => void this.#events.push('returned'),
    }
    connection.login.authenticate('PLAIN', login, () =>
      connection.openSession(login.vhost, (session) => session.admitChannel((create) => this.#opened(create(1, sink)))),
    )
  }

  declare(queue: string): void {
    this.request((channel) => channel.declareQueue({ queue, ...QUEUE }, () => {}))
  }

  publish(routingKey: string, body: string): void {
    const writer = new ByteWriter()
    encodeContent({ exchange: '', routingKey, properties: { deliveryMode: 2 }, body: Buffer.from(body) }, writer)
    const bits = contentBitsOffset(writer.buffer, 0)
    writer.buffer[bits] = PUBLISH_MANDATORY
    this.#published += 1
    this.#unconfirmed.add(this.#published)
    this.request(({ publisher }) => publisher.publish(writer.buffer, 0, bits, writer.length))
  }

  subscribe(queue: string, prefetch: number): void {
    const sink = {
      deliver: (_tag: number, redelivered: boolean, source: Buffer, start: number, end: number) =>
        void this.#events.push(`${redelivered ? 'redelivered' : 'delivered'} ${copyBody(source, start, end)}`),
      cancelled: () => void this.#events.push('cancelled'),
    }
    this.request((channel) => {
      channel.setPrefetch(prefetch, false)
      channel.subscribe({ queue, consumerTag: queue, noAck: false, exclusive: false, arguments: [] }, sink, () => {})
    })
  }

  ack(tag: number): void {
    this.request((channel) => channel.settle(tag, false, 'ack'))
  }

  disconnect(): void {
    this.#connection.release()
  }

  async events(): Promise<readonly unknown[]> {
    await this.#cluster.quiet()
    return this.#events.splice(0)
  }

  request(run: (channel: SessionChannel) => void): void {
    this.#requests.push(run)
    this.#drain()
  }

  #opened(channel: SessionChannel): void {
    this.#channel = channel
    const settle = (outcome: string, seqNo: number): void => {
      if (this.#unconfirmed.delete(seqNo)) this.#events.push(`${outcome} ${seqNo}`)
    }
    const confirmed = (last: number, isMultiple: boolean): void => {
      for (let seqNo = isMultiple ? 1 : last; seqNo <= last; seqNo += 1) settle('confirmed', seqNo)
    }
    channel.enableConfirms({ confirmed, rejected: (seqNo) => settle('rejected', seqNo) }, () => {})
  }

  #hold(change: number): void {
    this.#holds += change
    this.#drain()
  }

  #drain(): void {
    const channel = this.#channel
    while (channel?.isBusy === false && this.#holds === 0 && this.#requests.length > 0)
      this.#requests.shift()?.(channel)
  }
}

async function connect(cluster: BrokerCluster, node: string, login: ScenarioLogin): Promise<DirectClient> {
  const client = new DirectClient(cluster, node, login)
  await cluster.quiet()
  return client
}

runScenarios({ connect, shown: (error) => error, isDirect: true })

const GUEST = { user: 'guest', password: 'guest', vhost: '/' }

test('a channel remains usable after a refused request', async () => {
  const client = await connect(await BrokerCluster.open(), 'a', GUEST)
  client.subscribe('q', 0)
  client.ack(7)
  client.declare('q')
  client.publish('q', 'm')
  expect(await client.events()).toEqual([
    { kind: 'notFound', entity: 'queue', name: 'q', vhost: '/' },
    { kind: 'unknownDeliveryTag', tag: 7 },
    'confirmed 1',
  ])
})

test('a done callback may make the next request', async () => {
  const cluster = await BrokerCluster.open()
  const client = await connect(cluster, 'a', GUEST)
  const binding = {
    source: 'amq.topic',
    destination: { kind: 'queue', name: 'q' },
    routingKey: '#',
    arguments: [],
  } as const
  let purged: number | undefined
  client.request((channel) =>
    channel.declareQueue({ queue: 'q', ...QUEUE }, () =>
      channel.changeBinding('bind', binding, () => channel.purgeQueue('q', (count) => (purged = count))),
    ),
  )
  expect([await client.events(), purged]).toEqual([[], 0])
  expect([...cluster.node().metadata.current.bindings('/' as never)]).toMatchObject([binding])
})
