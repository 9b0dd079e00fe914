/** Which MQTT subscribers a message reaches, and what its publisher learns. */

import type { NodeId } from '@warren/kernel'
import { MqttService } from '@warren/mqtt-state'
import { describe, expect, test, vi } from 'vitest'
import { consumeOf } from '../../amqp/test-support/test-client.ts'
import { longstr, plainToTable } from '../../codec/src/index.ts'
import { failNodeA, TestChannel } from '../../session/test-support/test-channel.ts'
import { type MqttClient, MqttWorld, PERSISTENT } from '../test-support/test-client.ts'

const NODES = ['a', 'b', 'c']
const DEVICE = { clientId: 'device', ...PERSISTENT }
const SESSION = 'mqtt-subscription-deviceqos1'
const TOPICS = { exchange: 'amq.topic' }
const NO_SUBSCRIBERS = 0x10
const KINDS = [
  ['a clean session', '', {}],
  ['a persistent session', '', DEVICE],
  ['a shared subscription', '$share/g/', {}],
] as const

const open = (config = {}) => MqttWorld.open(5, config, NODES)
const metadataOf = (world: MqttWorld) => world.cluster.node('b').metadata.current
const commit = (world: MqttWorld, command: object) => world.cluster.commit({ vhost: '/', ...command } as never)
const keysOf = (world: MqttWorld) => Array.from(metadataOf(world).bindings('/'), ({ routingKey }) => routingKey)
const keys = (...values: string[]) => ({ type: 'array', value: values.map((value) => longstr(value)) })

async function codeOf(publisher: MqttClient, topic: string, more = {}): Promise<number> {
  publisher.publish(topic, 'x', { qos: 1, ...more })
  return (await publisher.next()).code
}

async function bindQueue(world: MqttWorld, name: string, source: string, routingKey: string, table = {}) {
  const flags = { durable: true, autoDelete: false, exclusive: false, serverNamed: false }
  await commit(world, { kind: 'declareQueue', name, arguments: [], leader: 'a', mirrors: [], ...flags })
  const destination = { kind: 'queue', name }
  await commit(world, { kind: 'bind', source, destination, routingKey, arguments: plainToTable(table) })
}

describe.each(KINDS)('%s', (_kind, share, options) => {
  const subscriber = async (world: MqttWorld, ...filters: string[]) => {
    const client = await world.connect({ node: 'b', ...options })
    for (const filter of filters) expect(await client.subscribe(share + filter, 0)).toBe(0)
    return client
  }

  test('is routed exactly the topics that its filters match', async () => {
    const world = await open()
    const client = await subscriber(world, 'hosts/+/up', 'v1.0/+', 'star/*', 'a/b', '+/any')
    const publisher = await world.connect()
    const matching = ['hosts/a.b/up', 'v1.0/x.y', 'v1.0/x', 'star/*', 'a/b', 'x.y/any']
    const others = ['hosts/a/b/up', 'hosts.a.up', 'v1/0/x', 'star/x', 'a.b', '$SYS/any', 'a/c', '$share/g/a/b']
    for (const more of [{}, { properties: { userProperties: { a: 'b' } } }]) {
      for (const topic of matching) expect(await codeOf(publisher, topic, more), topic).toBe(0)
      for (const topic of others) expect(await codeOf(publisher, topic, more), topic).toBe(NO_SUBSCRIBERS)
      expect(await client.messages()).toEqual(matching.map((topic) => `${topic} x`))
    }
  })

  test('receives from another protocol by a key with the dots of its filter, and by CC and BCC', async () => {
    const world = await open()
    const client = await subscriber(world, 'hosts/10.0.0.7/set', 'copy/+')
    const channel = await TestChannel.open(world.cluster, 'a')
    await channel.publish('hosts.10.0.0.7.set', 'dots', TOPICS)
    await channel.publish('hosts.10/0/0/7.set', 'slashes', TOPICS)
    for (const name of ['CC', 'BCC'])
      await channel.publish('other', name, {
        ...TOPICS,
        properties: { headers: [{ name, value: keys('copy.1', 'copy.2') }] },
      })
    expect(await client.messages()).toEqual(['hosts/10/0/0/7/set dots', 'other CC', 'other BCC'])
  })

  test('leaves other messages to the alternate exchange', async () => {
    const world = await open()
    await bindQueue(world, 'undelivered', 'amq.fanout', '')
    const definition = '{"alternate-exchange":"amq.fanout"}'
    await commit(world, {
      kind: 'setPolicy',
      name: 'p',
      pattern: 'topic',
      applyTo: 'exchanges',
      definition,
      priority: 0,
    })
    await subscriber(world, 'devices/+/set')
    for (const topic of ['devices/1/set', 'devices/a.b/set', 'devices/1/get', 'devices.1.set'])
      await world.publish(topic, topic, { qos: 1 })
    const channel = await TestChannel.open(world.cluster, 'a')
    await channel.subscribe('undelivered')
    expect(await channel.bodies()).toEqual(['devices/1/get', 'devices.1.set'])
  })

  test('works on a direct exchange', async () => {
    const world = await open({ exchange: 'amq.direct' })
    const client = await subscriber(world, 'site/1', 'site/+/a.b')
    for (const topic of ['site/1', 'site/2', 'site/2/a.b']) await world.publish(topic, 'x')
    expect(await client.messages()).toEqual(['site/1 x', 'site/2/a.b x'])
  })

  test('receives every copy of a forwarded QoS 2 message, and messages that repeat a deduplication header', async () => {
    const world = await open()
    const client = await subscriber(world, 'alarms', 'displays/+')
    await bindQueue(world, 'service', 'amq.topic', 'alarms')
    const sensor = await world.connect({ clientId: 'sensor', ...PERSISTENT })
    sensor.publish('alarms', 'fire', { qos: 2, properties: { userProperties: { a: 'b' } } })
    expect(await client.all()).toMatchObject([{ payload: 'fire', properties: { userProperties: { a: 'b' } } }])
    const service = await world.cluster.open('a')
    await service.channel()
    const got = JSON.stringify(await service.call(1, { kind: 'basic.get', queue: 'service', noAck: true }))
    expect([got.includes('alarms'), got.includes('x-deduplication')]).toEqual([true, false])
    const channel = await TestChannel.open(world.cluster, 'a')
    const properties = { headers: plainToTable({ 'x-deduplication-header': 'same' }) }
    for (const key of ['displays.1', 'displays.2']) await channel.publish(key, 'fire', { ...TOPICS, properties })
    expect(await client.messages()).toEqual(['displays/1 fire', 'displays/2 fire'])
  })
})

