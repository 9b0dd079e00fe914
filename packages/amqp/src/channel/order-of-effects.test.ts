/** What a client sends behind a publish finds the queue as that publish left it: it has delivered to whoever was waiting. */
import type { FieldTable, Method } from '@warren/codec'
import type { NodeId, QueueName, VhostName } from '@warren/kernel'
import { describe, expect, test } from 'vitest'
import { BrokerCluster } from '../../test-support/broker-cluster.ts'
import {
  consumeOf,
  methodFrame,
  publishFrames,
  queueDeclare,
  type Received,
  type TestClient,
} from '../../test-support/test-client.ts'

const GET: Method = { kind: 'basic.get', queue: 'q', noAck: true }
const CLOSE: Method = { kind: 'channel.close', replyCode: 200, replyText: '', classId: 0, methodId: 0 }
const URGENT: FieldTable = [{ name: 'x-priority', value: { type: 'signedint', value: 10 } }]

function qos(prefetchCount: number): Method {
  return { kind: 'basic.qos', prefetchSize: 0, prefetchCount, global: true }
}

function remove(ifEmpty: boolean): Method {
  return { kind: 'queue.delete', queue: 'q', ifUnused: false, ifEmpty, noWait: false }
}

/** A client of `node` with a consumer `t` of the queue `q`, which node `a` leads; its channel 2 is open as well. */
async function open(node: string, consumer: Parameters<typeof consumeOf>[2] = { noAck: true }): Promise<TestClient> {
  const cluster = await BrokerCluster.open(['a', 'b'])
  const here = await cluster.open('a')
  await here.channel(1)
  await here.declareQueue(1, 'q')
  const client = await cluster.open(node)
  await client.channel(1)
  await client.channel(2)
  await client.call(1, consumeOf('q', 't', consumer))
  return client
}

/** Publishes the bodies and calls the method behind them, all in one chunk; what came of it. */
async function publishAnd(client: TestClient, bodies: readonly string[], channel: number, method: Method) {
  const publishes = bodies.map((body) => publishFrames(2, 'q', body))
  client.bytes(Buffer.concat([...publishes, methodFrame(channel, method)]))
  return (await client.all()).map(shown)
}

function shown({ method, body }: Received): string {
  switch (method.kind) {
    case 'basic.deliver':
      return `${method.consumerTag} gets ${body}`
    case 'queue.declare-ok':
    case 'queue.purge-ok':
    case 'queue.delete-ok':
      return `${method.kind} ${method.messageCount}`
    default:
      return method.kind
  }
}

describe.each(['a', 'b'])('a client of node %s, the queue lives on a', (node) => {
  test('a get leaves to the waiting consumer what was published before', async () => {
    expect(await publishAnd(await open(node), ['x'], 2, GET)).toEqual(['t gets x', 'basic.get-empty'])
  })

  test('a purge drops nothing that a consumer had to get', async () => {
    const client = await open(node)
    const purge: Method = { kind: 'queue.purge', queue: 'q', noWait: false }
    expect(await publishAnd(client, ['x'], 2, purge)).toEqual(['t gets x', 'queue.purge-ok 0'])
  })

  test('a declare counts no message that was on its way to a consumer', async () => {
    const client = await open(node)
    expect(await publishAnd(client, ['x'], 2, queueDeclare('q'))).toEqual(['t gets x', 'queue.declare-ok 0'])
  })

  test('a queue whose messages are all delivered is empty, and is deleted as such', async () => {
    const client = await open(node)
    const seen = await publishAnd(client, ['x'], 2, remove(true))
    expect(seen.filter((each) => each !== 'basic.cancel')).toEqual(['t gets x', 'queue.delete-ok 0'])
  })

  test('a consumer gets what was published before it is cancelled, and nothing after the cancel-ok', async () => {
    const client = await open(node)
    const cancel: Method = { kind: 'basic.cancel', consumerTag: 't', noWait: false }
    expect(await publishAnd(client, ['x', 'y'], 1, cancel)).toEqual(['t gets x', 't gets y', 'basic.cancel-ok'])
    expect(await publishAnd(client, ['z'], 2, queueDeclare('q'))).toEqual(['queue.declare-ok 1'])
  })

  test('a consumer that comes later does not get what was published before, however urgent it is', async () => {
    const client = await open(node)
    const consume = consumeOf('q', 'u', { noAck: true, arguments: URGENT })
    expect(await publishAnd(client, ['x'], 2, consume)).toEqual(['t gets x', 'basic.consume-ok'])
    expect(await publishAnd(client, ['y'], 2, GET)).toEqual(['u gets y', 'basic.get-empty'])
  })

  test('the consumers of a channel get what was published before it is closed', async () => {
    const client = await open(node)
    expect(await publishAnd(client, ['x', 'y'], 1, CLOSE)).toEqual(['t gets x', 't gets y', 'channel.close-ok'])
    expect(await publishAnd(client, [], 2, queueDeclare('q'))).toEqual(['queue.declare-ok 0'])
  })

  test('what a closing channel got and did not acknowledge is back in its queue when the close is answered', async () => {
    const client = await open(node, { noAck: false })
    expect(await publishAnd(client, ['x', 'y'], 1, CLOSE)).toEqual(['t gets x', 't gets y', 'channel.close-ok'])
    expect(await publishAnd(client, [], 2, queueDeclare('q'))).toEqual(['queue.declare-ok 2'])
  })
})

