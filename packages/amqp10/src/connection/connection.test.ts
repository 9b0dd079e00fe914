import { sized, u8 } from '@warren/testkit/streams'
import { describe, expect, test, vi } from 'vitest'
import { BrokerCluster } from '../../../amqp/test-support/broker-cluster.ts'
import { EntryChecker } from '../../../session/src/streams/entry-checker.ts'
import { declareMirrored } from '../../../session/test-support/test-channel.ts'
import { open } from '../../../stream-protocol/test-support/stream-cluster.ts'
import { connect, connectRaw } from '../../test-support/connect.ts'
import {
  AMQP_HEADER,
  described,
  frameOf,
  messageOf,
  SASL_HEADER,
  symbol,
  symbolMap,
  symbols,
  typed,
} from '../../test-support/test-client.ts'

const Q = '/queues/q'

async function start({ node = 'a', login = {}, config = {}, declared = {} } = {}) {
  const cluster = await BrokerCluster.open(['a', 'b', 'c'], config)
  await declareMirrored(cluster, 'q', declared)
  const client = await connect(cluster, node, login)
  const sender = client.sender(Q)
  await client.events()
  return { cluster, client, sender }
}

describe('the handshake', () => {
  test('requires SASL', async () => {
    const client = connectRaw(await BrokerCluster.open())
    client.bytes(AMQP_HEADER)
    await client.read()
    expect([client.frames, client.transport.isEnded]).toEqual([[{ name: 'protocol', fields: [3, 1, 0, 0] }], true])
  })

  test.each([
    [undefined, []],
    [{ anonymousLogin: undefined }, ['login refused 1']],
    [{ anonymousLogin: { user: 'guest', password: 'wrong' } }, ['login refused 1']],
  ])('may be pipelined, and ANONYMOUS follows the configuration %j', async (config, events) => {
    const cluster = await BrokerCluster.open()
    const client = connectRaw(cluster, 'a', config)
    client.bytes(
      Buffer.concat([SASL_HEADER, frameOf('saslInit', [symbol('ANONYMOUS')]), AMQP_HEADER, frameOf('open', ['c'])]),
    )
    await cluster.pass(4_000)
    expect(await client.events()).toEqual(events)
    expect(cluster.node().broker.listConnections()).toMatchObject(
      events.length > 0 ? [] : [{ user: 'guest', details: { container_id: 'c' } }],
    )
  })

  test('challenges a PLAIN login without a response', async () => {
    const client = connectRaw(await BrokerCluster.open())
    client.bytes(Buffer.concat([SASL_HEADER, frameOf('saslInit', [symbol('PLAIN')])]))
    client.frame('saslResponse', [Buffer.from('\0guest\0guest')])
    await client.read()
    expect(client.frames.slice(2)).toMatchObject([{ name: 'saslChallenge' }, { name: 'saslOutcome', fields: [0] }])
  })

  test('delays the refusal after many failed logins from an address, and accepts no second attempt', async () => {
    const cluster = await BrokerCluster.open(['a'])
    const saslInit = (password: string) => frameOf('saslInit', [symbol('PLAIN'), Buffer.from(`\0guest\0${password}`)])
    let client = connectRaw(cluster)
    for (let attempt = 0; attempt < 100; attempt += 1) {
      client.bytes(Buffer.concat([SASL_HEADER, saslInit('wrong')]))
      if ((await client.events()).length === 0) break
      client = connectRaw(cluster)
    }
    client.bytes(saslInit('guest'))
    await cluster.pass(2_500)
    expect([await client.events(), client.transport.isEnded]).toEqual([[], false])
    await cluster.pass(1_000)
    expect([await client.events(), client.transport.isEnded]).toEqual([['login refused 1'], true])
    await cluster.pass(4_000)
    expect(cluster.node().broker.connectionCount).toBe(0)
  })

  test('ends at a frame above the limit before the login, and at the timeout', async () => {
    const cluster = await BrokerCluster.open()
    const [large, slow] = [connectRaw(cluster), connectRaw(cluster)]
    large.bytes(
      Buffer.concat([SASL_HEADER, frameOf('saslInit', [symbol('PLAIN'), Buffer.alloc(8_192)]).subarray(0, 8)]),
    )
    slow.bytes(SASL_HEADER)
    expect([large.transport.isEnded, slow.transport.isEnded]).toEqual([true, false])
    await cluster.pass(11_000)
    expect(cluster.node().broker.connectionCount).toBe(0)
  })

  test.each([
    [{ 2: 511 }, 'frame-size-too-small'],
    [{ 4: 999 }, 'not-allowed'],
    [{ 0: null }, 'invalid-field'],
  ])('explains why the open %j is refused', async (open, condition) => {
    expect(await (await connect(await BrokerCluster.open(), 'a', { open })).events()).toEqual([
      `closed amqp:${condition}`,
    ])
  })
})