describe('clean sessions', () => {
  test('share one binding for a filter, and one change for the subscriptions of a turn', async () => {
    const world = await open()
    const first = await world.subscriber('all')
    const clients = await Promise.all([1, 2, 3].map(() => world.connect()))
    const { appliedIndex } = metadataOf(world)
    for (const [i, client] of clients.entries())
      client.send({
        cmd: 'subscribe',
        messageId: 1,
        subscriptions: ['all', `devices/${i}`].map((topic) => ({ topic, qos: 0 })),
      })
    await world.cluster.quiet()
    expect(metadataOf(world).appliedIndex).toBe(appliedIndex + 1)
    expect(keysOf(world)).toEqual(['all', 'devices.0', 'devices.1', 'devices.2'])
    for (const client of clients) await client.vanish()
    expect(keysOf(world)).toEqual(['all'])
    first.send({ cmd: 'unsubscribe', messageId: 1, unsubscriptions: ['all'] })
    first.publish('all', 'x', { qos: 1 })
    expect(await first.all()).toMatchObject([{ cmd: 'unsuback' }, { cmd: 'puback', code: NO_SUBSCRIBERS }])
    await world.cluster.pass(30_000)
    expect([...metadataOf(world).queues()]).toEqual([])
  })

  test('keep their binding if the removal of an earlier one is applied late (HUB-2)', async () => {
    const world = await open()
    const { metadata } = world.cluster.node('a')
    const first = await world.subscriber('t')
    const propose = vi.spyOn(metadata, 'propose')
    await first.disconnect()
    const second = await world.subscriber('t')
    await world.cluster.commit(propose.mock.calls[0][0])
    await world.publish('t', 'x')
    expect(await second.messages()).toEqual(['t x'])
  })

  test('are refused while the metadata is unavailable, and leave no binding behind (HUB-1)', async () => {
    const world = await open()
    const client = await world.subscriber('first')
    world.cluster.shared.isUnavailable = true
    client.send({ cmd: 'subscribe', messageId: 1, subscriptions: [{ topic: 'second', qos: 0 }] })
    await world.cluster.pass(22_000)
    expect(await client.next()).toMatchObject({ cmd: 'suback', granted: [0x80] })
    world.cluster.shared.isUnavailable = false
    await world.cluster.pass(1_000)
    expect(await client.subscribe('third')).toBe(0)
    expect(keysOf(world)).toEqual(['first', 'third'])
  })

  test('can unsubscribe, and subscribe again after a reconnect, without a metadata quorum (HUB-3)', async () => {
    const world = await open()
    const [first, other] = [await world.subscriber('t'), await world.subscriber('u')]
    const { metadata } = world.cluster.node('a')
    world.cluster.shared.isUnavailable = true
    metadata.hasLease = false
    await first.vanish()
    other.send({ cmd: 'unsubscribe', messageId: 1, unsubscriptions: ['u'] })
    expect(await other.all()).toMatchObject([{ cmd: 'unsuback' }])
    await world.cluster.pass(31_000)
    const second = await world.subscriber('t')
    await world.publish('t', 'x')
    expect(await second.messages()).toEqual(['t x'])
    world.cluster.shared.isUnavailable = false
    metadata.hasLease = true
    await world.cluster.pass(30_000)
    expect(keysOf(world)).toEqual(['t'])
  })

  test('get a binding back that an operator has removed', async () => {
    const world = await open()
    const client = await world.subscriber('t')
    await commit(world, { kind: 'unbind', ...[...metadataOf(world).bindings('/')][0] })
    await world.cluster.pass(30_000)
    await world.publish('t', 'x')
    expect(await client.messages()).toEqual(['t x'])
  })

  test('miss nothing while the lane to their node is broken', async () => {
    const world = await open()
    const [client, publisher] = [await world.subscriber('t', 1), await world.connect({ node: 'b' })]
    world.cluster.network.break('a' as NodeId, 'b' as NodeId)
    publisher.publish('t', 'x', { qos: 1 })
    expect(await publisher.all()).toEqual([])
    world.cluster.network.connect('a' as NodeId, 'b' as NodeId)
    await world.cluster.pass(1_000)
    expect(await publisher.all()).toMatchObject([{ cmd: 'puback', code: 0 }])
    expect(await client.messages()).toEqual(['t x'])
  })

  test('of a failed node get no publish rejected', async () => {
    const world = await open()
    await world.subscriber('devices/#', 1)
    const [client, publisher] = [await world.subscriber('#', 1, { node: 'c' }), await world.connect({ node: 'b' })]
    world.cluster.network.break('a' as NodeId, 'b' as NodeId)
    expect(await codeOf(publisher, 'other')).toBe(0)
    publisher.publish('devices/1', 'x', { qos: 1 })
    await failNodeA(world.cluster)
    expect(await publisher.all()).toMatchObject([{ cmd: 'puback', code: 0 }])
    expect(await client.messages()).toEqual(['other x', 'devices/1 x'])
  })
})

