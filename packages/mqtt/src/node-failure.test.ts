/** The failure of a node, or of the metadata quorum, affects only the clients of the failed nodes. */

import type { NodeId } from '@warren/kernel'
import { MqttService } from '@warren/mqtt-state'
import { describe, expect, test, vi } from 'vitest'
import { TestChannel } from '../../session/test-support/test-channel.ts'
import { type MqttClient, MqttWorld, PERSISTENT } from '../test-support/test-client.ts'

const NODES = ['a', 'b', 'c']
const open = () => MqttWorld.open(5, {}, NODES)
const keysOf = (world: MqttWorld) =>
  Array.from(world.cluster.node('b').metadata.current.bindings('/'), ({ routingKey }) => routingKey)
const codes = async (client: MqttClient) => (await client.all()).map(({ code }) => code)

function setQuorum(world: MqttWorld, hasQuorum: boolean): void {
  world.cluster.shared.isUnavailable = !hasQuorum
  Object.assign(world.cluster.node('a').metadata, { hasLease: hasQuorum, servesAlone: !hasQuorum })
}

describe('without a metadata quorum', () => {
  test.each([[[]], [['new/+', 'old']]])(
    'a new filter receives from its node, which had the filters %j (HUB-4)',
    async (known) => {
      const world = await open()
      for (const filter of known) await world.subscriber(filter)
      setQuorum(world, false)
      const [client, leaving] = [await world.subscriber('new/#', 1), await world.subscriber('left')]
      await leaving.vanish()
      const [publisher, channel] = [await world.connect(), await TestChannel.open(world.cluster, 'a')]
      for (const topic of ['new/1', 'left']) publisher.publish(topic, 'x', { qos: 1 })
      expect(await codes(publisher)).toEqual([0, 0x10])
      await channel.publish('new.2', 'x', { exchange: 'amq.topic' })
      await world.cluster.pass(65_000)
      setQuorum(world, true)
      // Each message arrives once while the binding and the queue replace their local forms.
      for (let i = 3; i < 9; i += 1) {
        publisher.publish(`new/${i}`, 'x')
        await world.cluster.pass(40)
      }
      ;(await world.connect({ node: 'b' })).publish('new/9', 'x')
      expect(await client.messages()).toEqual(Array.from({ length: 9 }, (_, i) => `new/${i + 1} x`))
      expect(keysOf(world).slice(known.length)).toEqual(['new.#'])
      expect([...world.cluster.node('a').broker.directory.localQueues()]).toHaveLength(1)
    },
  )

  test('a SUBSCRIBE that was waiting is answered once the quorum counts as lost', async () => {
    const world = await open()
    const client = await world.connect()
    world.cluster.shared.isUnavailable = true
    client.send({ cmd: 'subscribe', messageId: 1, subscriptions: [{ topic: 't', qos: 0 }] })
    await world.cluster.pass(2_000)
    expect(await client.all()).toEqual([])
    setQuorum(world, false)
    await world.cluster.pass(100)
    expect(await client.all()).toMatchObject([{ cmd: 'suback', granted: [0] }])
    await world.cluster.pass(25_000)
    setQuorum(world, true)
    await world.cluster.pass(1_000)
    expect(keysOf(world)).toEqual(['t'])
  })

  test('live messages do not wait for the retained ones, which follow with the quorum', async () => {
    const world = await open()
    for (const topic of ['r/1', 'other']) await world.publish(topic, 'retained', { qos: 1, retain: true })
    setQuorum(world, false)
    const client = await world.subscriber('r/+')
    await client.subscribe('other')
    client.send({ cmd: 'unsubscribe', messageId: 1, unsubscriptions: ['other'] })
    await client.next()
    await world.publish('r/2', 'live')
    await world.cluster.pass(30_000)
    expect(await client.messages()).toEqual(['r/2 live'])
    setQuorum(world, true)
    await world.cluster.pass(1_100)
    expect(await client.messages()).toEqual(['r/1 retained'])
  })

  test.each([
    ['has exited', 200],
    ['is unreachable', 15_000],
  ])(
    'a publish for a clean session whose node %s is confirmed after %i ms, and later ones at once',
    async (state, waitMs) => {
      const world = await open()
      const [, near] = [await world.subscriber('t', 0, { node: 'b' }), await world.subscriber('t')]
      const publisher = await world.connect()
      world.cluster.network.break('a', 'b')
      publisher.publish('t', '1', { qos: 1 })
      await world.cluster.pass(100)
      setQuorum(world, false)
      expect(await codes(publisher)).toEqual([])
      if (state === 'has exited') world.cluster.node('a').metadata.exited.add('b')
      await world.cluster.pass(waitMs)
      publisher.publish('t', '2', { qos: 1 })
      expect([await codes(publisher), await near.messages()]).toEqual([
        [0, 0],
        ['t 1', 't 2'],
      ])
    },
  )

  test('an AMQP transaction is committed without the clean sessions of a node that has exited', async () => {
    const world = await open()
    const [, near] = [await world.subscriber('t', 0, { node: 'b' }), await world.subscriber('t')]
    const client = await world.cluster.open('a')
    await client.channel(1)
    await client.call(1, { kind: 'tx.select' })
    client.publish(1, 't', 'x', { exchange: 'amq.topic' })
    await client.all()
    world.cluster.network.break('a', 'b')
    setQuorum(world, false)
    world.cluster.node('a').metadata.exited.add('b')
    client.send(1, { kind: 'tx.commit' })
    await world.cluster.pass(1_000)
    expect([await client.kinds(), await near.messages()]).toEqual([['tx.commit-ok'], ['t x']])
  })
})

