/** The default retention of unroutable messages and its limit, on whole brokers. */
import { plainToTable } from '@warren/codec'
import { describe, expect, test } from 'vitest'
import { BrokerCluster } from '../../../amqp/test-support/broker-cluster.ts'
import { consumeOf, exchangeDeclare } from '../../../amqp/test-support/test-client.ts'

const MISSING = { 'x-dead-letter-exchange': 'missing' }
const EXPIRING = { ...MISSING, 'x-message-ttl': 0 }
const KEPT = 'amq.dropped.q'
const PERSISTENT = { properties: { deliveryMode: 2 } }

async function open(declared, { nodes = ['a'], config = {}, flags = {} } = {}) {
  const cluster = await BrokerCluster.open(nodes, config)
  const connect = async (node = 'a') => {
    const client = await cluster.open(node)
    await client.channel(1)
    return client
  }
  const client = await connect()
  const declare = (name, table, more = {}) =>
    client.declareQueue(1, name, { durable: true, arguments: plainToTable(table), ...more })
  await declare('q', declared, flags)
  const record = (name = KEPT) => cluster.node().metadata.current.queue('/', name)
  let dropped = 0
  for (const { broker } of cluster.nodes) {
    const { refusals } = broker
    const recordOwn = refusals.record.bind(refusals)
    refusals.record = (event) => {
      if (event.cause === 'unroutable') dropped += event.count ?? 1
      recordOwn(event)
    }
  }
  return {
    cluster,
    client,
    declare,
    record,
    dropped: () => dropped,
    storedBytes: (node = 'a') => cluster.node(node).broker.directory.stored.bytesOf(record().uid),
    /** Each body is padded to 1,000 bytes. */
    async publish(bodies, queue = 'q') {
      for (const body of bodies) client.publish(1, queue, body.padEnd(1_000), PERSISTENT)
      await cluster.pass(2_500)
    },
    async drain(queue = KEPT, node = 'a') {
      const reader = await connect(node)
      const get = () => reader.call(1, { kind: 'basic.get', queue, noAck: true })
      let bodies = ''
      for (let got = await get(); got.method.kind === 'basic.get-ok'; got = await get())
        bodies += String(got.body).trim()
      return bodies
    },
  }
}

describe('a message without a target', () => {
  test.each([
    ['a missing exchange', EXPIRING],
    ['an exchange without a binding', { ...EXPIRING, 'x-dead-letter-exchange': 'amq.direct' }],
    ['a cycle', { ...EXPIRING, 'x-dead-letter-exchange': '' }],
    ['a quorum queue', { ...EXPIRING, 'x-queue-type': 'quorum' }],
  ])('is retained in order with %s, also through a crash (DEADLETTER-3)', async (_, declared) => {
    const { cluster, publish, drain, dropped } = await open(declared)

    await publish('abc')
    await cluster.restart('a', true)

    expect(await drain()).toBe('abc')
    expect(dropped()).toBe(0)
  })

  test.each([
    ['without a dead-letter exchange', { 'x-message-ttl': 0 }, {}, 0],
    ['that is not durable', EXPIRING, { flags: { durable: false } }, 1],
    ['on a node with the limit 0', EXPIRING, { config: { unroutableBytesMax: 0 } }, 1],
  ])('is dropped by a queue %s', async (_, declared, options, unroutable) => {
    const { publish, record, dropped } = await open(declared, options)

    await publish('a')

    expect(record()).toBeUndefined()
    expect(dropped()).toBe(unroutable)
  })

  test('is retained when it is due', async () => {
    const { cluster, client, drain } = await open({})
    const declared = plainToTable({ 'x-delayed-type': 'direct' })
    await client.call(1, exchangeDeclare('later', 'x-delayed-message', { durable: true, arguments: declared }))

    client.publish(1, 'key', 'a', { exchange: 'later', properties: { headers: plainToTable({ 'x-delay': 100 }) } })
    await cluster.pass(1_000)

    expect(await drain('amq.dropped.amq.delayed.later')).toBe('a')
  })
})

