/** Large messages between streams and their readers, on nodes whose budgets are smaller than one message. */
import { plainToTable } from '@warren/codec'
import { dataMessage, publishFrame, sized, u8 } from '@warren/testkit/streams'
import { expect, test, vi } from 'vitest'
import { BrokerCluster } from '../../../amqp/test-support/broker-cluster.ts'
import { declareStream, openClient, StreamConsumer, streamOf } from '../../../amqp/test-support/stream-clients.ts'
import { bindOf, consumeOf } from '../../../amqp/test-support/test-client.ts'
import { LargeReads } from '../../../streams/src/access/large-reads.ts'
import { Fetches } from '../../../streams/src/leader/fetches.ts'
import { open, withStream } from '../../test-support/stream-cluster.ts'

const BYTES = 1_100_000
const STREAMS = ['s0', 's1', 's2', 's3']

/** Node a leads the streams, each of which has the messages "1" and "2". Node b has no replica. */
async function start(isTransactional = false) {
  const cluster = await BrokerCluster.open(['a', 'b'])
  const client = await openClient(cluster)
  for (const name of STREAMS) {
    await declareStream(client, name, { 'x-initial-cluster-size': 1 })
    await client.call(1, bindOf(name, 'amq.fanout', ''))
  }
  for (const node of ['a', 'b']) {
    cluster.node(node).broker.memory.budgetScale = 1e-6
    cluster.node(node).broker.memory.setLimit('cache', 1)
  }
  if (isTransactional) await client.call(1, { kind: 'tx.select' })
  for (const digit of '12') client.publish(1, '', digit.repeat(BYTES), { exchange: 'amq.fanout' })
  if (isTransactional) client.send(1, { kind: 'tx.commit' })
  await cluster.pass(2_000)
  return cluster
}

const consume = (cluster, name, options) => StreamConsumer.open(cluster, name, { 'x-stream-offset': 'first' }, options)
const summaryOf = (body: string) => `${body[0]} x ${body.length}`
const BOTH = [`1 x ${BYTES}`, `2 x ${BYTES}`]

test.each([false, true])('every stream gets each message once and in order (transaction: %s)', async (isInTx) => {
  const cluster = await start(isInTx)
  for (const name of STREAMS) {
    const deliveries = await (await consume(cluster, name, {})).take()
    expect(deliveries.map(({ body }) => summaryOf(body))).toEqual(BOTH)
  }
  expect(cluster.node('a').broker.memory.shares.input.bytes).toBe(0)
})

test.each(['a', 'b'])('on node %s, consumers that wait for their clients hold no chunk and no turn', async (node) => {
  const cluster = await start()
  const take = vi.spyOn(LargeReads.prototype, 'take')
  const consumers = []
  for (const name of STREAMS) consumers.push(await consume(cluster, name, { node, prefetch: 1 }))
  const next = async () => {
    const bodies = []
    for (const consumer of consumers) bodies.push(...(await consumer.take()).map(({ body }) => summaryOf(body)))
    return bodies
  }

  expect(await next()).toEqual(STREAMS.map(() => BOTH[0]))
  expect(cluster.node(node).broker.memory.shares.cache.bytes).toBeLessThan(BYTES)

  for (const consumer of consumers) consumer.ackAll()
  expect(await next()).toEqual(STREAMS.map(() => BOTH[1]))
  expect(
    take.mock.results.map(({ value }) => value),
    'they have taken turns (LARGEREAD-1)',
  ).toContain(false)
  take.mockRestore()
})

test.each(['a', 'b'])('on node %s, a lone consumer with ample memory reads one message ahead', async (node) => {
  const cluster = await BrokerCluster.open(['a', 'b'])
  const client = await openClient(cluster)
  await declareStream(client, 's', { 'x-initial-cluster-size': 1 })
  for (const digit of '1234') {
    client.publish(1, 's', digit.repeat(BYTES))
    await cluster.pass(500)
  }
  await cluster.pass(30_000) // The messages leave the log's tail in memory.
  const addFetch = vi.spyOn(Fetches.prototype, 'add')
  const consumer = await consume(cluster, 's', { node, prefetch: 1 })

  for (const digit of '1234') {
    expect((await consumer.take()).map(({ body }) => summaryOf(body))).toEqual([`${digit} x ${BYTES}`])
    const heldCount = Math.floor(cluster.node(node).broker.memory.shares.cache.bytes / BYTES)
    expect(heldCount, `after message ${digit} (LARGEREAD-4)`).toBe(digit === '4' ? 0 : 1)
    consumer.ackAll()
  }

  // Only the first message needs a further fetch, which returns its size.
  const offsets = addFetch.mock.calls.map(([, offset]) => offset)
  expect(offsets).toEqual(node === 'a' ? [] : [0, 0, 1, 2, 3, 4])
  addFetch.mockRestore()
})

test.each(['a', 'b'])('on node %s, a subscription that does not read delays no other one', async (node) => {
  const cluster = await start()
  const [stalled, reading] = [await open(cluster, node), await open(cluster, node)]
  await stalled.subscribe(0, 's0', 'first', 0)
  stalled.transport.isStuck = true
  stalled.send('credit', Buffer.from([0]), Buffer.from([0, 9]))
  await cluster.quiet()
  expect(cluster.node(node).broker.memory.shares.output.bytes).toBeGreaterThan(BYTES)

  const startedAtMs = cluster.time.nowMs()
  await reading.subscribe(0, 's1', 'first')
  expect((await reading.messages(0, 2)).map((text) => text.at(-1))).toEqual(['1', '2'])
  expect(cluster.time.nowMs()).toBe(startedAtMs)
})

test('new consumers that do not read get no large message beyond the reserve of the output', async () => {
  const cluster = await start()
  const { memory } = cluster.node('a').broker
  memory.setLimit('output', 1_000)
  const consumers = []
  for (const name of STREAMS) {
    const client = await openClient(cluster)
    await client.call(1, { kind: 'basic.qos', prefetchSize: 0, prefetchCount: 9, global: false })
    consumers.push([client, name])
  }
  for (const [client, name] of consumers) {
    client.transport.isStuck = true
    client.send(1, consumeOf(name, 'tag', { arguments: plainToTable({ 'x-stream-offset': 'first' }) }))
  }
  await cluster.pass(3_000)
  expect(Math.floor(memory.shares.output.bytes / BYTES)).toBeLessThanOrEqual(2)
})

test('many publishers wait before a full stream, and are all confirmed afterwards (TRANSIT-2)', async () => {
  const { cluster } = await withStream({ nodes: ['a', 'b'] })
  const publishers = []
  for (let count = 0; count < 10; count += 1) {
    const publisher = await open(cluster, 'b')
    await publisher.request('declarePublisher', u8(0), '', 's')
    publishers.push(publisher)
  }
  const { memory } = cluster.node('b').broker
  memory.budgetScale = 1e-6
  memory.setLimit('transit', 1)
  const append = vi.spyOn(streamOf(cluster, 's', 'b'), 'append')

  cluster.network.port('b').hold('a')
  for (const publisher of publishers) publisher.write(publishFrame(0, [[1, sized(dataMessage('x'.repeat(300_000)))]]))
  await cluster.pass(500)
  expect(append).toHaveBeenCalledOnce()

  cluster.network.port('b').release('a')
  for (const publisher of publishers) await publisher.next('confirm')
  expect([memory.shares.transit.bytes, append.mock.calls.length]).toEqual([0, 10])
})