describe('persistent sessions', () => {
  test('receive a message that was sent to their queue by name', async () => {
    const world = await open()
    const client = await world.subscriber('t', 1, DEVICE)
    await (await TestChannel.open(world.cluster, 'b')).publish(SESSION, 'direct')
    expect(await client.all()).toMatchObject([{ topic: SESSION, payload: 'direct', qos: 1 }])
  })

  test('without subscriptions are closed when their user loses the permission to read their queue', async () => {
    const world = await open()
    const all = { configure: '.*', write: '.*', read: '.*' }
    await world.cluster.addUser('ann', all)
    const client = await world.connect({ ...DEVICE, username: 'ann', password: Buffer.from('ann') })
    await commit(world, { kind: 'setPermissions', user: 'ann', ...all, read: '^amq' })
    await world.cluster.pass(10_000)
    await client.expectClosed(0x87)
  })

  test.each([{}, { 'x-mqtt-subscription-opts': { qos: 1 } }])(
    'that were imported with the binding arguments %j keep a filter with dots until they unsubscribe',
    async (table) => {
      const world = await open()
      await bindQueue(world, SESSION, 'amq.topic', 'fw.v1.2.#', table)
      const [client, publisher] = [await world.connect(DEVICE), await world.connect()]
      await client.subscribe('a/b', 1)
      expect([await codeOf(publisher, 'fw/v1.2/image'), await codeOf(publisher, 'a.b')]).toEqual([0, NO_SUBSCRIBERS])
      expect(await client.messages()).toEqual(['fw/v1.2/image x'])
      client.send({ cmd: 'unsubscribe', messageId: 1, unsubscriptions: ['fw/v1.2/#'] })
      expect(await client.next()).toMatchObject({ granted: [0] })
      expect(keysOf(world)).toEqual(['a.b'])
    },
  )

  test('that were imported keep a filter with dots to which they subscribed in an earlier version', async () => {
    const world = await open()
    await bindQueue(world, SESSION, 'amq.topic', 'fw.v1/2.#', { 'x-mqtt-subscription-opts': { qos: 1 } })
    const client = await world.connect(DEVICE)
    expect(await codeOf(await world.connect(), 'fw/v1.2/image')).toBe(0)
    expect(await client.messages()).toEqual(['fw/v1.2/image x'])
  })

  test('read none of their other bindings for a SUBSCRIBE', async () => {
    const world = await open()
    const client = await world.subscriber('t', 1, DEVICE)
    const scans = vi.spyOn(world.cluster.node('a').metadata.current, 'bindingsTo')
    for (const filter of ['t', 'u']) expect(await client.subscribe(filter, 2)).toBe(2)
    expect(scans).not.toHaveBeenCalled()
    expect(keysOf(world)).toEqual(['t', 'u'])
  })

  test('remember few QoS 2 ids, however many messages they have received', async () => {
    const world = await open()
    await world.subscriber('t', 0, DEVICE)
    const publisher = await world.connect({ clientId: 'publisher', ...PERSISTENT })
    for (let round = 0; round < 20; round += 1) {
      for (let i = 0; i < 10; i += 1) publisher.publish('t', 'x', { qos: 2 })
      publisher.send(
        ...(await publisher.all())
          .filter(({ cmd }) => cmd === 'pubrec')
          .map(({ messageId }) => ({ cmd: 'pubrel', messageId })),
      )
    }
    const { uid, leader } = metadataOf(world).queue('/', SESSION)
    const queue = world.cluster.node(leader).broker.directory.localQueue(uid)
    expect(queue.numbers().published).toBe(200)
    expect(queue.notes.startingWith('id ').length).toBeLessThan(50)
  })

  test('get repeated QoS 2 messages once', async () => {
    const world = await open()
    const client = await world.subscriber('t', 0, DEVICE)
    const first = await world.connect({ clientId: 'publisher', ...PERSISTENT })
    const { notes } = world.cluster.node('a').broker.extension(MqttService)
    const askLeader = notes.askLeader.bind(notes)
    const lossy = vi.spyOn(notes, 'askLeader').mockImplementation((question, done) => {
      if (!JSON.stringify(question).includes('routed')) askLeader(question, done)
    })
    for (let i = 0; i < 20; i += 1) first.publish('t', 'x', { qos: 2 })
    await first.all()
    lossy.mockRestore()
    const second = await world.connect({ clientId: 'publisher', ...PERSISTENT, node: 'b' })
    second.publish('t', 'x', { qos: 2, dup: true })
    expect(await second.next()).toMatchObject({ cmd: 'pubrec', code: 0 })
    expect(await client.messages()).toHaveLength(20)
    const { uid, leader } = metadataOf(world).queue('/', SESSION)
    expect(world.cluster.node(leader).broker.directory.localQueue(uid).numbers().duplicates).toBe(1)
  })

  test('are not stored for a user who may only publish, who can connect but not subscribe', async () => {
    const world = await open({ disconnectOnUnauthorized: false })
    await world.cluster.addUser('sensor', { configure: '^$', read: '^$', write: '^amq\\.topic$' })
    const watcher = await world.subscriber('t')
    const sensor = await world.connect({ ...DEVICE, username: 'sensor', password: Buffer.from('sensor') })
    expect([await codeOf(sensor, 't', { qos: 2 }), await sensor.subscribe('t')]).toEqual([0, 0x87])
    expect(await watcher.messages()).toEqual(['t x'])
    expect(metadataOf(world).queue('/', SESSION)).toBeUndefined()
  })
})