test.each(['a', 'b'])(
  'a client of %s gives back one by one: each time a full queue drops what is too much',
  async (node) => {
    const cluster = await BrokerCluster.open(['a', 'b'])
    const here = await cluster.open('a')
    await here.channel(1)
    await here.declareQueue(1, 'q', { arguments: [{ name: 'x-max-length', value: { type: 'long', value: 2 } }] })
    const client = await cluster.open(node)
    await client.channel(1)
    client.send(1, qos(2), consumeOf('q', 't', { noAck: false }))
    for (const body of ['1', '2', '3', '4']) client.publish(1, 'q', body)
    expect((await client.all()).map(shown).slice(-2)).toEqual(['t gets 1', 't gets 2'])
    const nacks = [1, 2].map(
      (deliveryTag): Method => ({ kind: 'basic.nack', deliveryTag, multiple: false, requeue: true }),
    )
    client.send(1, ...nacks)
    expect((await client.all()).map(shown)).toEqual(['t gets 3', 't gets 2'])
  },
)

describe('a client of another node than the leader of a mirrored queue, while the way there is full', () => {
  const FILLING = 'filling'.padEnd(1_000)

  /** The lane has no room for what its client publishes next. */
  async function openFull(hasConsumer: boolean): Promise<TestClient> {
    const cluster = await BrokerCluster.open(['a', 'b'])
    await cluster.commit({
      kind: 'declareQueue',
      vhost: '/' as VhostName,
      name: 'q' as QueueName,
      durable: false,
      autoDelete: false,
      exclusive: false,
      serverNamed: false,
      arguments: [],
      leader: 'a' as NodeId,
      mirrors: ['b' as NodeId],
    })
    const client = await cluster.open('b')
    await client.channel(1)
    await client.channel(2)
    if (hasConsumer) await client.call(1, consumeOf('q', 't', { noAck: true }))
    cluster.network.windowBytes = 10_000
    client.bytes(Buffer.concat(Array.from({ length: 20 }, () => publishFrames(2, 'q', FILLING))))
    cluster.node('b').broker.turn.run()
    return client
  }

  async function behindAll(client: TestClient, channel: number, method: Method): Promise<string[]> {
    const seen = await publishAnd(client, ['x', 'y'], channel, method)
    return seen.filter((each) => each !== `t gets ${FILLING}` && each !== 'basic.cancel')
  }

  const CANCEL: Method = { kind: 'basic.cancel', consumerTag: 't', noWait: false }
  const PURGE: Method = { kind: 'queue.purge', queue: 'q', noWait: false }
  const DECLARE = queueDeclare('q', { passive: true })

  test.each([
    ['cancels', 1, CANCEL, 'basic.cancel-ok'],
    ['closes', 1, CLOSE, 'channel.close-ok'],
    ['gets', 2, GET, 'basic.get-empty'],
    ['purges', 2, PURGE, 'queue.purge-ok 0'],
    ['declares', 2, DECLARE, 'queue.declare-ok 0'],
    ['deletes', 2, remove(true), 'queue.delete-ok 0'],
    ['consumes', 2, consumeOf('q', 'u', { noAck: true, arguments: URGENT }), 'basic.consume-ok'],
  ] as const)('%s when its consumer has had what it published before', async (_, channel, method, answer) => {
    expect(await behindAll(await openFull(true), channel, method)).toEqual(['t gets x', 't gets y', answer])
  })

  test.each([
    ['purges', PURGE, 'queue.purge-ok 22'],
    ['declares', DECLARE, 'queue.declare-ok 22'],
    ['deletes', remove(false), 'queue.delete-ok 22'],
  ] as const)('%s with what it published before', async (_, method, answer) => {
    expect(await behindAll(await openFull(false), 2, method)).toEqual([answer])
  })
})

test('a lower limit for a channel does not hold back what was published before it was set', async () => {
  const client = await open('a', { noAck: false })
  expect(await publishAnd(client, ['x', 'y'], 1, qos(1))).toEqual(['t gets x', 't gets y', 'basic.qos-ok'])
})
