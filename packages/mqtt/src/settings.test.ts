/** The effects of the settings that choose how session state is stored. */
import { expect, test } from 'vitest'
import { MqttWorld, PERSISTENT } from '../test-support/test-client.ts'

test('a session in a classic queue collects its messages, and resumes on another node', async () => {
  const world = await MqttWorld.open(5, { sessionQueueType: 'classic' }, ['a', 'b'])
  const device = { clientId: 'device', ...PERSISTENT }
  await (await world.subscriber('v1.0/+', 2, device)).disconnect()
  for (const topic of ['v1.0/a', 'v1/0/a']) await world.publish(topic, 'x', { qos: 2 })
  const [queue] = world.cluster.node('a').metadata.metadata.queues()
  expect(queue.settings.type).toBe('classic')
  expect(await (await world.connect({ ...device, node: 'b' })).messages()).toEqual(['v1.0/a x'])
})

test('without a store, a retained message reaches only the present subscribers', async () => {
  const world = await MqttWorld.open(5, { discardsRetained: true })
  const client = await world.subscriber('t')
  await world.publish('t', 'x', { qos: 1, retain: true })
  expect([await client.messages(), await world.retained('t')]).toEqual([['t x'], []])
})
