/** The node's memory for input, transactions and subscriptions, across connections. */
import { ByteWriter, encodeMethodFrame, longstr } from '@warren/codec'
import { FlowGate } from '@warren/resources'
import { expect, test, vi } from 'vitest'
import { BrokerCluster } from '../../test-support/broker-cluster.ts'
import { bindOf, consumeOf, queueDeclare } from '../../test-support/test-client.ts'

const KIB = 1024
const BODY_FRAME = frame(3, Buffer.alloc(100 * KIB))

function frame(type: number, payload: Buffer): Buffer {
  const bytes = Buffer.concat([Buffer.of(type, 0, 1, 0, 0, 0, 0), payload, Buffer.of(0xce)])
  bytes.writeUInt32BE(payload.length, 3)
  return bytes
}

/** All frames of a publish but those of its body. */
function publishFrames(bodyBytes: number): Buffer {
  const writer = new ByteWriter()
  const method = { kind: 'basic.publish', exchange: '', routingKey: 'q', mandatory: false, immediate: false } as const
  encodeMethodFrame(method, 1, writer)
  const header = Buffer.alloc(14)
  header.writeUInt16BE(60)
  header.writeUInt32BE(bodyBytes, 8)
  return Buffer.concat([writer.view(), frame(2, header)])
}

async function start() {
  const cluster = await BrokerCluster.open()
  const open = async () => {
    const client = await cluster.open()
    client.send(1, { kind: 'channel.open' }, queueDeclare('q'))
    await client.all()
    return client
  }
  /** A client with a message of ten frames. `send` writes the next ones while the node reads. */
  const beginMessage = async (known?) => {
    const client = known ?? (await open())
    client.bytes(publishFrames(1_000 * KIB))
    let left = 10
    const send = (count = 1) => {
      for (let sent = 0; sent < count && left > 0 && !client.transport.isPaused; sent += 1, left -= 1) {
        client.bytes(BODY_FRAME)
        cluster.time.step() // Each read has a turn of its own, so only a lack of memory pauses the connection.
      }
    }
    return { client, send }
  }
  const { broker } = cluster.node()
  const ready = () => [...broker.directory.localHandles()][0]?.readyCount ?? 0
  return { cluster, memory: broker.memory, open, beginMessage, ready }
}

const closeText = async (client) =>
  (await client.all()).find(({ method }) => method.kind.endsWith('.close'))?.method.replyText

test('partial messages that together fill the share complete one at a time (GUARD-2)', async () => {
  const { cluster, memory, beginMessage, ready } = await start()
  memory.setLimit('input', 1_000 * KIB)
  const senders = []
  for (let count = 0; count < 8; count += 1) senders.push(await beginMessage())
  let peak = 0
  for (let round = 0; round < 80; round += 1) {
    for (const { send } of senders) send()
    peak = Math.max(peak, memory.shares.input.bytes)
  }
  await cluster.quiet()
  expect([ready(), memory.shares.input.bytes]).toEqual([8, 0])
  expect(peak).toBeLessThan(8 * 301 * KIB + 2_000 * KIB)
})

test('a stalled message is refused by name once another waits, and small messages never wait (GUARD-1, GUARD-3)', async () => {
  const { cluster, memory, open, beginMessage, ready } = await start()
  memory.setLimit('input', 500 * KIB)
  const stalled = await beginMessage()
  stalled.send(9)
  await cluster.pass(10_000)
  expect(await closeText(stalled.client)).toBeUndefined()
  const waiting = await beginMessage()
  waiting.send(10)
  ;(await open()).publish(1, 'q', 'small')
  expect([waiting.client.transport.isPaused, ready()]).toEqual([true, 1])
  await cluster.pass(1_000)
  expect(await closeText(stalled.client)).toMatch(/no more of its message.*memory for partly received messages/)
  waiting.send(10)
  expect(ready()).toBe(2)
})

test('a publisher that has completed a large message does not wait behind stalled newcomers (GUARD-2)', async () => {
  const { memory, beginMessage, ready } = await start()
  const first = await beginMessage()
  first.send(10)
  memory.setLimit('input', 500 * KIB)
  for (let count = 0; count < 4; count += 1) (await beginMessage()).send(9)
  ;(await beginMessage(first.client)).send(10)
  expect(ready()).toBe(2)
})

test('partial messages that prolong a memory alarm are refused, down to half of their share (GUARD-4)', async () => {
  const { cluster, memory, beginMessage } = await start()
  memory.setLimit('input', 2_000 * KIB)
  const [larger, smaller] = [await beginMessage(), await beginMessage()]
  larger.send(9)
  smaller.send(5)
  cluster.node().broker.setAlarm('memory', true)
  await cluster.pass(4_000)
  expect(await closeText(larger.client)).toBeUndefined()
  await cluster.pass(2_000)
  expect(await closeText(larger.client)).toMatch(/prolongs a memory alarm/)
  expect(await closeText(smaller.client)).toBeUndefined()
})

