/** Retained messages that are published while a client subscribes. */
import { describe, expect, test } from 'vitest'
import { MqttWorld } from '../test-support/test-client.ts'

const RETAINED = { qos: 1, retain: true }
const subscription = (topic) => ({ cmd: 'subscribe', messageId: 1, subscriptions: [{ topic, qos: 0 }] })
const unsubscription = (topic) => ({ cmd: 'unsubscribe', messageId: 2, unsubscriptions: [topic] })
const payloadsOf = (packets, isRetained) =>
  packets.filter(({ retain }) => retain === isRetained).map(({ payload }) => String(payload))

describe.each([
  ['clean', {}],
  ['persistent', { clean: false, properties: { sessionExpiryInterval: 60 } }],
])('a %s session', (_, login) => {
  async function open() {
    const world = await MqttWorld.open(5, {}, ['a', 'b'])
    const [device, client] = [await world.connect(), await world.connect({ ...login, node: 'b' })]
    device.publish('t', '0', RETAINED)
    await world.cluster.quiet()
    return { cluster: world.cluster, device, client }
  }

  /** Publishes the values 1 to 40, two in each step, and subscribes after the tenth. Returns the received values. */
  async function subscribeInBurst({ cluster, device, client }) {
    for (let value = 1; value <= 40; value += 1) {
      device.publish('t', `${value}`, RETAINED)
      if (value === 10) client.send(subscription('t'))
      if (value % 2 === 0) await cluster.step()
    }
    return (await client.all()).filter(({ cmd }) => cmd === 'publish')
  }

  test('gets each value once and in order (RETAINED-6, RETAINED-7)', async () => {
    const values = (await subscribeInBurst(await open())).map(({ payload }) => Number(payload))

    expect(values).toEqual(values.map((_, at) => 41 - values.length + at))
    expect(values.at(-1)).toBe(40)
  })

  test('skips the live copies that arrive after the retained message (RETAINED-7)', async () => {
    const world = await MqttWorld.open(5, {}, ['a', 'b', 'c', 'd'])
    await world.publish('t', '0', RETAINED)
    const { cluster } = world
    const { syncSet } = cluster.shared.committed.queue('/', 'amq.mqtt.retained')
    const node = ['b', 'c', 'd'].find((id) => !syncSet.includes(id))
    const [device, client] = [await world.connect({ node }), await world.connect(login)]
    for (const id of syncSet) cluster.node(id).lanes.hold(node)
    for (const value of ['1', '2']) device.publish('t', value, RETAINED)
    await cluster.quiet()

    await client.subscribe('t')
    for (const id of syncSet) cluster.network.connect(id, node)
    device.publish('t', '2', RETAINED)
    await cluster.pass(500)

    expect(await client.all()).toMatchObject([
      { payload: '2', retain: true },
      { payload: '2', retain: false },
    ])
  })

  test.each([
    ['#', ['1', '2']],
    ['other/+', []],
  ])('that then unsubscribes from %s gets the late live copies %j (RETAINED-10)', async (earlier, expected) => {
    const world = await MqttWorld.open(5, {}, ['a', 'b', 'c', 'd'])
    await world.publish('t', '0', RETAINED)
    const { cluster } = world
    const { syncSet } = cluster.shared.committed.queue('/', 'amq.mqtt.retained')
    const node = ['b', 'c', 'd'].find((id) => !syncSet.includes(id))
    const [device, client] = [await world.connect({ node }), await world.connect(login)]
    await client.subscribe(earlier)
    await client.all()
    for (const id of syncSet) cluster.node(id).lanes.hold(node)
    for (const value of ['1', '2']) device.publish('t', value, RETAINED)
    await cluster.quiet()

    await client.subscribe('t')
    client.send(unsubscription(earlier))
    await cluster.quiet()
    for (const id of syncSet) cluster.network.connect(id, node)
    await cluster.pass(500)

    const received = (await client.all()).filter(({ cmd }) => cmd === 'publish')
    expect(payloadsOf(received, true)).toEqual(['2'])
    expect(payloadsOf(received, false)).toEqual(expected)
  })

  test.each(['#', 't'])('misses no live message of its earlier subscription to %s', async (filter) => {
    const opened = await open()
    await opened.client.subscribe(filter)

    const packets = await subscribeInBurst(opened)

    expect(packets.filter(({ retain }) => !retain)).toHaveLength(40)
  })
})

describe.each([4, 5])('a persistent session of protocol level %i with a backlog (RETAINED-9)', (version) => {
  const [OLD, NEW] = ['meters/#', 'meters/+/reading']
  const properties = version === 5 ? { properties: { sessionExpiryInterval: 60, receiveMaximum: 10 } } : {}
  const LOGIN = { clientId: 'billing', clean: false, ...properties }
  // More than a client of any version gets without acknowledging.
  const READINGS = Array.from({ length: 300 }, (_, at) => String(at))
  const subscribe = (topic) => ({ cmd: 'subscribe', messageId: 1, subscriptions: [{ topic, qos: 1 }] })

  async function withBacklog() {
    const world = await MqttWorld.open(version, {}, ['a', 'b', 'c'])
    await (await world.subscriber(OLD, 1, LOGIN)).disconnect()
    const meter = await world.connect()
    for (const [at, reading] of READINGS.entries()) {
      meter.publish('meters/1/reading', reading, RETAINED)
      if (at % 20 === 19) await meter.all()
    }
    return world
  }

  /** Sends the requests one after another, and acknowledges no message until they are answered. */
  async function receiveAfter(world, node, requests) {
    const client = world.attempt({ ...LOGIN, node })
    const received = await client.all()
    for (const request of requests) {
      client.send(request)
      await world.cluster.pass(200)
    }

    for (let acknowledged = 0; ;) {
      received.push(...(await client.all()))
      const messages = received.filter(({ cmd }) => cmd === 'publish')
      if (acknowledged === messages.length) return messages
      for (const { messageId } of messages.slice(acknowledged)) client.send({ cmd: 'puback', messageId })
      acknowledged = messages.length
    }
  }

  test.each([
    ['subscribes first', [subscribe(NEW), unsubscription(OLD)]],
    ['unsubscribes first', [unsubscription(OLD), subscribe(NEW)]],
    ['subscribes to the same filter again', [unsubscription(OLD), subscribe(OLD)]],
  ])('gets every message, and the retained one once, if it %s', async (_, requests) => {
    const received = await receiveAfter(await withBacklog(), 'b', requests)

    expect(payloadsOf(received, false)).toEqual(READINGS)
    expect(payloadsOf(received, true)).toEqual(['299'])
  })

  test.each([
    ['on another node', () => {}],
    ['after a failover', (cluster) => cluster.restart('a', true)],
  ])('gets every message if it unsubscribes, and subscribes %s', async (_, meanwhile) => {
    const world = await withBacklog()
    const first = world.attempt({ ...LOGIN, node: 'b' })
    await first.all()
    first.send(unsubscription(OLD))
    await first.all()
    await first.vanish()
    await meanwhile(world.cluster)
    await world.cluster.pass(1_000)

    const received = await receiveAfter(world, 'c', [subscribe(NEW)])

    expect(payloadsOf(received, false)).toEqual(READINGS)
  })
})