test('a client that names a missing vhost is disconnected without an open, as by RabbitMQ', async () => {
  const client = await connect(await BrokerCluster.open(['a']), 'a', { vhost: 'missing' })
  expect([client.frames.at(-1).name, client.transport.isEnded]).toEqual(['protocol', true])
})

test.each([{ 'x-max-age': '1h' }, { 'x-max-length': 'long' }])('the queue arguments %o get 409', async (table) => {
  const client = await connect(await BrokerCluster.open(['a']))
  expect((await client.manage('PUT', '/queues/q', { arguments: table }))[0]).toBe(409)
})

test("empty frames meet the client's idle time-out, and a silent client is closed", async () => {
  const { cluster, client } = await start({ login: { open: { 4: 2_000 } }, config: { heartbeatSeconds: 10 } })
  await cluster.pass(29_000)
  expect([await client.events(), client.emptyFrames >= 29]).toEqual([[], true])
  await cluster.pass(2_000)
  expect(await client.events()).toEqual(['closed amqp:resource-limit-exceeded'])
})

test('at the shortest idle time-out, a frame is sent within each half of it', async () => {
  const { cluster, client } = await start({ login: { open: { 4: 1_000 } } })
  for (let half = 0; half < 6; half += 1) {
    const before = client.emptyFrames
    await cluster.pass(500)
    expect([await client.events(), client.emptyFrames > before]).toEqual([[], true])
  }
})

test('a message of many frames waits for the window, and a drain waits for the message', async () => {
  const { client, sender } = await start({ node: 'c', login: { open: { 2: 512 } } })
  const body = 'abcdefg'.repeat(30_000)
  client.send(sender, 'aborted', { 5: true })
  client.frame('transfer', Object.assign([sender], { 9: true }))
  client.send(sender, body, {}, 7_001)
  const receiver = client.receiver(Q)
  client.window = 3
  client.flow(receiver, 1, { drain: true })
  expect((await client.events()).sort()).toEqual(['accepted 1', 'attached'])
  expect(client.frames.filter(({ name }) => name === 'transfer').length).toBe(3)
  client.window = 1_000
  client.flow()
  expect((await client.events()).map((event) => event.slice(0, 15))).toEqual(['message abcdefg', 'drained count=1'])
  expect([client.messages[0].data === body, client.frames.every(({ bytes = 0 }) => bytes <= 512)]).toEqual([true, true])
})

test('the bare message keeps its bytes through a requeue, dead-lettering and a restart', async () => {
  const cluster = await BrokerCluster.open()
  const client = await connect(cluster)
  // Symbolic descriptors and wide encodings of short values, which an encoder would not choose.
  const properties = Buffer.concat([
    Buffer.from('\0\xa3\x14amqp:properties:list', 'latin1'),
    Buffer.from('d00000000b00000001b1000000026964', 'hex'),
  ])
  const bare = Buffer.concat([properties, Buffer.from('005375b000000001610080000000000000' + '0075a00162', 'hex')])
  await client.manage('PUT', '/queues/dead', {})
  await client.manage('PUT', Q, {
    arguments: { 'x-queue-type': 'quorum', 'x-dead-letter-exchange': '', 'x-dead-letter-routing-key': 'dead' },
  })
  client.send(client.sender(Q), Buffer.concat([messageOf({ header: [true] }), bare]))
  client.flow(client.receiver(Q), 5)
  for (const outcome of [described('modified', [true]), described('modified', [true, true])]) {
    await client.read()
    client.dispose(client.messages.at(-1).id, outcome)
  }
  await client.read()
  await cluster.restart()
  const later = await connect(cluster)
  later.flow(later.receiver('/queues/dead'), 1)
  await later.read()
  expect([...client.messages, ...later.messages].map((message) => message.bare)).toEqual([bare, bare, bare])
  expect(later.messages[0].annotations['x-opt-deaths']).toMatchObject([{ queue: 'q', reason: 'rejected' }])
})

