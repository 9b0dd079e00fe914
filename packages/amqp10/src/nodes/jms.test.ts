/** The frames that Qpid JMS sends for queues, topics, browsers, transactions and delivery delay. */
import { describe, expect, test } from 'vitest'
import { BrokerCluster } from '../../../amqp/test-support/broker-cluster.ts'
import { declareStream, openClient, StreamConsumer } from '../../../amqp/test-support/stream-clients.ts'
import { declareMirrored, failNodeA } from '../../../session/test-support/test-channel.ts'
import { connect } from '../../test-support/connect.ts'
import { described, symbol, symbolMap, symbols, typed } from '../../test-support/test-client.ts'

const OUTCOMES = symbols(...['accepted', 'rejected', 'released', 'modified'].map((name) => `amqp:${name}:list`))
const DURABLE = { 1: 2, 2: symbol('never'), 6: symbol('copy') }
const target = (address, kind = 'queue') => Object.assign([address], { 6: symbols(kind) })
const source = (address, kind = 'queue', more = {}) =>
  Object.assign([address, 0, symbol('link-detach')], {
    8: described('modified', [true]),
    9: OUTCOMES,
    10: symbols(kind),
    ...more,
  })
const text = (value, to, { kind = 0, annotations = {}, expiresMs = null } = {}) => ({
  header: [true],
  annotations: { 'x-opt-jms-msg-type': typed('byte', 5), 'x-opt-jms-dest': typed('byte', kind), ...annotations },
  properties: Object.assign(['ID:1', null, to], { 8: expiresMs && typed('timestamp', expiresMs) }),
  value,
})

async function start(node = 'c') {
  const cluster = await BrokerCluster.open(['a', 'b', 'c'])
  await declareMirrored(cluster, 'q')
  const client = await connect(cluster, node)
  const act = async (action) => {
    const result = action()
    await client.events()
    return result
  }
  const produce = async (name, ...bodies) => {
    const handle = await act(() => client.sender(target(name)))
    for (const body of bodies) await act(() => client.send(handle, text(body, name)))
    return handle
  }
  const ready = async (name) => (await client.manage('GET', `/queues/${name}`))[1].message_count
  return { cluster, client, act, produce, ready }
}

test('a bare name is a durable queue, also for the anonymous producer of a JMSContext', async () => {
  const { client, produce } = await start()
  await produce('named', 'm')
  client.send(client.sender(null), text('m', 'relayed'))
  expect(await client.events()).toEqual(['attached', 'accepted 1'])
  for (const name of ['named', 'relayed'])
    expect(await client.manage('GET', `/queues/${name}`)).toMatchObject([200, { durable: true, message_count: 1 }])
})

test('every subscriber of a topic gets a message, and a topic without one accepts it', async () => {
  const { cluster, client, act } = await start()
  const producer = await act(() => client.sender(target('news', 'topic')))
  client.send(producer, text('lost', 'news', { kind: 1 }))
  expect(await client.events()).toEqual(['accepted 0'])
  const subscribers = await act(() => [0, 1].map(() => client.receiver(source('news', 'topic'))))
  for (const handle of subscribers) client.flow(handle, 1_000)
  client.send(client.sender(null), text('m', 'news', { kind: 1 }))
  expect((await client.events()).sort()).toEqual(['accepted 1', 'attached', 'message m', 'message m'])
  await act(() => client.detach(subscribers[0]))
  await act(() => client.frame('end', []))
  expect([...cluster.node().metadata.current.queues('/')].map(({ name }) => name)).toEqual(['q'])
})

test.each([
  ['exchange', {}, { kind: 'setPermissions', configure: '.*', write: '.*', read: '^(?!amq.topic)' }],
  ['topic', DURABLE, { kind: 'setTopicPermissions', exchange: 'amq.topic', write: '.*', read: '^other' }],
])('a subscription ends when its user may no longer read the %s', async (_, more, revocation) => {
  const cluster = await BrokerCluster.open()
  await cluster.addUser('ann', { configure: '.*', write: '.*', read: '.*' })
  const client = await connect(cluster, 'a', { user: 'ann' })
  client.receiver(source('news', 'topic', more))
  await cluster.pass(6_000)
  expect(await client.events()).toEqual(['attached'])
  await cluster.commit({ ...revocation, user: 'ann', vhost: '/' })
  await cluster.pass(6_000)
  expect(await client.events()).toEqual(['ended amqp:unauthorized-access'])
})

