import { plainToTable } from '@warren/codec'
import { NO_TTL } from '@warren/kernel'
import { expect, test } from 'vitest'
import { BrokerCluster } from '../../../amqp/test-support/broker-cluster.ts'
import { consumeOf } from '../../../amqp/test-support/test-client.ts'
import { declareMirrored, failNodeA, TestChannel } from '../../test-support/test-channel.ts'

const extension = 'original'

async function start(declared = {}, node = 'c') {
  const cluster = await BrokerCluster.open(['a', 'b', 'c'])
  await declareMirrored(cluster, 'q', declared)
  return { cluster, client: await TestChannel.open(cluster, node) }
}

test.each([0, 5, 300_000])('an AMQP 0-9-1 client receives a body of %i bytes without the extension', async (bytes) => {
  const { cluster, client } = await start()
  const body = 'x'.repeat(bytes)
  for (let i = 0; i < 2; i += 1) await client.publish('q', body, { extension })
  const other = await cluster.open('b')
  await other.channel()
  other.send(1, { kind: 'basic.get', queue: 'q', noAck: true }, consumeOf('q', 't', { noWait: true }))
  other.send(1, { kind: 'basic.qos', prefetchSize: 0, prefetchCount: 0, global: false })
  const received = (await other.all()).filter(({ method }) => method.kind !== 'basic.qos-ok')
  expect(received.map((each) => each.body.toString())).toEqual([body, body])
  expect(await other.declareQueue(1, 'later')).toBe('later')
})

test('an extension survives a delay, a counted requeue, dead-lettering and a failover', async () => {
  const dead = { 'x-dead-letter-exchange': '', 'x-dead-letter-routing-key': 'dead' }
  const { cluster, client } = await start({ ...dead, 'x-delivery-limit': 5, 'x-queue-type': 'quorum' })
  await declareMirrored(cluster, 'dead')
  const exchange = { exchange: 'later', type: 'x-delayed-message', durable: true, autoDelete: false, internal: false }
  const binding = { source: 'later', destination: { kind: 'queue', name: 'q' }, routingKey: '', arguments: [] } as const
  client.channel.declareExchange({ ...exchange, arguments: plainToTable({ 'x-delayed-type': 'fanout' }) }, () =>
    client.channel.changeBinding('bind', binding, () => {}),
  )
  await cluster.quiet()
  await client.subscribe('q')
  const properties = { headers: plainToTable({ 'x-delay': 500, BCC: ['hidden'] }) }
  await client.publish('', 'm', { exchange: 'later', properties, extension })
  await cluster.pass(1_500)
  client.channel.settle(1, false, 'requeue')
  await cluster.quiet()
  client.channel.settle(2, false, 'discard')
  await cluster.quiet()
  await failNodeA(cluster)
  await client.subscribe('dead')
  expect(await client.take()).toMatchObject(Array(3).fill({ body: 'm', extension }))
  expect(client.errors).toEqual([])
})

test('an extension survives tracing and a move', async () => {
  const { cluster, client } = await start({ 'x-trace-sampling-rate': 1 })
  await declareMirrored(cluster, 'moved', { 'x-trace-sampling-rate': 1 })
  await client.publish('q', 'm', { extension })
  const { broker, metadata } = cluster.node('a')
  const queue = broker.directory.localQueue(metadata.current.queue('/', 'q').uid)
  const target = { exchange: '', routingKey: 'moved', extraKeys: [], headers: plainToTable({ moved: true }) }
  queue.operator.mover.move({ index: queue.lastIndex, isCopy: true, targetOf: () => target, done() {} })
  for (const name of ['q', 'moved']) await client.subscribe(name)
  client.channel.settle(0, true, 'ack')
  expect(await client.take()).toMatchObject(Array(2).fill({ body: 'm', extension }))
  expect(cluster.spans).not.toEqual([])
})

test.each(['a', 'b', 'c'])(
  'a consumer on %s learns the remaining TTL, including a wait for its output',
  async (node) => {
    const { cluster, client } = await start({}, node)
    await client.publish('q', 'expires', { properties: { expiration: '10000' } })
    await client.publish('q', 'stays')
    await cluster.pass(1_000)
    client.hasCapacity = false
    await client.subscribe('q')
    await cluster.pass(2_000)
    client.hasCapacity = true
    client.channel.outputDrained()
    expect((await client.take()).map(({ ttlLeftMs }) => ttlLeftMs)).toEqual([7_000, NO_TTL])
  },
)