test('a publish for a clean session on an unreachable node holds back no other publish', async () => {
  const world = await open()
  const [far, near] = [await world.subscriber('far', 0, { node: 'b' }), await world.subscriber('near')]
  const publisher = await world.connect()
  world.cluster.network.break('a', 'b')
  await world.cluster.quiet()
  for (const topic of ['far', 'near', 'far', 'near']) {
    publisher.publish(topic, 'x', { qos: 1 })
    await world.cluster.quiet()
  }
  expect([await near.messages(), await codes(publisher)]).toEqual([['near x', 'near x'], []])
  world.cluster.network.connect('a', 'b')
  await world.cluster.pass(2_000)
  expect([await far.messages(), await codes(publisher)]).toEqual([
    ['far x', 'far x'],
    [0, 0, 0, 0],
  ])
})

test('a flood for a clean session on an unreachable node leaves the resend buffers to other publishers', async () => {
  const world = await open()
  const [, other] = [await world.subscriber('far', 0, { node: 'b' }), await world.subscriber('t', 0, { node: 'c' })]
  const [flooder, publisher] = [await world.connect(), await world.connect()]
  world.cluster.network.break('a', 'b')
  await world.cluster.quiet()
  for (let mebibytes = 0; mebibytes < 40 && !flooder.transport.isPaused; mebibytes += 1) {
    flooder.publish('far', Buffer.alloc(1024 ** 2))
    await world.cluster.quiet()
  }
  publisher.publish('t', 'x', { qos: 1 })
  expect([await other.messages(), publisher.transport.isPaused]).toEqual([['t x'], false])
  expect(flooder.transport.isPaused).toBe(true)
  world.cluster.network.connect('a', 'b')
  await world.cluster.pass(2_000)
  expect(flooder.transport.isPaused).toBe(false)
})

