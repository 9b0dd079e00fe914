/** The facts about one client that a node keeps for operators. */
import { MqttService } from '@warren/mqtt-state'
import { expect, test } from 'vitest'
import { MqttWorld, PERSISTENT } from '../test-support/test-client.ts'

const open = () => MqttWorld.open(5, {}, ['a', 'b', 'c'])
const serviceOf = (world: MqttWorld, node: string) => world.cluster.node(node).broker.extension(MqttService)
const factsOf = (world: MqttWorld, node = 'a') => serviceOf(world, node).operations.client('/', 'device')

test('a clean session shows its filters, and its waiting and in-flight messages', async () => {
  const world = await open()
  await world.subscriber('plant/+', 2, { clientId: 'device', properties: { receiveMaximum: 2 } })
  for (const qos of [1, 2, 1] as const) await world.publish(`plant/${qos}`, 'value', { qos })
  expect(factsOf(world).connected).toMatchObject({
    filters: [{ filter: 'plant/+', qos: 2 }],
    receiveMaximum: 2,
    inFlight: [
      [1, 'PUBACK'],
      [2, 'PUBREC'],
    ],
    waitingCount: 1,
    waiting: [{ topic: 'plant/1', qos: 1 }],
  })
})

test('the last disconnect has its reason, and is marked once the client has connected to another node', async () => {
  const world = await open()
  const first = await world.connect({ clientId: 'device' })
  first.send({ cmd: 'disconnect', reasonCode: 0x04 })
  await world.cluster.quiet()
  const reason = 'the client sent DISCONNECT with reason code 0x04'
  expect(factsOf(world)).toMatchObject({ lastDisconnect: { reason, user: 'guest', hasReconnected: false } })
  expect([...serviceOf(world, 'a').operations.ended(() => true)]).toMatchObject([{ clientId: 'device' }])

  await world.connect({ clientId: 'device', node: 'b' })
  expect(factsOf(world)).toMatchObject({ lastDisconnect: { reason, hasReconnected: true } })
  expect([...serviceOf(world, 'a').operations.ended(() => true)]).toEqual([])

  await world.connect({ clientId: 'device', node: 'c', ...PERSISTENT })
  expect(factsOf(world, 'b').lastDisconnect).toMatchObject({
    reason: 'closed by the broker: another connection uses the client id',
    hasReconnected: true,
  })
  serviceOf(world, 'a').operations.deleteSession('/', 'device', () => {})
  await world.cluster.quiet()
  expect(factsOf(world, 'c').lastDisconnect).toMatchObject({
    reason: 'closed by the broker: the session was deleted',
    hasReconnected: false,
  })
})

test('the history of disconnects is charged, and drops its oldest entries at a quarter of the share for caches', async () => {
  const { disconnects, broker } = serviceOf(await open(), 'a')
  broker.account.node.setLimit('cache', 400_000)
  const entry = { vhost: '/', user: 'u', connection: 'c', atMs: 0, reason: 'x'.repeat(60_000), hasReconnected: false }
  for (let i = 0; i < 5_000; i += 1) disconnects.record(`${i}`, { ...entry, clientId: `${i}` })
  expect([disconnects.of('0'), disconnects.of('4999')?.reason.length]).toEqual([undefined, 300])
  expect(broker.account.bytesOf('cache')).toBeGreaterThan(50_000)
  expect(broker.account.bytesOf('cache')).toBeLessThan(102_000)
})
