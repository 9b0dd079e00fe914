/** The charges of MQTT state to the node's memory account. */
import { plainToTable } from '@warren/codec'
import { expect, test } from 'vitest'
import { bindOf, queueDeclare } from '../../amqp/test-support/test-client.ts'
import { MqttWorld, PERSISTENT } from '../test-support/test-client.ts'

const RETAIN = { qos: 1, retain: true } as const
const QUOTA_EXCEEDED = 0x97

test('subscriptions are refused by name at their share, and those of an offline session leave that share', async () => {
  const world = await MqttWorld.open(5)
  const node = () => world.cluster.node('a')
  node().broker.memory.setLimit('subscription', 100_000)
  const client = await world.connect({ clientId: 'device', ...PERSISTENT })
  const subscriptions = Array.from({ length: 100 }, (_, i) => ({ topic: `t/${i}`, qos: 1 }))
  client.send({ cmd: 'subscribe', messageId: 1, subscriptions })
  expect(new Set((await client.next()).granted)).toEqual(new Set([1, QUOTA_EXCEEDED]))
  expect(node().logLines.join()).toContain('memory for channels, consumers and subscriptions')
  await world.cluster.pass(1_000)
  expect(node().broker.memory.shares.subscription.bytes).toBeLessThanOrEqual(75_000)
  await client.disconnect()
  expect([node().broker.memory.shares.subscription.bytes, node().broker.memory.leakedBytes]).toEqual([0, 0])
})

test('a clean session gets a small will and a few subscriptions even while the share is used up', async () => {
  const world = await MqttWorld.open(5)
  world.cluster.node('a').broker.memory.setLimit('subscription', 0)
  const client = await world.connect({ will: { topic: 'status', payload: 'offline', qos: 0 } })
  const subscriptions = Array.from({ length: 20 }, (_, i) => ({ topic: `t/${i}`, qos: 1 }))
  client.send({ cmd: 'subscribe', messageId: 1, subscriptions })
  expect(new Set((await client.next()).granted)).toEqual(new Set([1, QUOTA_EXCEEDED]))
})

test('a will is charged on its node and on the backup, and is refused at the share', async () => {
  const world = await MqttWorld.open(5, {}, ['a', 'b'])
  const will = { topic: 'status', payload: Buffer.alloc(50_000), qos: 0 } as const
  const charges = () => ['a', 'b'].map((node) => world.cluster.node(node).broker.memory.shares.subscription.bytes)
  world.cluster.node('a').broker.memory.setLimit('subscription', 100_000)
  const client = await world.connect({ will })
  expect(Math.min(...charges())).toBeGreaterThan(50_000)
  await world.attempt({ will }).expectClosed(QUOTA_EXCEEDED, 'connack')
  await client.vanish()
  expect(charges()).toEqual([0, 0])
})

test('at their share, retained topics can be replaced and cleared but not added, and replicas are charged too', async () => {
  const world = await MqttWorld.open(5, {}, ['a', 'b'])
  const nodes = ['a', 'b'].map((name) => world.cluster.node(name))
  for (const topic of ['1', '2']) await world.publish(topic, 'old', RETAIN)
  await world.cluster.pass(2_000)
  for (const { broker } of nodes) {
    expect(broker.memory.shares.retained.bytes).toBeGreaterThan(0)
    broker.memory.setLimit('retained', broker.memory.shares.retained.bytes)
  }
  const publisher = await world.connect()
  for (const [topic, payload] of [
    ['3', 'new'],
    ['1', 'new'],
    ['2', ''],
  ])
    publisher.publish(topic, payload, RETAIN)
  expect(await publisher.all()).toMatchObject([{ code: 0x83 }, { code: 0x10 }, { code: 0x10 }])
  expect(nodes.flatMap(({ logLines }) => logLines).join()).toContain('memory for retained topics')
  await world.cluster.pass(2_000)
  await world.publish('4', 'new', RETAIN)
  expect(await world.retained('+')).toEqual(['1 new', '4 new'])
})