test('a durable subscription collects messages until it is changed or removed', async () => {
  const { client, act } = await start()
  const subscribe = (topic) => client.receiver(source(topic, 'topic', DURABLE), { 0: 'sub' })
  const producer = await act(() => client.sender(target('news', 'topic')))
  await act(() => client.detach(subscribe('news'), false))
  await act(() => client.send(producer, text('kept', 'news', { kind: 1 })))
  const active = subscribe('news')
  client.flow(active, 1_000)
  client.receiver(null, { 0: 'sub' })
  expect((await client.events()).sort()).toEqual([
    'attached',
    'detached amqp:resource-locked',
    'message kept',
    'refused',
  ])
  await act(() => client.detach(active, false))
  const changed = subscribe('sport')
  client.flow(changed, 1_000)
  expect(await client.events()).toEqual(['attached'])
  await act(() => client.detach(changed, false))
  client.detach(client.receiver(null, { 0: 'sub' }))
  client.receiver(null, { 0: 'sub' })
  expect(await client.events()).toEqual(['attached', 'detached', 'refused', 'detached amqp:not-found'])
})

test.each(['temporary-queue', 'temporary-topic'])('a dynamic target creates a %s', async (kind) => {
  const { client, act } = await start()
  const properties = symbolMap({ 'lifetime-policy': described('deleteOnClose') })
  const creator = await act(() => client.sender([null, 0, symbol('link-detach'), 0, true, properties, symbols(kind)]))
  const [address] = client.attached[creator]
  await act(() => client.flow(client.receiver(source(address, kind)), 1_000))
  client.send(client.sender(null), text('reply', address, { kind: kind === 'temporary-queue' ? 2 : 3 }))
  expect((await client.events()).sort()).toEqual(['accepted 0', 'attached', 'message reply'])
})

test.each(['a', 'c'])('a browser on %s gets copies of the ready messages until the drain ends', async (node) => {
  const { client, act, produce, ready } = await start(node)
  const producer = await produce('q', 'held')
  await act(() => client.flow(client.receiver(source('q')), 1))
  const bodies = Array.from({ length: 300 }, (_, n) => `${n}`)
  await act(() => bodies.map((body) => client.send(producer, text(body, 'q'))))
  const browser = await act(() =>
    client.receiver(source('q', 'queue', { 6: symbol('copy') }), { 3: typed('ubyte', 1) }),
  )
  client.flow(browser, 2)
  expect(await client.events()).toEqual(['message 0', 'message 1'])
  client.flow(browser, 1_000, { drain: true })
  expect(await client.events()).toEqual([
    ...bodies.slice(2).map((body) => `message ${body}`),
    'drained count=1002 credit=0',
  ])
  expect(await ready('q')).toBe(300)
})

test('a browser receives a large message while the memory for backlogs is used up', async () => {
  const { cluster, client, act, produce } = await start()
  const body = 'x'.repeat(300_000)
  await produce('q', body)
  const { memory } = cluster.node('c').broker
  memory.setLimit('backlog', 0)

  const browser = await act(() => client.receiver(source('q', 'queue', { 6: symbol('copy') })))
  await act(() => client.flow(browser, 1))
  expect(client.messages.map(({ value }) => value.length)).toEqual([body.length])
  expect(memory.shares.backlog.bytes).toBe(0)
})

test('a delivery time delays a message, and an expiry time drops one', async () => {
  const { cluster, client, act, produce } = await start()
  const producer = await produce('q')
  const nowMs = cluster.time.wallMs()
  const delayed = text('later', 'q', { annotations: { 'x-opt-delivery-time': typed('long', nowMs + 10_000) } })
  client.send(producer, delayed)
  client.send(producer, text('expires', 'q', { expiresMs: nowMs + 500 }))
  client.send(producer, text('now', 'q', { annotations: { 'x-opt-delivery-time': typed('long', nowMs) } }))
  expect((await client.events()).sort()).toEqual(['accepted 0', 'accepted 1', 'accepted 2'])
  await cluster.pass(1_000)
  client.flow(client.receiver(source('q')), 1_000)
  expect(await client.events()).toEqual(['attached', 'message now'])
  await act(() => client.dispose(0))
  await cluster.pass(8_000)
  expect(await client.events()).toEqual([])
  await cluster.pass(2_000)
  expect(await client.events()).toEqual(['message later'])
  expect(client.messages[1].annotations).toMatchObject({ 'x-exchange': '', 'x-opt-delivery-time': nowMs + 10_000 })
})

