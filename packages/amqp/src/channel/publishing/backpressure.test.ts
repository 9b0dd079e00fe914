/** Many publishers, large messages and wide fan-outs on a healthy cluster: a budget delays them and loses nothing. */
import { plainToTable } from '@warren/codec'
import { describe, expect, test, vi } from 'vitest'
import { BrokerCluster } from '../../../test-support/broker-cluster.ts'
import { bindOf, publishFrames, queueDeclare } from '../../../test-support/test-client.ts'

const KIB = 1024
const MIB = 1024 * KIB
const CLOSE = { kind: 'connection.close', replyCode: 200, replyText: '', classId: 0, methodId: 0 } as const
const FANOUT = { exchange: 'amq.fanout', properties: { deliveryMode: 2 } }

/** Three nodes with budgets of 128 KiB. Node `a` leads the queues, which are bound to `amq.fanout`. */
async function start({ queues = 1, type = 'quorum', transitBytes = 256 * KIB, budgetScale = 1 / 256 } = {}) {
  const cluster = await BrokerCluster.open(['a', 'b', 'c'], { unsyncedBytesMax: 128 * KIB })
  cluster.network.windowBytes = 64 * KIB
  for (const { broker } of cluster.nodes) {
    broker.memory.budgetScale = budgetScale
    broker.memory.setLimit('transit', transitBytes)
  }

  const open = async (node: string, vhost = '/') => {
    const client = await cluster.open(node, { vhost })
    await client.channel()
    return client
  }
  const declare = async (client, name: string, queueType = type) => {
    const table = plainToTable({ 'x-queue-type': queueType, 'x-queue-leader-locator': 'client-local' })
    await client.call(1, queueDeclare(name, { durable: true, arguments: table }))
  }
  const admin = await open('a')
  const names = Array.from({ length: queues }, (_, index) => `q${index}`)
  for (const name of names) {
    await declare(admin, name)
    await admin.call(1, bindOf(name, 'amq.fanout', ''))
  }
  await cluster.pass(2_000)

  return {
    cluster,
    open,
    declare,
    memoryOf: (node: string) => cluster.node(node).broker.memory,
    /** The number of messages in each queue. */
    counts: () => {
      const handles = [...cluster.node('a').directory.localHandles()]
      return names.map((name) => handles.find(({ record }) => record.name === name).readyCount)
    },
    async publishers(node: string, count: number, vhost = '/') {
      const clients = []
      while (clients.length < count) clients.push(await open(node, vhost))
      for (const client of clients) await client.call(1, { kind: 'confirm.select', noWait: false })
      return clients
    },
  }
}

/** Returns a function that writes the bytes in reads of 100 KiB for as long as the node reads. */
function senderOf(cluster, client, bytes: Buffer) {
  let at = 0
  return () => {
    for (; at < bytes.length && !client.transport.isPaused; at += 100 * KIB) {
      client.bytes(bytes.subarray(at, at + 100 * KIB))
      cluster.time.step()
    }
  }
}

async function answersOf(clients) {
  const kinds = []
  for (const client of clients) kinds.push(...(await client.kinds()))
  return kinds
}

const OBSTACLES = [
  ['the lane to a quorum queue', 'quorum', 'b', 'lane'],
  ['the lane to a classic queue', 'classic', 'b', 'lane'],
  ["the leader's own disk", 'classic', 'a', 'disk'],
  ['the lane to a mirror', 'quorum', 'a', 'lane'],
] as const

/** Stops the lanes from the node, or its disk. Returns the function that lets them continue. */
function obstruct(cluster, node: string, obstacle: 'lane' | 'disk') {
  const { lanes, disk } = cluster.node(node)
  const peers = ['a', 'b', 'c'].filter((peer) => peer !== node)
  if (obstacle === 'disk') disk.hold()
  else for (const peer of peers) lanes.hold(peer)

  return () => {
    disk.proceed()
    for (const peer of peers) lanes.release(peer)
  }
}