describe('a shared subscription', () => {
  test('ends with its messages when its last session has left, but not while a member is offline', async () => {
    const world = await open()
    await (await world.subscriber('$share/g/t', 1, DEVICE)).disconnect()
    await world.publish('t', 'kept', { qos: 1 })
    await world.cluster.pass(20_000)
    const member = await world.connect(DEVICE)
    expect(await member.messages()).toEqual(['t kept'])
    member.send({ cmd: 'unsubscribe', messageId: 1, unsubscriptions: ['$share/g/t'] })
    await member.disconnect()
    await world.cluster.pass(7_000)
    expect(await codeOf(await world.connect(), 't')).toBe(NO_SUBSCRIBERS)
    expect(await (await world.subscriber('$share/g/t', 1)).messages()).toEqual([])
  })

  test('is refused beyond 100 in a session', async () => {
    const world = await MqttWorld.open(5)
    const client = await world.connect()
    const subscriptions = Array.from({ length: 2_000 }, (_, i) => ({ topic: `$share/${i}/t`, qos: 1 }))
    client.send({ cmd: 'subscribe', messageId: 1, subscriptions })
    expect((await client.next()).granted).toEqual(subscriptions.map((_, i) => (i < 100 ? 1 : 0x97)))
    expect([await client.subscribe('$share/more/t'), await client.subscribe('t')]).toEqual([0x97, 0])
  })
})

