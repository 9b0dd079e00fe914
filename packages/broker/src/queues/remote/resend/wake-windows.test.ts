/** A broadcast through a node that leads none of its dormant replicated queues. */
import { plainToTable } from '@warren/codec'
import { describe, expect, test } from 'vitest'
import { BrokerCluster } from '../../../../../amqp/test-support/broker-cluster.ts'
import { bindOf, consumeOf, queueDeclare } from '../../../../../amqp/test-support/test-client.ts'
import { WakeWindows } from './wake-windows.ts'

const COUNT = 40
const WINDOW = 8
/** The targets of one piece of the broadcast. */
const PIECE = 7

/** Node `a` leads the queues, and the publisher is on `b`. */
async function start() {
  const cluster = await BrokerCluster.open(['a', 'b', 'c'], { dormantAfterMs: 60_000 })
  const [declarer, publisher] = [await cluster.open('a'), await cluster.open('b')]
  for (const client of [declarer, publisher]) await client.channel(1)
  const declaration = { durable: true, arguments: plainToTable({ 'x-queue-type': 'quorum' }) }
  for (let i = 0; i < COUNT; i += 1)
    declarer.send(1, queueDeclare(`q${i}`, declaration), bindOf(`q${i}`, 'amq.fanout', ''))
  await declarer.all()
  await publisher.call(1, { kind: 'confirm.select', noWait: false })
  await cluster.pass(1000)
  expect(cluster.node('a').directory.dormant.size).toBe(COUNT)

  cluster.node('b').directory.wakeWindows.queuesMax = WINDOW
  cluster.node('b').turn.scheduler.sliceUnits = 32
  const broadcast = async () => {
    publisher.publish(1, '', 'hello', { exchange: 'amq.fanout', properties: { deliveryMode: 2 } })
    await cluster.quiet()
  }
  const receivedOn = (...nodes) =>
    nodes.flatMap((node) => cluster.node(node).directory.localHandles()).filter(({ readyCount }) => readyCount === 1)
      .length
  return { cluster, publisher, broadcast, receivedOn }
}

test('a slow leader is sent the publishes for a limited number of queues (WINDOW-1)', async () => {
  const { cluster, publisher, broadcast, receivedOn } = await start()
  cluster.network.port('a').hold('b')
  await broadcast()
  expect(receivedOn('a')).toBeGreaterThanOrEqual(WINDOW)
  expect(receivedOn('a')).toBeLessThan(WINDOW + PIECE)

  cluster.network.port('a').release('b')
  await cluster.pass(500)
  expect(await publisher.kinds()).toEqual(['basic.ack'])
  expect(receivedOn('a')).toBe(COUNT)
})

test('a queue counts again once it has fallen asleep (WINDOW-4)', async () => {
  const { cluster, publisher, broadcast } = await start()
  const { dormant } = cluster.node('a').directory
  await broadcast()
  await cluster.pass(65_000)
  expect(await publisher.kinds()).toEqual(['basic.ack'])
  expect(dormant.size).toBe(COUNT)

  cluster.network.port('a').hold('b')
  await broadcast()
  expect(COUNT - dormant.size).toBeLessThan(WINDOW + PIECE)
})

test('a forwarded broadcast waits for a returning mirror that no confirm awaits (VISIT-7)', async () => {
  const { cluster, publisher, broadcast, receivedOn } = await start()
  const { dormant } = cluster.node('a').directory
  dormant.visits.wokenMax = WINDOW
  cluster.halt('c')
  await cluster.commit({ kind: 'nodeDown', node: 'c', incarnation: cluster.node('c').incarnation })
  await cluster.reboot('c', cluster.node('c').disk, { peers: ['a', 'b'] })
  await cluster.quiet()
  cluster.network.port('c').hold('a')
  await broadcast()
  await cluster.pass(1_000)
  expect(COUNT - dormant.size).toBeLessThan(2 * WINDOW + PIECE)

  cluster.network.port('c').release('a')
  await cluster.pass(2_000)
  expect(await publisher.kinds()).toEqual(['basic.ack'])
  expect(receivedOn('a')).toBe(COUNT)
})

