/** What every protocol must show about the node's memory. The cluster checks that closed connections release all of it. */
import { plainToTable } from '@warren/codec'
import { fake } from '@warren/fakes'
import { present } from '@warren/kernel'
import type { Command } from '@warren/model'
import { expect, test, vi } from 'vitest'
import type { BrokerCluster } from '../../amqp/test-support/broker-cluster.ts'
import type { ScenarioClient, ScenarioDriver } from './scenario-driver.ts'

const MIB = 1024 * 1024
const GUEST = { user: 'guest', password: 'guest', vhost: '/' }

/** Clients connect to the last node. The queues are on the first. */
async function start(driver: ScenarioDriver, queues: readonly string[], names = ['a']) {
  const cluster = await present(driver.open)(names)
  const node = cluster.node(names.at(-1))
  const createOutbox = vi.spyOn(node.broker, 'createOutbox')
  const clients: ScenarioClient[] = []
  const connect = async (name: string = node.id) => {
    clients.push(await driver.connect(cluster, name, GUEST))
    return present(clients.at(-1))
  }
  const publisher = await connect('a')
  for (const name of queues) {
    const flags = { durable: true, autoDelete: false, exclusive: false, serverNamed: false }
    const queue = { vhost: '/', name, arguments: plainToTable(driver.queueArguments ?? {}), leader: 'a', mirrors: [] }
    if (driver.hasSessions) publisher.declare(name)
    else cluster.shared.commit(fake<Command>({ kind: 'declareQueue', ...queue, ...flags }))
  }
  await publisher.events()
  /** Those of the subscribers that read nothing. */
  const transports: { destroy(cause: 'maintenance'): void; isDestroyed?: boolean; unstick?(): void }[] = []
  const subscribeSlowly = async (queue: string, topic?: string) => {
    createOutbox.mockClear()
    const client = await connect()
    client.subscribe(queue, 0, topic)
    await cluster.quiet()
    for (const [transport] of createOutbox.mock.calls) transports.push(Object.assign(transport, { isStuck: true }))
    return client
  }
  const end = async () => {
    for (const transport of transports) transport.destroy('maintenance')
    await cluster.quiet()
    for (const client of clients) client.disconnect()
    await cluster.pass(1_000)
    const { input, transaction, output, unacknowledged } = node.broker.memory.shares
    expect([node.broker.connectionCount, input.bytes, transaction.bytes, output.bytes]).toEqual([0, 0, 0, 0])
    expect(unacknowledged.bytes).toBe(0)
  }
  return { cluster, node, memory: node.broker.memory, publisher, connect, subscribeSlowly, transports, end }
}

export function memory(driver: ScenarioDriver): void {
  if (driver.isDirect) return
  test('an alarm stops publishes in a transaction, which continue after it', async () => {
    const { cluster, node, memory, connect, end } = await start(driver, ['q'])
    const [publisher, consumer] = [await connect(), await connect()]
    consumer.subscribe('q', 0)
    const transaction = (await publisher.beginTransaction?.()) ?? publisher
    const bodies = ['1', '2', '3', '4'].map((digit) => digit.repeat(1_000))
    node.broker.setAlarm('memory', true)
    for (const body of bodies) transaction.publish('q', body)
    if ('commit' in transaction) transaction.commit()
    await cluster.pass(1_000)
    // A connection is blocked by its first publish, which it has already read.
    expect(memory.shares.transaction.bytes).toBeLessThan(4_000)
    expect(await consumer.events()).toEqual([])
    node.broker.setAlarm('memory', false)
    await publisher.events()
    expect(await consumer.events()).toEqual(bodies.map((body) => `delivered ${body}`))
    await end()
  })

  // An MQTT client has a small window of its own.
  if (!driver.hasSessions) {
    test('a consumer that acknowledges nothing gets a part of the share, and continues when it has room', async () => {
      const { cluster, memory, publisher, connect, end } = await start(driver, ['q', 'other'])
      const isLog = driver.queueArguments !== undefined
      memory.setLimit('unacknowledged', 32_768)
      const [greedy, other] = [await connect(), await connect()]
      greedy.subscribe('q', 1_000)
      other.subscribe('other', 10)
      await cluster.quiet()
      for (let number = 0; number < 600; number += 1) publisher.publish('q', `${number}`)
      publisher.publish('other', 'm')
      await publisher.events()
      // The stream protocol has no acknowledgements.
      expect(await greedy.events()).toHaveLength(isLog ? 600 : 257)
      expect(memory.shares.unacknowledged.bytes).toBeLessThan(32_768)
      expect(await other.events()).toEqual(['delivered m'])
      if (isLog) return end()
      for (const tag of [1, 2]) greedy.ack(tag)
      expect(await greedy.events()).toEqual(['delivered 257'])
      memory.setLimit('unacknowledged', MIB)
      await cluster.pass(61_000)
      expect(await greedy.events()).toHaveLength(342)
      await end()
    })
  }
}

