/** A channel on the session API, for tests that need no protocol. */
import {
  ByteWriter,
  contentBitsOffset,
  contentFramesEnd,
  copyBody,
  EXTENSION_MQTT,
  EXTENSION_NONE,
  EXTENSION_TRAILER_BYTES,
  encodeContent,
  endExtension,
  extensionKind,
  plainToTable,
} from '@warren/codec'
import { fake } from '@warren/fakes'
import type { Incarnation, NodeId } from '@warren/kernel'
import type { BrokerCluster } from '../../amqp/test-support/broker-cluster.ts'
import type {
  ClientConnection,
  ConnectionSink,
  CreateChannel,
  DeliverySink,
  SessionChannel,
  SessionError,
} from '../src/index.ts'

export class TestChannel {
  readonly received: { body: string; ttlLeftMs?: number }[] = []
  readonly errors: SessionError[] = []
  /** Whether the client keeps up with its output. */
  hasCapacity = true
  channel!: SessionChannel
  connection!: ClientConnection
  readonly #cluster: BrokerCluster

  private constructor(cluster: BrokerCluster) {
    this.#cluster = cluster
  }

  static async open(cluster: BrokerCluster, node: string, user = 'guest'): Promise<TestChannel> {
    const client = new TestChannel(cluster)
    const nothing = () => {}
    const refused = (error: SessionError) => client.errors.push(error)
    const facts = { peerHost: '127.0.0.1', peerPort: 1, host: '127.0.0.1', port: 2 }
    const transport = { facts, pauseReading: nothing, resumeReading: nothing, destroy: nothing }
    const output = { hasCapacity: () => client.hasCapacity, isFull: () => false }
    const sink = fake<ConnectionSink>({
      output,
      refused,
      holdInput: nothing,
      resumeInput: nothing,
      tick: () => false,
      facts: () => ({ clientProperties: [] }),
    })
    const connection = cluster.node(node).broker.connect({ name: 'test', metricsLabel: 'test' }, transport, sink)
    client.connection = connection
    const opened = (create: CreateChannel) => {
      client.channel = create(1, { ready: nothing, refused, aborted: refused, returned: nothing })
    }
    connection.login.authenticate('PLAIN', { user, password: user }, () =>
      connection.openSession('/', (session) => session.admitChannel(opened)),
    )
    await cluster.quiet()
    return client
  }

  async publish(routingKey: string, body: string, { exchange = '', properties = {}, extension = '' } = {}) {
    const writer = new ByteWriter()
    const parts = { exchange, routingKey, properties: { deliveryMode: 2, ...properties }, body: Buffer.from(body) }
    encodeContent(parts, writer)
    if (extension !== '') {
      const payloadStart = writer.length
      writer.bytes(Buffer.from(extension))
      endExtension(EXTENSION_MQTT, payloadStart, writer)
    }
    this.channel.publisher.publish(writer.buffer, 0, contentBitsOffset(writer.buffer, 0), writer.length)
    await this.#cluster.quiet()
  }

  /** The consumer tag is the queue's name. */
  async subscribe(queue: string, options = {}) {
    const deliver: DeliverySink['deliver'] = (tag, redelivered, source, start, end, ttlLeftMs) => {
      const hasExtension = extensionKind(source, end) !== EXTENSION_NONE
      const payloadEnd = hasExtension ? end - EXTENSION_TRAILER_BYTES : end
      const extension = source.toString('utf8', contentFramesEnd(source, end), payloadEnd)
      const delivery = { tag, redelivered, body: copyBody(source, start, end).toString(), extension, ttlLeftMs }
      this.received.push(delivery)
    }
    const spec = { queue, consumerTag: queue, noAck: false, exclusive: false, arguments: [], ...options }
    this.channel.subscribe(spec, { deliver, cancelled() {} }, () => {})
    await this.#cluster.quiet()
  }

  /** The deliveries since the last call. */
  async take() {
    await this.#cluster.quiet()
    return this.received.splice(0)
  }

  async bodies() {
    return (await this.take()).map(({ body }) => body)
  }
}

/** Declares a durable queue that node `a` leads and node `b` mirrors. */
export function declareMirrored(cluster: BrokerCluster, name: string, declared = {}) {
  const flags = { durable: true, autoDelete: false, exclusive: false, serverNamed: false }
  const queue = { vhost: '/', name, arguments: plainToTable(declared), leader: 'a', mirrors: ['b'] }
  return cluster.commit({ kind: 'declareQueue', ...queue, ...flags } as never)
}

export async function failNodeA(cluster: BrokerCluster) {
  for (const node of ['b', 'c']) cluster.network.break('a' as NodeId, node as NodeId)
  await cluster.commit({ kind: 'nodeDown', node: 'a' as NodeId, incarnation: 1 as Incarnation })
  await cluster.pass(2_000)
}
