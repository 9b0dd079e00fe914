/** A message with an id waits for the mirrors (FORWARD-7). That wait must neither cost messages nor stop the consumers. */
import { plainToTable } from '@warren/codec'
import type { Incarnation, NodeId, QueueName, VhostName } from '@warren/kernel'
import { expect, test } from 'vitest'
import { BrokerCluster } from '../../../../amqp/test-support/broker-cluster.ts'

const [a, b, c] = ['a' as NodeId, 'b' as NodeId, 'c' as NodeId]
const vhost = '/' as VhostName
const QUEUE = { vhost, name: 'q' as QueueName, durable: true, autoDelete: false, exclusive: false, serverNamed: false }
const POLICY = { vhost, name: 'ha', pattern: '', applyTo: 'queues', priority: 0 } as const
const SUBSCRIPTION = { queue: 'q', consumerTag: 't', noLocal: false, noAck: false, exclusive: false, noWait: false }

/** A deduplicating queue on all nodes, with a publisher without confirms and a consumer at its leader. */
async function consumedQueue(keys: Readonly<Record<string, unknown>>, prefetchCount = 0) {
  const cluster = await BrokerCluster.open([a, b, c])
  await cluster.commit({ kind: 'setPolicy', ...POLICY, definition: JSON.stringify({ 'ha-mode': 'all', ...keys }) })
  const declared = plainToTable({ 'x-message-deduplication': true })
  await cluster.commit({ kind: 'declareQueue', ...QUEUE, leader: a, mirrors: [], arguments: declared })

  const [consumer, publisher] = [await cluster.open(a), await cluster.open(a)]
  for (const client of [consumer, publisher]) await client.channel(1)
  await consumer.call(1, { kind: 'basic.qos', prefetchSize: 0, prefetchCount, global: false })
  await consumer.call(1, { kind: 'basic.consume', ...SUBSCRIPTION, arguments: [] })

  let lastId = 0
  return {
    cluster,
    publish(count: number): void {
      for (let i = 0; i < count; i += 1) {
        lastId += 1
        const headers = plainToTable({ 'x-deduplication-header': `id ${lastId}` })
        publisher.publish(1, 'q', 'body', { properties: { deliveryMode: 2, headers } })
      }
    },
    async delivered(): Promise<number> {
      await cluster.pass(200)
      return (await consumer.all()).length
    },
  }
}

test('deliveries wait for a silent mirror, and continue when its failure leaves fewer than min-in-sync', async () => {
  const { cluster, publish, delivered } = await consumedQueue({ 'min-in-sync': 3 })
  cluster.network.break(a, c)
  publish(3)
  expect(await delivered()).toBe(0)

  await cluster.commit({ kind: 'nodeDown', node: c, incarnation: 1 as Incarnation })
  expect(await delivered()).toBe(3)

  publish(2)
  expect(await delivered()).toBe(2)
})

test.each([
  [0, 30, 0],
  [10, 10, 5],
])('with a prefetch of %i, reject-publish lets %i of a burst pass, and keeps %i', async (prefetch, passed, kept) => {
  const { cluster, publish, delivered } = await consumedQueue({ 'max-length': 5, overflow: 'reject-publish' }, prefetch)

  publish(30)

  expect(await delivered()).toBe(passed)
  const [queue] = cluster.node(a).broker.directory.localQueues()
  expect(queue?.machine.readyCount).toBe(kept)
})