test('a vhost that has used up the shares locks out no other vhost, also after a restart (VHOST-MEMORY-1)', async () => {
  const world = await MqttWorld.open(5)
  const { cluster } = world
  for (const vhost of ['busy', 'quiet']) {
    await cluster.commit({ kind: 'addVhost', name: vhost, description: '', tags: [] })
    await cluster.commit({ kind: 'setPermissions', user: 'guest', vhost, configure: '.*', write: '.*', read: '.*' })
  }
  const limitShares = () => {
    for (const use of ['subscription', 'retained']) cluster.node('a').broker.memory.setLimit(use, 50_000)
  }
  /** Returns the last reason codes of a new device that subscribes to, and retains, `count` topics. */
  const useTopics = async (vhost, clientId, count) => {
    const device = await world.connect({ clientId, username: `${vhost}:guest`, password: 'guest', ...PERSISTENT })
    const codes = { subscribe: 0, retain: 0 }
    for (let number = 0; number < count; number += 1) {
      device.send({ cmd: 'subscribe', messageId: 1, subscriptions: [{ topic: `${clientId}/in/${number}`, qos: 1 }] })
      codes.subscribe = (await device.next()).granted[0]
      device.publish(`${clientId}/out/${number}`, '1', RETAIN)
      codes.retain = (await device.next()).code
    }
    await device.disconnect()
    await cluster.pass(2_000)
    return codes
  }
  const [ACCEPTED, REFUSED] = [
    { subscribe: 1, retain: 0x10 },
    { subscribe: QUOTA_EXCEEDED, retain: 0x83 },
  ]

  limitShares()
  expect(await useTopics('busy', 'gateway', 50)).toEqual(REFUSED)
  expect(await useTopics('quiet', 'lamp', 2)).toEqual(ACCEPTED)
  expect(await useTopics('busy', 'collector', 50)).toEqual(REFUSED)
  expect(cluster.node('a').logLines.join()).toContain("is used up for vhost 'busy'")

  await cluster.restart()
  limitShares()
  await cluster.pass(2_000)
  expect(await useTopics('quiet', 'thermostat', 2)).toEqual(ACCEPTED)
  expect((await useTopics('busy', 'meter', 1)).retain).toBe(REFUSED.retain)
})

const NO_WAKE = "the node's memory for open queues (0 bytes) is used up for vhost '/'"

/** A publish to the topic `jobs` must wake a queue on node `a`, which has no memory for it. */
async function withoutMemoryForQueues() {
  const world = await MqttWorld.open(5, {}, ['a', 'b'])
  const owner = await world.cluster.open('a')
  await owner.channel()
  const declaration = { durable: true, arguments: plainToTable({ 'x-message-group-key': 'k' }) }
  owner.send(1, queueDeclare('q', declaration), bindOf('q', 'amq.topic', 'jobs'))
  await owner.all()
  await world.cluster.commit({ kind: 'addVhost', name: 'other', description: '', tags: [] })

  const { memory } = world.cluster.node('a').broker
  memory.vhost('other')
  memory.setLimit('queue', 0)
  return world
}

test.each(['a', 'b'])('a publish on node %s to a queue that cannot wake names the limit (OPENING-2)', async (node) => {
  const publisher = await (await withoutMemoryForQueues()).connect({ node })
  publisher.publish('jobs', 'first', { qos: 1 })
  publisher.publish('elsewhere', 'second', { qos: 1 })
  publisher.publish('jobs', 'third', { qos: 2 })
  const refusal = { code: QUOTA_EXCEEDED, properties: { reasonString: expect.stringContaining(NO_WAKE) } }
  expect(await publisher.all()).toMatchObject([
    { cmd: 'puback', ...refusal },
    { cmd: 'puback', code: 0x10 },
    { cmd: 'pubrec', ...refusal },
  ])
})

test.each([{ requestProblemInformation: false }, { maximumPacketSize: 60 }])(
  'a client with %o gets that refusal without a Reason String',
  async (properties) => {
    const publisher = await (await withoutMemoryForQueues()).connect({ properties })
    publisher.publish('jobs', 'x', { qos: 1 })
    const puback = await publisher.next()
    expect(puback.code).toBe(QUOTA_EXCEEDED)
    expect(puback.properties).toBeUndefined()
  },
)

test('a persistent session at QoS 2 gets the limit in its DISCONNECT', async () => {
  const world = await withoutMemoryForQueues()
  const publisher = await world.connect({ node: 'b', ...PERSISTENT })
  publisher.publish('jobs', 'x', { qos: 2 })
  await world.cluster.pass(100)
  const reasonString = expect.stringContaining(NO_WAKE)
  expect(await publisher.all()).toMatchObject([{ cmd: 'disconnect', properties: { reasonString } }])
})