describe('retained messages outlive their source (DROPPED-1)', () => {
  test('that expires, and their queue expires only once it is empty', async () => {
    const { cluster, publish, record, drain } = await open({ ...EXPIRING, 'x-expires': 1_000 })
    await publish('ab')
    expect(record('q')).toBeUndefined()

    await cluster.pass(700_000)
    expect(await drain()).toBe('ab')

    await cluster.pass(700_000)
    expect(record()).toBeUndefined()
  })

  test('that is deleted with its consumer right after a rejection', async () => {
    const { cluster, client, publish, record, drain } = await open(MISSING, { flags: { autoDelete: true } })
    await client.call(1, consumeOf('q', 'tag'))
    await publish('a')

    client.send(1, { kind: 'basic.reject', deliveryTag: 1, requeue: false })
    client.send(1, { kind: 'basic.cancel', consumerTag: 'tag', noWait: true })
    await cluster.pass(3_000)

    expect(record('q')).toBeUndefined()
    expect(await drain()).toBe('a')
  })

  test('and a later queue of that name adds to them', async () => {
    const declared = { ...EXPIRING, 'x-expires': 1_000 }
    const { publish, declare, drain } = await open(declared)
    await publish('a')

    await declare('q', declared)
    await publish('b')

    expect(await drain()).toBe('ab')
  })
})

describe('the limit', () => {
  /** Three messages with their headers fit, and four do not. */
  const LIMITED = { config: { unroutableBytesMax: 4_200 } }

  test('drops and counts the oldest messages, on every replica (UNROUTABLE-1)', async () => {
    const options = { ...LIMITED, nodes: ['a', 'b', 'c'] }
    const { publish, drain, dropped, storedBytes } = await open({ ...EXPIRING, 'x-queue-type': 'quorum' }, options)

    await publish('abcdefgh')

    expect(storedBytes('c')).toBeLessThanOrEqual(4_200)
    expect(await drain(KEPT, 'b')).toBe('fgh')
    expect(dropped()).toBe(5)
  })

  test("also holds on a mirror's node that retains the messages of other queues (UNROUTABLE-1)", async () => {
    const options = { ...LIMITED, nodes: ['a', 'b', 'c'] }
    const { cluster, publish, drain } = await open({ ...EXPIRING, 'x-queue-type': 'quorum' }, options)
    const client = await cluster.open('b')
    await client.channel(1)
    await client.declareQueue(1, 'other', { durable: true, arguments: plainToTable(EXPIRING) })

    await publish('abc')
    await publish('x', 'other')

    expect(await drain()).toBe('bc')
    expect(await drain('amq.dropped.other')).toBe('x')
  })

  test('is shared by all queues, and still applies after a restart', async () => {
    const { cluster, publish, declare, drain } = await open(EXPIRING, LIMITED)
    await declare('other', { ...MISSING, 'x-message-ttl': 8_000 })
    await publish('abc')
    await publish('x', 'other')
    await cluster.restart()

    await cluster.pass(10_000)

    expect(await drain()).toBe('bc')
    expect(await drain('amq.dropped.other')).toBe('x')
  })

  test('does not apply to a queue with retain-dropped (UNROUTABLE-4)', async () => {
    const { publish, drain } = await open({ ...EXPIRING, 'x-retain-dropped': 60_000 }, LIMITED)

    await publish('abcdef')

    expect(await drain()).toBe('abcdef')
  })

  test('leaves what a removed retain-dropped has kept for a queue without an exchange (UNROUTABLE-4)', async () => {
    const { cluster, publish, drain, record } = await open({ 'x-message-ttl': 0, 'x-retain-dropped': 60_000 }, LIMITED)
    await publish('abcdef')

    await cluster.commit({ kind: 'changeQueue', uid: record('q').uid, name: 'q', arguments: [], forgets: false })
    await cluster.pass(3_000)

    expect(record('q').settings.keepDropped).toBeUndefined()
    expect(await drain()).toBe('abcdef')
  })

  test('tells a dry run how much still fits on the disk', async () => {
    const { cluster, publish, record, storedBytes } = await open(EXPIRING)
    const { standby, unroutable } = cluster.node().broker.directory
    standby.replicas.capacity.resources = () => ({ spareDiskBytes: 40_000 })

    await publish('a')

    expect(unroutable.capacityFor(record('q'))).toBe(Math.floor((40_000 + storedBytes()) / 4 - storedBytes()))
  })

  test('lets the messages stay, but not grow, when other data fills the disk (UNROUTABLE-2)', async () => {
    const { cluster, publish, drain, dropped } = await open(EXPIRING)
    await publish('abc')

    cluster.node().broker.directory.standby.replicas.capacity.resources = () => ({ spareDiskBytes: 0 })
    await cluster.pass(5_000)
    expect(dropped()).toBe(0)
    await publish('de')

    expect(await drain()).toBe('cde')
  })

  test("leaves most of a vhost's storage limit to its publishers (UNROUTABLE-3)", async () => {
    const { cluster, publish, drain } = await open(EXPIRING)
    const limit = { component: 'vhost-limits', vhost: '/', name: 'limits', value: '{"max-length-bytes":48000}' }
    await cluster.commit({ kind: 'setParameter', ...limit })

    await publish('abcdef')

    expect(await drain()).toBe('ef')
  })
})
