import { tableLookup } from '@warren/codec'
import { TRACING } from '@warren/model'
import { expect, test, vi } from 'vitest'
import { BrokerCluster } from '../../../amqp/test-support/broker-cluster.ts'
import { consumeOf, type Received } from '../../../amqp/test-support/test-client.ts'

const TRACE = { component: TRACING, vhost: '/' as never, name: TRACING }
const NO_BITS = { noWait: false, arguments: [] } as const

/** On node b, a queue of node a that gets all traces. */
async function traced() {
  const cluster = await BrokerCluster.open(['a', 'b'])
  const watcher = await cluster.open('a')
  await watcher.channel()
  await watcher.declareQueue(1, 'traces')
  await watcher.call(1, {
    ...NO_BITS,
    kind: 'queue.bind',
    queue: 'traces',
    exchange: 'amq.rabbitmq.trace',
    routingKey: '#',
  })
  await watcher.call(1, consumeOf('traces', '', { noAck: true }))
  const client = await cluster.open('b')
  await client.channel()
  await client.declareQueue(1, 'q')
  await cluster.commit({ kind: 'setParameter', ...TRACE, value: 'true' })
  const traces = async () => (await watcher.all()).map(keyAndQueues)
  return { cluster, client, watcher, traces }
}

test('on every node what is published and delivered in a traced vhost is copied, but for traces', async () => {
  const { client, traces } = await traced()
  client.publish(1, 'q', 'one')
  client.publish(1, 'nowhere', 'lost')
  expect(await traces()).toEqual(['publish. q', 'publish. '])
  await client.call(1, consumeOf('q', '', { noAck: true }))
  expect(await traces()).toEqual(['deliver.q -'])
})

test('nothing is copied once tracing is off', async () => {
  const { cluster, client, traces } = await traced()
  await cluster.commit({ kind: 'clearParameter', ...TRACE })
  client.publish(1, 'q', 'one')
  expect(await traces()).toEqual([])
})

test('the trace of a large message has its body, and precedes the later traces', async () => {
  const { cluster, client, watcher } = await traced()
  const body = Buffer.alloc(5_000_000, 'eleven byte')
  const takeAdoptable = vi.spyOn(cluster.node('b').messageLog.buffers, 'takeAdoptable')
  client.publish(1, 'q', body)
  client.publish(1, 'q', 'small')

  const [large, small] = await watcher.all()
  expect(large.body.equals(body)).toBe(true)
  expect(small.body.toString()).toBe('small')
  expect(takeAdoptable, 'for the message, and for the copy in steps').toHaveBeenCalledTimes(2)
  expect(cluster.node('b').broker.memory.shares.copies.bytes).toBe(0)
})

function keyAndQueues({ method, properties }: Received): string {
  const queues = tableLookup(properties.headers ?? [], 'routed_queues')
  const names =
    queues?.type === 'array' ? queues.value.map((name) => ('value' in name ? String(name.value) : '')) : ['-']
  return `${'routingKey' in method ? method.routingKey : method.kind} ${names.join(' ')}`
}