describe('a will that is under way', () => {
  /** The will waits on node a for the watcher's node b, while its client connects to node c. */
  async function reconnect(prepare = (_world: MqttWorld) => {}) {
    const world = await open()
    const watcher = await world.subscriber('status', 0, { node: 'b' })
    const device = { clientId: 'device', will: { topic: 'status', payload: 'offline', qos: 1 } } as const
    const first = await world.connect(device)
    world.cluster.network.break('a', 'b')
    await first.vanish()
    prepare(world)
    const second = world.attempt({ ...device, node: 'c' })
    await world.cluster.pass(4_500)
    expect(await second.next()).toMatchObject({ cmd: 'connack', code: 0 })
    const heal = async () => {
      await world.cluster.quiet()
      world.cluster.network.connect('a', 'b')
      await world.cluster.pass(2_000)
      return watcher.messages()
    }
    return { second, watcher, heal }
  }

  test('is discarded once its client is connected again, unlike the next will', async () => {
    const { second, watcher, heal } = await reconnect()
    expect(await heal()).toEqual([])
    await second.vanish()
    expect(await watcher.messages()).toEqual(['status offline'])
  })

  test('is discarded although its node has a fast clock, and could not report the connection', async () => {
    const world = await open()
    const { broker, metadata } = world.cluster.node('a')
    broker.extension(MqttService).willFences.advanceTo(world.cluster.time.wallMs() + 600_000)
    const watcher = await world.subscriber('status', 0, { node: 'b' })
    metadata.reachable = (node) => node === 'a'
    world.cluster.network.break('a', 'b')
    await (await world.connect({ clientId: 'device', will: { topic: 'status', payload: 'offline', qos: 1 } })).vanish()
    await world.cluster.pass(100)
    world.cluster.node('b').metadata.reachable = (node) => node !== 'a'
    await world.connect({ clientId: 'device', node: 'b' })
    world.cluster.network.connect('a', 'b')
    await world.cluster.pass(2_000)
    expect(await watcher.messages()).toEqual([])
  })

  test('does not follow a message of the next connection on a node that missed the takeover', async () => {
    const { second, heal } = await reconnect((world) =>
      vi.spyOn(world.cluster.node('c').metadata, 'reachable').mockImplementation((node: NodeId) => node !== 'b'),
    )
    second.publish('status', 'online', { qos: 1, properties: { userProperties: { a: 'b' } } })
    expect(await heal()).toEqual(['status online'])
  })

  test('does not follow such a message after a mirror that missed the takeover has become the leader', async () => {
    const world = await MqttWorld.open(5, {}, ['a', 'b', 'c', 'd'])
    const { cluster } = world
    const watcher = await world.subscriber('status', 1, { ...PERSISTENT, clientId: 'watcher', node: 'b' })
    await cluster.pass(1_000)
    const { uid, mirrors } = cluster.node('b').metadata.current.queue('/', 'mqtt-subscription-watcherqos1')
    const [successor, later] = mirrors
    const earlier = ['a', 'c', 'd'].find((node) => !mirrors.includes(node))
    const device = { clientId: 'device', will: { topic: 'status', payload: 'offline', qos: 1 } } as const
    const first = await world.connect({ ...device, node: earlier })
    cluster.network.break(earlier, 'b')
    await first.vanish()
    vi.spyOn(cluster.node(later).metadata, 'reachable').mockImplementation((node: NodeId) => node !== successor)
    const second = world.attempt({ ...device, node: later })
    await cluster.pass(4_500)
    second.publish('status', 'online', { qos: 1 })
    expect(await watcher.messages()).toEqual(['status online'])
    await cluster.commit({ kind: 'transferLeader', uid, to: successor })
    cluster.network.connect(earlier, 'b')
    await cluster.pass(2_000)
    expect(cluster.node('b').metadata.current.queueByUid(uid).leader).toBe(successor)
    expect(await watcher.messages()).toEqual([])
  })
})

