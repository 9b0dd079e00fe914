/** Publishes without confirms to the queue of a node that is stalled, stopped or has crashed. */
import { plainToTable } from '@warren/codec'
import { describe, expect, test, vi } from 'vitest'
import { eventsOf, openStalling, passSlowly } from '../../../test-support/stalling-cluster.ts'
import { bindOf, consumeOf } from '../../../test-support/test-client.ts'

const CONFIRMS = { kind: 'confirm.select', noWait: false } as const
const PERSISTENT = { properties: { deliveryMode: 2 } }

/** With a publisher on node a. */
async function open(facts = {}) {
  const opened = await openStalling(facts)
  const { cluster, client } = opened
  const publisher = await client('a')
  return {
    ...opened,
    publisher,
    waitingBytes: () => cluster.node('a').broker.memory.shares.stalled.bytes,
    async send(body: string, options = {}) {
      publisher.publish(1, 'q', body, options)
      await cluster.quiet()
    },
    async contents(queue = 'q', table = {}) {
      const reader = await client('b')
      await reader.call(1, { kind: 'basic.qos', prefetchSize: 0, prefetchCount: 5000, global: false })
      await reader.call(1, consumeOf(queue, 't', { arguments: plainToTable(table) }))
      return eventsOf(reader)
    },
  }
}

test.each([
  ['durable queue', {}, {}],
  ['transient queue', { durable: false }, {}],
  [
    'stream without replicas (PRODUCER-6)',
    { table: { 'x-queue-type': 'stream', 'x-initial-cluster-size': 1 } },
    { 'x-stream-offset': 'first' },
  ],
])('a %s gets the publishes of every stage once and in order (REPLAY-1, REPLAY-2)', async (_, facts, table) => {
  const { cluster, send, declare, resume, contents, publisher, waitingBytes } = await open(facts)

  await send('arrived')
  cluster.node('a').lanes.hold('c')
  await send('in transit')
  cluster.network.break('a', 'c')
  await send('no lane')
  await declare('nodeUnreachable', 'c')
  await send('absent', { mandatory: true })
  await passSlowly(cluster, 70_000)
  await resume('c')
  await send('returned')

  expect(await contents('q', table)).toEqual(['arrived', 'in transit', 'no lane', 'absent', 'returned'])
  expect(await eventsOf(publisher)).toEqual([])
  expect(waitingBytes()).toBe(0)
})

test('a mirrored queue without a successor keeps only the publishes without confirms (RESEND-8)', async () => {
  const { cluster, send, client, declare, contents, publisher } = await open({ mirrors: ['b'] })
  const confirming = await client('a')
  await confirming.call(1, CONFIRMS)
  await declare('nodeUnreachable', 'b')

  cluster.network.break('a', 'c')
  await send('no lane')
  confirming.publish(1, 'q', 'nacked')
  await declare('nodeUnreachable', 'c')
  expect(await eventsOf(confirming)).toEqual(['basic.nack'])
  expect(publisher.transport.isPaused).toBe(false)
  await send('absent')
  await cluster.pass(3000)
  cluster.network.connect('a', 'c')
  for (const node of ['c', 'b']) await declare('nodeReturned', node)
  await cluster.pass(2000)

  expect(await contents()).toEqual(['no lane', 'absent'])
})

test('an unused queue gets the publishes that reach its node before it has returned (REPLAY-3)', async () => {
  const { cluster, send, stall, resume, contents } = await open()
  const large = 'x'.repeat(100_000)

  cluster.node('a').lanes.hold('c')
  await send(large)
  await send('small')
  await stall('c')
  await resume('c')

  expect(await contents()).toEqual([large, 'small'])
})

test('a large message for a local and two remote queues survives broken lanes', async () => {
  const { cluster, send, publisher, client, contents } = await open()
  const queues = ['q', await publisher.declareQueue(1, 'on-a'), await (await client('b')).declareQueue(1, 'on-b')]
  for (const queue of queues) await publisher.call(1, bindOf(queue, 'amq.fanout', ''))
  const bodies = ['x', 'y', 'z'].map((letter) => letter.repeat(200_000))

  for (const peer of ['b', 'c']) cluster.node('a').lanes.hold(peer)
  for (const body of bodies) await send(body, { exchange: 'amq.fanout' })
  for (const peer of ['b', 'c']) cluster.network.connect('a', peer)

  for (const queue of queues) expect(await contents(queue), queue).toEqual(bodies)
})