describe.each(OBSTACLES)('while %s is full', (_, type, node, obstacle) => {
  test.each([0, 256 * KIB])(
    'publishers wait with a share of %i bytes, and a close loses nothing (TRANSIT-1, TRANSIT-2, TRANSIT-3)',
    async (transitBytes) => {
      const { cluster, publishers, counts } = await start({ type, transitBytes })
      const clients = await publishers(node, 12)
      const dispatch = vi.spyOn(cluster.node(node).directory.dispatcher, 'publish')
      const resume = obstruct(cluster, node, obstacle)

      for (const client of clients) {
        client.publish(1, '', Buffer.alloc(100 * KIB), FANOUT)
        client.send(0, CLOSE)
        await cluster.quiet()
      }
      expect(dispatch.mock.calls.length, 'the other publishes wait before their dispatch').toBeLessThanOrEqual(5)

      resume()
      await cluster.pass(2_000)
      expect(counts()).toEqual([12])
      expect((await answersOf(clients)).filter((kind) => kind !== 'basic.ack')).toEqual(
        Array(12).fill('connection.close-ok'),
      )
      expect(cluster.node(node).broker.memory.shares.transit.bytes).toBe(0)
    },
  )

  test.each([0, 256 * KIB])(
    'large messages are not read beyond a share of %i bytes (GUARD-8)',
    async (transitBytes) => {
      const { cluster, publishers, counts, memoryOf } = await start({ type, transitBytes })
      const clients = await publishers(node, 8)
      const frames = publishFrames(1, '', Buffer.alloc(MIB), FANOUT)
      const senders = clients.map((client) => senderOf(cluster, client, frames))
      const resume = obstruct(cluster, node, obstacle)

      for (let round = 0; round < 3; round += 1) {
        for (const send of senders) send()
        await cluster.pass(300)
      }
      const { input, transit } = memoryOf(node).shares
      expect(transit.bytes, 'one message has passed the gate').toBeLessThan(2.1 * MIB)
      expect(input.bytes, 'the others stop after their allowance').toBeLessThan(7 * 401 * KIB)

      resume()
      for (let round = 0; round < 20; round += 1) {
        for (const send of senders) send()
        await cluster.pass(500)
      }
      expect(await answersOf(clients)).toEqual(Array(8).fill('basic.ack'))
      expect(counts()).toEqual([8])
      expect([input.bytes, transit.bytes]).toEqual([0, 0])
    },
  )
})

