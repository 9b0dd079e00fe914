import { setImmediate as nextTurn } from 'node:timers/promises'
import { plainToTable } from '@warren/codec'
import type { UserName } from '@warren/kernel'
import type { AppControl } from '@warren/operations'
import { expect, test } from 'vitest'
import { BrokerCluster } from '../../../amqp/test-support/broker-cluster.ts'
import { RequestBodies } from '../http/request-body.ts'
import { HttpSession } from './http-session.ts'
import { takeMessages, UnackedBatch } from './take-messages.ts'

const COUNT = 1_000

test('getting many messages from a local queue does not block the event loop', async () => {
  const cluster = await BrokerCluster.open()
  const client = await cluster.open()
  await client.channel(1)
  await client.declareQueue(1, 'q')
  for (let i = 0; i < COUNT; i += 1) client.publish(1, 'q', `${i}`)
  await cluster.quiet()
  const { broker } = cluster.node()
  const login = { user: { name: 'guest' as UserName, tags: [] }, vhost: '/', peerHost: '127.0.0.1' }
  const session = await HttpSession.open({ servingBroker: broker } as unknown as AppControl, login)
  const gone = new AbortController().signal

  const taken = takeMessages(session, {
    queue: 'q',
    count: COUNT,
    waitMs: 0,
    isAutoDelete: () => false,
    gone,
    hold: () => true,
  })
  await nextTurn()
  expect(broker.protocolSums()[0].sums.got).toBeLessThan(COUNT / 2)

  while (broker.protocolSums()[0].sums.got < COUNT) {
    await cluster.quiet()
    await nextTurn()
  }
  expect((await taken).map(({ bodyParts }) => Number(bodyParts.join('')))).toEqual(
    Array.from({ length: COUNT }, (_, i) => i),
  )
})

test('a batch that holds a message group cannot be settled once its node has lost the leader for too long', async () => {
  const cluster = await BrokerCluster.open(['a', 'b', 'c'])
  const client = await cluster.open('a')
  await client.channel(1)
  await client.declareQueue(1, 'q', {
    durable: true,
    arguments: plainToTable({ 'x-message-group-key': 'amq.routing-key' }),
  })
  client.publish(1, 'q', 'm')
  await cluster.quiet()
  const login = { user: { name: 'guest' as UserName, tags: [] }, vhost: '/', peerHost: '127.0.0.1' }
  const session = await HttpSession.open({ servingBroker: cluster.node('c').broker } as unknown as AppControl, login)
  const gone = new AbortController().signal
  const taken = takeMessages(session, {
    queue: 'q',
    count: 1,
    waitMs: 0,
    isAutoDelete: () => false,
    gone,
    hold: () => true,
  })
  await nextTurn()
  await cluster.quiet()
  const batch = new UnackedBatch('guest', session, await taken)

  cluster.network.break('a', 'c')
  await cluster.pass(16_000)
  await expect(batch.settle({ ack: 'all', requeue: [], reject: [] })).rejects.toThrow('are reassigned')
})

test('RETURNS-3: requeues of a batch move a message to the back, and abandoned batches do not count', async () => {
  const cluster = await BrokerCluster.open()
  const client = await cluster.open()
  await client.channel(1)
  await client.declareQueue(1, 'q', { durable: true, arguments: plainToTable({ 'x-queue-type': 'quorum' }) })
  for (const body of ['broken', 'good']) client.publish(1, 'q', body)
  await cluster.quiet()
  const app = { servingBroker: cluster.node().broker } as unknown as AppControl
  const login = { user: { name: 'guest' as UserName, tags: [] }, vhost: '/', peerHost: '127.0.0.1' }
  const options = { queue: 'q', count: 1, waitMs: 0, isAutoDelete: () => false, gone: new AbortController().signal }

  const bodies = []
  for (let round = 0; round < 27; round += 1) {
    const session = await HttpSession.open(app, login)
    const taking = takeMessages(session, { ...options, hold: () => true })
    await nextTurn()
    await cluster.quiet()
    const taken = await taking
    bodies.push(taken[0].bodyParts.join(''))
    const batch = new UnackedBatch('guest', session, taken)
    if (round >= 5) await batch.settle({ ack: [], requeue: 'all', reject: [] })
    batch.release()
    await cluster.quiet()
  }
  expect(bodies.indexOf('good')).toBe(5 + 21)
})

test('fetched messages are charged, and beyond the share only the oldest request takes more than one', async () => {
  const cluster = await BrokerCluster.open()
  const client = await cluster.open()
  await client.channel(1)
  await client.declareQueue(1, 'q')
  for (let i = 0; i < 6; i += 1) client.publish(1, 'q', 'x'.repeat(70_000))
  await cluster.quiet()
  const { broker } = cluster.node()
  broker.memory.setLimit('http', 100_000)
  const login = { user: { name: 'guest' as UserName, tags: [] }, vhost: '/', peerHost: '127.0.0.1' }
  const session = await HttpSession.open({ servingBroker: broker } as unknown as AppControl, login)
  const [bodies, requests] = [new RequestBodies(1_000), [{}, {}]]
  const options = { queue: 'q', count: 3, waitMs: 0, isAutoDelete: () => false, gone: new AbortController().signal }
  const account = broker.memory.open('/')
  const counts = []
  for (const request of requests) {
    const hold = (bytes) => bodies.holdResponse(request, account, bytes)
    counts.push((await takeMessages(session, { ...options, hold })).length)
  }
  expect(counts).toEqual([3, 1])
  expect(broker.memory.shares.http.bytes).toBeGreaterThan(280_000)
  for (const request of requests) bodies.release(request)
  expect(broker.memory.shares.http.bytes).toBe(0)
})
