/** The permissions of each MQTT operation with an asynchronous backend, their rechecks, and the checks of wills. */
import type { Question } from '@warren/auth'
import { describe, expect, test } from 'vitest'
import { type BackendService, HOLDS_MS, openWithBackend } from '../../amqp/test-support/async-backend.ts'
import { BrokerCluster } from '../../amqp/test-support/broker-cluster.ts'
import { MqttWorld, PERSISTENT } from '../test-support/test-client.ts'

const ALL = { configure: '.*', write: '.*', read: '.*' }
const ANN = { clientId: 'c', username: 'ann', password: Buffer.from('ann') }
const WILL = { topic: 't', payload: 'gone', qos: 1 }
const DELAYED_WILL = { ...PERSISTENT, will: { ...WILL, properties: { willDelayInterval: 3 } } }
const NOT_AUTHORIZED = 0x87
const QUEUE = 'queue mqtt-subscription-cqos1'
const TO_PUBLISH = ['write exchange amq.topic', 'write topic t']
const TO_READ = [`read ${QUEUE}`, 'read exchange amq.topic', 'read topic t']

const textOf = (question: Question): string =>
  question.kind === 'vhost'
    ? 'vhost'
    : `${question.permission} ${question.resource} ${question.routingKey ?? question.name}`

async function open({ hasBackend = true, nodes = ['a'] } = {}) {
  const service: BackendService = { questions: [] }
  const cluster = await (hasBackend ? openWithBackend(nodes, {}, service) : BrokerCluster.open(nodes))
  await cluster.addUser('ann', ALL)
  const deny = (text?: string): void => {
    service.answer = (question) => textOf(question) !== text
  }
  const setWrite = (write: string) => cluster.commit({ kind: 'setPermissions', user: 'ann', vhost: '/', ...ALL, write })
  return { cluster, service, deny, setWrite, world: new MqttWorld(cluster, 5) }
}

test.each([`configure ${QUEUE}`, `write ${QUEUE}`, ...TO_READ])('a subscription needs: %s', async (missing) => {
  const { world, deny } = await open()
  deny(missing)
  expect(await (await world.connect(ANN)).subscribe('t', 1)).toBe(NOT_AUTHORIZED)
})

test("a shared subscription needs the permissions for its group's queue", async () => {
  const { world, service } = await open()
  service.answer = (question) => !textOf(question).includes(' queue ') || textOf(question).endsWith(QUEUE)
  const client = await world.connect(ANN)
  expect([await client.subscribe('t', 1), await client.subscribe('$share/g/t', 1)]).toEqual([1, NOT_AUTHORIZED])
})

test.each([`configure ${QUEUE}`, `read ${QUEUE}`])('discarding a session needs: %s', async (missing) => {
  const { world, deny } = await open()
  const owner = await world.subscriber('t', 1, { ...PERSISTENT, clientId: 'c' })
  deny(missing)
  await world.attempt(ANN).expectClosed(NOT_AUTHORIZED, 'connack')
  expect(owner.isClosed).toBe(false)
})

test("no session is stored for a user who may not declare the session's queue", async () => {
  const { cluster, world, deny } = await open()
  deny(`configure ${QUEUE}`)
  await world.connect({ ...ANN, ...PERSISTENT })
  expect([...cluster.node().metadata.current.queues()]).toEqual([])
})

test('resuming a session needs the permissions for its subscriptions', async () => {
  const { world, deny } = await open()
  await (await world.subscriber('t', 1, { ...PERSISTENT, clientId: 'c' })).disconnect()
  deny('read topic t')
  await world.attempt({ ...ANN, ...PERSISTENT }).expectClosed(NOT_AUTHORIZED, 'connack')
})

test.each([...TO_PUBLISH, undefined])(
  "a connection's first retained message, while the backend denies: %s",
  async (missing) => {
    const { world, deny } = await open()
    deny(missing)
    const client = await world.connect(ANN)
    client.publish('t', 'm', { qos: 1, retain: true })
    await client.all()
    expect(await world.retained('t')).toEqual(missing === undefined ? ['t m'] : [])
  },
)

test('a message that was still waiting when its connection closed needs the permission', async () => {
  const { world, deny } = await open()
  const monitor = await world.subscriber('#')
  deny('write topic t')
  const client = await world.connect(ANN)
  for (const topic of ['allowed', 't']) client.publish(topic, 'm', { retain: true })
  await client.vanish()
  expect(await monitor.messages()).toEqual(['allowed m'])
})