describe('a delayed message', () => {
  const DELAYED = '/queues/amq.delayed.warren.scheduled'
  const later = (to, annotations = {}) =>
    text('later', to, { annotations: { 'x-opt-delivery-delay': typed('long', 10_000), ...annotations } })

  test('waits despite the header of a delayed-message exchange', async () => {
    const { client, act, produce, ready } = await start()
    const producer = await produce('q')
    await act(() => client.send(producer, later('q', { 'x-delay': typed('long', -5) })))
    expect(await ready('q')).toBe(0)
  })

  test('needs the permission for its own address, and only an administrator can reach it', async () => {
    const { cluster, client } = await start()
    await cluster.addUser('ann', { configure: '^[^q]', write: '^[^q]', read: '^[^q]' })
    await cluster.addUser('bob', { configure: '', write: '', read: '' })
    const [ann, bob] = [await connect(cluster, 'c', { user: 'ann' }), await connect(cluster, 'c', { user: 'bob' })]
    expect((await ann.manage('PUT', '/exchanges/warren.scheduled', {}))[0]).toBe(403)
    bob.send(bob.sender(null), later('q'))
    expect(await bob.events()).toEqual(['attached', 'rejected amqp:unauthorized-access 0'])
    ann.send(ann.sender(null), later('own'))
    expect(await ann.events()).toEqual(['attached', 'accepted 1'])
    for (const request of [
      ['DELETE', '/exchanges/warren.scheduled'],
      ['DELETE', `${DELAYED}/messages`],
      ['DELETE', '/queues/amq.dropped.amq.delayed.warren.scheduled'],
      ['POST', '/bindings', { source: 'amq.fanout', destination_exchange: 'warren.scheduled' }],
      ['POST', '/bindings', { source: 'amq.fanout', destination_queue: 'amq.delayed.warren.scheduled' }],
      ['POST', '/bindings', { source: 'warren.scheduled', destination_queue: 'own' }],
      ['PUT', '/queues/dying', { arguments: { 'x-dead-letter-exchange': 'warren.scheduled' } }],
    ])
      expect((await ann.manage(...request))[0], request[1]).toBe(403)
    ann.receiver(DELAYED)
    ann.receiver(source(DELAYED, 'queue', { 6: symbol('copy') }))
    expect((await ann.events()).filter((event) => event === 'detached amqp:unauthorized-access').length).toBe(2)
    expect(await client.manage('DELETE', `${DELAYED}/messages`)).toEqual([200, { message_count: 1 }])
  })

  test('arrives once after the leader of its waiting queue has failed', async () => {
    const { cluster, client, act, produce } = await start()
    const producer = await produce('q')
    await act(() => client.send(producer, later('q')))
    const { leader } = cluster.node().metadata.current.queue('/', 'amq.delayed.warren.scheduled')
    const others = ['a', 'b', 'c'].filter((node) => node !== leader)
    for (const node of others) cluster.network.break(leader, node)
    await cluster.commit({ kind: 'nodeDown', node: leader, incarnation: 1 })
    await cluster.pass(2_000)
    const consumer = await connect(cluster, others[0])
    consumer.flow(consumer.receiver(source('q')), 5)
    expect(await consumer.events()).toEqual(['attached'])
    await cluster.pass(10_000)
    expect(await consumer.events()).toEqual(['message later'])
  })
})

