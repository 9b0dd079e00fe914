/** Which subscriptions a client may have, whoever has created their bindings. */
import { CachedPermissions } from '@warren/auth'
import { plainToTable } from '@warren/codec'
import { expect, test } from 'vitest'
import { BrokerCluster } from '../../amqp/test-support/broker-cluster.ts'
import { MqttWorld, PERSISTENT } from '../test-support/test-client.ts'

const ALL = { configure: '.*', write: '.*', read: '.*' }
const DEVICE = { clientId: 'device', ...PERSISTENT }
const LIMITED = { username: 'limited', password: Buffer.from('limited') }

async function open(read: string, config = {}) {
  const world = await MqttWorld.open(5, config)
  await world.cluster.addUser('limited', ALL)
  const permission = { vhost: '/', user: 'limited', exchange: 'amq.topic', write: '', read }
  await world.cluster.commit({ kind: 'setTopicPermissions', ...permission } as never)
  return world
}

function bindSession(world: MqttWorld, routingKey: string, table = {}) {
  const destination = { kind: 'queue', name: 'mqtt-subscription-deviceqos1' }
  const binding = { vhost: '/', source: 'amq.topic', destination, routingKey, arguments: plainToTable(table) }
  return world.cluster.commit({ kind: 'bind', ...binding } as never)
}

test('the creator of a session does not get the subscriptions that another user has added', async () => {
  const world = await open('^open')
  await (await world.connect({ ...DEVICE, ...LIMITED })).disconnect()
  const other = await world.subscriber('secret/#', 1, DEVICE)
  await world.attempt({ ...DEVICE, ...LIMITED }).expectClosed(0x87, 'connack')
  expect(other.isClosed).toBe(false)
})

test('a binding that reads as a shared subscription needs its permission', async () => {
  const world = await open('^(?!secret)')
  await (await world.connect({ ...DEVICE, ...LIMITED })).disconnect()
  await bindSession(world, '$share.g.secret.#')
  await world.attempt({ ...DEVICE, ...LIMITED }).expectClosed(0x87, 'connack')
})

test.each([
  ['another topic', '$share/g/secret/#'],
  ['50,000 levels', '/'.repeat(50_000)],
])('a binding argument that names a filter of %s is ignored', async (_, filter) => {
  const world = await open('^open')
  await (await world.connect({ ...DEVICE, ...LIMITED })).disconnect()
  await bindSession(world, 'open.#', { 'x-mqtt-filter': filter })
  const client = await world.connect({ ...DEVICE, ...LIMITED })
  for (const topic of ['secret/x', 'open/x']) await world.publish(topic, 'value')
  expect(await client.messages()).toEqual(['open/x value'])
  await client.disconnect()
})

test.each([
  ['*', 'devices/+'],
  ['#', 'devices/#'],
  ['a.*', 'devices/a/+'],
])('the client id %s is no wildcard in a topic permission', async (clientId, filter) => {
  const world = await open('^devices\\.{client_id}$')
  expect(await (await world.connect({ clientId, ...LIMITED })).subscribe(filter)).toBe(0x87)
  expect(await (await world.connect({ clientId: 'a*b', ...LIMITED })).subscribe('devices/a*b')).toBe(0)
})

test('a backend allows more subscriptions than it is asked about at once, also when they are resumed', async () => {
  const logIn = ({ user }, done) => {
    const ask = (_question, answer) => answer(true)
    const permissions = new CachedPermissions({ ask, clock: { nowMs: () => 0 }, holdsMs: 1_000, changed: () => {} })
    done({ kind: 'accepted', name: user, tags: [], permissions })
  }
  const world = new MqttWorld(await BrokerCluster.open(['a'], {}, [{ authn: { logIn }, authz: [] }]), 5)
  const client = await world.connect({ ...DEVICE, ...LIMITED })
  const subscriptions = Array.from({ length: 1_100 }, (_, i) => ({ topic: `t/${i}`, qos: 1 }))
  client.send({ cmd: 'subscribe', messageId: 1, subscriptions })
  expect(new Set((await client.next()).granted)).toEqual(new Set([1]))
  await world.cluster.pass(1_500) // Just after a burst of input, a takeover would first read ahead (MQTTCONN-6).
  expect((await world.connect({ ...DEVICE, ...LIMITED })).connack.sessionPresent).toBe(true)
})
