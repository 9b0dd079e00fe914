/** The session state of MQTT across the nodes of a cluster, as clients and operators see it. */

import { FEATURE_FLAG_NAMES } from '@warren/model'
import { MqttService, WILL_FENCE_MS } from '@warren/mqtt-state'
import { describe, expect, test, vi } from 'vitest'
import { failNodeA, TestChannel } from '../../session/test-support/test-channel.ts'
import { type MqttClient, MqttWorld, PERSISTENT } from '../test-support/test-client.ts'

const NODES = ['a', 'b', 'c']
const ALL = { configure: '.*', write: '.*', read: '.*' }
const RETAIN = { qos: 1, retain: true } as const

const open = (config = {}) => MqttWorld.open(5, config, NODES)
const metadataOf = (world: MqttWorld) => world.cluster.node('b').metadata.current
const queueNames = (world: MqttWorld) => Array.from(metadataOf(world).queues(), ({ name }) => name)
const login = (name: string) => ({ username: name, password: Buffer.from(name) })
const commit = (world: MqttWorld, command: object) => world.cluster.commit({ vhost: '/', ...command } as never)

async function subscribeAll(client: MqttClient, filters: readonly string[]) {
  client.send({ cmd: 'subscribe', messageId: 1, subscriptions: filters.map((topic) => ({ topic, qos: 1 })) })
  expect(await client.next()).toMatchObject({ cmd: 'suback', granted: filters.map(() => 1) })
}

async function bindQueue(world: MqttWorld, name: string, routingKey: string) {
  const flags = { durable: true, autoDelete: false, exclusive: false, serverNamed: false }
  await commit(world, { kind: 'declareQueue', name, arguments: [], leader: 'a', mirrors: [], ...flags })
  const destination = { kind: 'queue', name }
  await commit(world, { kind: 'bind', source: 'amq.topic', destination, routingKey, arguments: [] })
}

describe('clean sessions', () => {
  test('receive in order what another protocol publishes on another node, with many filters', async () => {
    const world = await open()
    const client = await world.connect({ node: 'c' })
    await subscribeAll(
      client,
      Array.from({ length: 100 }, (_, i) => `level${i}/+`),
    )
    const channel = await TestChannel.open(world.cluster, 'b')
    for (const key of ['level99.a', 'level99.a.b', 'level0.b'])
      await channel.publish(key, 'x', { exchange: 'amq.topic' })
    expect(await client.messages()).toEqual(['level99/a x', 'level0/b x'])
  })

  test('leave no queue on a drained node, whose stop would make publishes wait', async () => {
    const world = await open()
    const client = await world.subscriber('t')
    world.cluster.node('a').broker.closeConnections('maintenance', 'closedByOperator')
    await client.expectClosed(0x98)
    expect(queueNames(world)).toEqual([])
    const late = await world.subscriber('t')
    await world.publish('t', 'again')
    expect(await late.messages()).toEqual(['t again'])
  })

  test('subscribe anew after their exchange was deleted and declared again', async () => {
    const world = await open({ exchange: 'own' })
    const flags = { durable: true, autoDelete: false, internal: false, arguments: [] }
    const declaration = { kind: 'declareExchange', name: 'own', type: 'topic', ...flags }
    await commit(world, declaration)
    await world.subscriber('t/1')
    await commit(world, { kind: 'deleteExchange', name: 'own', ifUnused: false })
    await commit(world, declaration)
    const client = await world.subscriber('t/2')
    await world.publish('t/2', 'x')
    expect(await client.messages()).toEqual(['t/2 x'])
  })
})

