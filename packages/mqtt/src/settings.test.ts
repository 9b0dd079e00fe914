/** The effects of the settings that choose how session state is stored. */
import { expect, test } from 'vitest'
import { BrokerCluster } from '../../amqp/test-support/broker-cluster.ts'
import { MqttWorld, PERSISTENT } from '../test-support/test-client.ts'

test('a session in a classic queue collects its messages, and resumes on another node', async () => {
  const world = await MqttWorld.open(5, { sessionQueueType: 'classic' }, ['a', 'b'])
  const device = { clientId: 'device', ...PERSISTENT }
  await (await world.subscriber('v1.0/+', 2, device)).disconnect()
  for (const topic of ['v1.0/a', 'v1/0/a']) await world.publish(topic, 'x', { qos: 2 })
  const [queue] = world.cluster.node('a').metadata.current.queues()
  expect(queue.settings.type).toBe('classic')
  expect(await (await world.connect({ ...device, node: 'b' })).messages()).toEqual(['v1.0/a x'])
})

test('without a store, a retained message reaches only the present subscribers', async () => {
  const world = await MqttWorld.open(5, { discardsRetained: true })
  const client = await world.subscriber('t')
  await world.publish('t', 'x', { qos: 1, retain: true })
  expect([await client.messages(), await world.retained('t')]).toEqual([['t x'], []])
})

/** `retain` sends the messages together, and returns the reason codes of their PUBACKs. */
async function withRetainedLimits(retainedLimits: { messages: number; bytes: number }) {
  const world = new MqttWorld(await BrokerCluster.open(['a', 'b'], { retainedLimits }), 5)
  const retain = async (...messages: (readonly [topic: string, payload: string])[]) => {
    const client = await world.connect({ node: 'b' })
    for (const [at, [topic, payload]] of messages.entries())
      client.publish(topic, payload, { qos: 1, retain: true, messageId: at + 1 })
    return (await client.all()).map(({ code }) => (code < 0x80 ? 'stored' : 'rejected'))
  }
  return { world, retain }
}

test('at the limit on retained messages, a topic can be replaced or cleared, but not added', async () => {
  const { world, retain } = await withRetainedLimits({ messages: 2, bytes: 1_000 })
  expect(await retain(['a', '1'], ['b', '1'], ['c', '1'], ['a', '2'])).toEqual([
    'stored',
    'stored',
    'rejected',
    'stored',
  ])
  await world.cluster.pass(130_500) // An idle queue may become dormant.
  expect(await retain(['c', '2'], ['b', ''], ['d', '1'], ['e', '1'])).toEqual([
    'rejected',
    'stored',
    'stored',
    'rejected',
  ])
  expect(await world.retained('#')).toEqual(['a 2', 'd 1'])
})

test('the limit on retained bytes counts the topic and the last payload', async () => {
  const { world, retain } = await withRetainedLimits({ messages: 9, bytes: 8 })
  expect(await retain(['a', '1234'], ['a', '4321'], ['b', '123'])).toEqual(['stored', 'stored', 'rejected'])
  await world.cluster.pass(2_000)
  expect(await retain(['b', '12'], ['a', '12345'], ['a', '1'])).toEqual(['stored', 'rejected', 'stored'])
})
