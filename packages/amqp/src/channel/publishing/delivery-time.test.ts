import { longstr, type PlainTable, plainToTable, tableToPlain } from '@warren/codec'
import { SCHEDULE_QUEUE } from '@warren/model'
import { expect, test } from 'vitest'
import { BrokerCluster } from '../../../test-support/broker-cluster.ts'
import { bindOf, consumeOf, exchangeDeclare, type TestClient } from '../../../test-support/test-client.ts'

const QUORUM = { durable: true, arguments: plainToTable({ 'x-queue-type': 'quorum' }) }

/** The quorum queues `q1` and `q2` and the classic queue `classic` are bound to `orders` with the key `new`. */
async function open(nodes = ['a'], mode: 'confirm.select' | 'tx.select' = 'confirm.select') {
  const cluster = await BrokerCluster.open(nodes)
  const client = await cluster.open()
  const consumer = await cluster.open(nodes.at(-1))
  await client.channel(1)
  await consumer.channel(1)
  await client.call(1, exchangeDeclare('orders', 'direct', { durable: true }))
  for (const queue of ['q1', 'q2', 'classic']) {
    await consumer.declareQueue(1, queue, queue === 'classic' ? { durable: true } : QUORUM)
    await client.call(1, bindOf(queue, 'orders', 'new'))
    await consumer.call(1, consumeOf(queue, queue))
  }
  await client.call(1, { kind: mode, noWait: false })
  const publish = (headers: PlainTable, exchange = 'orders', key = 'new') =>
    client.publish(1, key, 'm', { exchange, mandatory: true, properties: { headers: plainToTable(headers) } })
  const inOneSecond = { 'x-opt-delivery-time': cluster.time.wallMs() + 1_000 }
  return { cluster, client, consumer, publish, inOneSecond }
}

async function receivers(consumer: TestClient): Promise<string[]> {
  return (await consumer.all()).map(({ method }) => method.consumerTag).sort()
}

test('quorum queues get the message unchanged at its time, and other queues at once', async () => {
  const { cluster, client, consumer, publish, inOneSecond } = await open(['a', 'b'])
  const headers = { 'x-delay': 5, CC: ['classic'], ...inOneSecond, 'x-deliver-at': 'never' }
  publish({ ...headers, BCC: ['classic'] })
  expect(await client.kinds()).toEqual(['basic.ack'])
  await cluster.pass(900)
  expect(await receivers(consumer)).toEqual(['classic'])

  await cluster.pass(200)
  const due = await consumer.all()
  expect(due.map(({ method }) => method.consumerTag).sort()).toEqual(['q1', 'q2'])
  for (const { method, properties } of due) {
    expect(method).toMatchObject({ exchange: 'orders', routingKey: 'new', redelivered: false })
    expect(properties.headers).toEqual(plainToTable(headers))
  }
})

test('the queues are chosen at the publish, whatever happens to the exchange afterwards', async () => {
  const { cluster, client, consumer, publish, inOneSecond } = await open()
  publish(inOneSecond)
  await client.all()
  await client.call(1, { kind: 'exchange.delete', exchange: 'orders', ifUnused: false, noWait: false })
  await cluster.pass(1_100)
  expect(await receivers(consumer)).toEqual(['classic', 'q1', 'q2'])
})

test('the time may be text, as STOMP and MQTT send it', async () => {
  const { cluster, consumer, publish, inOneSecond } = await open()
  publish({ 'x-opt-delivery-time': String(inOneSecond['x-opt-delivery-time']) }, '', 'q1')
  expect(await receivers(consumer)).toEqual([])
  await cluster.pass(1_100)
  expect(await receivers(consumer)).toEqual(['q1'])
})

test.each([1, -1, 'soon', true, [1]])('the value %j causes no delay and no error', async (value) => {
  const { client, consumer, publish } = await open()
  publish({ 'x-opt-delivery-time': value }, '', 'q1')
  expect(await client.kinds()).toEqual(['basic.ack'])
  expect(await receivers(consumer)).toEqual(['q1'])
})