describe('persistent sessions', () => {
  const DEVICE = { clientId: 'device', ...PERSISTENT }

  test('are a quorum queue with bindings, and a SUBSCRIBE is one change at most', async () => {
    const world = await open()
    const client = await world.connect(DEVICE)
    const before = metadataOf(world).appliedIndex
    await subscribeAll(client, ['a/+/c', 'b/#', 'c'])
    await subscribeAll(client, ['a/+/c', 'c'])
    expect(metadataOf(world).appliedIndex).toBe(before + 1)
    const queue = metadataOf(world).queue('/', 'mqtt-subscription-deviceqos1')
    expect(queue).toMatchObject({ settings: { type: 'quorum', expiresMs: 600_000 }, syncSet: NODES })
    expect(
      metadataOf(world)
        .bindingsTo(queue)
        .map(({ routingKey }) => routingKey),
    ).toEqual(['a.*.c', 'b.#', 'c'])
  })

  test('match levels with dots and stars exactly, while other bindings see the routing key', async () => {
    const world = await open()
    const first = await world.connect(DEVICE)
    await subscribeAll(first, ['hosts/+/up', 'v1.0/+', 'star/*'])
    await first.disconnect()
    await bindQueue(world, 'one-word', 'hosts.*.up')
    await bindQueue(world, 'two-words', 'hosts.*.*.up')
    for (const topic of ['hosts/a.b/up', 'hosts/a/b/up', 'hosts.a.up', 'v1.0/x.y', 'v1/0/x', 'star/x', 'star/*'])
      await world.publish(topic, topic)
    const client = await world.connect({ ...DEVICE, node: 'b' })
    expect((await client.all()).map(({ topic }) => topic)).toEqual(['hosts/a.b/up', 'v1.0/x.y', 'star/*'])
    const channel = await TestChannel.open(world.cluster, 'a')
    await channel.subscribe('one-word')
    expect(await channel.bodies()).toEqual(['hosts.a.up'])
    await channel.subscribe('two-words')
    expect(await channel.bodies()).toEqual(['hosts/a.b/up', 'hosts/a/b/up'])
  })

  test('receive a topic with dots also if its route depends on headers', async () => {
    const world = await open()
    const destination = { kind: 'exchange', name: 'amq.headers' }
    await commit(world, { kind: 'bind', source: 'amq.topic', destination, routingKey: '#', arguments: [] })
    await bindQueue(world, 'by-header', 'unused')
    const queue = { kind: 'queue', name: 'by-header' }
    const wanted = [{ name: 'site', value: { type: 'longstr', value: 'north' } }]
    await commit(world, { kind: 'bind', source: 'amq.headers', destination: queue, routingKey: '', arguments: wanted })
    const client = await world.subscriber('hosts/+', 0, DEVICE)
    await world.publish('hosts/a.b', 'x', { qos: 1 })
    expect(await client.messages()).toEqual(['hosts/a.b x'])
  })

  test('continue on another node after a failure, with DUP and the same packet ids (FLIGHT-1)', async () => {
    const world = await open()
    const first = await world.subscriber('t', 2, DEVICE)
    for (const qos of [1, 2, 2] as const) await world.publish('t', `qos ${qos}`, { qos })
    const [one, two, three] = await first.all()
    first.send({ cmd: 'pubrec', messageId: three.messageId })
    expect(await first.next()).toMatchObject({ cmd: 'pubrel' })
    await failNodeA(world.cluster)
    const second = await world.connect({ ...DEVICE, node: 'c' })
    expect(second.connack.sessionPresent).toBe(true)
    expect(await second.all()).toMatchObject([
      { cmd: 'pubrel', messageId: three.messageId },
      { payload: 'qos 1', dup: true, messageId: one.messageId },
      { payload: 'qos 2', dup: true, messageId: two.messageId },
    ])
  })

  test('keep their order however often a message stays unacknowledged (RETURNS-3)', async () => {
    const world = await open()
    let client = await world.subscriber('t', 1, DEVICE)
    for (const payload of ['first', 'second']) await world.publish('t', payload, { qos: 1 })
    const properties = { ...PERSISTENT.properties, receiveMaximum: 1 }
    for (let round = 0; round < 23; round += 1) {
      await client.vanish()
      client = await world.connect({ ...DEVICE, properties })
      expect(await client.messages()).toEqual(['t first'])
    }
  })

  test('complete a PUBREL without an error if its first PUBCOMP was lost', async () => {
    const world = await open()
    const first = await world.connect(DEVICE)
    first.publish('t', 'x', { qos: 2 })
    await first.next()
    first.send({ cmd: 'pubrel', messageId: 1 })
    await first.next()
    const second = await world.connect({ ...DEVICE, node: 'b' })
    second.send({ cmd: 'pubrel', messageId: 1 })
    expect(await second.next()).toMatchObject({ cmd: 'pubcomp', code: 0 })
  })

  test('follow their queue to a new leader without sending a message twice', async () => {
    const world = await open()
    const client = await world.subscriber('t', 2, DEVICE)
    await world.publish('t', 'before', { qos: 2 })
    expect(await client.messages()).toEqual(['t before'])
    const { uid } = metadataOf(world).queue('/', 'mqtt-subscription-deviceqos1')
    await world.cluster.commit({ kind: 'transferLeader', uid, to: 'b' })
    await world.cluster.pass(2_000)
    await world.publish('t', 'after', { qos: 2 })
    expect(await client.messages()).toEqual(['t after'])
  })

  test('have one owner even if its node does not answer the takeover', async () => {
    const world = await open()
    await (await world.subscriber('t', 1, DEVICE)).disconnect()
    const first = await world.connect({ ...DEVICE, node: 'b' })
    world.cluster.node('c').metadata.reachable = (node) => node !== 'b'
    const second = world.attempt({ ...DEVICE, node: 'c' })
    expect(await second.all()).toEqual([])
    first.publish('t', 'from the old owner', { qos: 2 })
    await first.expectClosed(0x8e)
    await world.cluster.pass(1_000)
    expect(await second.messages()).toEqual(['connack'])
  })

  test('go to another user only with the permissions for the queue and all subscriptions', async () => {
    const world = await open()
    const owner = await world.subscriber('secret/#', 1, DEVICE)
    await world.cluster.addUser('no-queue', { ...ALL, read: '^amq' })
    await world.cluster.addUser('no-topic', ALL)
    await world.cluster.addUser('allowed', ALL)
    await commit(world, {
      kind: 'setTopicPermissions',
      user: 'no-topic',
      exchange: 'amq.topic',
      write: '',
      read: '^open',
    })
    for (const user of ['no-queue', 'no-topic'])
      await world.attempt({ ...DEVICE, node: 'b', ...login(user) }).expectClosed(0x87, 'connack')
    expect(owner.isClosed).toBe(false)
    expect((await world.connect({ ...DEVICE, node: 'b', ...login('allowed') })).connack.sessionPresent).toBe(true)
    await owner.expectClosed(0x8e)
  })

  test('adopt the classic queues of an imported RabbitMQ session', async () => {
    const world = await open()
    await bindQueue(world, 'mqtt-subscription-deviceqos0', 'zero.*')
    await bindQueue(world, 'mqtt-subscription-deviceqos1', 'one.#')
    for (const topic of ['one/x', 'zero/x']) await world.publish(topic, 'waiting', { qos: 1 })
    const client = await world.connect({ ...DEVICE, node: 'b' })
    expect(client.connack.sessionPresent).toBe(true)
    expect((await client.all()).map(({ topic, qos }) => `${topic} ${qos}`).sort()).toEqual(['one/x 1', 'zero/x 0'])
    await client.disconnect({ properties: { sessionExpiryInterval: 0 } })
    expect(queueNames(world)).toEqual([])
  })

  test('adopt an imported Sparkplug subscription', async () => {
    const world = await open({ sparkplug: true })
    await bindQueue(world, 'mqtt-subscription-deviceqos1', 'spBv1___0.plant.#')
    await world.publish('spBv1.0/plant/NDATA', 'waiting', { qos: 1 })
    expect(await (await world.connect(DEVICE)).messages()).toEqual(['spBv1.0/plant/NDATA waiting'])
  })

  test('follow their queue when it is renamed', async () => {
    const world = await open()
    await (await world.subscriber('t', 1, DEVICE)).disconnect()
    const { uid, arguments: table } = metadataOf(world).queue('/', 'mqtt-subscription-deviceqos1')
    await world.cluster.commit({ kind: 'changeQueue', uid, name: 'renamed', arguments: table } as never)
    await world.publish('t', 'waiting', { qos: 1 })
    expect(await (await world.connect(DEVICE)).messages()).toEqual(['t waiting'])
  })

  test('are not present if their own declaration had an unknown outcome', async () => {
    const world = await open()
    const { metadata } = world.cluster.node('a')
    const propose = metadata.propose.bind(metadata)
    vi.spyOn(metadata, 'propose').mockImplementationOnce((command, done) =>
      propose(command, () => done({ ok: false, error: { kind: 'unavailable', text: '' } })),
    )
    const client = world.attempt(DEVICE)
    await world.cluster.pass(1_000)
    expect(await client.next()).toMatchObject({ cmd: 'connack', code: 0, sessionPresent: false })
  })

  test('are closed at the queue limit', async () => {
    const world = await MqttWorld.open(4)
    const limit = { component: 'vhost-limits', name: 'limits', value: '{"max-queues":0}' }
    await commit(world, { kind: 'setParameter', ...limit })
    const client = await world.connect(DEVICE)
    client.send({ cmd: 'subscribe', messageId: 1, subscriptions: [{ topic: 't', qos: 1 }] })
    await client.expectClosed(0x97)
  })

  test('do not resume until the node knows their subscriptions', async () => {
    const world = await open()
    await (await world.subscriber('t', 1, DEVICE)).disconnect()
    const { metadata } = world.cluster.node('b')
    const failing = vi.spyOn(metadata, 'barrier').mockImplementation((done) => done({ kind: 'unavailable', text: '' }))
    const client = world.attempt({ ...DEVICE, node: 'b' })
    expect(await client.all()).toEqual([])
    failing.mockRestore()
    await world.cluster.pass(1_000)
    expect(await client.next()).toMatchObject({ cmd: 'connack', sessionPresent: true })
  })
})