test('a node that has restarted does not enqueue a publish again (REPLAY-2)', async () => {
  const { cluster, send, contents } = await open()

  await send('before', PERSISTENT)
  await cluster.restart('c', true)
  await send('after', PERSISTENT)

  expect(await contents()).toEqual(['before', 'after'])
})

test('a publish that the receiver has reported is not sent again', async () => {
  const { cluster, send } = await open()
  const { sizes } = cluster.node('a').lanes
  await send('x'.repeat(5000))
  await cluster.pass(1000)

  sizes.length = 0
  cluster.network.connect('a', 'c')
  await cluster.quiet()

  expect(Math.max(...sizes)).toBeLessThan(5000)
})

describe('a waiting publish', () => {
  test.each([true, false])('is not overtaken by a later one (confirms: %s) (WAITING-1)', async (hasConfirms) => {
    const { cluster, send, publisher, contents } = await open()
    cluster.network.break('a', 'c')
    await send('first')

    cluster.network.connect('a', 'c')
    await cluster.quiet()
    if (hasConfirms) await publisher.call(1, CONFIRMS)
    await send('second')
    await cluster.pass(500)

    expect(await contents()).toEqual(['first', 'second'])
    expect(publisher.transport.isPaused).toBe(false)
  })

  test("does not wait for another queue's congested lane", async () => {
    const { cluster, send, publisher, client, contents } = await open()
    await (await client('b')).declareQueue(1, 'other')
    for (const peer of ['b', 'c']) cluster.network.break('a', peer)
    publisher.publish(1, 'other', 'free')
    for (const body of ['first', 'second']) await send(body)

    for (const peer of ['b', 'c']) cluster.network.connect('a', peer)
    await cluster.quiet()
    const { gate } = cluster.node('a').directory.links.get('c').client
    gate.shut()
    await cluster.pass(500)
    expect(await contents('other')).toEqual(['free'])
    gate.open()
    await cluster.pass(500)

    expect(await contents()).toEqual(['first', 'second'])
  })

  test('keeps its place if the lane breaks while earlier ones are sent', async () => {
    const { cluster, send, publisher, contents } = await open()
    cluster.network.break('a', 'c')
    for (const body of ['1', '2', '3']) await send(body)
    cluster.network.connect('a', 'c')
    await publisher.call(1, CONFIRMS)
    const { client } = cluster.node('a').directory.links.get('c')
    vi.spyOn(client, 'publish').mockImplementationOnce((...publish) => {
      client.publish(...publish)
      cluster.network.break('a', 'c')
    })

    await send('nacked')
    expect(await eventsOf(publisher)).toEqual(['basic.nack'])
    cluster.network.connect('a', 'c')
    await cluster.pass(1000)

    expect(await contents()).toEqual(['1', '2', '3'])
  })

  test('uses up its TTL', async () => {
    const { cluster, send, stall, resume, contents } = await open()
    await stall('c')

    await send('expired', { properties: { expiration: '3000' } })
    await send('valid', { properties: { expiration: '30000' } })
    await cluster.pass(4000)
    await resume('c')

    expect(await contents()).toEqual(['valid'])
  })

  test('blocks no other queue, and is dropped beyond the limit (WAITING-2)', async () => {
    const { cluster, send, publisher, stall, resume, contents, waitingBytes } = await open()
    await publisher.declareQueue(1, 'other')
    for (const queue of ['q', 'other']) await publisher.call(1, bindOf(queue, 'amq.fanout', ''))
    cluster.node('a').broker.memory.setLimit('stalled', 500_000)
    cluster.node('a').directory.dispatcher.waiting.space.bytesMax = 1_000_000
    await stall('c')

    for (let i = 0; i < 16; i += 1) await send('x'.repeat(100_000), { exchange: 'amq.fanout' })

    expect(waitingBytes()).toBeLessThan(500_000)
    expect(publisher.transport.isPaused).toBe(false)
    expect(await eventsOf(publisher)).toEqual([])
    expect(cluster.node('a').logLines.filter((line) => line.includes('dropping publishes'))).toHaveLength(1)
    expect((await contents('other')).length).toBe(16)

    await send('x'.repeat(100_000), { mandatory: true })
    expect(await eventsOf(publisher), 'no queue has taken it').toEqual(['basic.return', 'connection.close'])
    await resume('c')
    await cluster.pass(1000)
    expect((await contents()).length, '8 on disk, and 4 in memory').toBe(12)
  })

  test('for a transient queue is dropped when the node is gone (WAITING-3)', async () => {
    const { cluster, send, stall, declare, waitingBytes } = await open({ durable: false })
    await stall('c')
    await send('lost')
    expect(waitingBytes()).toBeGreaterThan(0)

    await declare('nodeDown', 'c')
    await cluster.pass(500)

    expect(waitingBytes()).toBe(0)
  })

  test('for a transient queue is dropped after a minute without a lane to a running node (WAITING-3)', async () => {
    const { cluster, send, waitingBytes } = await open({ durable: false })
    cluster.network.break('a', 'c')
    await send('lost')

    await passSlowly(cluster, 59_000)
    expect(waitingBytes()).toBeGreaterThan(0)
    await passSlowly(cluster, 2000)
    expect(waitingBytes()).toBe(0)
  })
})

