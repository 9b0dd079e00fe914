/** A takeover of a connection whose input is not processed yet (MQTTCONN-6). */
import { expect, test, vi } from 'vitest'
import { limitRate, SLOW_BATCH, SLOW_BATCH_MS } from '../../../amqp/test-support/limit-rate.ts'
import { MqttWorld } from '../../test-support/test-client.ts'

const GATEWAY = { clientId: 'gateway' }
const DISCONNECT = { cmd: 'disconnect' }
const TAKEN_OVER = 0x8e
const readings = (count: number, more = {}) =>
  Array.from({ length: count }, (_, index) => ({ cmd: 'publish', topic: 't', payload: String(index), qos: 0, ...more }))
const texts = (count: number) => readings(count).map(({ payload }) => `t ${payload}`)

async function start() {
  const world = await MqttWorld.open(5, {}, ['a', 'b'])
  const subscriber = await world.subscriber('t')
  const first = await world.connect({ ...GATEWAY, will: { topic: 't', payload: 'will', qos: 0 } })
  return { world, cluster: world.cluster, subscriber, first }
}

test.each(['a', 'b'])('a connection on node %s follows the packets that wait for their turn', async (node) => {
  const { world, cluster, subscriber, first } = await start()

  first.send(...readings(2_000), DISCONNECT)
  world.attempt({ ...GATEWAY, node }).publish('t', 'next')
  await cluster.pass(1_000)

  expect(await subscriber.messages()).toEqual([...texts(2_000), 't next'])
})

test.each([
  ['a', false],
  ['b', true],
])('the last connection on node %s follows the packets that wait for a rate (retained: %s)', async (node, retain) => {
  const { world, cluster, subscriber, first } = await start()
  await limitRate(cluster)

  first.send(...readings(SLOW_BATCH, { retain }))
  const second = world.attempt({ ...GATEWAY, node })
  await cluster.pass(100)
  expect(first.transport.isPaused, 'the rest of the input is read').toBe(false)
  first.send(DISCONNECT)
  await first.vanish()
  const third = world.attempt({ ...GATEWAY, node })
  await cluster.pass(2 * SLOW_BATCH_MS)

  expect(await subscriber.messages()).toEqual(texts(SLOW_BATCH))
  expect(second.isClosed).toBe(true)
  expect(await third.next()).toMatchObject({ cmd: 'connack', code: 0 })
})

test.each(['publisher', 'subscriber'])('an alarm does not delay the successor of a %s (FINISH-3)', async (role) => {
  const { world, cluster, subscriber, first } = await start()
  const client = role === 'publisher' ? first : await world.subscriber('in', 1, GATEWAY)
  await subscriber.messages()
  cluster.node().broker.setAlarm('disk', true)

  client.send(...readings(3), DISCONNECT)
  const second = world.attempt(GATEWAY)
  second.publish('t', 'blocked')
  await cluster.pass(1_000)

  expect(await subscriber.messages()).toEqual(texts(3))
  expect(await second.next()).toMatchObject({ cmd: 'connack', code: 0 })
})

test('a rate limit does not delay CONNACK, and the batches of all connections stay in order (MQTTCONN-7)', async () => {
  const { world, cluster, subscriber, first } = await start()
  await limitRate(cluster)
  const nodes = ['b', 'a', 'a', 'b']

  first.send(...readings(SLOW_BATCH), DISCONNECT)
  for (const [index, node] of nodes.entries()) {
    const client = world.attempt({ ...GATEWAY, node })
    await cluster.pass(2_000)
    expect(await client.next()).toMatchObject({ cmd: 'connack', code: 0 })
    client.publish('t', `next ${index}`)
    client.send(DISCONNECT)
    await client.vanish()
  }
  await cluster.pass(2 * SLOW_BATCH_MS)

  expect(await subscriber.messages()).toEqual([...texts(SLOW_BATCH), ...nodes.map((_, index) => `t next ${index}`)])
})

test.each([
  ['is resumed', {}, false],
  ['ends with DISCONNECT', { sessionExpiryInterval: 0 }, true],
])('an early CONNACK reports a session that then %s (MQTTCONN-7)', async (_, properties, isClosed) => {
  const { world, cluster } = await start()
  const login = { clientId: 'device', clean: false, properties: { sessionExpiryInterval: 600 } }
  const first = await world.subscriber('in', 1, login)
  await limitRate(cluster)

  first.send(...readings(10), { ...DISCONNECT, reasonCode: 0, properties })
  const second = world.attempt(login)
  await cluster.pass(2_000)
  expect(await second.next()).toMatchObject({ cmd: 'connack', sessionPresent: true })
  await cluster.pass(SLOW_BATCH_MS)

  expect(second.isClosed).toBe(isClosed)
})

test.each(['aaaa', 'abab'])('connections that do not wait for CONNACK lose nothing (nodes %s)', async (nodes) => {
  const { world, cluster, subscriber } = await start()

  for (const [index, node] of [...nodes].entries())
    world.attempt({ clientId: 'script', node }).send(readings(4)[index], DISCONNECT)
  await cluster.pass(2_000)

  // Simultaneous connections to different nodes have no order.
  const messages = await subscriber.messages()
  expect(nodes.includes('b') ? messages.toSorted() : messages).toEqual(texts(4))
})

