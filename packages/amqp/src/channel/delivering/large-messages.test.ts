import { plainToTable, tableToPlain } from '@warren/codec'
import { expect, test, vi } from 'vitest'
import { BrokerCluster } from '../../../test-support/broker-cluster.ts'
import { bindOf, consumeOf } from '../../../test-support/test-client.ts'

test('a large message that a slow socket has yet to send is not overwritten by later ones', async () => {
  const cluster = await BrokerCluster.open(['a'])
  const [publisher, slow] = [await cluster.open('a'), await cluster.open('a')]
  for (const client of [publisher, slow]) await client.channel(1)
  await publisher.declareQueue(1, 'q')
  await slow.call(1, consumeOf('q', 't', { noAck: true }))
  slow.transport.isStuck = true
  for (const letter of 'abc') {
    publisher.publish(1, 'q', letter.repeat(100_000))
    await cluster.quiet()
  }
  slow.transport.isStuck = false
  slow.transport.unstick()
  const letters = (await slow.all()).map(({ body }) => [...new Set(String(body))].join(''))
  expect(letters).toEqual(['a', 'b', 'c'])
})

/** The period of the pattern is a prime, so that a part at a wrong offset differs too. */
function bodyOf(number: number, bytes: number): Buffer {
  return Buffer.alloc(bytes, Buffer.from(Array.from({ length: 251 }, (_, at) => at + number)))
}

test('a large message that a congested lane has yet to send is not overwritten by later ones', async () => {
  const cluster = await BrokerCluster.open(['a', 'b'])
  const [publisher, near, far] = [await cluster.open('a'), await cluster.open('a'), await cluster.open('b')]
  for (const client of [publisher, near, far]) await client.channel(1)
  for (const queue of ['near', 'far']) await publisher.declareQueue(1, queue)
  await near.call(1, consumeOf('near', 't', { noAck: true }))
  await far.call(1, consumeOf('far', 't', { noAck: true }))
  cluster.network.windowBytes = 100_000
  cluster.network.port('a').hold('b')
  publisher.publish(1, 'far', bodyOf(0, 700_000))
  await cluster.quiet()
  expect(cluster.network.port('a').bytesTo('b')).toBeLessThan(300_000)
  // Deleting the queue releases the message in the log.
  await publisher.call(1, { kind: 'queue.delete', queue: 'far', ifUnused: false, ifEmpty: false, noWait: false })
  publisher.publish(1, 'near', bodyOf(1, 690_000))
  expect((await near.next()).body.equals(bodyOf(1, 690_000))).toBe(true)
  cluster.network.port('a').release('b')
  expect((await far.next()).body.equals(bodyOf(0, 700_000))).toBe(true)
})

test('large messages stay intact with fan-out, mirrors, requeues, small frames and slow consumers', async () => {
  const cluster = await BrokerCluster.open(['a', 'b', 'c'])
  cluster.network.windowBytes = 200_000
  const queues = [
    { name: 'local', leader: 'b', mirrors: [], consumer: 'b', frameMax: 4096 },
    { name: 'forwarded', leader: 'a', mirrors: [], consumer: 'c', frameMax: 131_072 },
    { name: 'mirrored', leader: 'a', mirrors: ['b', 'c'], consumer: 'c', frameMax: 50_000 },
  ]
  const publisher = await cluster.open('b')
  await publisher.channel(1)
  const consumers = []
  for (const { name, leader, mirrors, consumer, frameMax } of queues) {
    const facts = {
      durable: true,
      autoDelete: false,
      exclusive: false,
      serverNamed: false,
      arguments: plainToTable({}),
    }
    await cluster.commit({ kind: 'declareQueue', vhost: '/', name, leader, mirrors, ...facts })
    await publisher.call(1, bindOf(name, 'amq.fanout', ''))
    const client = await cluster.open(consumer, { frameMax })
    await client.channel(1)
    await client.call(1, consumeOf(name, 't'))
    consumers.push({ client, acknowledged: [] })
  }
  // Equal sizes make the pool reuse memory. 250,000 bytes also fit the memory of a batch.
  const sizes = [70_000, 250_000, 600_000]
  const bodies = Array.from({ length: 9 }, (_, number) => bodyOf(number, sizes[number % 3]))
  for (let round = 0; round < bodies.length + 12; round += 1) {
    const properties = { deliveryMode: 1 + (round % 2) }
    if (round < bodies.length) publisher.publish(1, '', bodies[round], { exchange: 'amq.fanout', properties })
    for (const [i, { client, acknowledged }] of consumers.entries()) {
      client.transport.isStuck = round < bodies.length && (round + i) % 3 !== 0
      client.transport.unstick()
      for (const { method, body } of await client.all()) {
        const { deliveryTag, redelivered } = method
        expect(body.equals(bodies[body[0]])).toBe(true)
        const isKept = redelivered || body[0] % 2 === 0
        if (isKept) acknowledged.push(body[0])
        client.send(
          1,
          isKept
            ? { kind: 'basic.ack', deliveryTag, multiple: false }
            : { kind: 'basic.reject', deliveryTag, requeue: true },
        )
      }
    }
  }
  for (const { acknowledged } of consumers) expect(acknowledged.toSorted()).toEqual(bodies.map((_, number) => number))
})

