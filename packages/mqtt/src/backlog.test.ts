/** The messages that wait for slow. */
import { MqttService } from '@warren/mqtt-state'
import { afterEach, expect, test, vi } from 'vitest'
import { MessageLog } from '../../storage/src/index.ts'
import { type MqttClient, MqttWorld, PERSISTENT } from '../test-support/test-client.ts'

const MIB = 1024 ** 2

afterEach(() => vi.restoreAllMocks())

/** Two nodes, whose message logs page out above 4 MiB. */
function open(config = {}): Promise<MqttWorld> {
  const openLog = MessageLog.open.bind(MessageLog)
  vi.spyOn(MessageLog, 'open').mockImplementation((options) => openLog({ ...options, memoryBytes: 4 * MIB }))
  return MqttWorld.open(5, config, ['a', 'b'])
}

async function stuck(world: MqttWorld, filter: string, qos: number, options = {}): Promise<MqttClient> {
  const client = await world.subscriber(filter, qos, options)
  client.transport.isStuck = true
  return client
}

async function burst(world: MqttWorld, count: number, bytes: number, qos: 0 | 1 = 1): Promise<void> {
  const publisher = await world.connect()
  for (let i = 0; i < count; i += 1) {
    publisher.publish('t', Buffer.alloc(bytes, i), { qos })
    expect(await publisher.all()).toMatchObject(qos === 0 ? [] : [{ cmd: 'puback', code: 0 }])
  }
}

/** Reads and acknowledges until nothing follows. Returns the last byte of each payload. */
async function readAll(client: MqttClient): Promise<number[]> {
  const received: number[] = []
  client.transport.isStuck = false
  client.transport.unstick()
  for (let packets = await client.all(); packets.length > 0; packets = await client.all()) {
    for (const { cmd, qos, messageId, bytes } of packets) {
      if (cmd === 'publish') received.push(bytes.at(-1))
      if (cmd === 'pubrel') client.send({ cmd: 'pubcomp', messageId })
      else if (cmd === 'publish' && qos > 0) client.send({ cmd: qos === 1 ? 'puback' : 'pubrec', messageId })
    }
  }
  return received
}

const upTo = (count: number) => Array.from({ length: count }, (_, i) => i)

test.each([
  [200, 40_000],
  [40, 500_000],
])(
  'slow subscribers receive all of %i acknowledged messages of %i bytes, which are held once and paged out',
  async (count, bytes) => {
    const world = await open()
    const { messageLog, broker } = world.cluster.node('b')
    const clients = [await stuck(world, 't', 1, { node: 'b' }), await stuck(world, '+', 0, { node: 'b' })]
    const leaving = await stuck(world, '#', 1, { node: 'b' })
    await burst(world, count, bytes)
    await world.cluster.pass(2_000)
    expect(messageLog.liveMessages).toBeLessThan(count)
    expect(messageLog.hasPagedOut).toBe(true)
    expect(broker.memory.shares.backlog.bytes).toBeGreaterThan(0)
    await leaving.vanish()
    for (const client of clients) expect(await readAll(client)).toEqual(upTo(count))
    expect([messageLog.liveMessages, broker.memory.shares.backlog.bytes]).toEqual([0, 0])
    expect(broker.extension(MqttService).counts).toMatchObject({ backlogBytes: 0, dropped: 0, slowClientsClosed: 0 })
  },
)

test('a subscriber beyond mqtt.max_backlog_size is closed, logged and counted, and delays nobody', async () => {
  const world = await open({ backlogBytesMax: MIB })
  const [slow, fast] = [await stuck(world, 't', 1), await world.subscriber('t')]
  await burst(world, 30, 100_000)
  const { broker, logLines, messageLog } = world.cluster.node('a')
  expect([slow.isClosed, (await fast.all()).length, messageLog.liveMessages]).toEqual([true, 30, 0])
  expect(broker.extension(MqttService).counts).toMatchObject({ slowClientsClosed: 1, backlogBytes: 0 })
  expect(logLines.join()).toContain('mqtt.max_backlog_size')
})

test('messages that were published at QoS 0 are dropped once 4 MiB wait', async () => {
  const world = await open()
  const slow = await stuck(world, 't', 1)
  await burst(world, 16, MIB / 2, 0)
  const { dropped } = world.cluster.node('a').broker.extension(MqttService).counts
  expect(dropped).toBeGreaterThan(0)
  expect(await readAll(slow)).toEqual(upTo(16 - dropped))
})

test("when the node's share for backlogs is used up, only a subscriber with a large backlog is closed", async () => {
  const world = await open()
  const { broker, logLines } = world.cluster.node('a')
  broker.memory.setLimit('backlog', 0)
  const client = await world.subscriber('t', 1)
  await burst(world, 20, 10)
  expect(await readAll(client)).toEqual(upTo(20))
  await world.subscriber('t')
  await burst(world, 20, 10_000)
  expect(client.isClosed).toBe(true)
  expect(logLines.join()).toContain('memory for messages that wait for slow')
})

test('slow subscribers share one copy of each retained message, which is released after they have it', async () => {
  const world = await open()
  for (const i of upTo(4)) await world.publish(`firmware/${i}`, Buffer.alloc(2 * MIB, i), { qos: 2, retain: true })
  const { messageLog } = world.cluster.node('b')
  const stored = messageLog.liveMessages
  const clients: MqttClient[] = []
  for (const options of [{}, {}, {}, PERSISTENT, PERSISTENT]) {
    const client = await world.connect({ node: 'b', ...options })
    client.transport.isStuck = true
    client.send({ cmd: 'subscribe', messageId: 1, subscriptions: [{ topic: 'firmware/#', qos: 2 }] })
    await world.cluster.quiet()
    clients.push(client)
  }
  expect(messageLog.liveMessages - stored).toBe(2)
  for (const client of clients) expect(await readAll(client)).toEqual(upTo(4))
  await world.cluster.pass(61_000)
  expect(messageLog.liveMessages).toBe(stored)
})