test('the bare message keeps its bytes through a stream, and a drain ends at the end of the stream', async () => {
  const cluster = await BrokerCluster.open(['a', 'b', 'c'])
  await (await connect(cluster)).manage('PUT', Q, {
    arguments: { 'x-queue-type': 'stream', 'x-initial-cluster-size': 1 },
  })
  const client = await connect(cluster, 'c')
  const bare = Buffer.from('005373d00000000b00000001b1000000026964' + '005375b00000000161005375a00162', 'hex')
  const [sender, receiver] = [client.sender(Q), client.receiver(Q)]
  await client.events()
  client.send(sender, bare)
  await client.events()
  client.flow(receiver, 5, { drain: true })
  expect((await client.events()).map((event) => event.split(' ')[0])).toEqual(['message', 'drained'])
  expect(client.messages).toMatchObject([{ bare, annotations: { 'x-stream-offset': 0 } }])
})

test('the name of the direct reply-to pseudo-queue is an ordinary reply address', async () => {
  const client = await connect(await BrokerCluster.open(['a']))
  const sender = client.sender('/queue/q')
  await client.events()
  client.send(sender, { properties: [null, null, null, null, 'amq.rabbitmq.reply-to'], data: 'm' })
  expect(await client.events()).toEqual(['accepted 0'])
})

test("a publisher's credit and window are renewed, and one disposition settles a range of deliveries", async () => {
  const { client, sender } = await start()
  for (let n = 0; n < 2_100; n += 1) client.send(sender, 'm')
  expect((await client.events()).length).toBe(2_100)
  expect(client.frames.findLast(({ name }) => name === 'flow').fields.slice(0, 7)).toMatchObject({
    0: 2_048,
    5: 2_048,
    6: 4_096,
  })
  const receiver = client.receiver(Q)
  client.flow(receiver, 10)
  await client.events()
  client.dispose(2 ** 32 - 5, 'accepted', { last: 7 })
  client.detach(receiver)
  expect((await client.manage('GET', Q))[1].message_count).toBe(2_092)
})

test('an alarm stops only the sessions that publish, and a consumer on the same connection can settle (AMQPCONN-2)', async () => {
  const { cluster, client, sender } = await start()
  cluster.node().broker.setAlarm('memory', true)
  client.send(sender, 'in transit')
  client.frame('begin', [null, 0, 100, 100], { channel: 1 })
  client.channel = 1
  const receiver = client.receiver(Q)
  client.flow(receiver, 1)
  await client.events()
  client.dispose(0)
  client.detach(receiver)
  expect((await client.manage('GET', Q))[1].message_count).toBe(0)
  const windows = (number) =>
    client.frames.filter(({ name, channel }) => name === 'flow' && channel === number).map(({ fields }) => fields[1])
  expect([windows(0).at(-1), windows(1).includes(0)]).toEqual([0, false])
  client.channel = 0
  for (let n = 0; n < 18; n += 1) client.send(sender, 'x'.repeat(1_000_000))
  expect(client.transport.isPaused).toBe(true)
})

test('during an alarm, the frames of consumers overtake the transfers and the detach of a publisher', async () => {
  const { cluster, client, sender } = await start()
  for (const body of ['1', '2', '3']) client.send(sender, body)
  const receiver = client.receiver(Q)
  client.flow(receiver, 1)
  await client.events()
  cluster.node().broker.setAlarm('memory', true)
  client.send(sender, '4')
  client.detach(sender)
  client.dispose(0)
  client.flow(receiver, 1)
  expect(await client.events()).toEqual(['message 2'])
  client.flow(client.receiver(Q), 5)
  expect(await client.events()).toEqual(['attached', 'message 3'])
  cluster.node().broker.setAlarm('memory', false)
  expect((await client.events()).sort()).toEqual(['accepted 3', 'detached', 'message 4'])
  client.disconnect()
  expect((await (await connect(cluster)).manage('GET', Q))[1].message_count).toBe(3)
})

