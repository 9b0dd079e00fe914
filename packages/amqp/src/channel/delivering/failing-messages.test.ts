/** RETURNS-3: a message that consumers keep requeueing goes to the back of a quorum queue. */
import { plainToTable } from '@warren/codec'
import { FORWARDER_PROPERTY } from '@warren/model'
import { describe, expect, test } from 'vitest'
import { BrokerCluster } from '../../../test-support/broker-cluster.ts'
import { consumeOf } from '../../../test-support/test-client.ts'

const vhost = '/'
const QUORUM = { 'x-queue-type': 'quorum' }
const CLOSE = { kind: 'channel.close', replyCode: 200, replyText: '', classId: 0, methodId: 0 }
const closeChannel = (client) => client.send(1, CLOSE)
const crash = (client) => client.vanish()
const closeAndExit = (client) => {
  client.send(0, { ...CLOSE, kind: 'connection.close' })
  client.vanish()
}
const nack = (deliveryTag) => [{ kind: 'basic.nack', deliveryTag, multiple: false, requeue: true }]
const reject = (deliveryTag) => [{ kind: 'basic.reject', deliveryTag, requeue: true }]

/** Queue `q` is led by `a`, has replicas on `b` and `c`, and holds `broken` and `good`. */
async function open(declared = QUORUM) {
  const cluster = await BrokerCluster.open(['a', 'b', 'c'])
  const flags = { durable: true, autoDelete: false, exclusive: false, serverNamed: false }
  const placement = { leader: 'a', mirrors: ['b', 'c'] }
  await cluster.commit({
    kind: 'declareQueue',
    vhost,
    name: 'q',
    ...flags,
    arguments: plainToTable(declared),
    ...placement,
  })
  const [{ uid }] = cluster.node('a').metadata.current.queues(vhost)
  const publisher = await cluster.open('a')
  await publisher.channel(1)
  const properties = { deliveryMode: 2, headers: plainToTable({ group: 'g' }) }
  for (const body of ['broken', 'good']) publisher.publish(1, 'q', body, { properties })
  await cluster.quiet()

  const setPolicy = (definition) =>
    cluster.commit({
      kind: 'setPolicy',
      vhost,
      name: 'p',
      pattern: '',
      applyTo: 'queues',
      priority: 0,
      definition: JSON.stringify(definition),
    })

  /** Returns how often a new worker receives `broken` before `good`, but stops at `max`. It then `leave`s. */
  async function failures({
    node = 'a',
    max = 25,
    requeue = nack,
    login = {},
    isTransacted = false,
    exclusive = false,
    gets = false,
    prefetchCount = 1,
    leave = closeChannel,
  } = {}) {
    const client = await cluster.open(node, login)
    await client.channel(1)
    await client.call(1, { kind: 'basic.qos', prefetchSize: 0, prefetchCount, global: false })
    if (isTransacted) await client.call(1, { kind: 'tx.select' })
    if (!gets) client.send(1, consumeOf('q', 't', { exclusive }))
    let count = 0
    for (; count < max; count += 1) {
      if (gets) client.send(1, { kind: 'basic.get', queue: 'q', noAck: false })
      const { method, body } = (await client.all()).find(({ method }) => method.deliveryTag !== undefined)
      if (String(body) === 'good') break
      client.send(1, ...requeue(method.deliveryTag))
      if (isTransacted) client.send(1, { kind: 'tx.commit' })
    }
    await cluster.quiet()
    leave(client)
    await cluster.quiet()
    return count
  }
  return { cluster, uid, setPolicy, failures }
}