export function slowSubscribers(driver: ScenarioDriver): void {
  if (driver.isDirect) return
  const queues = Array.from({ length: 100 }, (_, number) => `q${number}`)

  test.each([
    ['the same', ['a']],
    ['another', ['a', 'b']],
  ])('100 slow subscribers on %s node share one large body', async (_, names) => {
    const isLog = driver.queueArguments !== undefined
    const { cluster, memory, publisher, connect, subscribeSlowly, end } = await start(
      driver,
      isLog ? ['all'] : driver.hasSessions ? [] : queues,
      names,
    )
    for (const queue of queues) await subscribeSlowly(isLog ? 'all' : queue, 'all')
    for (const name of isLog || driver.hasSessions ? [] : queues) bindToAll(cluster, name)
    await cluster.quiet()
    // A replicated session stores a copy of its own when the publisher is on another node.
    if (isLog || driver.hasSessions) (isLog ? publisher : await connect()).publish('all', 'x'.repeat(MIB - 1_000))
    else await publishToAll(cluster, 'x'.repeat(MIB))
    await cluster.pass(1_000)
    expect(memory.shares.output.bytes).toBeGreaterThan(MIB / 2)
    // One body, the first subscriber's own behind a lane, and the headers of frames as small as 4 KiB.
    expect(memory.shares.output.bytes).toBeLessThan(28 * MIB)
    await end()
  })

  test('slow subscribers of different large messages are bounded, and do not starve a consumer', async () => {
    const slow = queues.slice(0, 12)
    const { cluster, node, memory, publisher, connect, subscribeSlowly, transports, end } = await start(driver, [
      ...slow,
      'small',
    ])
    memory.setLimit('output', MIB)
    for (const queue of slow) await subscribeSlowly(queue)
    for (let round = 0; round < 2; round += 1) {
      for (const queue of slow) publisher.publish(queue, `${queue}.${round}`.padEnd(MIB / 2))
      await publisher.events()
    }
    const consumer = await connect()
    consumer.subscribe('small', 0)
    publisher.publish('small', 'm')
    expect(await consumer.events()).toEqual(['delivered m'])
    expect(memory.shares.output.bytes).toBeLessThan(3 * MIB)
    await cluster.pass(29_000)
    expect(
      transports.filter(({ isDestroyed }) => isDestroyed),
      'before 30 s',
    ).toEqual([])
    await cluster.pass(3_000)
    expect(transports.some(({ isDestroyed }) => isDestroyed)).toBe(true)
    expect(node.logLines).toContainEqual(expect.stringMatching(/slow client disconnected.*memory for unsent output/))
    expect(node.broker.refusalHistory.totalOf('stalledReader')).toBeGreaterThan(0)
    await end()
  })

  test.each([
    ['the same', ['a']],
    ['another', ['a', 'b']],
  ])('busy workers whose queues are on %s node get few deliveries in advance, and all later', async (_, names) => {
    const busy = queues.slice(0, 4)
    const { cluster, memory, publisher, subscribeSlowly, transports, end } = await start(driver, busy, names)
    memory.setLimit('output', 4 * MIB)
    const workers: ScenarioClient[] = []
    for (const queue of busy) workers.push(await subscribeSlowly(queue))
    for (let round = 0; round < 5; round += 1) {
      for (const queue of busy) publisher.publish(queue, `${queue}.${round}`.padEnd(MIB / 2))
      await publisher.events()
    }
    await cluster.pass(25_000)
    expect(memory.shares.output.bytes, 'about one message each').toBeLessThan(5 * MIB)
    expect(transports.filter(({ isDestroyed }) => isDestroyed)).toEqual([])

    for (const transport of transports) Object.assign(transport, { isStuck: false }).unstick?.()
    await cluster.pass(1_000)
    for (const worker of workers) expect(await worker.events()).toHaveLength(5)
    await end()
  })

  test('deliveries that another node has sent ahead reach their clients, although they overdraw the share', async () => {
    const busy = queues.slice(0, 4)
    const { cluster, memory, publisher, subscribeSlowly, transports, end } = await start(driver, busy, ['a', 'b'])
    memory.setLimit('output', 100_000)
    const workers: ScenarioClient[] = []
    for (const queue of busy) workers.push(await subscribeSlowly(queue))
    for (const queue of busy) {
      for (let round = 0; round < 5; round += 1) publisher.publish(queue, `${queue}.${round}`.padEnd(70_000))
    }
    await publisher.events()
    await cluster.pass(1_000)

    for (const transport of transports) Object.assign(transport, { isStuck: false }).unstick?.()
    await cluster.pass(20_000)
    for (const worker of workers) expect(await worker.events()).toHaveLength(5)
    await end()
  })
}

function bindToAll(cluster: BrokerCluster, name: string): void {
  const destination = { kind: 'queue', name } as const
  cluster.shared.commit(
    fake<Command>({
      kind: 'bind',
      vhost: '/',
      source: 'amq.topic',
      destination,
      routingKey: 'all',
      arguments: [],
    }),
  )
}

async function publishToAll(cluster: BrokerCluster, body: string): Promise<void> {
  const client = await cluster.open('a')
  client.send(1, { kind: 'channel.open' })
  client.publish(1, 'all', body, { exchange: 'amq.topic' })
  await cluster.quiet()
  client.vanish()
}
