/** Nothing is taken in during an alarm, however it was sent; in the end all of it comes in order. */
import type { Method } from '@warren/codec'
import { expect, test, vi } from 'vitest'
import { BrokerCluster } from '../../test-support/broker-cluster.ts'
import { consumeOf, methodFrame, publishFrames, queueDeclare, type TestClient } from '../../test-support/test-client.ts'

const GET: Method = { kind: 'basic.get', queue: 'q', noAck: true }

/** The clients are connected before the alarm, `late` ones come during it. */
async function open() {
  const cluster = await BrokerCluster.open()
  const { broker } = cluster.node()
  const connect = vi.spyOn(broker, 'connect')
  const [client, reader] = [await cluster.open(), await cluster.open()]
  for (const each of [client, reader]) for (const channel of [1, 2]) await each.channel(channel)
  await client.declareQueue(1, 'q')
  const bodies = async (): Promise<readonly string[]> => {
    const found: string[] = []
    for (;;) {
      const { method, body } = await reader.call(1, GET)
      if (method.kind !== 'basic.get-ok') return found
      found.push(body.toString())
    }
  }
  return { cluster, broker, client, bodies, connection: connect.mock.results[0].value }
}

async function publisher(cluster: BrokerCluster): Promise<TestClient> {
  const client = await cluster.open()
  await client.channel(1)
  client.send(1, { kind: 'confirm.select', noWait: true })
  return client
}

test('of many connections that publish once during an alarm none gets anything in', async () => {
  const { cluster, broker, bodies } = await open()
  broker.setAlarm('disk', true)
  const late = await Promise.all(Array.from({ length: 5 }, () => publisher(cluster)))
  for (const [i, client] of late.entries()) client.publish(1, 'q', `${i}`, { properties: { deliveryMode: 2 } })
  for (const client of late) expect(await client.kinds()).toEqual(['connection.blocked'])
  const blocked = broker.listConnections().flatMap((facts) => facts.blocked ?? [])
  expect(blocked.map(({ reason }) => reason)).toEqual(Array(5).fill('low on disk'))
  expect(await bodies()).toEqual([])
  late[0]?.vanish()
  await cluster.quiet()
  broker.setAlarm('disk', false)
  for (const client of late.slice(1)) expect(await client.kinds()).toEqual(['connection.unblocked', 'basic.ack'])
  expect(await bodies()).toEqual(['1', '2', '3', '4'])
})

test('what was read in one go with a publish waits behind it, on all channels', async () => {
  const { broker, client, bodies } = await open()
  broker.setAlarm('memory', true)
  client.bytes(
    Buffer.concat([
      publishFrames(1, 'q', 'a'),
      publishFrames(2, 'q', 'b'),
      publishFrames(1, 'q', 'c'),
      methodFrame(2, queueDeclare('q')),
      publishFrames(2, 'q', 'd'),
    ]),
  )
  expect(await client.kinds()).toEqual(['connection.blocked'])
  expect(await bodies()).toEqual([])
  broker.setAlarm('memory', false)
  const answers = (await client.all()).map(({ method }) => method)
  expect(answers).toMatchObject([{ kind: 'connection.unblocked' }, { kind: 'queue.declare-ok', messageCount: 3 }])
  expect(await bodies()).toEqual(['a', 'b', 'c', 'd'])
})

test('a message that comes in pieces is not read to its end', async () => {
  const { broker, client, bodies } = await open()
  const bytes = publishFrames(1, 'q', Buffer.alloc(100_000, 'x'), { frameMax: 50_000 })
  client.bytes(bytes.subarray(0, 60_000))
  broker.setAlarm('memory', true)
  expect(await client.kinds()).toEqual([])
  client.bytes(bytes.subarray(60_000))
  expect([await client.kinds(), client.transport.isPaused]).toEqual([['connection.blocked'], true])
  expect(await bodies()).toEqual([])
  broker.setAlarm('memory', false)
  expect((await bodies()).map((body) => body.length)).toEqual([100_000])
})

test('publishes that waited for another answer when the alarm came are held back as well', async () => {
  const { cluster, broker, client, bodies } = await open()
  cluster.node().metadata.isLagging = true
  client.bytes(Buffer.concat([methodFrame(1, queueDeclare('other')), publishFrames(1, 'q', 'a')]))
  broker.setAlarm('memory', true)
  cluster.node().metadata.isLagging = false
  expect(await client.kinds()).toEqual(['queue.declare-ok', 'connection.blocked'])
  expect(await bodies()).toEqual([])
  broker.setAlarm('memory', false)
  expect(await bodies()).toEqual(['a'])
})