describe('while a broadcast waits for queues whose mirror does not respond', () => {
  /** Node `a` leads all queues. The healthy ones have their only mirror on `b`, and the stuck ones have one on `c`. */
  async function startStuck(node: string) {
    const { cluster } = await start()
    await cluster.commit({ kind: 'addVhost', name: 'shop', description: '', tags: [] })
    const permissions = { user: 'guest', vhost: 'shop', configure: '.*', write: '.*', read: '.*' }
    await cluster.commit({ kind: 'setPermissions', ...permissions })
    const connect = async (on: string, vhost: string) => {
      const client = await cluster.open(on, { vhost })
      await client.channel(1)
      await client.call(1, { kind: 'confirm.select', noWait: false })
      return client
    }

    const definition = JSON.stringify({ 'ha-mode': 'nodes', 'ha-params': ['a', 'b'].map(nameOf(cluster)) })
    for (const vhost of ['/', 'shop']) {
      const policy = { vhost, name: 'ha', pattern: '^healthy', applyTo: 'queues', priority: 0, definition }
      await cluster.commit({ kind: 'setPolicy', ...policy })
      const owner = await connect('a', vhost)
      for (const name of ['healthy-dormant', 'healthy-open', 'healthy-used'])
        await owner.call(1, queueDeclare(name, { durable: true }))
      for (const name of ['healthy-open', 'healthy-used']) await owner.call(1, consumeOf(name, name))
    }
    const [broadcaster, sameVhost, otherVhost] = [
      await connect(node, '/'),
      await connect(node, '/'),
      await connect(node, 'shop'),
    ]
    sameVhost.publish(1, 'healthy-used', 'm')
    await cluster.pass(1_000)
    await sameVhost.all()

    cluster.node('a').directory.dormant.visits.wokenMax = WINDOW
    cluster.node('a').turn.scheduler.sliceUnits = 256
    cluster.network.port('c').hold('a')
    broadcaster.publish(1, '', 'hello', { exchange: 'amq.fanout' })
    await cluster.pass(200)
    expect(broadcaster.transport.isPaused).toBe(true)

    /** Publishes, and returns whether the connection is paused before the leader's answer has arrived, and after it. */
    const pausesOf = async (client, queue: string) => {
      cluster.network.port('a').hold('b')
      client.publish(1, queue, 'm')
      await cluster.quiet()
      const beforeAnswer = client.transport.isPaused
      cluster.network.port('a').release('b')
      await cluster.pass(50)
      expect(await client.kinds()).toEqual(['basic.ack'])
      return { beforeAnswer, afterAnswer: client.transport.isPaused }
    }
    return { sameVhost, otherVhost, pausesOf }
  }
  const nameOf = (cluster) => (node) => cluster.node('a').metadata.current.member(node).name
  const NEVER = { beforeAnswer: false, afterAnswer: false }

  test.each(['a', 'b'])('another vhost is not delayed on node %s (VISIT-4, WINDOW-2)', async (node) => {
    const { otherVhost, pausesOf } = await startStuck(node)
    expect(await pausesOf(otherVhost, 'healthy-open')).toEqual(NEVER)
    expect(await pausesOf(otherVhost, 'healthy-dormant')).toEqual(NEVER)
  })

  test.each(['a', 'b'])('an open queue of the same vhost is not delayed on node %s (WINDOW-4)', async (node) => {
    const { sameVhost, pausesOf } = await startStuck(node)
    expect(await pausesOf(sameVhost, 'healthy-used')).toEqual(NEVER)
  })

  test('a first publish through another node waits only for its own queue (WINDOW-5)', async () => {
    const { sameVhost, pausesOf } = await startStuck('b')
    expect(await pausesOf(sameVhost, 'healthy-dormant')).toEqual({ beforeAnswer: true, afterAnswer: false })
    expect(await pausesOf(sameVhost, 'healthy-open')).toEqual({ beforeAnswer: true, afterAnswer: false })
    expect(await pausesOf(sameVhost, 'healthy-open')).toEqual(NEVER)
  })
})