test('a blocked client that sends more than the socket buffers hold is taken over at once', async () => {
  const { world, cluster, first } = await start()
  cluster.node().broker.setAlarm('disk', true)

  first.send(...readings(1))
  const second = world.attempt(GATEWAY)
  await cluster.quiet()
  for (let count = 0; count < 39; count += 1) first.publish('other', Buffer.alloc(1024 ** 2))
  expect(await first.all()).toEqual([])
  first.publish('other', Buffer.alloc(1024 ** 2))

  await first.expectClosed(TAKEN_OVER)
  expect(await second.next()).toMatchObject({ cmd: 'connack', code: 0 })
})

test('the read-ahead waits for an I/O thread that is behind', async () => {
  const { world, cluster, subscriber, first } = await start()
  await cluster.pass(3_000)

  Object.assign(first.transport, { isInputDelayed: true, hasCaughtUp: () => false })
  world.attempt({ ...GATEWAY, node: 'b' })
  await cluster.pass(3_000)
  Object.assign(first.transport, { isInputDelayed: false, hasCaughtUp: () => true })
  first.send(...readings(3), DISCONNECT)

  expect(await subscriber.messages()).toEqual(texts(3))
})

test('the read-ahead waits for the input that the fence holds', async () => {
  const { world, cluster, subscriber, first } = await start()

  first.transport.hasHeldInput = true
  world.attempt({ ...GATEWAY, node: 'b' })
  await cluster.pass(3_000)
  first.transport.hasHeldInput = false
  first.send(...readings(3), DISCONNECT)

  expect(await subscriber.messages()).toEqual(texts(3))
})

test.each([
  [30, false],
  [105, true],
])(
  'the read-ahead follows a backlog that arrives in %i tenths of a second (taken over: %s)',
  async (count, isTakenOver) => {
    const { world, cluster, first } = await start()

    const packet = first.encode({ cmd: 'publish', topic: 'other', payload: 'reading', qos: 0 })

    cluster.node().broker.setAlarm('disk', true)
    first.bytes(packet.subarray(0, 5))
    for (let round = 0; round < count && !first.isClosed; round += 1) {
      first.bytes([...packet.subarray(5), ...packet.subarray(0, 5)])
      if (round === 0) world.attempt(GATEWAY)
      await cluster.pass(100)
      if (round === 0) cluster.node().broker.setAlarm('disk', false)
    }

    expect(first.isClosed).toBe(isTakenOver)
  },
)

test('a client that keeps sending without a DISCONNECT is taken over', async () => {
  const { world, cluster, subscriber, first } = await start()
  await limitRate(cluster)

  first.send(...readings(SLOW_BATCH))
  const second = world.attempt(GATEWAY)
  for (let round = 0; round < 15; round += 1) {
    if (!first.isClosed) first.publish('t', Buffer.of(0xe0, 0)) // The payload has the bytes of a DISCONNECT.
    await cluster.pass(100)
  }

  await first.expectClosed(TAKEN_OVER)
  expect(await second.next()).toMatchObject({ cmd: 'connack', code: 0 })
  expect(await subscriber.messages()).toContain('t will')
})

test.each([
  [100, 'nothing', 40],
  [100, 'a rate limit', 40],
  [100, 'an alarm', 40],
  [1_000, 'nothing', 90],
  [1_000, 'a rate limit', 90],
  [1_000, 'an alarm', 90],
  [10_000, 'a rate limit', 1_010],
  [20_000, 'an alarm', 1_010],
])('a client that keeps publishing %i bytes, delayed by %s, is replaced within %i ms', async (bytes, delay, waitMs) => {
  const { world, cluster, first } = await start()
  first.publish('other', Buffer.alloc(10_000))
  if (delay === 'a rate limit') await limitRate(cluster)
  if (delay === 'an alarm') cluster.node().broker.setAlarm('disk', true)
  first.send(...readings(SLOW_BATCH))
  await cluster.quiet()

  const second = world.attempt(GATEWAY)
  second.send({ cmd: 'subscribe', messageId: 1, subscriptions: [{ topic: 'in', qos: 0 }] })
  await cluster.quiet()
  for (let ms = 0; ms < waitMs && !first.isClosed; ms += 10) {
    first.publish('other', Buffer.alloc(bytes))
    await cluster.pass(10)
  }

  await first.expectClosed(TAKEN_OVER)
  expect(await second.messages()).toEqual(['connack', 'suback'])
})

test.each([
  [4, false],
  [20, true],
])('the read-ahead follows %i flights of whole packets from a proxy (after a pause: %s)', async (count, isPaused) => {
  const { world, cluster, subscriber, first } = await start()
  cluster.node().broker.setAlarm('disk', isPaused)
  first.publish('other', Buffer.alloc(10_000))
  await cluster.quiet()

  world.attempt(GATEWAY)
  await cluster.quiet()
  cluster.node().broker.setAlarm('disk', false)
  for (const packet of readings(count)) {
    await cluster.pass(200)
    first.publish('other', Buffer.alloc(10_000))
    first.send(packet)
  }
  first.send(DISCONNECT)

  expect(await subscriber.messages()).toEqual(texts(count))
})