describe('while the memory of a vhost is used up by messages for a stalled leader', () => {
  async function stalled() {
    const started = await start()
    const { cluster, publishers, memoryOf } = started
    await cluster.commit({ kind: 'addVhost', name: 'other', description: '', tags: [] })
    const all = { configure: '.*', write: '.*', read: '.*' }
    await cluster.commit({ kind: 'setPermissions', user: 'guest', vhost: 'other', ...all })
    memoryOf('b').setLimit('input', 600 * KIB)

    const clients = await publishers('b', 5)
    const [[neighbour], [stranger]] = [await publishers('b', 1), await publishers('b', 1, 'other')]
    for (const client of [neighbour, stranger]) await started.declare(client, 'local', 'classic')

    cluster.node('b').lanes.hold('a')
    const frames = publishFrames(1, '', Buffer.alloc(MIB), FANOUT)
    const senders = clients.map((client) => senderOf(cluster, client, frames))
    for (const send of senders) send()
    return { ...started, clients, senders, neighbour, stranger }
  }

  test('its publishes to other queues do not wait (TRANSIT-2)', async () => {
    const { neighbour } = await stalled()

    neighbour.publish(1, 'local', 'small')

    expect(await neighbour.kinds()).toEqual(['basic.ack'])
  })

  test('another vhost gets the turn for its large message (GUARD-8)', async () => {
    const { cluster, stranger } = await stalled()

    senderOf(cluster, stranger, publishFrames(1, 'local', Buffer.alloc(MIB)))()

    expect(await stranger.kinds()).toEqual(['basic.ack'])
  })

  test('no waiting publisher is closed, however long it waits (GUARD-3)', async () => {
    const { cluster, clients, senders, counts } = await stalled()

    await cluster.pass(40_000)
    cluster.node('b').lanes.release('a')
    for (let round = 0; round < 10; round += 1) {
      await cluster.pass(500)
      for (const send of senders) send()
    }

    expect(await answersOf(clients)).toEqual(Array(5).fill('basic.ack'))
    expect(counts()).toEqual([5])
  })

  test('a sender that is silent after its wait keeps no turn, and is not closed (GUARD-9)', async () => {
    const { cluster, clients, senders } = await stalled()
    await cluster.pass(40_000)
    cluster.node('b').lanes.release('a')

    // The second client is first in line, and waits for a retransmission.
    const [, late, ...others] = senders
    for (let round = 0; round < 16; round += 1) {
      await cluster.pass(500)
      for (const send of others) send()
    }
    expect(await answersOf(clients)).toEqual(Array(4).fill('basic.ack'))

    late()
    expect(await answersOf(clients)).toEqual(['basic.ack'])
  })

  test('a sender that stays silent for longer than it has waited is closed once others wait (GUARD-9)', async () => {
    const { cluster, clients, memoryOf } = await stalled()
    memoryOf('b').setLimit('input', 1)
    await cluster.pass(10_000)
    cluster.node('b').lanes.release('a')
    await cluster.pass(3_000)
    expect(await answersOf(clients)).toEqual(['basic.ack'])

    await cluster.pass(30_000)
    // Each of these takes the turn and stalls too, so that another connection waits.
    const newcomers = [await cluster.open('b'), await cluster.open('b')]
    for (const newcomer of newcomers) {
      await newcomer.channel()
      senderOf(cluster, newcomer, publishFrames(1, '', Buffer.alloc(MIB), FANOUT).subarray(0, 500 * KIB))()
    }
    await cluster.pass(1_000)

    expect(await answersOf(clients)).toEqual(Array(4).fill('connection.close'))
  })

  test('a lost connection releases the message that waits before its dispatch', async () => {
    const { cluster, neighbour, memoryOf } = await stalled()
    const before = memoryOf('b').shares.transit.bytes
    neighbour.publish(1, '', Buffer.alloc(10 * KIB), FANOUT)
    await cluster.quiet()
    expect(memoryOf('b').shares.transit.bytes).toBeGreaterThan(before)

    neighbour.vanish()
    await cluster.pass(60_000)

    expect(memoryOf('b').shares.transit.bytes).toBe(before)
  })
})

describe('while many small messages for a slow leader keep the memory of a vhost used up (GUARD-11)', () => {
  async function crowded() {
    const started = await start()
    const { cluster, publishers, declare } = started
    const [small, large] = [await publishers('b', 20), await publishers('b', 4)]
    await declare(large[0], 'local', 'classic')

    cluster.node('b').lanes.hold('a')
    for (const client of small) client.publish(1, '', Buffer.alloc(50 * KIB), FANOUT)
    await cluster.quiet()

    const sendFor = async (senders) => {
      for (let round = 0; round < 12; round += 1) {
        for (const send of senders) send()
        await cluster.pass(500)
      }
    }
    return { ...started, large, sendFor }
  }

  test('large messages are read in turns, and a stalled sender does not keep its turn', async () => {
    const { cluster, large, sendFor, memoryOf } = await crowded()
    const frames = publishFrames(1, 'local', Buffer.alloc(MIB))
    const [first, stalled, ...others] = large
    const sendFirst = senderOf(cluster, first, frames)
    sendFirst()
    for (let ms = 0; ms < 1_000 && first.transport.isPaused; ms += 10) await cluster.pass(10)
    sendFirst()
    // This sender gets the turn without a wait, so GUARD-9 does not apply to it.
    senderOf(cluster, stalled, frames.subarray(0, 500 * KIB))()
    expect(stalled.transport.isPaused).toBe(false)

    await sendFor(others.map((client) => senderOf(cluster, client, frames)))

    expect(memoryOf('b').shares.transit.bytes).toBeGreaterThan(512 * KIB)
    expect(await answersOf(large)).toEqual(Array(3).fill('basic.ack'))
  })

  test('no further large message is read while one waits for that leader', async () => {
    const { cluster, large, sendFor, memoryOf } = await crowded()
    const before = memoryOf('b').shares.transit.bytes
    const frames = publishFrames(1, '', Buffer.alloc(MIB), FANOUT)

    await sendFor(large.map((client) => senderOf(cluster, client, frames)))

    expect(Math.round((memoryOf('b').shares.transit.bytes - before) / MIB)).toBe(1)
  })
})