test.each([
  ["another node's alarm", (broker) => (broker.hasOwnMemoryAlarm = () => false)],
  ['a watermark of 0', (broker) => broker.setWatermark(0)],
])('%s closes neither a blocked publisher nor a consumer that pauses (GUARD-4)', async (_, prepare) => {
  const { cluster, memory, open, beginMessage, ready } = await start()
  const { broker } = cluster.node()
  memory.setLimit('input', 1_000 * KIB)
  memory.setLimit('output', 1_000 * KIB)
  const [consumer, publisher] = [await open(), await beginMessage()]
  await consumer.call(1, consumeOf('q', 'c'))
  consumer.transport.isStuck = true
  ;(await open()).publish(1, 'q', 'x'.repeat(700 * KIB))
  publisher.send(9)
  prepare(broker)
  broker.setAlarm('memory', true)
  await cluster.pass(15_000)
  expect([await closeText(publisher.client), consumer.transport.isDestroyed]).toEqual([undefined, false])
  broker.setAlarm('memory', false)
  consumer.vanish()
  publisher.send()
  await cluster.quiet()
  expect(ready()).toBe(2)
})

/** Four blocked publishers have each read `count` messages of 10 KiB. */
async function blockWithReadInput(inputLimitBytes: number, alarms: string[], count = 5) {
  const { cluster, memory, open, ready } = await start()
  memory.setLimit('input', inputLimitBytes)
  const burst = Buffer.concat(
    Array(count)
      .fill([publishFrames(10 * KIB), frame(3, Buffer.alloc(10 * KIB))])
      .flat(),
  )
  const clients = [await open(), await open(), await open(), await open()]
  for (const alarm of alarms) cluster.node().broker.setAlarm(alarm, true)
  for (const client of clients) client.bytes(burst)
  return { cluster, memory, clients, burst, open, ready }
}

test('a lasting memory alarm lets blocked publishers process their last read, down to half of the share (GUARD-13)', async () => {
  const { cluster, clients, ready } = await blockWithReadInput(220 * KIB, ['memory'])
  await cluster.pass(4_000)
  expect(ready()).toBe(0)

  await cluster.pass(10_000)
  expect(ready()).toBe(10)
  expect(clients.map(({ transport }) => transport.isPaused)).toEqual([true, true, true, true])

  cluster.node().broker.setAlarm('memory', false)
  await cluster.quiet()
  expect(ready()).toBe(20)
  expect(clients.map(({ transport }) => transport.isPaused)).toEqual([false, false, false, false])
})

test('the only message of each blocked publisher passes too (GUARD-13)', async () => {
  const { cluster, ready } = await blockWithReadInput(10 * KIB, ['memory'], 1)
  await cluster.pass(10_000)
  expect(ready()).toBe(4)
})

test('the last read passes whole although its messages wait at a gate (GUARD-13)', async () => {
  const { cluster, memory, clients, ready } = await blockWithReadInput(10 * KIB, ['memory'])
  const gate = new FlowGate()
  gate.shut()
  memory.setLimit('transit', 0)
  memory.open().ofVhost('/').lease('transit').grow(KIB)
  const { dispatcher } = cluster.node().broker.directory
  vi.spyOn(dispatcher, 'shutGateOf').mockImplementation(() => (gate.isShut ? gate : undefined))
  await cluster.pass(10_000)
  expect(ready()).toBe(0)

  gate.open()
  await cluster.pass(2_000)

  expect(ready()).toBe(20)
  expect(clients.map(({ transport }) => transport.isPaused)).toEqual([true, true, true, true])
})

test('the read of a connection that was opened during a lasting memory alarm does not pass (GUARD-13)', async () => {
  const { cluster, burst, open, ready } = await blockWithReadInput(10 * KIB, ['memory'])
  await cluster.pass(10_000)
  expect(ready()).toBe(20)

  ;(await open()).bytes(burst)
  await cluster.pass(10_000)

  expect(ready()).toBe(20)
})

test.each([
  ['within half of the share', 1_000 * KIB, ['memory']],
  ['during a disk alarm', 10 * KIB, ['memory', 'disk']],
])('the last read of blocked publishers does not pass %s (GUARD-13)', async (_, inputLimitBytes, alarms) => {
  const { cluster, ready } = await blockWithReadInput(inputLimitBytes, alarms)
  await cluster.pass(15_000)
  expect(ready()).toBe(0)
})