test('a publish with a confirm is nacked instead of waiting', async () => {
  const { send, publisher, stall, resume, contents } = await open()
  await publisher.call(1, CONFIRMS)
  await stall('c')

  await send('nacked')
  expect(await eventsOf(publisher)).toEqual(['basic.nack'])
  await resume('c')

  expect(await contents()).toEqual([])
})

describe('a mandatory publish that waits (WAITING-4)', () => {
  test.each([
    [
      'its queue is deleted',
      {},
      ({ cluster }) => cluster.commit({ kind: 'deleteQueue', vhost: '/', name: 'q', force: true }),
    ],
    ['its transient queue is gone with its node', { durable: false }, ({ declare }) => declare('nodeDown', 'c')],
    [
      'the wait for a transient queue times out (WAIT-2)',
      { durable: false },
      ({ cluster }) => passSlowly(cluster, 61_000),
    ],
  ])('is returned when %s', async (_, facts, end) => {
    const opened = await open(facts)
    const { cluster, send, publisher, waitingBytes } = opened
    cluster.network.break('a', 'c')
    for (const body of ['one', 'two']) await send(body, { mandatory: true })
    await send('optional')

    await end(opened)
    await cluster.pass(500)

    const events = (await publisher.all()).map(({ method, body }) => `${method.kind} ${body}`)
    expect(events).toEqual(['basic.return one', 'basic.return two'])
    expect(waitingBytes()).toBe(0)
  })

  test.each([
    ['misses it too', ['basic.return']],
    ['gets it later', []],
    ['gets it at once', []],
  ])('and whose second queue %s causes %j', async (second, events) => {
    const { cluster, send, publisher, client, declare } = await open({ durable: false })
    await (await client('b')).declareQueue(1, 'other', { durable: false })
    for (const queue of ['q', 'other']) await publisher.call(1, bindOf(queue, 'amq.fanout', ''))
    for (const peer of second === 'gets it at once' ? ['c'] : ['b', 'c']) cluster.network.break('a', peer)
    await send('job', { exchange: 'amq.fanout', mandatory: true })

    await declare('nodeDown', 'c')
    await cluster.pass(500)
    if (second === 'misses it too') await declare('nodeDown', 'b')
    else cluster.network.connect('a', 'b')
    await cluster.pass(500)

    expect(await eventsOf(publisher)).toEqual(events)
  })

  test('is not returned to a later channel with the same number', async () => {
    const { cluster, send, publisher, stall, declare } = await open({ durable: false })
    await stall('c')
    await send('job', { mandatory: true })
    await publisher.call(1, { kind: 'channel.close', replyCode: 200, replyText: '', classId: 0, methodId: 0 })
    await publisher.channel(1)

    await declare('nodeDown', 'c')
    await cluster.pass(500)

    expect(await eventsOf(publisher)).toEqual([])
  })
})
