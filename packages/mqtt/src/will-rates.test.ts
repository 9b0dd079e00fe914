/** Wills and the publish rates of vhosts and users (METER-3). */
import { LIMITS_NAME, USER_LIMITS, VHOST_LIMITS } from '@warren/model'
import { expect, test } from 'vitest'
import { MqttWorld } from '../test-support/test-client.ts'

const VHOST = { component: VHOST_LIMITS, vhost: '/', name: LIMITS_NAME }
const USER = { component: USER_LIMITS, vhost: '', name: 'guest' }
const WILL = { topic: 'status', payload: 'x'.repeat(1_000), qos: 0 } as const

async function start(owner, limit: string, max: number, nodes = ['a']) {
  const world = await MqttWorld.open(5, {}, nodes)
  await world.cluster.commit({ kind: 'setParameter', ...owner, value: JSON.stringify({ [limit]: max }) })
  const subscriber = await world.subscriber('status')
  const connectMany = async (count: number, node = 'a') => {
    const clients = []
    while (clients.length < count) clients.push(await world.connect({ will: WILL, node }))
    return clients
  }
  return { world, subscriber, connectMany }
}

test.each([
  ['max-messages-per-second', 4, "vhost '/'", VHOST],
  ['max-bytes-per-second', 4_500, "user 'guest'", USER],
])('short connections with wills cannot pass %s (METER-3)', async (limit, max, ownerText, owner) => {
  const { world, subscriber, connectMany } = await start(owner, limit, max)
  for (let i = 0; i < 5; i += 1) await (await world.connect({ will: WILL })).vanish()
  const reasonString = expect.stringContaining(`the limit ${limit} (${max}) of ${ownerText} is reached`)
  expect(await world.attempt({ will: WILL }).next()).toMatchObject({ code: 0x9f, properties: { reasonString } })
  expect(await subscriber.messages(), 'the wills of the accepted connections').toHaveLength(5)

  await world.connect() // A connection without a will is accepted.
  await world.cluster.pass(500)
  await connectMany(1)
})

test('wills beyond the rate are all published at once, and a later message waits for them (METER-3)', async () => {
  const { world, subscriber, connectMany } = await start(VHOST, 'max-messages-per-second', 5)
  for (const device of await connectMany(10)) await device.vanish()
  expect(await subscriber.messages()).toHaveLength(10)

  const publisher = await world.connect()
  publisher.publish('status', 'later')
  await world.cluster.pass(1_500)
  expect(await subscriber.messages()).toEqual([])
  await world.cluster.pass(1_000)
  expect(await subscriber.messages()).toEqual(['status later'])
})

test('a fleet that loses its connections at once waits for only about ten seconds (METER-4)', async () => {
  const { world, subscriber, connectMany } = await start(VHOST, 'max-messages-per-second', 1)
  for (const device of await connectMany(30)) await device.vanish()
  expect(await subscriber.messages()).toHaveLength(30)

  await world.cluster.pass(11_000)
  const [device] = await connectMany(1)
  device.publish('status', 'online')
  await world.cluster.pass(100)
  expect(await subscriber.messages()).toEqual(['status online'])
})

test('MQTT 3 reports the refusal as temporary, and not as a missing authorisation', async () => {
  const world = await MqttWorld.open(4)
  await world.cluster.commit({ kind: 'setParameter', ...VHOST, value: '{"max-messages-per-second":1}' })
  for (let i = 0; i < 2; i += 1) await (await world.connect({ will: WILL })).vanish()
  expect(await world.attempt({ will: WILL }).next()).toMatchObject({ cmd: 'connack', code: 3 })
})

test('a will that DISCONNECT discards does not count, and busy publishers refuse no connection', async () => {
  const { world, connectMany } = await start(VHOST, 'max-bytes-per-second', 100)
  for (const device of await connectMany(3)) await device.disconnect()
  await world.publish('status', WILL.payload)
  await connectMany(1)
})

test('the wills of a failed node do not keep its clients from reconnecting', async () => {
  const { world, subscriber, connectMany } = await start(VHOST, 'max-messages-per-second', 1, ['a', 'b', 'c'])
  const { cluster } = world
  await connectMany(8, 'c')
  cluster.halt('c')
  await cluster.commit({ kind: 'nodeDown', node: 'c', incarnation: cluster.node('c').incarnation })
  await cluster.pass(3_000)
  expect(await subscriber.messages()).toHaveLength(8)
  for (const node of ['a', 'b']) await connectMany(1, node)
})