describe('retained messages', () => {
  test('survive their leader, and only the last of a topic is kept (RETAINED-1)', async () => {
    const world = await open()
    for (const [topic, payload] of [
      ['a', 'old'],
      ['a', 'new'],
      ['b', 'cleared'],
      ['b', ''],
    ])
      await world.publish(topic, payload, RETAIN)
    await failNodeA(world.cluster)
    expect(await (await world.subscriber('#', 0, { node: 'c' })).messages()).toEqual(['a new'])
    const { uid, leader } = metadataOf(world).queue('/', 'amq.mqtt.retained')
    expect(world.cluster.node(leader).broker.directory.localQueue(uid).readyCount).toBe(1)
  })

  test('are routed, and replace their predecessor, only once they are safe (INBOUND-1, RETAINED-2)', async () => {
    const world = await open()
    await world.publish('t', 'old', RETAIN)
    const [subscriber, publisher] = [await world.subscriber('t'), await world.connect()]
    await world.cluster.pass(2_000)
    expect(await subscriber.messages()).toEqual(['t old'])
    const { uid } = metadataOf(world).queue('/', 'amq.mqtt.retained')
    const store = world.cluster.node('a').broker.directory.localQueue(uid)
    for (const node of 'bc') world.cluster.network.port('a').hold(node)
    publisher.publish('t', 'new', RETAIN)
    await world.cluster.pass(2_000)
    expect([await subscriber.messages(), store.readyCount]).toEqual([[], 2])
    for (const node of 'bc') world.cluster.network.port('a').release(node)
    await world.cluster.pass(2_000)
    expect([await subscriber.messages(), store.readyCount]).toEqual([['t new'], 1])
  })

  test('of a client that disconnects at once do not replace a later message', async () => {
    const world = await open()
    await world.publish('t', 'first', RETAIN)
    const [hasty, later, watcher] = [await world.connect(), await world.connect(), await world.subscriber('t')]
    hasty.send({ cmd: 'publish', topic: 't', payload: 'old', qos: 0, retain: true }, { cmd: 'disconnect' })
    later.publish('t', 'new', RETAIN)
    expect((await watcher.messages()).sort()).toEqual(['t first', 't new', 't old'])
    expect(await world.retained('t')).toEqual(['t new'])
  })

  test('get a replica on a node that joins later', async () => {
    const world = await MqttWorld.open(5)
    await world.publish('t', 'x', RETAIN)
    const address = { host: 'b', clusterPort: 1, featureFlags: FEATURE_FLAG_NAMES }
    await commit(world, { kind: 'addMember', id: 'b', name: 'rabbit@b', role: 'disc', ...address })
    await commit(world, {
      kind: 'nodeUp',
      node: 'b',
      incarnation: 1,
      amqpPort: 2,
      version: '0',
      reachableNodes: [],
      ...address,
    })
    expect(world.cluster.node('a').metadata.current.queue('/', 'amq.mqtt.retained').mirrors).toEqual(['b'])
  })

  test('all arrive, in several pages, before a later message', async () => {
    const world = await MqttWorld.open(5)
    const publisher = await world.connect()
    const topics = Array.from({ length: 4_200 }, (_, i) => `r/${i}`)
    publisher.send(...topics.map((topic) => ({ cmd: 'publish', topic, payload: 'x', qos: 0, retain: true })))
    await publisher.disconnect()
    const client = await world.connect()
    client.transport.isStuck = true
    client.send({ cmd: 'subscribe', messageId: 1, subscriptions: [{ topic: 'r/+', qos: 0 }] })
    for (let step = 0; step < 6; step += 1) await world.cluster.step()
    await world.publish('r/0', 'live')
    client.transport.isStuck = false
    client.transport.unstick()
    expect(await client.messages()).toEqual(['suback', ...topics.map((topic) => `${topic} x`), 'r/0 live'])
  })

  test('are beyond the reach of policies, other protocols and users without the topic permission', async () => {
    const world = await open({ disconnectOnUnauthorized: false })
    await world.publish('secret', 'kept', RETAIN)
    await commit(world, {
      kind: 'setPolicy',
      name: 'p',
      pattern: '',
      applyTo: 'all',
      definition: '{"message-ttl":1}',
      priority: 0,
    })
    await world.cluster.pass(1_000)
    const channel = await TestChannel.open(world.cluster, 'a')
    await channel.publish('amq.mqtt.retained', 'forged')
    await channel.subscribe('amq.mqtt.retained')
    expect(channel.errors).toMatchObject([{ kind: 'accessRefused' }])
    await world.cluster.addUser('limited', ALL)
    await commit(world, {
      kind: 'setTopicPermissions',
      user: 'limited',
      exchange: 'amq.topic',
      write: '^open',
      read: '^open',
    })
    const limited = await world.connect(login('limited'))
    expect(await limited.subscribe('#')).toBe(0x87)
    limited.publish('secret', 'forged', RETAIN)
    expect(await limited.all()).toMatchObject([{ cmd: 'puback', code: 0x87 }])
    expect(await world.retained('#')).toEqual(['secret kept'])
  })

  test('wait for the end of an alarm, and go with their vhost', async () => {
    const world = await open()
    const publisher = await world.connect()
    world.cluster.node('a').broker.setAlarm('memory', true)
    publisher.publish('t', 'x', RETAIN)
    expect(await publisher.all()).toEqual([])
    expect(queueNames(world)).toEqual([])
    world.cluster.node('a').broker.setAlarm('memory', false)
    expect(await publisher.next()).toMatchObject({ cmd: 'puback' })
    const subscriber = await world.subscriber('t', 1, { node: 'b' })
    await commit(world, { kind: 'deleteVhost', name: '/' })
    await world.cluster.pass(1_000)
    expect([publisher.isClosed, subscriber.isClosed, queueNames(world)]).toEqual([true, true, []])
    for (const node of NODES)
      expect(world.cluster.node(node).broker.extension(MqttService).counts).toMatchObject({ sessions: 0, retained: 0 })
  })
})