/** A blocked publisher of ten messages. Its transport has read five of the remaining nine slowly, before the alarm. */
async function blockWithWaitingInput() {
  const { cluster, memory, open, ready } = await start()
  const { broker } = cluster.node()
  const connect = vi.spyOn(broker, 'connect')
  const client = await open()
  const { reading } = connect.mock.results[0].value
  let [keptCount, unsentCount] = [5, 10]
  const readSlowly = vi.fn()
  client.transport.readSlowly = readSlowly
  reading.requestBegun()
  await cluster.pass(500)
  reading.slowInputAdded(keptCount * KIB, keptCount * KIB)
  broker.setAlarm('memory', true)
  reading.requestEnded()
  client.bytes(publishFrames(0))
  unsentCount -= 1
  await cluster.pass(1_000)
  readSlowly.mockClear()

  const pass = async (seconds: number) => {
    for (let step = 0; step < 2 * seconds; step += 1) {
      await cluster.pass(500)
      if (client.transport.isPaused || unsentCount === 0) continue
      unsentCount -= 1
      keptCount = Math.max(0, keptCount - 1)
      reading.slowInputRemoved(keptCount * KIB)
      client.bytes(publishFrames(0))
    }
  }
  return { broker, share: memory.shares.waitingInput, client, readSlowly, ready, pass }
}

test('a lasting memory alarm lets the waiting input pass, and no further input (GUARD-12)', async () => {
  const { broker, share, client, readSlowly, ready, pass } = await blockWithWaitingInput()
  await pass(3)
  expect([ready(), share.bytes]).toEqual([0, 5 * KIB])

  await pass(10)
  expect([ready(), share.bytes, client.transport.isPaused]).toEqual([6, 0, true])
  expect(readSlowly).not.toHaveBeenCalled()

  broker.setAlarm('memory', false)
  await pass(3)
  expect([ready(), await closeText(client)]).toEqual([10, undefined])
})

test('a lasting memory alarm lets the input that an I/O thread has read ahead pass once (GUARD-12)', async () => {
  const { cluster, memory, open, ready } = await start()
  const { broker } = cluster.node()
  const client = await open()
  // The thread replaces every message that the connection takes.
  client.transport.queuedInputBytes = 5 * publishFrames(0).length
  memory.open().lease('waitingInput').grow(client.transport.queuedInputBytes)
  broker.setAlarm('memory', true)
  const pass = async (seconds: number) => {
    for (let step = 0; step < 2 * seconds; step += 1) {
      if (!client.transport.isPaused) client.bytes(publishFrames(0))
      await cluster.pass(500)
    }
  }

  await pass(3)
  expect(ready()).toBe(0)
  await pass(30)
  expect(ready(), 'the blocked message and the five that waited').toBe(6)
})

test('the input that an I/O thread reads from a new connection does not pass a lasting memory alarm (GUARD-12)', async () => {
  const { cluster, memory, open, ready } = await start()
  await open()
  cluster.node().broker.setAlarm('memory', true)
  await cluster.pass(10_000)

  const client = await open()
  client.bytes(publishFrames(0))
  client.transport.queuedInputBytes = publishFrames(0).length
  memory.open().lease('waitingInput').grow(client.transport.queuedInputBytes)
  await cluster.pass(10_000)

  expect(ready()).toBe(0)
})

test.each([
  ["another node's memory alarm", (broker) => (broker.hasOwnMemoryAlarm = () => false)],
  ['a watermark of 0', (broker) => broker.setWatermark(0)],
  ['a disk alarm', (broker) => broker.setAlarm('disk', true)],
])('waiting input does not pass %s (GUARD-12)', async (_, prepare) => {
  const { broker, share, ready, pass } = await blockWithWaitingInput()
  prepare(broker)

  await pass(15)

  expect([ready(), share.bytes]).toEqual([0, 5 * KIB])
})

test('transactions share one limit, above which a small one still works', async () => {
  const { memory, open, ready } = await start()
  memory.setLimit('transaction', 100 * KIB)
  const [first, second, small] = [await open(), await open(), await open()]
  for (const client of [first, second, small]) {
    client.send(1, { kind: 'tx.select' })
    client.publish(1, 'q', 'x'.repeat(client === small ? KIB : 200 * KIB))
  }
  expect(await closeText(second)).toMatch(/RESOURCE_ERROR.*memory for open transactions/)
  for (const client of [first, small]) client.send(1, { kind: 'tx.commit' })
  expect([await closeText(first), await closeText(small), ready()]).toEqual([undefined, undefined, 2])
  expect(memory.shares.transaction.bytes).toBe(0)
})

test('consumers are refused by name above their share, and a new connection can still subscribe', async () => {
  const { memory, open } = await start()
  memory.setLimit('subscription', 100 * KIB)
  const greedy = await open()
  for (let tag = 0; tag < 100; tag += 1) greedy.send(1, consumeOf('q', `c${tag}`))
  expect(await closeText(greedy)).toMatch(/memory for channels, consumers and subscriptions/)
  memory.setLimit('subscription', 0)
  const modest = await open()
  modest.send(1, consumeOf('q', 'c'))
  expect((await modest.all()).map(({ method }) => method.kind)).toEqual(['basic.consume-ok'])
})