describe.each([
  ['clean', {}],
  ['persistent', PERSISTENT],
])('a subscriber with a %s session', (_, session) => {
  test.each(TO_READ)('is disconnected when it loses: %s', async (lost) => {
    const { cluster, world, deny } = await open()
    const client = await world.subscriber('t', 1, { ...ANN, ...session })
    deny(lost)
    cluster.time.advance(HOLDS_MS)
    await cluster.pass(10_000)
    await client.expectClosed(NOT_AUTHORIZED)
  })
})

test('a client without subscriptions is disconnected only when it loses the vhost', async () => {
  const { cluster, world, deny } = await open()
  const client = await world.subscriber('t', 1, ANN)
  client.send({ cmd: 'unsubscribe', messageId: 2, unsubscriptions: ['t'] })
  deny('read topic t')
  await cluster.pass(HOLDS_MS + 10_000)
  expect(await client.messages()).toEqual(['unsuback'])
  deny('vhost')
  await cluster.pass(HOLDS_MS + 10_000)
  await client.expectClosed(NOT_AUTHORIZED)
})

describe('a will', () => {
  async function answerInTurn({ cluster, deny }, answers: readonly boolean[]) {
    for (const isAllowed of answers) {
      deny(isAllowed ? undefined : 'write topic t')
      await cluster.pass(HOLDS_MS + 35_000)
    }
  }

  test.each([...TO_PUBLISH, undefined])(
    'does not prevent a connection, while the backend denies: %s',
    async (missing) => {
      const { world, deny } = await open()
      const monitor = await world.subscriber('t')
      deny(missing)
      await (await world.connect({ ...ANN, will: WILL })).vanish()
      expect(await monitor.messages()).toEqual(missing === undefined ? ['t gone'] : [])
    },
  )

  test('is not retained if the exchange is internal', async () => {
    const { cluster, world } = await open({ hasBackend: false })
    const flags = { vhost: '/', durable: true, autoDelete: false, arguments: [] }
    await cluster.commit({ kind: 'declareExchange', name: 'x', type: 'topic', internal: true, ...flags })
    const internal = new MqttWorld(cluster, world.version, { exchange: 'x' })
    await (await internal.connect({ ...ANN, will: { ...WILL, retain: true } })).vanish()
    expect(await world.retained('t')).toEqual([])
  })

  test.each([
    ['', '.*', ['t gone']],
    ['.*', '', []],
  ])('is checked when it is published: write pattern %j at CONNECT, and %j later', async (before, after, expected) => {
    const { world, setWrite } = await open({ hasBackend: false })
    const monitor = await world.subscriber('t')
    await setWrite(before)
    const client = await world.connect({ ...ANN, will: WILL })
    await setWrite(after)
    await client.vanish()
    expect(await monitor.messages()).toEqual(expected)
  })

  test('with a delay is not published after its user was deleted, even if the name is used again', async () => {
    const { cluster, world } = await open({ hasBackend: false })
    const monitor = await world.subscriber('t')
    await (await world.connect({ ...ANN, ...DELAYED_WILL })).vanish()
    await cluster.commit({ kind: 'deleteUser', name: 'ann' })
    await cluster.addUser('ann', ALL)
    await cluster.pass(4_000)
    expect(await monitor.messages()).toEqual([])
  })

  test.each([
    ['nothing has changed', true, async () => {}, ['t gone']],
    [
      'the permission of an internal user has ended',
      false,
      ({ cluster, setWrite }) => {
        cluster.node('b').metadata.isLagging = true // It must not withdraw the copy itself.
        return setWrite('')
      },
      [],
    ],
    [
      'the backend has revoked the permission',
      true,
      ({ cluster, deny }) => {
        deny('write topic t')
        return cluster.pass(HOLDS_MS + 10_000)
      },
      [],
    ],
    [
      'the permission of an internal user was restored',
      false,
      async ({ cluster, setWrite }) => {
        await setWrite('')
        await cluster.pass(45_000)
        await setWrite('.*')
        await cluster.pass(31_000)
      },
      ['t gone'],
    ],
    ['the backend has restored the permission', true, (context) => answerInTurn(context, [false, true]), ['t gone']],
    ['the backend has revoked it again', true, (context) => answerInTurn(context, [false, true, false]), []],
  ])('on a failed node, after %s', async (_, hasBackend, change, expected) => {
    const context = await open({ hasBackend, nodes: ['a', 'b'] })
    const { cluster, world } = context
    const monitor = await world.subscriber('t')
    await world.connect({ ...ANN, will: WILL, node: 'b' })
    await change(context)
    cluster.network.break('a', 'b')
    await cluster.commit({ kind: 'nodeDown', node: 'b', incarnation: 1 })
    await cluster.pass(2_000)
    expect(await monitor.messages()).toEqual(expected)
  })
})