describe('wills', () => {
  const withWill = (clientId: string, willDelayInterval = 0) => ({
    clientId,
    ...PERSISTENT,
    will: { topic: `status/${clientId}`, payload: 'offline', ...RETAIN, properties: { willDelayInterval } },
  })

  test('are published by another node when their node fails, unless the client has left or reconnected (WILL-1)', async () => {
    const world = await open()
    const watcher = await world.subscriber('status/+', 0, { node: 'c' })
    await world.connect(withWill('lost'))
    await world.connect(withWill('delayed', 10))
    await world.connect(withWill('back', 10))
    await (await world.connect(withWill('left'))).disconnect()
    await failNodeA(world.cluster)
    expect(await watcher.messages()).toEqual(['status/lost offline'])
    await world.connect({ ...withWill('back'), node: 'c' })
    await world.cluster.pass(10_000)
    expect(await watcher.messages()).toEqual(['status/delayed offline'])
  })

  test('are discarded by the backup if the client reconnects long before its first node fails (WILL-1)', async () => {
    const world = await open()
    const watcher = await world.subscriber('status/+', 0, { node: 'c' })
    await world.connect({ clientId: 'device', will: { topic: 'status/device', payload: 'offline', qos: 1 } })
    world.cluster.node('c').metadata.reachable = (node) => node !== 'a'
    await (await world.connect({ clientId: 'device', node: 'c' })).disconnect()
    await world.cluster.pass(2 * WILL_FENCE_MS + 5_000)
    await failNodeA(world.cluster)
    expect(await watcher.messages()).toEqual([])
  })

  test('are not published from a copy that reaches the backup after the client has reconnected (WILL-1)', async () => {
    const world = await open()
    const watcher = await world.subscriber('status/+', 0, { node: 'c' })
    const { metadata } = world.cluster.node('a')
    const request = metadata.request.bind(metadata)
    const delayed = []
    metadata.request = (...args) => (args[1] === 'mqtt.will' ? delayed.push(args) : request(...args))
    await world.connect({ clientId: 'device', will: { topic: 'status/device', payload: 'offline', qos: 1 } })
    await world.cluster.pass(100)
    world.cluster.node('c').metadata.reachable = (node) => node !== 'a'
    await (await world.connect({ clientId: 'device', node: 'c' })).disconnect()
    request(...delayed[0])
    await world.cluster.quiet()
    const published = vi.spyOn(world.cluster.node('b').broker.directory.dispatcher, 'publish')
    await failNodeA(world.cluster)
    expect([await watcher.messages(), published.mock.calls.length]).toEqual([[], 0])
  })

  test('are published by the backup if their node fails while it publishes them (WILL-2)', async () => {
    const world = await open()
    const watcher = await world.subscriber('status/+', 1, { node: 'c' })
    const client = await world.connect({ will: { topic: 'status/device', payload: 'offline', qos: 1 } })
    world.cluster.network.port('a').hold('c')
    await client.vanish()
    expect(await watcher.messages()).toEqual([])
    await failNodeA(world.cluster)
    expect(await watcher.messages()).toEqual(['status/device offline'])
  })

  test('that a full queue rejects do not keep their client from reconnecting', async () => {
    const world = await open()
    await bindQueue(world, 'full', 'status.*')
    const definition = '{"max-length":0,"overflow":"reject-publish"}'
    await commit(world, { kind: 'setPolicy', name: 'p', pattern: '^full', applyTo: 'all', definition, priority: 0 })
    await world.connect(withWill('device'))
    const second = world.attempt(withWill('device'))
    await world.cluster.pass(3_000)
    expect(await second.next()).toMatchObject({ cmd: 'connack', code: 0 })
    await commit(world, { kind: 'clearPolicy', name: 'p' })
    await world.cluster.pass(3_000)
    const channel = await TestChannel.open(world.cluster, 'a')
    await channel.subscribe('full')
    expect(await channel.bodies()).toEqual([])
  })

  test('are not published by a node that was declared down meanwhile', async () => {
    const world = await open()
    const watcher = await world.subscriber('status/+', 0, { node: 'b' })
    const client = await world.connect({ will: { topic: 'status/device', payload: 'offline', qos: 1 } })
    const { metadata } = world.cluster.node('a')
    metadata.isLagging = true
    await world.cluster.commit({ kind: 'nodeDown', node: 'a', incarnation: 1 } as never)
    await world.cluster.pass(2_000)
    expect(await watcher.messages()).toEqual(['status/device offline'])
    await client.vanish()
    await world.cluster.pass(2_000)
    expect(await watcher.messages()).toEqual([])
  })

  test('are left to the backup by a node that closes its clients as soon as it is declared down', async () => {
    const world = await open()
    const watcher = await world.subscriber('status/+', 0, { node: 'b' })
    const client = await world.connect({ will: { topic: 'status/device', payload: 'offline', qos: 1 } })
    await world.cluster.commit({ kind: 'nodeDown', node: 'a', incarnation: 1 } as never)
    await client.vanish()
    await world.cluster.pass(2_000)
    expect(await watcher.messages()).toEqual(['status/device offline'])
  })

  test('are published once if their node is declared unreachable and returns at once (WILL-7)', async () => {
    const world = await open()
    const watcher = await world.subscriber('status/+', 0, { node: 'b' })
    await world.connect({ will: { topic: 'status/device', payload: 'offline', qos: 1 } })
    const period = { node: 'a', incarnation: 1, returns: 0 }
    await world.cluster.commit({ kind: 'nodeUnreachable', ...period } as never)
    await world.cluster.commit({ kind: 'nodeReturned', ...period } as never)
    await world.cluster.pass(3_000)
    expect(world.cluster.node('a').broker.connectionCount, 'the client is closed').toBe(0)
    expect(await watcher.messages()).toEqual(['status/device offline'])
  })

  test('are copied again to a backup that has returned (WILL-7)', async () => {
    const world = await open()
    const watcher = await world.subscriber('status/+', 0, { node: 'c' })
    await world.connect({ will: { topic: 'status/device', payload: 'offline', qos: 1 } })
    const period = { node: 'b', incarnation: 1, returns: 0 }
    await world.cluster.commit({ kind: 'nodeUnreachable', ...period } as never)
    await world.cluster.commit({ kind: 'nodeReturned', ...period } as never)
    await world.cluster.pass(2_000)
    await failNodeA(world.cluster)
    expect(await watcher.messages()).toEqual(['status/device offline'])
  })

  test('do not follow a connection that could not end the earlier one', async () => {
    const world = await open()
    const watcher = await world.subscriber('status/+', 0, { node: 'c' })
    const options = { clientId: 'device', will: { topic: 'status/device', payload: 'offline', qos: 1 } }
    const first = await world.connect(options)
    world.cluster.node('b').metadata.reachable = (node) => node !== 'a'
    const second = await world.connect({ ...options, node: 'b' })
    await first.vanish()
    expect(await watcher.messages()).toEqual([])
    await second.vanish()
    expect(await watcher.messages()).toEqual(['status/device offline'])
  })

  test('precede the messages of the connection that takes over on another node', async () => {
    const world = await open()
    await world.connect(withWill('device'))
    const second = world.attempt({ ...withWill('device'), node: 'b' })
    second.publish('status/device', 'online', RETAIN)
    await second.all()
    expect(await world.retained('status/+')).toEqual(['status/device online'])
  })
})

