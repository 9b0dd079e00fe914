/** Retained messages that are published while a client subscribes. */
import { describe, expect, test } from 'vitest'
import { MqttWorld } from '../test-support/test-client.ts'

const RETAINED = { qos: 1, retain: true }
const subscription = (topic) => ({ cmd: 'subscribe', messageId: 1, subscriptions: [{ topic, qos: 0 }] })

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

  test.each(['#', 't'])('misses no live message of its earlier subscription to %s', async (filter) => {
    const opened = await open()
    await opened.client.subscribe(filter)

    const packets = await subscribeInBurst(opened)

    expect(packets.filter(({ retain }) => !retain)).toHaveLength(40)
  })
})