test('during an alarm, a session with a publisher still declares and commits transactions (AMQPCONN-2)', async () => {
  const { cluster, client, sender } = await start()
  const { broker } = cluster.node()
  const id = Buffer.from([0, 0, 0, 1])
  const lastFlow = () => client.frames.findLast(({ name, fields }) => name === 'flow' && fields[4] === sender).fields
  client.send(sender, 'job')
  client.flow(client.receiver(Q), 1)
  await client.events()

  broker.setAlarm('memory', true)
  const coordinator = client.sender(described('coordinator'))
  await client.events()
  expect(lastFlow()[1], 'the window').toBeGreaterThan(0)
  expect(lastFlow()[6], 'the credit').toBe(0)
  client.send(sender, 'in transit')
  client.send(coordinator, { value: described('declare') })
  client.dispose(0, described('transactionalState', [id, described('accepted')]))
  client.send(coordinator, { value: described('discharge', [id, false]) })
  expect(await client.events()).toContain('accepted 3')

  // This discharge must not overtake the transaction's own message.
  const second = Buffer.from([0, 0, 0, 2])
  client.send(coordinator, { value: described('declare') })
  client.send(sender, 'result', { 7: described('transactionalState', [second]) })
  client.send(coordinator, { value: described('discharge', [second, false]) })
  expect(await client.events()).not.toContain('accepted 6')

  broker.setAlarm('memory', false)
  expect(await client.events()).toContain('accepted 6')
  expect(lastFlow()[6], 'the credit').toBeGreaterThan(0)
  expect((await client.manage('GET', Q))[1].message_count).toBe(2)
})

test.each([
  ['stays closed', true],
  ['advances slowly', false],
])('a consumer that holds deliveries from another node, with a window that %s', async (_, isStalled) => {
  const { cluster, client, sender } = await start()
  const consumer = await connect(cluster, 'c')
  consumer.window = 1
  consumer.flow(consumer.receiver(Q), 100)
  await consumer.events()
  for (let n = 0; n < 100; n += 1) client.send(sender, 'x'.repeat(1_000))
  await client.events()
  const { broker } = cluster.node('c')
  broker.memory.setLimit('output', 1_000)
  const pass = async (seconds) => {
    for (let second = 0; second < seconds; second += 1) {
      await consumer.events()
      if (!isStalled) consumer.flow()
      await cluster.pass(1_000)
    }
  }

  await pass(8)
  expect(consumer.transport.isDestroyed, 'while its memory is not needed').toBe(false)
  broker.setAlarm('memory', true)
  await pass(12)
  expect(consumer.transport.isDestroyed, 'in a memory alarm').toBe(isStalled)
})

test('a close follows the frames before it, also if they wait for the cluster (AMQPCONN-1)', async () => {
  const { cluster, client } = await start({ node: 'c' })
  client.send(client.sender('new'), 'm', { 4: true })
  client.frame('close', [])
  expect([await client.events(), client.transport.isEnded]).toEqual([['attached', 'closed'], true])
  expect((await (await connect(cluster)).manage('GET', '/queues/new'))[1].message_count).toBe(1)
})

test('a channel can be used again at once, and operators see its links', async () => {
  const { cluster, client } = await start({ node: 'c' })
  client.receiver(Q)
  client.frame('end', [])
  client.frame('begin', [null, 0, 100, 100])
  client.flow(client.receiver(Q, { 13: symbolMap({ 'rabbitmq:priority': typed('int', 3) }) }), 7)
  expect(await client.events()).toEqual(['attached', 'ended', 'attached'])
  const { broker } = cluster.node('c')
  expect(broker.listSessions(broker.listConnections()[0].serial)).toMatchObject([
    { channel_number: 0, incoming_links: [], outgoing_links: [{ link_name: 'link-2', queue_name: 'q', credit: 7 }] },
  ])
  expect(broker.listConsumers()).toMatchObject([
    { consumerTag: '2', arguments: [{ name: 'x-priority', value: { value: 3 } }] },
  ])
})

