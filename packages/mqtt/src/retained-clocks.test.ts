/** The expiry of retained messages on nodes whose clocks differ (RETAINED-8). */
import { expect, test } from 'vitest'
import { MqttWorld } from '../test-support/test-client.ts'

const HOUR_MS = 3_600_000
const RETAINED = { qos: 1, retain: true } as const
const NODES = ['a', 'b', 'c']

/** Node a leads the queue of retained messages. */
async function open() {
  const world = await MqttWorld.open(5, {}, NODES)
  const { cluster } = world
  await world.publish('first', 'x', RETAINED)
  const store = () => cluster.shared.committed.queue('/', 'amq.mqtt.retained')
  expect(store().leader).toBe('a')

  /** Publishes through node b, with an expiry of 10 seconds. */
  async function publish(): Promise<void> {
    const device = await world.connect({ node: 'b' })
    device.publish('t', 'x', { ...RETAINED, properties: { messageExpiryInterval: 10 } })
    expect(await device.all()).toMatchObject([{ cmd: 'puback' }])
  }
  /** The expiry intervals that a new subscriber on node c receives. */
  async function secondsLeft(): Promise<unknown[]> {
    const packets = await (await world.subscriber('t', 0, { node: 'c' })).all()
    return packets.map(({ properties }) => properties.messageExpiryInterval)
  }
  async function expectExpiryOnTime(): Promise<void> {
    await cluster.pass(4_000)
    expect(await secondsLeft(), 'after 4 s').toEqual([6])
    await cluster.pass(5_000)
    expect(await secondsLeft(), 'after 9 s').toEqual([1])
    await cluster.pass(1_500)
    expect(await secondsLeft(), 'after 10.5 s').toEqual([])
  }
  return { cluster, store, publish, secondsLeft, expectExpiryOnTime }
}

test.each([
  ['leader', -HOUR_MS, 'a'],
  ['leader', HOUR_MS, 'a'],
  ['publisher', -HOUR_MS, 'b'],
  ['publisher', HOUR_MS, 'b'],
  ['subscriber', -HOUR_MS, 'c'],
  ['subscriber', HOUR_MS, 'c'],
])("a retained message expires on time if the clock of the %s's node is %i ms ahead", async (_, aheadMs, node) => {
  const { cluster, publish, expectExpiryOnTime } = await open()
  cluster.clocksAheadMs.set(node, aheadMs)

  await publish()

  await expectExpiryOnTime()
})

test.each([-HOUR_MS, HOUR_MS])('it expires on time under a new leader whose clock is %i ms ahead', async (aheadMs) => {
  const { cluster, store, publish, expectExpiryOnTime } = await open()
  cluster.clocksAheadMs.set('c', aheadMs)
  await publish()

  await cluster.commit({ kind: 'transferLeader', uid: store().uid, to: 'c' })
  await cluster.quiet()

  expect(store().leader).toBe('c')
  await expectExpiryOnTime()
})

test.each([-HOUR_MS, HOUR_MS])('clocks that were %i ms ahead do not affect a later message', async (aheadMs) => {
  const { cluster, publish, secondsLeft, expectExpiryOnTime } = await open()
  for (const node of NODES) cluster.clocksAheadMs.set(node, aheadMs)
  await publish()
  expect(await secondsLeft()).toEqual([10])
  cluster.clocksAheadMs.clear()

  await publish()

  await expectExpiryOnTime()
})
