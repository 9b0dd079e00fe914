import { plainToTable } from '@warren/codec'
import { expect, test, vi } from 'vitest'
import { BrokerCluster } from '../../test-support/broker-cluster.ts'

const LIMIT = { kind: 'setParameter', component: 'vhost-limits', vhost: '/', name: 'limits' } as const
const PERSISTENT = { properties: { deliveryMode: 2 } }

async function open(nodes = ['a'], maxBytes = 10_000) {
  const cluster = await BrokerCluster.open(nodes)
  await cluster.commit({ ...LIMIT, value: JSON.stringify({ 'max-length-bytes': maxBytes }) })
  const connect = async (node: string, ...queues: string[]) => {
    const client = await cluster.open(node)
    await client.channel()
    await client.call(1, { kind: 'confirm.select', noWait: false })
    for (const queue of queues) await client.declareQueue(1, queue, { durable: true })
    return client
  }
  const stored = (node = 'a') => cluster.node(node).broker.directory.stored.of({ kind: 'vhost', name: '/' })
  return { cluster, connect, stored }
}

test('headers count, also while their message is unacknowledged and after a restart', async () => {
  const { cluster, connect, stored } = await open()
  const client = await connect('a', 'q')
  const properties = { deliveryMode: 2, headers: plainToTable({ report: 'x'.repeat(6_000) }) }
  client.publish(1, 'q', '', { properties })
  expect(await client.kinds()).toEqual(['basic.ack'])
  const { bytes } = stored()
  expect(bytes).toBeGreaterThan(6_000)

  await client.call(1, { kind: 'basic.get', queue: 'q', noAck: false })
  client.publish(1, 'q', '', { properties })
  expect(await client.kinds()).toEqual(['basic.nack'])

  await cluster.restart('a')
  expect(stored().bytes).toBe(bytes)
  await (await connect('a')).call(1, { kind: 'queue.purge', queue: 'q', noWait: false })
  expect(stored().bytes).toBe(0)
})

test('a message counts once for each of its queues, before any of them has it (QUOTA-1)', async () => {
  const { connect, stored } = await open()
  const client = await connect('a', 'q', 'r', 's')
  client.publish(1, 'q', Buffer.alloc(4_000), { properties: { headers: plainToTable({ CC: ['r', 's'] }) } })
  expect(await client.kinds()).toEqual(['basic.nack'])
  expect(Math.floor(stored().bytes / 4_000)).toBe(2)
})

test("a rollback names the limit before the client's node has learned the leader's total", async () => {
  const { cluster, connect } = await open(['a', 'b'], 5_500)
  await connect('b', 'q')
  const client = await cluster.open('a')
  await client.channel()
  await client.call(1, { kind: 'tx.select' })

  for (let commit = 0; commit < 3; commit += 1) {
    client.publish(1, 'q', Buffer.alloc(2_000))
    client.send(1, { kind: 'tx.commit' })
  }
  const methods = await client.all()

  expect(JSON.stringify(methods)).toContain("the limit max-length-bytes (5500) of vhost '/' is reached")
})

test.each([
  ['classic', 'a'],
  ['classic', 'b'],
  ['quorum', 'a'],
  ['quorum', 'b'],
])('the leader of a %s queue names the limit in its nack to node %s', async (type, node) => {
  const { cluster, connect } = await open(['a', 'b'])
  await (await connect('a')).declareQueue(1, 'q', { durable: true, arguments: plainToTable({ 'x-queue-type': type }) })
  const client = await connect(node)
  const dispatch = vi.spyOn(cluster.node(node).broker.directory.dispatcher, 'publish')
  client.publish(1, 'q', Buffer.alloc(6_000), PERSISTENT)
  expect(await client.kinds()).toEqual(['basic.ack'])

  // A basic.nack has no text, so the test observes the channel's confirm tracker.
  const partFailed = vi.spyOn(dispatch.mock.lastCall[3], 'partFailed')
  client.publish(1, 'q', Buffer.alloc(6_000), PERSISTENT)
  expect(await client.kinds()).toEqual(['basic.nack'])
  expect(partFailed.mock.calls.map(([seqNo, failure]) => [seqNo, failure])).toEqual([
    [
      2,
      {
        cause: 'storageLimit',
        queue: expect.objectContaining({ vhost: '/', name: 'q' }),
        limit: "the limit max-length-bytes (10000) of vhost '/' is reached",
      },
    ],
  ])
})

test('a deleted queue frees its space', async () => {
  const { connect, stored } = await open()
  const client = await connect('a', 'q')
  client.publish(1, 'q', Buffer.alloc(9_000), PERSISTENT)
  expect(await client.kinds()).toEqual(['basic.ack'])
  await client.call(1, { kind: 'queue.delete', queue: 'q', ifUnused: false, ifEmpty: false, noWait: false })
  expect(stored().bytes).toBe(0)
})

test('a node learns at once that another has used up the space (QUOTA-3)', async () => {
  const { cluster, connect } = await open(['a', 'b'])
  const [first, second] = [await connect('a', 'q'), await connect('b', 'r')]
  first.publish(1, 'q', Buffer.alloc(9_000))
  expect(await first.kinds()).toEqual(['basic.ack'])

  await cluster.pass(20)
  second.publish(1, 'r', Buffer.alloc(2_000))
  expect(await second.kinds()).toEqual(['basic.nack'])
})

test('a dead-lettered message that its new headers make larger than the limit does not wait for ever (QUOTA-2)', async () => {
  const { cluster, connect, stored } = await open()
  const client = await connect('a', 'dead')
  const deadLettering = { 'x-dead-letter-exchange': '', 'x-dead-letter-routing-key': 'dead', 'x-message-ttl': 100 }
  await client.declareQueue(1, 'q', { durable: true, arguments: plainToTable(deadLettering) })
  client.publish(1, 'q', Buffer.alloc(9_900), PERSISTENT)
  expect(await client.kinds()).toEqual(['basic.ack'])

  await cluster.pass(3_000)
  expect(stored().inTransitBytes).toBe(0)
  expect(stored().bytes).toBeGreaterThan(10_000)
  client.publish(1, 'q', '')
  expect(await client.kinds()).toEqual(['basic.nack'])

  await client.call(1, { kind: 'queue.purge', queue: 'dead', noWait: false })
  expect(stored().bytes).toBe(0)
})