/** A client of node b that has shown that it keeps up, so that it gets the full byte window. */
async function openFastClient(cluster: BrokerCluster) {
  const createOutbox = vi.spyOn(cluster.node('b').broker, 'createOutbox')
  const client = await cluster.open('b')
  createOutbox.mock.results[0].value.sentBytes += 2 ** 24
  createOutbox.mockRestore()
  return client
}

test("a consumer on a mirror's node gets more large messages than the byte window before its credit returns", async () => {
  const cluster = await BrokerCluster.open(['a', 'b'])
  const facts = { durable: false, autoDelete: false, exclusive: false, serverNamed: false, arguments: plainToTable({}) }
  await cluster.commit({ kind: 'declareQueue', vhost: '/', name: 'q', leader: 'a', mirrors: ['b'], ...facts })
  const [publisher, consumer] = [await cluster.open('a'), await openFastClient(cluster)]
  for (const client of [publisher, consumer]) await client.channel(1)
  await consumer.call(1, consumeOf('q', 't'))
  consumer.transport.isStuck = true
  const bodies = Array.from({ length: 14 }, (_, number) => bodyOf(number, 500_000))
  for (const body of bodies) publisher.publish(1, 'q', body)
  await cluster.quiet()
  cluster.network.port('b').hold('a')
  consumer.transport.isStuck = false
  consumer.transport.unstick()
  const received = await consumer.all()
  expect(received.map(({ body }, number) => body.equals(bodies[number]))).toEqual(bodies.map(() => true))
})

test("stalled consumers on a mirror's node share one allowance above their byte windows, and return it", async () => {
  const cluster = await BrokerCluster.open(['a', 'b'])
  const facts = { durable: false, autoDelete: false, exclusive: false, serverNamed: false, arguments: plainToTable({}) }
  const publisher = await cluster.open('a')
  await publisher.channel(1)
  for (const name of ['first', 'second']) {
    await cluster.commit({ kind: 'declareQueue', vhost: '/', name, leader: 'a', mirrors: ['b'], ...facts })
  }
  const body = Buffer.alloc(2 ** 21)
  const stall = async (queue: string, publishes: number) => {
    const consumer = await openFastClient(cluster)
    await consumer.channel(1)
    consumer.transport.isStuck = true
    consumer.send(1, consumeOf(queue, 't'))
    for (let i = 0; i < publishes; i += 1) publisher.publish(1, queue, body)
    await cluster.quiet()
    return consumer
  }
  const readyIn = async (queue: string) => {
    const flags = { passive: true, durable: false, exclusive: false, autoDelete: false, noWait: false, arguments: [] }
    return (await publisher.call(1, { kind: 'queue.declare', queue, ...flags })).method.messageCount
  }
  // One message is in the socket's buffer, two fit the window, and fourteen the allowance.
  const first = await stall('first', 18)
  await stall('second', 5)
  expect([await readyIn('first'), await readyIn('second')]).toEqual([1, 2])
  first.vanish()
  await cluster.quiet()
  await stall('first', 0)
  expect(await readyIn('first')).toBe(1)
})

async function openChannel(cluster: BrokerCluster, node: string) {
  const client = await cluster.open(node)
  await client.channel(1)
  return client
}

test.each(['a', 'b'])('a large message of a quorum queue has its delivery count, through node %s', async (node) => {
  const cluster = await BrokerCluster.open(['a', 'b'])
  const [near, client] = [await openChannel(cluster, 'a'), await openChannel(cluster, node)]
  await near.declareQueue(1, 'q', { durable: true, arguments: plainToTable({ 'x-queue-type': 'quorum' }) })
  await near.call(1, { kind: 'confirm.select', noWait: false })
  // The first fits one record of a lane, and the second is sent on demand.
  for (const body of [bodyOf(0, 70_000), bodyOf(1, 600_000)]) {
    const check = ({ properties, body: received }, count: number): void => {
      expect(tableToPlain(properties.headers)).toEqual({ own: 'kept', 'x-delivery-count': count })
      expect(received.equals(body)).toBe(true)
    }
    near.publish(1, 'q', body, { properties: { headers: plainToTable({ own: 'kept' }) } })
    await near.next()
    const got = await client.call(1, { kind: 'basic.get', queue: 'q', noAck: false })
    check(got, 0)
    await client.call(1, consumeOf('q', 't', { noAck: true }))
    check(await client.call(1, { kind: 'basic.reject', deliveryTag: got.method.deliveryTag, requeue: true }), 1)
    await client.call(1, { kind: 'basic.cancel', consumerTag: 't', noWait: false })
  }
})