test.each(['ack', 'close'])('a cancelled consumer stays charged until its deliveries end (%s)', async (end) => {
  const { memory, open } = await start()
  const client = await open()
  const { subscription } = memory.shares
  const idleBytes = subscription.bytes
  client.publish(1, 'q', 'm')
  await client.call(1, { ...consumeOf('q'), consumerTag: 'c', noAck: false })
  await client.all()
  const subscribedBytes = subscription.bytes
  await client.call(1, { kind: 'basic.cancel', consumerTag: 'c', noWait: false })
  expect(subscription.bytes).toBe(subscribedBytes)
  if (end === 'ack') client.send(1, { kind: 'basic.ack', deliveryTag: 1, multiple: false })
  else client.send(1, { kind: 'channel.close', replyCode: 200, replyText: '', classId: 0, methodId: 0 })
  await client.all()
  expect(subscription.bytes).toBe(end === 'ack' ? idleBytes : 0)
})

test('a client that gets messages and acknowledges none is refused by name, and they are requeued', async () => {
  const { cluster, memory, open, ready } = await start()
  memory.setLimit('unacknowledged', 32 * KIB)
  const client = await open()
  for (let count = 0; count < 300; count += 1) client.publish(1, 'q', 'm')
  const get = { kind: 'basic.get', queue: 'q', noAck: false }
  for (let count = 0; count < 256; count += 1) client.send(1, get)
  expect(await closeText(client)).toBeUndefined()
  client.send(1, get)
  expect(await closeText(client)).toMatch(/RESOURCE_ERROR.*unacknowledged/)
  await cluster.quiet()
  expect([ready(), memory.shares.unacknowledged.bytes]).toEqual([300, 0])
})

/** A client of a second vhost. */
async function openNeighbour(cluster) {
  await cluster.commit({ kind: 'addVhost', name: 'other', description: '', tags: [] })
  await cluster.commit({
    kind: 'setPermissions',
    user: 'guest',
    vhost: 'other',
    configure: '.*',
    write: '.*',
    read: '.*',
  })
  return cluster.open('a', { vhost: 'other' })
}

test('a transaction pays for the targets of its messages, and its refusal loses no committed message', async () => {
  const { cluster, memory, open } = await start()
  await openNeighbour(cluster)
  const client = await open()
  const names = Array.from({ length: 100 }, (_, number) => `shop-${number}`)
  for (const name of names) client.send(1, queueDeclare(name), bindOf(name, 'amq.fanout', ''))
  client.send(1, { kind: 'tx.select' })
  const publish = (count) => {
    for (let sent = 0; sent < count; sent += 1) client.publish(1, '', 'm', { exchange: 'amq.fanout' })
  }
  publish(2)
  client.send(1, { kind: 'tx.commit' })
  expect((await client.kinds()).at(-1)).toBe('tx.commit-ok')

  memory.setLimit('transaction', 200 * KIB) // The messages alone would take half of this.
  publish(200)
  client.send(1, { kind: 'tx.commit' })
  expect(await closeText(client)).toMatch(/memory for open transactions \(204800 bytes\) is used up for vhost '\/'/)
  const counts = [...cluster.node().broker.directory.localQueues()].map(({ readyCount }) => readyCount)
  expect(counts.filter((count) => count > 0)).toEqual(names.map(() => 2))
  expect(memory.shares.transaction.bytes).toBe(0)
})

test('declared selectors count as definitions, and leave the memory for subscriptions to other clients', async () => {
  const { cluster, memory, open } = await start()
  const neighbour = await openNeighbour(cluster)
  memory.setLimit('subscription', 2_000 * KIB)
  const tenant = await open()
  for (let number = 0; number < 8; number += 1) {
    const ids = Array.from({ length: 100 }, (_, id) => `'${`${number}-${id}`.padEnd(36, 'x')}'`)
    const selector = { name: 'x-jms-selector', value: longstr(`shop IN (${ids.join(',')})`) }
    tenant.send(1, queueDeclare(`region-${number}`, { arguments: [selector] }))
    tenant.send(1, bindOf(`region-${number}`, 'amq.topic', 'prices'))
  }
  tenant.publish(1, 'prices', '1', { exchange: 'amq.topic' })
  expect(await closeText(tenant)).toBeUndefined()
  expect(cluster.node().broker.directory.publishing.metadata.current.definitionTotals.bytesOf('/')).toBeGreaterThan(
    8 * 400 * KIB,
  )

  for (let channel = 1; channel <= 50; channel += 1) neighbour.send(channel, { kind: 'channel.open' })
  expect(await neighbour.kinds()).toEqual(Array(50).fill('channel.open-ok'))
})