test('the read-ahead follows a backlog of whole packets in TLS records', async () => {
  const { world, cluster, subscriber, first } = await start()
  first.transport.hasIncompleteInput = () => true
  first.publish('other', Buffer.alloc(10_000))

  world.attempt(GATEWAY)
  for (const packet of [...readings(30), DISCONNECT]) {
    await cluster.pass(100)
    first.send(packet)
  }

  expect(await subscriber.messages()).toEqual(texts(30))
})

test('a client that writes each packet in two WebSocket frames is replaced although it keeps sending', async () => {
  const { world, cluster, first } = await start()
  first.transport.facts = { ...first.transport.facts, isWebSocket: true }
  const packet = first.encode({ cmd: 'publish', topic: 'other', payload: Buffer.alloc(1_000), qos: 0 })
  first.bytes(packet.subarray(0, 1))

  world.attempt(GATEWAY)
  for (let round = 0; round < 10 && !first.isClosed; round += 1) {
    first.bytes([...packet.subarray(1), packet[0]])
    await cluster.pass(20)
  }

  await first.expectClosed(TAKEN_OVER)
})

test('the read-ahead follows the slow backlog of a client whose socket a pause has filled', async () => {
  const { world, cluster, subscriber, first } = await start()
  await limitRate(cluster)
  first.send(...readings(SLOW_BATCH))

  world.attempt(GATEWAY)
  await cluster.quiet()
  for (let round = 0; round < 15; round += 1) {
    first.publish('other', Buffer.alloc(round === 0 ? 60_000 : 1_000))
    await cluster.pass(100)
  }
  first.send(DISCONNECT)
  await cluster.pass(2 * SLOW_BATCH_MS)

  expect(await subscriber.messages()).toEqual(texts(SLOW_BATCH))
})

const HALF_PACKET = [0x30, 100, 0]

test.each(
  ['a', 'b'].flatMap((node) => [
    ['is idle', node, 0, 0, (first) => first.publish('other', 'reading')],
    ['has stopped within a packet', node, 0, 2_100, (first) => first.bytes(HALF_PACKET)],
    ['has stopped after a burst', node, 50, 300, (first) => first.publish('other', Buffer.alloc(10_000))],
  ]),
)('a connection that %s is taken over through node %s within %i ms', async (_, node, waitMs, silentMs, send) => {
  const { world, cluster, first } = await start()
  send(first)
  await cluster.quiet()
  await cluster.pass(silentMs)

  const second = world.attempt({ ...GATEWAY, node })
  await cluster.quiet()
  for (let ms = 0; ms < waitMs; ms += 2) await cluster.pass(2)

  expect(await second.all()).toMatchObject([{ cmd: 'connack', code: 0 }])
  expect(first.isClosed).toBe(true)
})

test('the read-ahead follows a backlog behind a slow link', async () => {
  const { world, cluster, subscriber, first } = await start()
  const batch = Buffer.concat([...readings(100), DISCONNECT].map((packet) => first.encode(packet)))

  for (let at = 0; at < batch.length; at += 23) {
    first.bytes(batch.subarray(at, at + 23))
    if (at === 0) world.attempt(GATEWAY)
    await cluster.pass(100)
  }

  expect(await subscriber.messages()).toEqual(texts(100))
})

test.each(['a rate limit', 'an alarm'])('without memory, input waits in its socket for %s', async (delay) => {
  const { world, cluster, subscriber } = await start()
  const connect = vi.spyOn(cluster.node().broker, 'connect')
  const first = await world.connect({ clientId: 'device' })
  vi.spyOn(connect.mock.results[0].value.account, 'isFull').mockImplementation((use) => use === 'input')
  if (delay === 'an alarm') cluster.node().broker.setAlarm('disk', true)
  else await limitRate(cluster)

  first.send(...readings(SLOW_BATCH))
  world.attempt({ clientId: 'device' })
  await cluster.pass(100)
  first.publish('other', Buffer.alloc(300_000))
  await cluster.pass(12_000)
  expect(first.transport.isPaused).toBe(true)
  cluster.node().broker.setAlarm('disk', false)
  for (let ms = 0; first.transport.isPaused && ms < 2 * SLOW_BATCH_MS; ms += 100) await cluster.pass(100)
  first.send(DISCONNECT)
  await cluster.pass(3_000)

  expect(await subscriber.messages()).toEqual(texts(SLOW_BATCH))
})

test('a subscriber that has disconnected finishes despite an alarm without a successor too (FINISH-3)', async () => {
  const { world, cluster, subscriber } = await start()
  const worker = await world.subscriber('in')
  cluster.node().broker.setAlarm('disk', true)

  worker.send(...readings(3), DISCONNECT)
  await cluster.pass(100)
  expect(worker.transport.isPaused, 'the end of the socket is noticed').toBe(false)
  worker.publish('t', 'after DISCONNECT')
  await worker.vanish()
  await cluster.pass(1_000)

  expect(await subscriber.messages()).toEqual(texts(3))
})
