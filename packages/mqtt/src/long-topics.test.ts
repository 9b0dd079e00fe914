/** Topics that do not fit a routing key, and retained messages that do not fit one response between nodes. */
import { describe, expect, test } from 'vitest'
import { MqttWorld, PERSISTENT } from '../test-support/test-client.ts'

const NODES = ['a', 'b', 'c']
const DEVICE = { clientId: 'device', ...PERSISTENT }
const NO_SUBSCRIBERS = 0x10
/** The routing key ends within a character. */
const LONG = `sites/${'é'.repeat(200)}/v1.0`

const open = (config = {}) => MqttWorld.open(5, config, NODES)
const commit = (world: MqttWorld, command: object) => world.cluster.commit({ vhost: '/', ...command } as never)

describe.each([
  ['a clean session', {}, ''],
  ['a persistent session', DEVICE, ''],
  ['a Sparkplug session', DEVICE, 'spBv1.0/'],
])('%s', (_kind, options, prefix) => {
  test('is routed exactly the long topics that its filters match', async () => {
    const world = await open({ sparkplug: prefix !== '' })
    const client = await world.connect({ node: 'b', ...options })
    const [long, edge] = [prefix + LONG, prefix.padEnd(255, 'e')]
    for (const filter of [`${long}/a`, `${long}/+/b`, `${prefix}+/+/+/c`, edge])
      expect(await client.subscribe(filter, 0)).toBe(0)
    const publisher = await world.connect()
    const matching = [`${long}/a`, `${long}/x/b`, `${long}/c`, edge]
    for (const topic of [...matching, long, `${long}/b`, `${long}.a`, `${edge}e`]) {
      publisher.publish(topic, 'x', { qos: 1 })
      expect((await publisher.next()).code).toBe(matching.includes(topic) ? 0 : NO_SUBSCRIBERS)
    }
    expect(await client.messages()).toEqual(matching.map((topic) => `${topic} x`))
  })
})

test('a persistent session resumes its long filters on another node, and can remove one of them', async () => {
  const world = await open()
  const first = await world.connect(DEVICE)
  for (const end of ['a', 'b']) await first.subscribe(`${LONG}/${end}`, 0)
  await first.disconnect()
  await world.publish(`${LONG}/a`, 'offline', { qos: 2 })
  const second = await world.connect({ node: 'c', ...DEVICE })
  expect(await second.messages()).toEqual([`${LONG}/a offline`])
  second.send({ cmd: 'unsubscribe', messageId: 1, unsubscriptions: [`${LONG}/a`] })
  expect(await second.next()).toMatchObject({ cmd: 'unsuback', granted: [0] })
  for (const end of ['a', 'b']) await world.publish(`${LONG}/${end}`, 'x')
  expect(await second.messages()).toEqual([`${LONG}/b x`])
})

test('retained messages and wills keep long topics apart', async () => {
  const world = await open()
  const watcher = await world.subscriber(`${LONG}/will`, 0, { node: 'b' })
  await world.publish(`${LONG}/a`, '1', { qos: 1, retain: true })
  await (await world.connect({ will: { topic: `${LONG}/will`, payload: '2', qos: 1, retain: true } })).vanish()
  await world.cluster.pass(100)
  expect(await watcher.messages()).toEqual([`${LONG}/will 2`])
  expect(await world.retained(`${LONG}/+`)).toEqual([`${LONG}/a 1`, `${LONG}/will 2`])
})

test('a packet with more long filters than fit one metadata change subscribes a clean session to all', async () => {
  const world = await open()
  const subscriptions = Array.from({ length: 40 }, (_, i) => ({ topic: `${i}`.padEnd(65_535, 'x'), qos: 0 }))
  for (const [options, accepted] of [
    [{}, 40],
    [DEVICE, 4],
  ] as const) {
    const client = await world.connect(options)
    client.send({ cmd: 'subscribe', messageId: 1, subscriptions })
    expect((await client.next()).granted).toEqual(subscriptions.map((_, i) => (i < accepted ? 0 : 0x97)))
  }
})

test.each([false, true])('topic permissions see the end of a long topic; retained: %s', async (retain) => {
  const world = await open()
  await commit(world, {
    kind: 'setTopicPermissions',
    user: 'guest',
    exchange: 'amq.topic',
    write: '^[^.]+$',
    read: '.*',
  })
  const client = await world.connect()
  client.publish('x'.repeat(300), 'm', { qos: 1, retain })
  expect((await client.next()).code).toBe(NO_SUBSCRIBERS)
  client.publish(`${'x'.repeat(300)}/secret`, 'm', { qos: 1, retain })
  await client.expectClosed(0x87)
})

test('the alias of a long topic is charged until the connection ends', async () => {
  const world = await open()
  const { shares } = world.cluster.node('a').broker.directory.account.node
  const watcher = await world.subscriber('#', 0, { node: 'b' })
  const client = await world.connect()
  const topic = 'x'.repeat(60_000)
  for (const name of [topic, topic, '']) client.publish(name, 'm', { properties: { topicAlias: 1 } })
  expect(await watcher.messages()).toEqual(Array(3).fill(`${topic} m`))
  expect(Math.floor(shares.subscription.bytes / topic.length)).toBe(1)
  await client.vanish()
  expect(shares.subscription.bytes).toBeLessThan(topic.length)
})

test('a retained message of several parts reaches a subscriber on any node, between small ones', async () => {
  const world = await open()
  const payloads = ['1', Array.from({ length: 700_000 }, (_, i) => i).join(), '3']
  for (const [i, payload] of payloads.entries()) await world.publish(`r/${i}`, payload, { qos: 1, retain: true })
  for (const node of NODES) {
    const received = await (await world.subscriber('r/+', 0, { node })).messages()
    expect(received.map((each, i) => each === `r/${i} ${payloads[i]}`)).toEqual([true, true, true])
  }
})