describe.each(['a', 'b'])('a worker on node %s', (node) => {
  test.each([
    ['basic.nack', {}],
    ['basic.reject', { requeue: reject }],
    ['basic.nack in a transaction', { isTransacted: true }],
    ['basic.get and basic.reject', { gets: true, requeue: reject }],
  ])('reaches the next message after the 21st %s', async (_, worker) => {
    const { failures } = await open()
    expect(await failures({ node, ...worker })).toBe(21)
  })

  test.each([
    ['uses basic.recover', { requeue: () => [{ kind: 'basic.recover', requeue: true }] }],
    ['is exclusive', { exclusive: true }],
    ['is a shovel', { login: { properties: plainToTable({ [FORWARDER_PROPERTY]: true }) } }],
  ])('keeps the order if it %s', async (_, worker) => {
    const { failures } = await open()
    expect(await failures({ node, ...worker })).toBe(25)
  })

  test.each([
    ['closing its channel', {}],
    ['closing its connection without waiting for the response', { leave: closeAndExit }],
    ['crashing as an exclusive consumer', { leave: crash, exclusive: true }],
  ])('causes no count by %s', async (_, worker) => {
    const { failures } = await open()
    for (let round = 0; round < 22; round += 1) await failures({ node, max: 1, requeue: () => [], ...worker })
    expect(await failures({ node })).toBe(21)
  })

  test.each([1, 2])('DEPARTURE-3: reaches the next message after 21 crashes (prefetch %i)', async (prefetchCount) => {
    const { cluster, failures } = await open()
    const worker = { node, max: 1, requeue: () => [], prefetchCount, leave: crash }
    for (let round = 0; round < 21; round += 1) {
      expect(await failures(worker), `crash ${round + 1}`).toBe(1)
      if (round === 10) await cluster.pass(300_000) // Kubernetes waits this long before it restarts a failing pod.
    }
    expect(await failures({ node })).toBe(0)
  })
})

test.each([
  ['a negative delivery limit', { ...QUORUM, 'x-delivery-limit': -1 }, 21],
  ['a delivery limit', { ...QUORUM, 'x-delivery-limit': 1_000 }, 25],
  ['a single active consumer', { ...QUORUM, 'x-single-active-consumer': true }, 25],
  ['message groups', { ...QUORUM, 'x-message-group-key': 'group' }, 25],
  ['the classic type', {}, 25],
  ['the classic type and priorities', { 'x-max-priority': 3 }, 25],
])('the order of a queue with %s', async (_, declared, expected) => {
  const { failures } = await open(declared)
  expect(await failures()).toBe(expected)
})

test('a delivery limit that a policy adds keeps the order, until it is removed', async () => {
  const { failures, setPolicy } = await open()
  await failures({ max: 20 })
  await setPolicy({ 'delivery-limit': 1_000 })
  expect(await failures()).toBe(25)

  await setPolicy({ 'delivery-limit': -1 })
  expect(await failures()).toBe(1)
})

test('a delivery limit that a policy adds drops a moved message at its next requeue', async () => {
  const { cluster, uid, failures, setPolicy } = await open()
  await failures()
  await setPolicy({ 'delivery-limit': 5 })
  const client = await cluster.open('a')
  await client.channel(1)
  await client.call(1, { kind: 'basic.get', queue: 'q', noAck: true })
  const { method, body } = await client.call(1, { kind: 'basic.get', queue: 'q', noAck: false })
  expect(String(body)).toBe('broken')

  client.send(1, ...nack(method.deliveryTag))
  await cluster.quiet()
  expect(cluster.node('a').directory.localQueue(uid).readyCount).toBe(0)
})

test.each([
  ['a leader change', ({ cluster, uid }) => cluster.commit({ kind: 'transferLeader', uid, to: 'b' })],
  [
    'a restart of every node',
    async ({ cluster }) => {
      for (const node of ['a', 'b', 'c']) await cluster.restart(node)
    },
  ],
])('after %s, the first requeue moves the message to the back again', async (_, disturb) => {
  const scene = await open()
  await scene.failures()
  await disturb(scene)
  await scene.cluster.pass(3_000)
  expect(await scene.failures({ node: 'c' })).toBe(1)
})
