/** A takeover of a connection whose input is not processed yet (MQTTCONN-6). */
import { expect, test } from 'vitest'
import { limitRate, SLOW_BATCH, SLOW_BATCH_MS } from '../../../amqp/test-support/limit-rate.ts'
import { MqttWorld } from '../../test-support/test-client.ts'

const GATEWAY = { clientId: 'gateway' }
const DISCONNECT = { cmd: 'disconnect' }
const TAKEN_OVER = 0x8e
const readings = (count: number, more = {}) =>
  Array.from({ length: count }, (_, index) => ({ cmd: 'publish', topic: 't', payload: String(index), qos: 0, ...more }))
const texts = (count: number) => readings(count).map(({ payload }) => `t ${payload}`)

async function start() {
  const world = await MqttWorld.open(5, {}, ['a', 'b'])
  const subscriber = await world.subscriber('t')
  const first = await world.connect({ ...GATEWAY, will: { topic: 't', payload: 'will', qos: 0 } })
  return { world, cluster: world.cluster, subscriber, first }
}

test.each(['a', 'b'])('a connection on node %s follows the packets that wait for their turn', async (node) => {
  const { world, cluster, subscriber, first } = await start()

  first.send(...readings(2_000), DISCONNECT)
  world.attempt({ ...GATEWAY, node }).publish('t', 'next')
  await cluster.pass(1_000)

  expect(await subscriber.messages()).toEqual([...texts(2_000), 't next'])
})

test.each([
  ['a', false],
  ['b', true],
])('the last connection on node %s follows the packets that wait for a rate (retained: %s)', async (node, retain) => {
  const { world, cluster, subscriber, first } = await start()
  await limitRate(cluster)

  first.send(...readings(SLOW_BATCH, { retain }))
  const second = world.attempt({ ...GATEWAY, node })
  await cluster.pass(100)
  expect(first.transport.isPaused, 'the rest of the input is read').toBe(false)
  first.send(DISCONNECT)
  await first.vanish()
  const third = world.attempt({ ...GATEWAY, node })
  await cluster.pass(2 * SLOW_BATCH_MS)

  expect(await subscriber.messages()).toEqual(texts(SLOW_BATCH))
  expect(second.isClosed).toBe(true)
  expect(await third.next()).toMatchObject({ cmd: 'connack', code: 0 })
})

test('the packets before a DISCONNECT outlast an alarm', async () => {
  const { world, cluster, subscriber, first } = await start()
  cluster.node().broker.setAlarm('disk', true)

  first.send(...readings(3), DISCONNECT)
  const second = world.attempt(GATEWAY)
  await cluster.pass(SLOW_BATCH_MS)
  cluster.node().broker.setAlarm('disk', false)
  await cluster.pass(1_000)

  expect(await subscriber.messages()).toEqual(texts(3))
  expect(await second.next()).toMatchObject({ cmd: 'connack', code: 0 })
})

test('a client that keeps sending without a DISCONNECT is taken over', async () => {
  const { world, cluster, subscriber, first } = await start()
  await limitRate(cluster)

  first.send(...readings(SLOW_BATCH))
  const second = world.attempt(GATEWAY)
  for (let round = 0; round < 15; round += 1) {
    if (!first.isClosed) first.publish('t', Buffer.of(0xe0, 0)) // The payload has the bytes of a DISCONNECT.
    await cluster.pass(100)
  }

  await first.expectClosed(TAKEN_OVER)
  expect(await second.next()).toMatchObject({ cmd: 'connack', code: 0 })
  expect(await subscriber.messages()).toContain('t will')
})
