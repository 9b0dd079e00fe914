/** When a persistent session gets its queue, and how its writes to that queue are bounded. */
import { expect, test, vi } from 'vitest'
import { MqttWorld, PERSISTENT } from '../test-support/test-client.ts'

const DEVICE = { clientId: 'device', ...PERSISTENT }
const SESSION = 'mqtt-subscription-deviceqos1'
const SUBSCRIBE = { cmd: 'subscribe', messageId: 1, subscriptions: [{ topic: 't', qos: 1 }] }

const open = () => MqttWorld.open(4, {}, ['a', 'b', 'c'])
const hasQueue = (world: MqttWorld) => world.cluster.node('b').metadata.current.queue('/', SESSION) !== undefined

test('an MQTT 3 device that only publishes at QoS 0 and 1 costs no metadata change, until it subscribes', async () => {
  const world = await open()
  const proposals = vi.spyOn(world.cluster.node('a').metadata, 'propose')
  const client = await world.connect(DEVICE)
  for (const qos of [0, 1] as const) client.publish('t', 'x', { qos })
  expect(await client.messages()).toEqual(['puback'])
  expect(proposals).not.toHaveBeenCalled()
  expect(await client.subscribe('t', 1)).toBe(1)
  await client.vanish()
  await world.publish('t', 'missed', { qos: 1 })
  const resumed = await world.connect({ ...DEVICE, node: 'b' })
  expect([resumed.connack.sessionPresent, await resumed.messages()]).toEqual([true, ['t missed']])
})

test('an MQTT 5 device that only publishes finds its session present, and so repeats its messages', async () => {
  const world = await open()
  await (await world.connect({ ...DEVICE, protocolVersion: 5 })).vanish()
  const resumed = await world.connect({ ...DEVICE, protocolVersion: 5, node: 'b' })
  expect(resumed.connack.sessionPresent).toBe(true)
})

test('the first QoS 2 message declares the queue, keeps its place, and is routed once', async () => {
  const world = await open()
  const [subscriber, first] = [await world.subscriber('t', 0), await world.connect(DEVICE)]
  const packets = [1, 2, 1].map((qos, i) => ({ cmd: 'publish', topic: 't', payload: `${i}`, qos, messageId: i + 1 }))
  first.send(...packets)
  expect([await first.messages(), hasQueue(world)]).toEqual([['puback', 'pubrec', 'puback'], true])
  const second = await world.connect({ ...DEVICE, node: 'b' })
  second.send({ ...packets[1], dup: true })
  expect([await second.messages(), await subscriber.messages()]).toEqual([['pubrec'], ['t 0', 't 1', 't 2']])
})

test('a connection that missed the takeover does not take the queue of the next one', async () => {
  const world = await open()
  const first = await world.connect({ ...DEVICE, node: 'b' })
  world.cluster.node('c').metadata.reachable = (node) => node !== 'b'
  const second = await world.subscriber('t', 1, { ...DEVICE, node: 'c' })
  first.send(SUBSCRIBE)
  await first.expectClosed(0x8e)
  await world.publish('t', 'x', { qos: 1 })
  expect(await second.messages()).toEqual(['t x'])
})

test('a session is not reported as absent before a read barrier', async () => {
  const world = await open()
  const { metadata } = world.cluster.node('a')
  const failing = vi.spyOn(metadata, 'barrier').mockImplementation((done) => done({ kind: 'unavailable', text: '' }))
  const client = world.attempt(DEVICE)
  expect(await client.all()).toEqual([])
  failing.mockRestore()
  await world.cluster.pass(1_000)
  expect(await client.next()).toMatchObject({ cmd: 'connack', code: 0, sessionPresent: false })
})

test('a user who has lost the permission since CONNECT declares no queue', async () => {
  const world = await open()
  const all = { configure: '.*', write: '.*', read: '.*' }
  await world.cluster.addUser('ann', all)
  const client = await world.connect({ ...DEVICE, username: 'ann', password: Buffer.from('ann') })
  await world.cluster.commit({ kind: 'setPermissions', vhost: '/', user: 'ann', ...all, configure: '' } as never)
  client.send(SUBSCRIBE)
  await client.expectClosed(0x87)
  expect(hasQueue(world)).toBe(false)
})

test('a flood of PUBREL is not read while the write of the session is stalled', async () => {
  const world = await open()
  const client = await world.subscriber('t', 1, DEVICE)
  const { metadata } = world.cluster.node('a')
  const stalled = vi.spyOn(metadata, 'request').mockImplementation((_node, _name, _payload, done) => {
    done({ ok: false, error: { kind: 'unavailable', text: '' } } as never)
  })
  client.send(...Array.from({ length: 2_000 }, () => ({ cmd: 'pubrel', messageId: 1 })), { cmd: 'pingreq' })
  expect([await client.all(), client.transport.isPaused]).toEqual([[], true])
  stalled.mockRestore()
  await world.cluster.pass(1_000)
  const answers = await client.messages()
  expect([answers.length, answers.includes('pingresp'), client.transport.isPaused]).toEqual([2_001, true, false])
})
