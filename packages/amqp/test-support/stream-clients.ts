/** Streams and their consumers on the in-memory cluster. */
import { plainToTable, tableToPlain } from '@warren/codec'
import type { BrokerCluster } from './broker-cluster.ts'
import { bindOf, closeText, consumeOf, exchangeDeclare, publishFrames, type TestClient } from './test-client.ts'

export async function openClient(cluster: BrokerCluster, node = 'a', login = {}): Promise<TestClient> {
  const client = await cluster.open(node, login)
  await client.channel()
  return client
}

/** The client's node leads the stream. */
export function declareStream(client: TestClient, name: string, declared = {}) {
  const table = plainToTable({ 'x-queue-type': 'stream', ...declared })
  return client.declareQueue(1, name, { durable: true, arguments: table })
}

/** Declares the partitions `NAME-from` to `NAME-(to - 1)`. From 1 on they are an addition. */
export async function declarePartitions(client: TestClient, name: string, from: number, to: number) {
  const marker = plainToTable({ 'x-super-stream': true })
  await client.call(1, exchangeDeclare(name, 'direct', { durable: true, arguments: marker }))
  const addition = from === 0 ? {} : { 'x-stream-partitions-before': from, 'x-stream-partitions-after': to }
  for (let index = from; index < to; index += 1) {
    await declareStream(client, `${name}-${index}`)
    const order = plainToTable({ 'x-stream-partition-order': index, ...addition })
    await client.call(1, bindOf(`${name}-${index}`, name, String(index), order))
  }
}

/** Publishes the bodies in one turn, and so in one chunk. */
export async function publishAll(client: TestClient, key: string, bodies: string, headers = {}, exchange = '') {
  const options = { exchange, properties: { headers: plainToTable(headers) } }
  client.bytes(Buffer.concat(bodies.split(' ').map((body) => publishFrames(1, key, body, options))))
  await client.cluster.quiet()
}

export function streamOf(cluster: BrokerCluster, name: string, node = 'a') {
  const { broker, metadata } = cluster.node(node)
  return broker.directory.streams.get(metadata.current.queue('/' as never, name as never) as never)
}

export class StreamConsumer {
  readonly client: TestClient
  /** The text of the close, if the consumer was refused. */
  refusal: string | undefined
  isCancelled = false
  #lastTag = 0

  private constructor(client: TestClient) {
    this.client = client
  }

  static async open(cluster: BrokerCluster, queue: string, given = {}, options = {}) {
    const { node = 'a', prefetch = 100, user = 'guest', noAck = false, global = false } = options as never
    const consumer = new StreamConsumer(await openClient(cluster, node, { user }))
    await consumer.client.call(1, { kind: 'basic.qos', prefetchSize: 0, prefetchCount: prefetch, global })
    const table = Array.isArray(given) ? given : plainToTable(given)
    const answer = await consumer.client.call(1, consumeOf(queue, 'tag', { arguments: table, noAck }))
    if (answer.method.kind !== 'basic.consume-ok') consumer.refusal = closeText(answer)
    return consumer
  }

  /** The deliveries since the last call. */
  async take() {
    return (await this.client.all()).flatMap(({ method, properties, body }) => {
      this.isCancelled ||= method.kind === 'basic.cancel'
      if (method.kind !== 'basic.deliver') return []
      this.#lastTag = method.deliveryTag
      const headers = tableToPlain(properties.headers ?? [])
      return [{ ...method, headers, body: body.toString() }]
    })
  }

  /** A redelivered message ends with `!`. */
  async bodies() {
    return (await this.take()).map(({ body, redelivered }) => `${body}${redelivered ? '!' : ''}`).join(' ')
  }

  ack(deliveryTag: number) {
    this.client.send(1, { kind: 'basic.ack', deliveryTag, multiple: false })
  }

  ackAll() {
    this.client.send(1, { kind: 'basic.ack', deliveryTag: this.#lastTag, multiple: true })
  }

  reject(deliveryTag: number, requeue: boolean) {
    this.client.send(1, { kind: 'basic.reject', deliveryTag, requeue })
  }
}
