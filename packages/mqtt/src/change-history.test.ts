/** The refused changes of MQTT clients in the history of changes. */
import { expect, test } from 'vitest'
import { MqttWorld, PERSISTENT } from '../test-support/test-client.ts'

const DEVICE = { clientId: 'device', ...PERSISTENT }
const LIMITED = { username: 'limited', password: Buffer.from('limited') }
const SESSION = 'mqtt-subscription-deviceqos1'
const NO_QUEUES = { kind: 'setParameter', vhost: '/', component: 'vhost-limits', name: 'limits' }

async function open(permissions = {}) {
  const world = await MqttWorld.open(5)
  await world.cluster.addUser('limited', { configure: '.*', write: '.*', read: '.*', ...permissions })
  const topics = { vhost: '/', user: 'limited', exchange: 'amq.topic', write: '', read: '^open' }
  await world.cluster.commit({ kind: 'setTopicPermissions', ...topics } as never)
  return world
}

async function refusals({ cluster }: MqttWorld) {
  await cluster.pass(2_000)
  const entries = cluster
    .node()
    .metadata.current.changes.all()
    .map(({ entry }) => entry)
  return entries.filter(({ error }) => error !== undefined)
}

test('a clean start that may not delete the session', async () => {
  const world = await open({ configure: '' })
  await (await world.subscriber('open', 1, DEVICE)).disconnect()
  await world.attempt({ ...DEVICE, ...LIMITED, clean: false }).expectClosed(0x87, 'connack') // It asks for no change.
  await world.attempt({ ...DEVICE, ...LIMITED, clean: true }).expectClosed(0x87, 'connack')
  expect(await refusals(world)).toMatchObject([
    { action: 'delete', kind: 'queue', vhost: '/', name: SESSION, error: 'accessRefused', actor: { user: 'limited' } },
  ])
})

test("a session's queue beyond the limit of the vhost", async () => {
  const world = await open()
  await world.cluster.commit({ ...NO_QUEUES, value: '{"max-queues":0}' } as never)
  await world.attempt({ ...DEVICE, ...LIMITED }).expectClosed(0x97, 'connack')
  expect(await refusals(world)).toMatchObject([
    { action: 'create', kind: 'queue', name: SESSION, error: 'queueLimitReached', actor: { user: 'limited' } },
  ])
})

test("a shared subscription's queue beyond the limit of the vhost", async () => {
  const world = await open()
  await world.cluster.commit({ ...NO_QUEUES, value: '{"max-queues":0}' } as never)
  expect(await (await world.connect(LIMITED)).subscribe('$share/group/open')).toBe(0x97)
  expect(await refusals(world)).toMatchObject([{ action: 'create', kind: 'queue', error: 'queueLimitReached' }])
})

test('the refused subscriptions of one packet have one entry', async () => {
  const world = await open()
  const client = await world.connect({ ...DEVICE, ...LIMITED })
  const subscriptions = ['open', 'secret/1', 'secret/2'].map((topic) => ({ topic, qos: 1 }))
  client.send({ cmd: 'subscribe', messageId: 1, subscriptions })
  expect((await client.next()).granted).toEqual([1, 0x87, 0x87])
  expect(await refusals(world)).toMatchObject([
    {
      action: 'create',
      kind: 'binding',
      name: SESSION,
      related: 'amq.topic',
      detail: "2 topic filters, first 'secret/1'",
      error: 'topicAccessRefused',
    },
  ])
})

test('a wrong password, and a subscription that would create no object, have no entry', async () => {
  const world = await open()
  await (await world.subscriber('open', 1, DEVICE)).disconnect()
  const stranger = { ...DEVICE, ...LIMITED, password: Buffer.from('wrong'), clean: true }
  const attempt = world.attempt(stranger)
  await world.cluster.pass(5_000)
  await attempt.expectClosed(0x86, 'connack')
  expect(await (await world.connect(LIMITED)).subscribe('secret')).toBe(0x87)
  expect(await refusals(world)).toEqual([])
})