test('an alarm that comes back holds back what has not been taken in yet', async () => {
  const { broker, client, bodies } = await open()
  broker.setAlarm('memory', true)
  client.bytes(Buffer.concat([publishFrames(1, 'q', 'a'), publishFrames(1, 'q', 'b')]))
  broker.setAlarm('memory', false)
  broker.setAlarm('memory', true)
  client.publish(1, 'q', 'c')
  await client.all()
  expect(await bodies()).toEqual(['a', 'b'])
  broker.setAlarm('memory', false)
  expect(await bodies()).toEqual(['c'])
})

test('a connection that is blocked can be closed from here', async () => {
  const { broker, client } = await open()
  broker.setAlarm('memory', true)
  client.publish(1, 'q', 'a')
  await client.all()
  broker.closeConnections('bye', 'closedByOperator')
  expect(await client.kinds()).toEqual(['connection.close'])
  client.send(0, { kind: 'connection.close-ok' })
  await client.all()
  expect(client.isClosed).toBe(true)
})

test('a transaction is committed during an alarm, but gets no more publishes', async () => {
  const { broker, client, bodies } = await open()
  await client.call(1, { kind: 'tx.select' })
  client.publish(1, 'q', 'a')
  await client.all()
  broker.setAlarm('memory', true)
  expect((await client.call(1, { kind: 'tx.commit' })).method.kind).toBe('tx.commit-ok')
  client.publish(1, 'q', 'b')
  client.send(1, { kind: 'tx.commit' })
  expect(await client.kinds()).toEqual(['connection.blocked'])
  expect(await bodies()).toEqual(['a'])
  broker.setAlarm('memory', false)
  expect(await client.kinds()).toEqual(['connection.unblocked', 'tx.commit-ok'])
  expect(await bodies()).toEqual(['b'])
})

/** A client that holds the first of three messages on channel 1, with a prefetch count of 1, when an alarm begins. */
async function worker(...methods: Method[]) {
  const { cluster, broker, client, bodies, connection } = await open()
  await client.declareQueue(1, 'work')
  for (const body of ['1', '2', '3']) client.publish(2, 'work', body)
  await client.call(1, { kind: 'basic.qos', prefetchSize: 0, prefetchCount: 1, global: false })
  client.send(1, ...methods, consumeOf('work', 't'))
  await client.all()
  broker.setAlarm('memory', true)
  return { cluster, broker, client, bodies, connection }
}

const ack = (deliveryTag: number): Method => ({ kind: 'basic.ack', deliveryTag, multiple: false })

test('a consumer acknowledges and commits while another channel of its connection is blocked (ALARM-1)', async () => {
  const { broker, client, bodies } = await worker({ kind: 'tx.select' })
  for (const body of ['a', 'b']) client.publish(2, 'q', body)
  client.send(1, ack(1), { kind: 'tx.commit' })
  expect((await client.kinds()).toSorted()).toEqual(['basic.deliver', 'connection.blocked', 'tx.commit-ok'])
  expect(await bodies()).toEqual([])
  broker.setAlarm('memory', false)
  expect(await bodies()).toEqual(['a', 'b'])
})

test.each([
  ['passes publishes with confirms', [{ kind: 'confirm.select', noWait: true } as const], ['basic.deliver']],
  ['stays behind publishes without confirms', [], []],
])('an acknowledgement on a blocked channel %s (ALARM-2)', async (_, methods, delivered) => {
  const { broker, client, bodies } = await worker(...methods)
  for (const body of ['a', 'b']) client.publish(1, 'q', body)
  client.send(1, ack(1))
  expect(await client.kinds()).toEqual(['connection.blocked', ...delivered])
  broker.setAlarm('memory', false)
  expect(await bodies()).toEqual(['a', 'b'])
})

test('a blocked connection that consumes is read only up to its allowance (ALARM-1)', async () => {
  const { broker, client, bodies } = await worker()
  for (let count = 0; count < 2; count += 1) client.publish(2, 'q', Buffer.alloc(100_000))
  expect(client.transport.isPaused).toBe(false)
  client.publish(2, 'q', Buffer.alloc(100_000))
  expect(client.transport.isPaused).toBe(true)
  broker.setAlarm('memory', false)
  expect(await bodies()).toHaveLength(3)
  expect(client.transport.isPaused).toBe(false)
})

test('the close of a blocked connection that consumes waits for its publishes, however long the alarm lasts', async () => {
  const { cluster, broker, client, bodies } = await worker()
  client.publish(2, 'q', 'a')
  client.send(0, { kind: 'connection.close', replyCode: 200, replyText: '', classId: 0, methodId: 0 })
  await cluster.pass(40_000)
  broker.setAlarm('memory', false)
  expect(await client.kinds()).toEqual(['connection.blocked', 'connection.unblocked', 'connection.close-ok'])
  expect(await bodies()).toEqual(['a'])
})

const CLOSE: Method = { kind: 'connection.close', replyCode: 200, replyText: '', classId: 0, methodId: 0 }