test.each([
  ['shares', false],
  ['has its own', true],
])('the routes of a client that %s cache are charged and bounded', async (_name, isOwn) => {
  const world = await MqttWorld.open(5)
  const { memory } = world.cluster.node('a').broker
  await world.cluster.addUser('ann', { configure: '.*', write: '.*', read: '.*' })
  const pattern = isOwn ? '^{client_id}' : '.*'
  await commit(world, { kind: 'setTopicPermissions', user: 'ann', ...TOPICS, write: pattern, read: pattern })
  const client = await world.connect({ clientId: 'device', username: 'ann', password: Buffer.from('ann') })
  memory.setLimit('cache', 1_000_000)
  const charged: number[] = []
  for (let i = 0; i < 1_000; i += 1) {
    client.publish(`device/${'x'.repeat(200)}/${i}`, 'x')
    if (i % 50 > 0) continue
    await world.cluster.quiet()
    charged.push(memory.shares.cache.bytes)
  }
  expect(Math.max(...charged)).toBeGreaterThan(100_000)
  expect(Math.max(...charged)).toBeLessThanOrEqual(250_000)
  await client.disconnect()
  expect(memory.shares.cache.bytes < 2_000).toBe(isOwn) // The record of the disconnect remains.
})

test.each(['a', 'b'])('the events of a connection end before those of its successor on node %s begin', async (node) => {
  const world = await open()
  await commit(world, { kind: 'setParameter', component: 'event-exchange', name: 'event-exchange', value: 'true' })
  const watcher = await world.cluster.open('c')
  await watcher.channel()
  await watcher.declareQueue(1, 'events')
  await watcher.call(1, consumeOf('events', '', { noAck: true }))
  const binding = { queue: 'events', exchange: 'amq.rabbitmq.event', routingKey: 'connection.*', arguments: [] }
  await watcher.call(1, { kind: 'queue.bind', noWait: false, ...binding })
  await watcher.all()
  const first = await world.connect({ clientId: 'device' })
  first.transport.closed = () => {} // The client is gone, and does not close its end.
  await world.connect({ clientId: 'device', node })
  const events = (await watcher.all()).map(({ method }) => method.routingKey)
  expect(events).toEqual(['connection.created', 'connection.closed', 'connection.created'])
})

test('an exchange that hashes a property places a will like a publish with the same value', async () => {
  const world = await open()
  const flags = { durable: true, autoDelete: false, internal: false }
  const byProperty = plainToTable({ 'hash-property': 'correlation_id' })
  await commit(world, {
    kind: 'declareExchange',
    name: 'hash',
    type: 'x-consistent-hash',
    arguments: byProperty,
    ...flags,
  })
  const destination = { kind: 'exchange', name: 'hash' }
  await commit(world, { kind: 'bind', source: 'amq.topic', destination, routingKey: '#', arguments: [] })
  const names = ['q1', 'q2', 'q3']
  for (const name of names) await bindQueue(world, name, 'hash', '1')
  const { broker, metadata } = world.cluster.node('a')
  const counts = () =>
    names.map((name) => broker.directory.localQueue(metadata.current.queue('/', name).uid)?.readyCount ?? 0)
  const properties = Array.from({ length: 12 }, (_, i) => ({ correlationData: Buffer.from(`device ${i}`) }))
  const publisher = await world.connect()
  for (const each of properties) await codeOf(publisher, 'status', { properties: each })
  const published = counts()
  expect(published.filter((count) => count > 0).length).toBeGreaterThan(1)
  for (const each of properties) {
    const device = await world.connect({ will: { topic: 'status', payload: 'offline', qos: 1, properties: each } })
    await device.vanish()
  }
  await world.cluster.pass(2_000)
  expect(counts()).toEqual(published.map((count) => 2 * count))
})