test('a failover during a broadcast wakes a limited number of queues, and the broadcast is confirmed', async () => {
  const { cluster, publisher, broadcast, receivedOn } = await start()
  cluster.halt('a')
  await cluster.quiet()
  await broadcast()
  await cluster.pass(2_000)

  cluster.network.port('c').hold('b') // No queue can answer without its mirror.
  await cluster.commit({ kind: 'nodeDown', node: 'a', incarnation: cluster.node('a').incarnation })
  await cluster.quiet()
  expect(receivedOn('b', 'c')).toBeGreaterThanOrEqual(WINDOW)
  expect(receivedOn('b', 'c')).toBeLessThan(WINDOW + PIECE)

  cluster.network.port('c').release('b')
  await cluster.pass(1_000)
  expect(await publisher.kinds()).toEqual(['basic.ack'])
  expect(receivedOn('b', 'c')).toBe(COUNT)
})

test('a forwarded publish that wakes a replicated queue beyond the share is an overrun (OPENING-5)', async () => {
  const { cluster, publisher, broadcast } = await start()
  const memory = cluster.node('a').directory.account.node
  memory.setLimit('queue', 0)
  await broadcast()
  expect(memory.reviewQueueOverruns()).toEqual(['/'])

  await cluster.pass(2_000)
  expect(await publisher.kinds()).toEqual(['basic.ack'])
  expect(memory.reviewQueueOverruns(), 'after the queues have fallen asleep').toEqual([])
})

test('a full window blocks no other vhost or leader, and ends after five seconds (WINDOW-2, WINDOW-3)', () => {
  const windows = new WakeWindows()
  windows.queuesMax = 2
  const fleet = { leader: 'a', vhost: 'fleet' }
  windows.enter(fleet)
  const { gate } = windows.enter(fleet)
  expect(windows.enter({ ...fleet, vhost: 'shop' }).gate.isShut).toBe(false)
  expect(windows.enter({ ...fleet, leader: 'b' }).gate.isShut).toBe(false)

  for (let second = 0; second < 4; second += 1) windows.tick()
  expect(gate.isShut).toBe(true)
  windows.tick()
  expect(gate.isShut).toBe(false)
  expect(windows.enter(fleet).gate.isShut).toBe(false)
})

test.each([
  ['stays while its queues answer slowly', 0, true],
  ['is replaced if only later queues answer', 1, false],
])('a full window %s (WINDOW-3)', (_, laterCount, isShut) => {
  const windows = new WakeWindows()
  windows.queuesMax = 20
  const enter = (length) => Array.from({ length }, () => windows.enter({ leader: 'a', vhost: 'fleet' }))
  const [window] = enter(30)
  for (let second = 0; second < 5; second += 1) {
    enter(laterCount)
    window.leave()
    windows.tick()
  }
  expect(window.gate.isShut).toBe(isShut)
})

/** Each queue is dormant with one message, and a policy reaches one queue per turn. */
async function startDormant() {
  const { cluster, broadcast } = await start()
  const { directory, turn } = cluster.node('a')
  await broadcast()
  await cluster.pass(65_000)
  directory.dormant.visits.wokenMax = WINDOW
  turn.sliceMessages = 1

  const policy = { vhost: '/', name: 'length', pattern: '', applyTo: 'queues', priority: 0 }
  const limitLength = (max) => cluster.commit({ kind: 'setPolicy', ...policy, definition: `{"max-length":${max}}` })
  return { cluster, directory, limitLength }
}

test('a policy wakes a limited number of queues while a mirror is slow (VISIT-4)', async () => {
  const { cluster, directory, limitLength } = await startDormant()
  cluster.network.port('c').hold('a')
  await limitLength(1)
  await limitLength(0)
  await cluster.pass(500)
  expect(directory.openCount).toBe(WINDOW)

  cluster.network.port('c').release('a')
  await cluster.pass(10_000)
  expect(directory.localHandles().filter(({ readyCount }) => readyCount > 0)).toHaveLength(0)
})

test('a queue that waits for a policy does not miss the failure of its mirror', async () => {
  const { cluster, directory, limitLength } = await startDormant()
  cluster.halt('c')
  await limitLength(9)
  await cluster.commit({ kind: 'nodeDown', node: 'c', incarnation: cluster.node('c').incarnation })

  expect(directory.localHandles().filter(({ record }) => record.syncSet.includes('c'))).toHaveLength(0)
})