test("a publisher's messages before an unparsed close outlast its socket and the alarm (FINISH-3)", async () => {
  const { cluster, broker, client, bodies } = await open()
  broker.setAlarm('memory', true)
  client.bytes(Buffer.concat([publishFrames(1, 'q', 'a'), publishFrames(1, 'q', 'b'), methodFrame(0, CLOSE)]))
  client.vanish()
  await cluster.pass(40_000)
  expect(await bodies()).toEqual([])

  broker.setAlarm('memory', false)
  expect(await bodies()).toEqual(['a', 'b'])
  expect(broker.connectionCount).toBe(1)
  expect(broker.memory.shares.input.bytes).toBe(0)
})

test.each(['memory', 'disk'] as const)(
  'a stop stores the publishes before an orderly close that a %s alarm blocks, and no others (FINISH-1)',
  async (alarm) => {
    const { cluster, broker, client } = await open()
    const stillOpen = await publisher(cluster)
    await client.declareQueue(1, 'kept', { durable: true })
    broker.setAlarm(alarm, true)
    for (const each of [client, client, stillOpen]) each.publish(1, 'kept', 'm', { properties: { deliveryMode: 2 } })
    client.send(0, { kind: 'connection.close', replyCode: 200, replyText: '', classId: 0, methodId: 0 })
    client.vanish()
    await cluster.quiet()
    await cluster.restart()

    const { method } = await (await publisher(cluster)).call(1, queueDeclare('kept', { durable: true }))
    expect(method).toMatchObject({ messageCount: 2 })
  },
)

test('a consumer that has closed finishes despite the alarm, with its acknowledgements (FINISH-3)', async () => {
  const { cluster, client, bodies } = await worker()
  client.publish(1, 'q', 'result')
  client.send(1, ack(1))
  client.send(0, CLOSE)
  client.vanish()
  await cluster.pass(1_000)

  expect(await bodies()).toEqual(['result'])
  const { method } = await (await publisher(cluster)).call(1, queueDeclare('work'))
  expect(method).toMatchObject({ messageCount: 2, consumerCount: 0 })
})

test.each([
  [115_000, ['result'], 2],
  [125_000, [], 3],
])(
  'a closed consumer that may not pass an alarm of %i ms publishes %j (FINISH-3)',
  async (ms, results, messageCount) => {
    const { cluster, broker, client, bodies, connection } = await worker()
    vi.spyOn(connection, 'passAlarm').mockReturnValue(false)
    client.publish(1, 'q', 'result')
    client.send(1, ack(1))
    client.send(0, CLOSE)
    client.vanish()

    await cluster.pass(60_000)
    expect(await bodies()).toEqual([])
    await cluster.pass(ms - 60_000)
    broker.setAlarm('memory', false)

    expect(await bodies()).toEqual(results)
    const { method } = await (await publisher(cluster)).call(1, queueDeclare('work'))
    expect(method).toMatchObject({ messageCount, consumerCount: 0 })
  },
)

test('without memory for input, closed connections pass each alarm up to a limit (FINISH-3)', async () => {
  const { cluster, broker, bodies } = await open()
  broker.memory.setLimit('input', 10 * 1024 ** 2)
  broker.memory
    .open()
    .lease('input')
    .grow(10 * 1024 ** 2)
  const batch = Buffer.concat([publishFrames(1, 'q', Buffer.alloc(6 * 1024 ** 2)), methodFrame(0, CLOSE)])
  const sendAndClose = async () => {
    const client = await publisher(cluster)
    client.bytes(batch)
    client.vanish()
    await cluster.pass(1_000)
  }

  broker.setAlarm('disk', true)
  for (let count = 0; count < 3; count += 1) await sendAndClose()
  expect(await bodies()).toHaveLength(2)
  expect(broker.connectionCount, 'no closed connection remains').toBe(2)

  broker.setAlarm('disk', false)
  broker.setAlarm('disk', true)
  await sendAndClose()
  expect(await bodies()).toHaveLength(1)
})

test('a closed publisher that prolongs a memory alarm passes it, and loses nothing (GUARD-4, FINISH-3)', async () => {
  const { cluster, broker, client, bodies } = await open()
  broker.memory.setLimit('input', 10 * 1024 ** 2)
  const otherInput = broker.memory.open().lease('input')
  otherInput.grow(5 * 1024 ** 2)
  broker.setAlarm('memory', true)

  client.bytes(Buffer.concat([publishFrames(1, 'q', Buffer.alloc(1024 ** 2)), methodFrame(0, CLOSE)]))
  client.vanish()
  await cluster.pass(3_000)
  expect(await bodies()).toHaveLength(0)
  await cluster.pass(4_000)

  expect(await bodies()).toHaveLength(1)
  expect(broker.connectionCount).toBe(1)
})