test('large messages are dead-lettered intact and in order, and another queue keeps the originals', async () => {
  const cluster = await BrokerCluster.open(['a'])
  const client = await openChannel(cluster, 'a')
  const table = { 'x-message-ttl': 100, 'x-dead-letter-exchange': '', 'x-dead-letter-routing-key': 'dead' }
  await client.declareQueue(1, 'dying', { arguments: plainToTable(table) })
  for (const queue of ['dead', 'kept']) await client.declareQueue(1, queue)
  for (const queue of ['dying', 'kept']) await client.call(1, bindOf(queue, 'amq.fanout', ''))
  // The first is copied in two steps. The death record of the last repeats its CC keys, and outgrows the copy's room.
  const bodies = [4_300_000, 100, 70_000, 70_000].map((bytes, number) => bodyOf(number, bytes))
  const keys = Array.from({ length: 30 }, (_, at) => `${at}`.padEnd(200))
  for (const body of bodies) {
    const properties = { headers: plainToTable(body === bodies[3] ? { CC: keys } : {}) }
    client.publish(1, '', body, { exchange: 'amq.fanout', properties })
  }
  await cluster.quiet()
  await cluster.pass(1_000)
  for (const [queue, reason] of [['dead', 'expired'], ['kept']]) {
    for (const body of bodies) {
      const got = await client.call(1, { kind: 'basic.get', queue, noAck: true })
      expect(tableToPlain(got.properties.headers)['x-first-death-reason']).toBe(reason)
      expect(got.body.equals(body)).toBe(true)
    }
  }
})

test('a large message that waits for its commit is not overwritten by later ones', async () => {
  const cluster = await BrokerCluster.open(['a'])
  const client = await openChannel(cluster, 'a')
  await client.declareQueue(1, 'q')
  await client.call(1, { kind: 'tx.select' })
  for (const [kind, first] of [
    ['tx.rollback', 0],
    ['tx.commit', 2],
    ['tx.commit', 4],
  ]) {
    for (const number of [first, first + 1]) client.publish(1, 'q', bodyOf(number, 200_000))
    await client.call(1, { kind })
  }
  await client.call(1, consumeOf('q', 't', { noAck: true }))
  const received = await client.all()
  expect(received.map(({ body }, at) => body.equals(bodyOf(at + 2, 200_000)))).toEqual([true, true, true, true])
})

test('a large message keeps its body in place when BCC is removed and reply-to is replaced', async () => {
  const cluster = await BrokerCluster.open(['a'])
  const client = await openChannel(cluster, 'a')
  await client.declareQueue(1, 'hidden')
  await client.call(1, consumeOf('amq.rabbitmq.reply-to', 'replies', { noAck: true }))
  const take = vi.spyOn(cluster.node('a').broker.directory.messageLog.buffers, 'take')
  const body = bodyOf(0, 300_000)
  const headers = plainToTable({ own: 'kept', BCC: ['hidden'] })
  client.publish(1, 'nowhere', body, { properties: { headers, replyTo: 'amq.rabbitmq.reply-to', expiration: '500' } })
  const got = await client.call(1, { kind: 'basic.get', queue: 'hidden', noAck: false })
  expect(got.body.equals(body)).toBe(true)
  expect(tableToPlain(got.properties.headers)).toEqual({ own: 'kept' })
  expect(got.properties.replyTo).toMatch(/^amq\.rabbitmq\.reply-to\../)
  expect(
    take.mock.calls.filter(([bytes]) => bytes >= body.length),
    'buffers for a copy',
  ).toEqual([])
})

test('a large unroutable message is returned as published, although later ones reuse the memory', async () => {
  const cluster = await BrokerCluster.open(['a'])
  const [slow, other] = [await openChannel(cluster, 'a'), await openChannel(cluster, 'a')]
  slow.transport.isStuck = true
  const properties = { headers: plainToTable({ BCC: ['missing'] }) }
  slow.publish(1, 'nowhere', bodyOf(0, 300_000), { mandatory: true, properties })
  for (const number of [1, 2]) {
    other.publish(1, 'nowhere', bodyOf(number, 300_000), { properties })
    await cluster.quiet()
  }
  slow.transport.isStuck = false
  slow.transport.unstick()
  const returned = await slow.next()
  expect(returned.method.kind).toBe('basic.return')
  expect(returned.body.equals(bodyOf(0, 300_000))).toBe(true)
})