test('a message that can never fit its queue gets a nack, and one that fits waits for capacity', async () => {
  const { cluster, client, consumer, inOneSecond } = await open()
  const limit = plainToTable({ 'x-max-length-bytes': 4, 'x-overflow': 'reject-publish' })
  await client.declareQueue(1, 'small', { durable: true, arguments: [...QUORUM.arguments, ...limit] })
  const properties = { headers: plainToTable(inOneSecond) }
  client.publish(1, 'small', 'too large', { properties })
  expect(await client.kinds()).toEqual(['basic.nack'])

  client.publish(1, 'small', 'full')
  client.publish(1, 'small', 'late', { properties })
  await cluster.pass(2_000)
  expect(await client.kinds()).not.toContain('basic.nack')
  consumer.send(1, consumeOf('small', 'small'))
  await cluster.pass(2_000)
  expect((await consumer.all()).flatMap(({ body }) => body?.toString() || [])).toEqual(['full', 'late'])
})

test('a queue that is declared again gets the messages that wait for its name', async () => {
  const { cluster, client, consumer, publish, inOneSecond } = await open()
  publish(inOneSecond, '', 'q1')
  await client.all()
  await client.call(1, { kind: 'queue.delete', queue: 'q1', ifUnused: false, ifEmpty: false, noWait: false })
  await client.declareQueue(1, 'q1', QUORUM)
  consumer.send(1, consumeOf('q1', 'again'))
  await consumer.all()
  await cluster.pass(1_100)
  expect(await receivers(consumer)).toEqual(['again'])
})

test.each([1e300, Number.MAX_SAFE_INTEGER, '9'.repeat(400), '9999-12-31T23:59:59Z'])(
  'a message for the distant future (%#) is confirmed, and waits across a restart',
  async (value) => {
    const { cluster, client, publish } = await open()
    publish({ 'x-opt-delivery-time': value }, '', 'q1')
    expect(await client.kinds()).toEqual(['basic.ack'])
    await cluster.restart('a', true)
    await cluster.pass(2_000)
    const { directory, metadata } = cluster.node('a').broker.services
    const schedule = directory.localQueue(metadata.current.queue('/', SCHEDULE_QUEUE).uid)
    expect(schedule.storedRuns().total).toBe(1)
  },
)

test('a transaction delays the message too', async () => {
  const { cluster, client, consumer, publish, inOneSecond } = await open(['a', 'b'], 'tx.select')
  publish(inOneSecond)
  expect((await client.call(1, { kind: 'tx.commit' })).method.kind).toBe('tx.commit-ok')
  expect(await receivers(consumer)).toEqual(['classic'])
  await cluster.pass(1_100)
  expect(await receivers(consumer)).toEqual(['q1', 'q2'])
})

test('a waiting message survives a kill, and is still dead-lettered by its BCC keys', async () => {
  const { cluster, client, publish } = await open()
  const deadLettering = [...QUORUM.arguments, { name: 'x-dead-letter-exchange', value: longstr('amq.direct') }]
  await client.declareQueue(1, 'work', { durable: true, arguments: deadLettering })
  await client.call(1, bindOf('classic', 'amq.direct', 'hidden'))
  publish({ 'x-opt-delivery-time': cluster.time.wallMs() + 60_000, BCC: ['hidden'] }, '', 'work')
  expect(await client.kinds()).toEqual(['basic.ack'])

  await cluster.restart('a', true)
  const worker = await cluster.open()
  await worker.channel(1)
  for (const queue of ['work', 'classic']) await worker.call(1, consumeOf(queue, queue))
  expect(await receivers(worker)).toEqual([])
  await cluster.pass(61_000)
  expect(await receivers(worker)).toEqual(['work'])
  worker.send(1, { kind: 'basic.reject', deliveryTag: 1, requeue: false })
  expect(await receivers(worker)).toEqual(['classic'])
})

test("a publisher cannot set the headers that keep a waiting message's address", async () => {
  const { cluster, consumer, publish, inOneSecond } = await open()
  publish({ 'x-deliver-at.exchange': 'forged', 'x-deliver-at.header.CC': ['q2'], ...inOneSecond }, '', 'q1')
  await consumer.all()
  await cluster.pass(1_100)
  const [due, ...others] = await consumer.all()
  expect(due.method.exchange).toBe('')
  expect(tableToPlain(due.properties.headers)).toEqual(inOneSecond)
  expect(others).toEqual([])
})