test('a shared subscription spreads messages over nodes, and passes on what a member has not acknowledged', async () => {
  const world = await open()
  const [one, other] = [
    await world.subscriber('$share/g/t/+', 1),
    await world.subscriber('$share/g/t/+', 1, { node: 'b' }),
  ]
  for (const payload of ['1', '2', '3', '4']) await world.publish('t/a.b', payload, { qos: 1 })
  const [ofOne, ofOther] = [await one.messages(), await other.messages()]
  expect([ofOne.length, ofOther.length]).toEqual([2, 2])
  await one.vanish()
  expect(await other.messages()).toEqual(ofOne)
  other.send({ cmd: 'puback', messageId: 1 })
  expect(world.cluster.node('b').broker.counters.of('mqtt').closedChannels).toMatchObject({
    delivered: 4,
    acknowledged: 1,
  })
})

test('an operator lists and deletes sessions and retained messages from any node', async () => {
  const world = await open()
  const client = await world.subscriber('t', 1, { clientId: 'device', ...PERSISTENT })
  for (const topic of ['x/2', 'x/1', 'y']) await world.publish(topic, 'value', RETAIN)
  const { operations } = world.cluster.node('c').broker.extension(MqttService)
  const results: unknown[] = []
  expect([...operations.persistent()]).toMatchObject([{ clientId: 'device', subscriptions: 1, expirySeconds: 600 }])
  for (const request of [{ limit: 2 }, { filter: 'x/+', deletes: true }]) {
    operations.retained('/', request, (result) => results.push(result.value))
    await world.cluster.quiet()
  }
  expect(results).toMatchObject([{ total: 3, messages: [{ topic: 'x/1' }, { topic: 'x/2' }] }, { total: 2 }])
  expect(await world.retained('#')).toEqual(['y value'])
  operations.deleteSession('/', 'device', () => {})
  await world.cluster.quiet()
  expect([client.isClosed, [...operations.persistent()]]).toEqual([true, []])
})