describe('a transacted session', () => {
  async function transacted() {
    const started = await start()
    const { client, act, produce } = started
    await produce('q', 'in')
    const producer = await produce('out')
    const consumer = await act(() => client.receiver(source('q')))
    await act(() => client.flow(consumer, 1_000))
    const coordinator = await act(() => client.sender(described('coordinator', [symbols('amqp:local-transactions')])))
    await act(() => client.send(coordinator, { value: described('declare') }))
    const id = Buffer.from(client.frames.findLast(({ name }) => name === 'disposition').fields[4].declared[0], 'latin1')
    const send = (handle, message) => client.send(handle, message, { 7: described('transactionalState', [id]) })
    const accept = (isSettled = true) =>
      client.dispose(0, described('transactionalState', [id, described('accepted')]), { isSettled })
    const discharge = (fail) => client.send(coordinator, { value: described('discharge', [id, fail]) })
    send(producer, text('out', 'out'))
    expect(await client.events()).toEqual(['provisionally accepted 2'])
    return { ...started, producer, consumer, coordinator, send, accept, discharge }
  }

  test('takes effect at the commit, even if its consumer has closed', async () => {
    const { client, act, ready, consumer, accept, discharge } = await transacted()
    accept()
    await act(() => client.detach(consumer))
    expect([await ready('q'), await ready('out')]).toEqual([0, 0])
    discharge(false)
    expect(await client.events()).toEqual(['accepted 5'])
    await act(() => client.frame('end', []))
    await act(() => client.frame('begin', [null, 0, 100, 100]))
    client.management = undefined
    expect([await ready('q'), await ready('out')]).toEqual([0, 1])
  })

  test.each(['a rollback', 'the end of the coordinator'])('is undone by %s, and the message is marked', async (how) => {
    const { client, ready, coordinator, accept, discharge } = await transacted()
    accept()
    if (how === 'a rollback') discharge(true)
    else client.detach(coordinator)
    expect(await client.events()).toContain('message in')
    expect([client.messages[1].header[4], await ready('out')]).toEqual([1, 0])
  })

  test('leaves an unsettled delivery with the client after a rollback', async () => {
    const { client, accept, discharge } = await transacted()
    accept(false)
    discharge(true)
    client.dispose(0, 'released', { isSettled: false })
    expect(await client.events()).toEqual(['accepted 3', 'released 0', 'message in'])
  })

  test.each([
    ['is full', { 'x-max-length': 0, 'x-overflow': 'reject-publish' }, false],
    ['was deleted', {}, true],
  ])('has no effect if a queue %s', async (_name, declared, isDeleted) => {
    const { cluster, client, act, ready, send, accept, discharge } = await transacted()
    await declareMirrored(cluster, 'other', declared)
    await act(() => send(client.sender(null), text('m', 'other')))
    if (isDeleted) await client.manage('DELETE', '/queues/other')
    accept()
    const id = discharge(false)
    expect(await client.events()).toEqual([`rejected amqp:transaction:rollback ${id}`, 'message in'])
    expect(await ready('out')).toBe(0)
  })

  test('takes effect in a stream too', async () => {
    const { cluster, client, act, ready, send, accept, discharge } = await transacted()
    await declareStream(await openClient(cluster), 's')
    const producer = await act(() => client.sender(target('s')))
    await act(() => send(producer, text('m', 's')))
    accept()
    const id = discharge(false)
    expect(await client.events()).toEqual([`accepted ${id}`])
    const reader = await StreamConsumer.open(cluster, 's', { 'x-stream-offset': 'first' })
    expect([await reader.bodies(), await ready('out')]).toEqual([expect.stringContaining('m'), 1])
  })

  test('is rolled back if one of its messages was refused', async () => {
    const { client, ready, producer, send, discharge } = await transacted()
    send(producer, Buffer.from('no message'))
    discharge(false)
    expect(await client.events()).toEqual([
      'provisionally rejected amqp:decode-error 3',
      'rejected amqp:transaction:rollback 4',
    ])
    expect(await ready('out')).toBe(0)
  })

  test('is confirmed only when the mirrors have its messages, and survives a failover', async () => {
    const { cluster, client, act, send, discharge } = await transacted()
    await act(() => send(client.sender(null), text('mirrored', 'q')))
    cluster.network.break('a', 'b')
    discharge(false)
    expect(await client.events()).not.toContain('accepted 4')
    await failNodeA(cluster)
    expect(await client.events()).toEqual(expect.arrayContaining(['accepted 4', 'message mirrored']))
  })
})