describe('the will on a single node', () => {
  const will = { topic: 'status', payload: 'offline', qos: 1 } as const
  const SESSION = { clean: false, properties: { sessionExpiryInterval: 3_600 } }

  async function openSingle() {
    const world = await MqttWorld.open(5)
    const watcher = { clientId: 'watcher', ...SESSION }
    await (await world.subscriber('status', 1, watcher)).disconnect()
    /** Also checks that no stored will remains. */
    const published = async () => {
      await world.cluster.pass(3_000)
      expect(world.cluster.node('a').broker.directory.messageLog.nodeNotes().size).toBe(0)
      return (await world.connect(watcher)).messages()
    }
    return { world, published }
  }

  test.each([1, 2])('is published once after the node was killed %i times', async (kills) => {
    const { world, published } = await openSingle()
    await world.connect({ will })
    for (let kill = 0; kill < kills; kill += 1) await world.cluster.restart('a', true)
    expect(await published()).toEqual(['status offline'])
  })

  test.each([false, true])('is published once if the node stops, with retain %s', async (retain) => {
    const { world, published } = await openSingle()
    await world.connect({ will: { ...will, retain } })
    await world.cluster.restart()
    expect(await published()).toEqual(['status offline'])
  })

  test('is published after a stop that interrupted its delay', async () => {
    const { world, published } = await openSingle()
    const device = await world.connect({ ...SESSION, will: { ...will, properties: { willDelayInterval: 60 } } })
    await device.vanish()
    await world.cluster.restart()
    await world.cluster.pass(30_000)
    expect(world.cluster.node('a').broker.directory.messageLog.nodeNotes().size).toBe(1)
    await world.cluster.pass(31_000)
    expect(await published()).toEqual(['status offline'])
  })

  test('is stored whole if it is large', async () => {
    const { world, published } = await openSingle()
    const payload = 'x'.repeat(60_000)
    await world.connect({ will: { ...will, payload } })
    await world.cluster.restart('a', true)
    expect(await published()).toEqual([`status ${payload}`])
  })

  test('is stored only once a full disk has space, so that connections cannot fill the memory', async () => {
    const { world, published } = await openSingle()
    const { disk, messageLog } = world.cluster.node('a')
    const comeAndGo = async () => (await world.connect({ will: { ...will, payload: 'x'.repeat(60_000) } })).disconnect()
    const publisher = await world.connect()
    publisher.publish('status', 'online', { qos: 1 }) // Keeps the segments from being reused.
    await world.cluster.quiet()
    disk.bytesMax = 0
    for (let i = 0; i < 60; i += 1) await comeAndGo()
    expect(messageLog.isDiskFull).toBe(true)
    expect(messageLog.unsyncedBytes).toBeLessThan(200_000)
    await world.connect({ will })
    disk.bytesMax = Number.POSITIVE_INFINITY
    await world.cluster.pass(2_000)
    await world.cluster.restart('a', true)
    expect(await published()).toEqual(['status online', 'status offline'])
  })

  test('is stored once the other nodes have left the cluster', async () => {
    const world = await MqttWorld.open(5, {}, ['a', 'b'])
    const { messageLog } = world.cluster.node('a')
    await world.connect({ will })
    await world.cluster.stopApp('b')
    await world.cluster.pass(2_000)
    expect(messageLog.nodeNotes().size).toBe(0)
    await world.cluster.forget('b')
    await world.cluster.pass(2_000)
    expect(messageLog.nodeNotes().size).toBe(1)
  })

  test('is no longer stored once another node has joined, even if that node is not running', async () => {
    const { world } = await openSingle()
    await world.connect({ will })
    await world.cluster.commit({
      kind: 'addMember',
      id: 'b',
      name: 'rabbit@b',
      role: 'disc',
      host: 'b',
      clusterPort: 1,
    })
    await world.cluster.pass(2_000)
    expect(world.cluster.node('a').messageLog.nodeNotes().size).toBe(0)
  })

  test('is not published for a user who was deleted and created again', async () => {
    const { world, published } = await openSingle()
    const permissions = { configure: '.*', write: '.*', read: '.*' }
    await world.cluster.addUser('device', permissions)
    await world.connect({ username: 'device', password: 'device', will })
    expect(world.cluster.node('a').messageLog.nodeNotes().size).toBe(1)
    await world.cluster.commit({ kind: 'deleteUser', name: 'device' })
    await world.cluster.addUser('device', permissions)
    await world.cluster.restart('a', true)
    expect(await published()).toEqual([])
  })

  test('is not published after a DISCONNECT (MQTTCONN-4)', async () => {
    const { world, published } = await openSingle()
    await (await world.connect({ will })).disconnect()
    await world.cluster.restart('a', true)
    expect(await published()).toEqual([])
  })

  test('is not published once its client has connected again (WILL-1)', async () => {
    const { world, published } = await openSingle()
    await world.connect({ clientId: 'device', will })
    await world.cluster.restart('a', true)
    await world.connect({ clientId: 'device' })
    expect(await published()).toEqual([])
  })
})

test('a session that moves to another node first receives the messages that were in transit to the old node', async () => {
  const world = await MqttWorld.open(5, { sessionQueueType: 'classic' }, NODES)
  const device = { ...PERSISTENT, clientId: 'device' }
  await (await world.connect(device)).disconnect()
  const channel = await TestChannel.open(world.cluster, 'a')
  const first = await world.connect({ ...device, node: 'b' })
  world.cluster.network.port('a').hold('b')
  await channel.publish('mqtt-subscription-deviceqos1', '1')
  await first.vanish()
  const second = world.attempt(device)
  await world.cluster.pass(4_000)
  expect(await second.all()).toMatchObject([{ cmd: 'connack', sessionPresent: true }])
  await channel.publish('mqtt-subscription-deviceqos1', '2')
  world.cluster.network.port('a').release('b')
  await world.cluster.pass(100)
  expect((await second.all()).map(({ payload }) => String(payload))).toEqual(['1', '2'])
})