test.each([
  [
    'a malformed message',
    (client, sender) => client.send(sender, Buffer.from([0, 0x53])),
    ['rejected amqp:decode-error 0'],
  ],
  [
    'a malformed settled message',
    (client, sender) => client.send(sender, Buffer.from([1]), { 4: true }),
    ['detached amqp:decode-error'],
  ],
  [
    'large properties',
    (client, sender) => client.send(sender, { application: { a: 'x'.repeat(131_100) } }),
    ['rejected amqp:resource-limit-exceeded 0'],
  ],
  [
    'a long user-id',
    (client, sender) => client.send(sender, { properties: [null, Buffer.alloc(256)] }),
    ['rejected amqp:invalid-field 0'],
  ],
  [
    'an endless message',
    (client, sender) => client.send(sender, 'x'.repeat(400_000)),
    ['rejected amqp:link:message-size-exceeded 0', 'detached amqp:link:message-size-exceeded'],
  ],
  [
    'a long address',
    (client) => client.sender(`/exchanges/amq.topic/${'k'.repeat(256)}`),
    ['refused', 'detached amqp:invalid-field'],
  ],
  ['a resumed link', (client) => client.sender(Q, { 7: { tag: null } }), ['refused', 'detached amqp:not-implemented']],
  ['an unknown handle', (client) => client.flow(9, 1), ['ended amqp:session:unattached-handle']],
  ['a handle in use', (client) => client.sender(Q, { 1: 0 }), ['ended amqp:session:handle-in-use']],
  ['too many links', (client) => client.sender(Q, { 1: 256 }), ['closed amqp:connection:framing-error']],
  [
    'too many sessions',
    (client) => client.frame('begin', [null, 0, 1, 1], { channel: 64 }),
    ['closed amqp:connection:framing-error'],
  ],
  [
    'a large frame',
    (client, sender) => client.send(sender, 'x'.repeat(140_000), {}, 140_000),
    ['closed amqp:connection:framing-error'],
  ],
])('%s gets its error', async (_name, act, events) => {
  const { client, sender } = await start({ config: { messageBytesMax: 1_000 } })
  act(client, sender)
  expect(await client.events()).toEqual(events)
})

describe('a malformed nested header', () => {
  /** The string becomes a list of the same size, whose elements are invalid. */
  function damaged(section): Buffer {
    const bytes = messageOf({ ...section, data: 'm' })
    bytes[bytes.indexOf('damaged') - 2] = 0xc0
    return bytes
  }
  const nested = (levels) => (levels === 1 ? [] : [nested(levels - 1)])
  /** The AMQP 0-9-1 properties with one header: a table that contains a single byte. */
  const CARRIED = Buffer.from('2000' + '00000008' + '016e46' + '0000000161', 'hex').toString('base64')

  test.each([
    ['an annotation', damaged({ annotations: { 'x-n': { a: 'damaged' } } })],
    ['a described annotation', damaged({ annotations: { 'x-n': described(1, ['damaged']) } })],
    ['an application property', damaged({ application: { n: 'damaged' } })],
    ['a property', damaged({ properties: ['damaged'] })],
    ['the footer', damaged({ footer: { n: 'damaged' } })],
    ['x-basic-properties', { annotations: { 'x-basic-properties': CARRIED }, data: 'm' }],
    ['level 65', { annotations: { 'x-n': nested(65) }, data: 'm' }],
  ])('in %s is refused', async (_, message) => {
    const { client, sender } = await start()
    client.send(sender, message)
    expect(await client.events()).toEqual(['rejected amqp:decode-error 0'])
    client.send(sender, {
      annotations: { 'x-n': nested(64), 'x-a': symbols('a'), 'x-d': described(1, 'd') },
      data: 'm',
    })
    await client.events()
    expect((await client.manage('GET', Q))[1].message_count).toBe(1)
  })

  test('in the entry of a stream is delivered as data', async () => {
    const { cluster, client } = await start()
    await client.manage('PUT', '/queues/s', { durable: true, arguments: { 'x-queue-type': 'stream' } })
    await cluster.pass(2_000)
    client.flow(client.receiver('/queues/s'), 1)
    await client.events()
    const entry = damaged({ annotations: { 'x-n': 'damaged' } })
    const publisher = await open(cluster)
    await publisher.request('declarePublisher', u8(0), '', 's')
    // Older versions stored entries without this check.
    const check = vi.spyOn(EntryChecker.prototype, 'check').mockReturnValue(undefined)
    await publisher.publish(0, [[1, sized(entry)]])
    check.mockRestore()
    await client.events()
    expect(client.messages.map(({ data }) => data)).toEqual([entry.toString('latin1')])
  })
})