describe('a message for 20 quorum queues', () => {
  const BODY = Buffer.alloc(200 * KIB, 'x')

  test("is held once on the client's node (RESEND-9)", async () => {
    const { cluster, publishers, counts } = await start({ queues: 20 })
    const [client] = await publishers('b', 1)
    const resume = obstruct(cluster, 'b', 'lane')

    client.publish(1, '', BODY, FANOUT)
    await cluster.quiet()
    const { directory, metadata } = cluster.node('b')
    const { resendBuffer } = directory.get(metadata.current.queue('/', 'q0'))
    expect(resendBuffer.vhostBytes).toBeLessThan(1.1 * BODY.length)

    resume()
    expect(await client.kinds()).toEqual(['basic.ack'])
    expect(counts()).toEqual(Array(20).fill(1))
    expect(resendBuffer.vhostBytes).toBe(0)
  })

  test.each([
    ['through another node (RESEND-10)', 'b'],
    ["through the leader's node", 'a'],
  ])("proceeds as the leader's disk drains, %s", async (_, node) => {
    const { cluster, publishers, counts } = await start({ queues: 20 })
    const [client] = await publishers(node, 1)
    const resume = obstruct(cluster, 'a', 'disk')

    client.publish(1, '', BODY, FANOUT)
    await cluster.quiet()
    expect(cluster.node('a').messageLog.unsyncedBytes).toBeLessThan(5 * BODY.length)
    expect(counts().filter((count) => count > 0).length).toBeLessThan(5)

    resume()
    expect(await client.kinds()).toEqual(['basic.ack'])
    expect(counts()).toEqual(Array(20).fill(1))
  })

  test.each(['a', 'b'])('arrives through node %s with budgets of nothing', async (node) => {
    const { publishers, counts } = await start({ queues: 20, transitBytes: 0, budgetScale: 0 })
    const clients = await publishers(node, 3)

    for (const client of clients) client.publish(1, '', BODY.subarray(0, 10 * KIB), FANOUT)

    expect(await answersOf(clients)).toEqual(Array(3).fill('basic.ack'))
    expect(counts()).toEqual(Array(20).fill(3))
  })

  test('is dead-lettered to them as the lane drains (TRANSIT-2)', async () => {
    const { cluster, publishers, counts } = await start({ queues: 20 })
    const [client] = await publishers('b', 1)
    const table = { 'x-message-ttl': 0, 'x-dead-letter-exchange': 'amq.fanout' }
    await client.call(1, queueDeclare('source', { arguments: plainToTable(table) }))
    const { directory, metadata, turn } = cluster.node('b')
    turn.scheduler.sliceUnits = 256
    const resume = obstruct(cluster, 'b', 'lane')

    client.publish(1, 'source', BODY)
    await cluster.pass(500)
    const { resendBuffer } = directory.get(metadata.current.queue('/', 'q0'))
    expect(resendBuffer.vhostBytes).toBeGreaterThan(BODY.length)
    expect(resendBuffer.vhostBytes).toBeLessThan(5 * BODY.length)

    resume()
    await cluster.pass(500)
    expect(counts()).toEqual(Array(20).fill(1))
  })
})