test("a publisher's link ends when its queue is deleted", async () => {
  const { cluster, client } = await start()
  await client.manage('DELETE', Q)
  await cluster.pass(1_000)
  expect(await client.events()).toEqual(['detached amqp:resource-deleted'])
})

test('a message that is too large for a settled link stays in its queue', async () => {
  const { client, sender } = await start()
  for (const body of ['small', 'x'.repeat(500)]) client.send(sender, body)
  await client.events()
  client.flow(client.receiver(Q, { 3: typed('ubyte', 1), 10: typed('ulong', 200) }), 5)
  expect(await client.events()).toEqual(['attached', 'message small', 'detached amqp:link:message-size-exceeded'])
  expect((await client.manage('GET', Q))[1].message_count).toBe(1)
})

test('a direct reply reaches a requester on another node, also from AMQP 0-9-1', async () => {
  const { cluster, client, sender } = await start({ node: 'c' })
  const volatile = Object.assign([], { 2: symbol('link-detach'), 4: true, 10: symbols('rabbitmq:volatile-queue') })
  const replies = client.receiver(volatile, { 3: typed('ubyte', 1) })
  client.flow(replies, 5)
  await client.events()
  client.send(sender, { properties: [null, null, null, null, client.attached[replies][0]], data: 'request' })
  await client.events()
  const responder = await cluster.open('b')
  await responder.channel()
  const { properties } = await responder.call(1, { kind: 'basic.get', queue: 'q', noAck: true })
  responder.publish(1, properties.replyTo, 'reply')
  expect(await client.events()).toEqual(['message reply'])
})

test('an end is answered even if the channel is aborted while its links end', async () => {
  const { cluster, client, sender } = await start({ node: 'c', config: { consumerTimeoutMs: 1_000 } })
  client.send(sender, 'm')
  client.receiver(Object.assign([], { 4: true }))
  client.flow(client.receiver(Q), 1)
  await client.events()
  // The dynamic node is being deleted when the delivery times out.
  client.frame('end', [])
  const [channel] = cluster.node('c').broker.directory.claims.holders
  for (const afterMs of [0, 60_000, 120_000]) channel.checkTimeout(cluster.time.nowMs() + afterMs)
  client.frame('begin', [null, 0, 100, 100])
  client.sender(Q)
  expect(await client.events()).toEqual(['ended', 'attached'])
})

test('no detach follows the end of its session', async () => {
  const { client } = await start()
  const dynamic = client.sender(Object.assign([], { 4: true }))
  await client.events()
  client.receiver(client.attached[dynamic][0])
  await client.events()
  client.flow(9, 1)
  expect(await client.events()).toEqual(['ended amqp:session:unattached-handle'])
})

test('the attach frames that a connection keeps are limited', async () => {
  const { client } = await start()
  const attach = () => client.sender(Q, { 13: symbolMap({ padding: 'x'.repeat(120_000) }) })
  for (let n = 0; n < 80; n += 1) client.detach(attach())
  expect(await client.events()).not.toContain('closed amqp:resource-limit-exceeded')
  for (let n = 0; n < 80; n += 1) attach()
  expect(await client.events()).toContain('closed amqp:resource-limit-exceeded')
})
