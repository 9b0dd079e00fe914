/** Publishes without confirms that wait on node a, in memory and on disk, while their durable queue's node is down. */
import { plainToTable } from '@warren/codec'
import { MemoryDisk } from '@warren/fakes'
import { describe, expect, test, vi } from 'vitest'
import { eventsOf, openStalling, passSlowly } from '../../../test-support/stalling-cluster.ts'
import { bindOf, consumeOf } from '../../../test-support/test-client.ts'

const CONFIRMS = { kind: 'confirm.select', noWait: false } as const
const STREAM = { table: { 'x-queue-type': 'stream', 'x-initial-cluster-size': 1 } }
const FROM_FIRST = { 'x-stream-offset': 'first' }
const PEERS = { a: ['b', 'c'], b: ['a', 'c'], c: ['a', 'b'] }
/** Two such messages make a file. */
const LARGE_BYTES = 40_000

function numbers(from: number, to: number): string[] {
  return Array.from({ length: to - from + 1 }, (_, i) => String(from + i))
}

async function open(facts = {}) {
  const opened = await openStalling(facts)
  const { cluster, client } = opened
  const drops: string[] = []
  const stopped = new Set<string>()
  let publisher = await client('a')
  const prepare = () => {
    cluster.node('a').broker.memory.setLimit('stalled', 280_000)
    cluster.node('a').broker.refusals.watch(({ cause, outcome, count = 1 }) => {
      if (outcome === 'drop') drops.push(...Array(count).fill(cause))
    })
  }
  prepare()
  const send = async (body: string, { key = 'q', bytes = 0, properties = {}, ...options } = {}) => {
    publisher.publish(1, key, body.padEnd(bytes), { ...options, properties: { deliveryMode: 2, ...properties } })
    await cluster.quiet()
  }
  return {
    ...opened,
    drops,
    send,
    publisher: () => publisher,
    waiting: () => cluster.node('a').directory.dispatcher.waiting,
    memoryBytes: () => cluster.node('a').broker.memory.shares.stalled.bytes,
    folder: () => cluster.node('a').dataDisk.subdirectory('waiting-publishes'),
    async sendLarge(bodies: readonly string[], options = {}) {
      for (const body of bodies) await send(body, { bytes: LARGE_BYTES, ...options })
    },
    async stop(node: string) {
      await cluster.stopApp(node)
      stopped.add(node)
    },
    async start(node: string) {
      await cluster.startApp(node)
      stopped.delete(node)
      for (const peer of PEERS[node])
        if (!stopped.has(peer) && !cluster.node(node).lanes.isUp(peer)) cluster.network.connect(node, peer)
      if (node === 'a') prepare()
      if (node === 'a') publisher = await client('a')
      await cluster.pass(2000)
    },
    async contents(queue = 'q', table = {}) {
      const reader = await client('a')
      await reader.call(1, { kind: 'basic.qos', prefetchSize: 0, prefetchCount: 5000, global: false })
      await reader.call(1, consumeOf(queue, 't', { arguments: plainToTable(table) }))
      return (await eventsOf(reader)).map((body) => body.trimEnd())
    },
  }
}

describe.each([
  ['durable queue', {}, {}],
  ['stream', STREAM, FROM_FIRST],
])('a %s gets every publish once and in order', (_, facts, table) => {
  test('after a stop of its node that lasts minutes (WAITING-3, SPILL-1)', async () => {
    const { cluster, send, sendLarge, stop, start, contents, folder, memoryBytes, drops, waiting } = await open(facts)
    await send('1')
    cluster.node('a').lanes.hold('c')
    await send('2')
    await stop('c')
    cluster.network.break('a', 'c')
    cluster.node('a').lanes.release('c')

    await sendLarge(numbers(3, 21))
    await passSlowly(cluster, 130_000)
    expect(memoryBytes()).toBeLessThan(2 * LARGE_BYTES)
    expect(waiting().facts()).toMatchObject([{ messages: 19 }])
    await start('c')
    await send('22')

    expect(await contents('q', table)).toEqual(numbers(1, 22))
    expect(drops).toEqual([])
    expect(await (await folder()).list()).toEqual([])
    expect(waiting().space.heldBytes).toBe(0)
  })

  test('after two restarts of the holding node (SPILL-3)', async () => {
    const { cluster, send, sendLarge, stop, start, contents, drops } = await open(facts)
    await send('1')
    cluster.node('a').lanes.hold('c')
    await send('2')
    await stop('c')
    cluster.network.break('a', 'c')
    cluster.node('a').lanes.release('c')
    await cluster.pass(1000)

    for (const bodies of [numbers(3, 7), numbers(8, 12)]) {
      await sendLarge(bodies)
      await stop('a')
      await start('a')
    }
    await send('13')
    await start('c')

    expect(await contents('q', table)).toEqual(numbers(1, 13))
    expect(drops).toEqual([])
  })
})

test.each([
  ['durable queue', {}, {}],
  ['mirrored queue', { mirrors: ['b'] }, {}],
  ['stream', STREAM, FROM_FIRST],
])('a stop saves the unanswered publishes for a %s whose stall has not been detected', async (_, facts, table) => {
  const { cluster, send, stop, start, contents, drops } = await open(facts)
  const { lanes } = cluster.node('a')
  await send('1')
  await cluster.pass(2000)
  lanes.hold('c')
  await send('2')

  await stop('a')
  cluster.network.break('a', 'c')
  lanes.release('c')
  await start('a')
  await send('3')

  expect(await contents('q', table)).toEqual(numbers(1, 3))
  expect(drops).toEqual([])
})

test.each([
  ['stays stalled', false],
  ['restarts', true],
])('a stop repeats none of the publishes that a stalled node has, if it %s (REPLAY-9)', async (_, restarts) => {
  const { cluster, send, stop, start, contents, drops } = await open()
  const [a, c] = [cluster.node('a').lanes, cluster.node('c').lanes]
  c.hold('a')
  await send('1')
  await send('2')
  a.hold('c')
  await send('3')

  await stop('a')
  cluster.network.break('a', 'c')
  a.release('c')
  c.release('a')
  if (restarts) {
    await stop('c')
    await start('a')
    await stop('a')
    await start('c')
  }
  await start('a')
  await send('4')

  expect(await contents()).toEqual(numbers(1, 4))
  expect(drops).toEqual([])
})

describe('an orderly stop repeats and loses no publish, although the holding node restarts (REPLAY-7)', () => {
  /** Node c has the unreported publish 1. Its lanes close with their listener, as `GrpcDataLanes` do. */
  async function withUnreportedPublish() {
    const opened = await open()
    const { cluster, send, start, contents, drops } = opened
    const { lanes } = cluster.node('c')
    cluster.node('c').broker.refusals.watch(({ cause, outcome }) => {
      if (outcome === 'drop') drops.push(cause)
    })
    let { listener } = lanes
    Object.defineProperty(lanes, 'listener', {
      get: () => listener,
      set(next) {
        if (next === undefined) for (const peer of PEERS.c) cluster.network.break('c', peer)
        listener = next
      },
    })
    await send('1')
    const expectAfterStarts = async (bodies: readonly string[]) => {
      await start('a')
      await start('c')
      expect(await contents()).toEqual(bodies)
      expect(drops).toEqual([])
    }
    const beginStop = async (node: string) => {
      const done = vi.fn()
      const { broker } = cluster.node(node)
      broker.destroyConnections() // The stop would wait for the test's clients.
      broker.stop(done)
      vi.spyOn(broker, 'stop').mockImplementation((stopped) => stopped()) // `stop` then takes the remaining steps.
      await cluster.pass(100)
      return done
    }
    return { ...opened, lanes, beginStop, expectAfterStarts }
  }

  test('if the lanes close at once', async () => {
    const { stop, expectAfterStarts } = await withUnreportedPublish()

    await stop('c')
    await stop('a')

    await expectAfterStarts(['1'])
  })

  test('if the last report is slow, and another publish crosses it', async () => {
    const { cluster, lanes, send, stop, beginStop, expectAfterStarts } = await withUnreportedPublish()
    lanes.hold('a')
    const done = await beginStop('c')
    await send('2')
    expect(done).not.toHaveBeenCalled()

    lanes.release('a')
    await cluster.pass(100)
    expect(done).toHaveBeenCalledOnce()
    await stop('c')
    await stop('a')

    await expectAfterStarts(['1', '2'])
  })

  test('if the holding node stops while the last report is on its way', async () => {
    const { cluster, lanes, send, stop, beginStop, expectAfterStarts } = await withUnreportedPublish()
    lanes.hold('a')
    await beginStop('c')
    await send('2')
    await beginStop('a')

    lanes.release('a')
    await cluster.pass(5000)
    await stop('c')
    await stop('a')

    await expectAfterStarts(['1', '2'])
  })

  test('and waits only five seconds for a stalled peer', async () => {
    const { cluster, lanes, beginStop } = await withUnreportedPublish()
    lanes.hold('a')
    const done = await beginStop('c')

    await cluster.pass(5000)

    expect(done).toHaveBeenCalledOnce()
  })
})

test('a mirrored queue whose leader stays out of reach gets the publishes that were on their way (RESEND-8)', async () => {
  const { cluster, send, stop, start, contents, drops } = await open({ mirrors: ['a'] })
  await stop('a')
  await start('a')
  await cluster.commit({ kind: 'nodeUnreachable', node: 'b', incarnation: 1, returns: 0 })
  await cluster.commit({ kind: 'nodeReturned', node: 'b', incarnation: 1, returns: 0 })
  cluster.network.break('a', 'c')
  await send('1')
  await passSlowly(cluster, 70_000)
  await send('2')

  await stop('a')
  await start('a')

  expect(await contents()).toEqual(['1', '2'])
  expect(drops).toEqual([])
})

test('a node that has crashed gets the publishes that it had not synced, and no others (REPLAY-5)', async () => {
  const { cluster, send, client } = await open()
  await send('synced')
  const { disk } = cluster.node('c')
  const afterPowerLoss = new MemoryDisk()
  for (const [file, bytes] of disk.files) afterPowerLoss.files.set(file, Buffer.from(bytes))
  disk.hold()
  await send('unsynced')
  await cluster.pass(1500)

  await cluster.reboot('c', afterPowerLoss, { isAnnounced: false })
  await cluster.pass(1000)
  cluster.shared.announce('c')
  await cluster.pass(1000)
  await send('later')

  const reader = await client('b')
  await reader.call(1, consumeOf('q', 't'))
  const deliveries = (await reader.all()).map(({ method, body }) => [`${body}`, method.redelivered])
  expect(deliveries).toEqual([
    ['synced', expect.anything()],
    ['unsynced', true],
    ['later', false],
  ])
})

describe('behind more than 32 MiB that its disk has not synced (REPLAY-8)', () => {
  async function withDiskBehind() {
    const opened = await open()
    const { disk } = opened.cluster.node('c')
    const afterPowerLoss = new MemoryDisk()
    await opened.send('1')
    for (const [file, bytes] of disk.files) afterPowerLoss.files.set(file, Buffer.from(bytes))
    disk.hold()
    await opened.sendLarge(numbers(2, 41), { bytes: 2 ** 20 })
    return { ...opened, disk, afterPowerLoss }
  }

  test('a node that crashes gets all publishes again', async () => {
    const { cluster, afterPowerLoss, contents } = await withDiskBehind()

    await cluster.reboot('c', afterPowerLoss)
    await cluster.pass(1000)

    expect(await contents()).toEqual(numbers(1, 41))
  })

  test.each([
    ['has caught up', ({ disk }) => disk.proceed()],
    ['hangs', ({ cluster }) => passSlowly(cluster, 4000)],
  ])('publishers wait only until the disk %s', async (_, end) => {
    const behind = await withDiskBehind()
    expect(behind.publisher().transport.isPaused).toBe(true)

    await end(behind)
    await behind.cluster.quiet()

    expect(behind.publisher().transport.isPaused).toBe(false)
  })
})

test('a publish with a confirm waits behind those of its channel on disk, and is nacked before (WAITING-1)', async () => {
  const { cluster, send, sendLarge, stall, declare, contents, publisher } = await open()
  await stall('c')
  await sendLarge(numbers(1, 9))
  await publisher().call(1, CONFIRMS)
  await send('nacked')

  for (const peer of PEERS.c) cluster.network.connect('c', peer)
  await declare('nodeReturned', 'c')
  await send('10')

  expect(await eventsOf(publisher())).toEqual(['basic.nack', 'basic.ack'])
  expect(await contents()).toEqual(numbers(1, 10))
})

test('a commit waits behind the publishes of its channel (WAITING-1)', async () => {
  const { cluster, send, sendLarge, stall, declare, contents, publisher } = await open()
  await stall('c')
  await sendLarge(numbers(1, 9))
  await publisher().call(1, { kind: 'tx.select' })
  await send('10')

  for (const peer of PEERS.c) cluster.network.connect('c', peer)
  await declare('nodeReturned', 'c')
  await publisher().call(1, { kind: 'tx.commit' })
  await cluster.pass(1000)

  expect(await contents()).toEqual(numbers(1, 10))
})

test('the queues of a fan-out share the files, and each gets its messages once (SPILL-2)', async () => {
  const { cluster, sendLarge, client, publisher, stop, start, contents, waiting } = await open()
  await (await client('b')).declareQueue(1, 'other', { durable: true })
  for (const queue of ['q', 'other']) await publisher().call(1, bindOf(queue, 'amq.fanout', ''))
  cluster.network.break('a', 'b')
  await stop('c')
  await sendLarge(numbers(1, 10), { exchange: 'amq.fanout' })
  expect(waiting().space.writtenBytes).toBeLessThan(11 * LARGE_BYTES)

  cluster.network.connect('a', 'b')
  await cluster.pass(2000)
  await stop('a')
  await start('a')
  await start('c')

  expect(await contents('other')).toEqual(numbers(1, 10))
  expect(await contents('q')).toEqual(numbers(1, 10))
})

test('the TTL runs while the holding node is stopped', async () => {
  const { cluster, send, stop, start, contents } = await open()
  await stop('c')
  await send('expired', { properties: { expiration: '20000' } })
  await send('valid', { properties: { expiration: '90000' } })

  await stop('a')
  await cluster.pass(20_000)
  await start('a')
  await start('c')

  expect(await contents()).toEqual(['valid'])
})

test('deleting the queue removes its messages from the disk, and counts them', async () => {
  const { cluster, sendLarge, stop, folder, drops, waiting } = await open()
  await stop('c')
  await sendLarge(numbers(1, 5))

  await cluster.commit({ kind: 'deleteQueue', vhost: '/', name: 'q', force: true })
  await cluster.pass(1000)

  expect(drops).toEqual(Array(5).fill('queueDeleted'))
  expect(await (await folder()).list()).toEqual([])
  expect(waiting().space.heldBytes).toBe(0)
})

test("a client's purge drops the messages that still wait on its node, also after a restart", async () => {
  const { cluster, sendLarge, stall, declare, stop, start, contents, publisher, drops } = await open()
  await stall('c')
  await sendLarge(numbers(1, 5))
  for (const peer of PEERS.c) cluster.network.connect('c', peer)
  await declare('nodeReturned', 'c')

  const { method } = await publisher().call(1, { kind: 'queue.purge', queue: 'q', noWait: false })
  await stop('a')
  await start('a')

  expect(method).toMatchObject({ messageCount: 5 })
  expect(await contents()).toEqual([])
  expect(drops).toEqual([])
})

test('a damaged file loses only its own messages', async () => {
  const { sendLarge, stop, start, contents, folder, drops } = await open()
  await stop('c')
  await sendLarge(numbers(1, 7))
  const second = [...(await folder()).files.values()][1]
  second[second.length - 100] ^= 1

  await start('c')

  expect(await contents()).toEqual(['1', '2', '5', '6', '7'])
  expect(drops).toEqual(['messageDamaged', 'messageDamaged'])
})

test('a full disk loses no message that fits into memory (SPILL-4)', async () => {
  const { sendLarge, stop, start, contents, folder, drops, publisher } = await open()
  await stop('c')
  ;(await folder()).bytesMax = 3 * LARGE_BYTES

  await sendLarge(numbers(1, 7))
  expect(publisher().transport.isPaused).toBe(false)
  await start('c')

  expect(await contents()).toEqual(numbers(1, 7))
  expect(drops).toEqual([])
})

test('with the limit 0, publishes wait for a stalled node, but not for one that is gone', async () => {
  const { cluster, send, stall, resume, stop, start, contents, drops, waiting, publisher } = await open()
  waiting().space.bytesMax = 0
  await stall('c')
  await send('1')
  await resume('c')

  await stop('c')
  await send('dropped')
  await cluster.pass(1000)
  await start('c')

  expect(await contents()).toEqual(['1'])
  expect(drops).toEqual(['leaderUnreachable'])
  expect(await eventsOf(publisher()), 'the connection stays open').toEqual([])
})

test('no file is written close to the disk alarm', async () => {
  const { sendLarge, stop, folder, waiting, drops } = await open()
  waiting().space.spareDiskBytes = () => LARGE_BYTES
  await stop('c')

  await sendLarge(numbers(1, 4))
  await stop('a')

  expect(await (await folder()).list()).toEqual([])
  expect(drops).toEqual(Array(4).fill('diskFull'))
})

describe('a publish that finds no queue without a metadata quorum (WAITING-5)', () => {
  /** Node a lacks the binding of `q` to amq.direct. */
  async function withoutQuorum() {
    const opened = await open()
    const { metadata } = opened.cluster.node('a')
    metadata.isLagging = true
    const destination = { kind: 'queue', name: 'q' }
    const binding = { vhost: '/', source: 'amq.direct', destination, routingKey: 'q', arguments: [] }
    await opened.cluster.commit({ kind: 'bind', ...binding })
    const barrier = vi.spyOn(metadata, 'barrier')
    barrier.mockImplementation((done) => opened.cluster.time.soon(() => done({ kind: 'unavailable', text: 'none' })))
    const restore = () => {
      barrier.mockRestore()
      metadata.isLagging = false
      return opened.cluster.quiet()
    }
    return { ...opened, restore }
  }

  test('is routed later, before the next one of its channel', async () => {
    const { cluster, send, sendLarge, restore, contents, drops, waiting } = await withoutQuorum()
    await sendLarge(numbers(1, 3), { exchange: 'amq.direct' })
    await send('unroutable', { exchange: 'amq.direct', key: 'none' })
    await cluster.pass(1000)
    expect(waiting().facts()).toMatchObject([{ uid: undefined, messages: 4 }])

    await restore()
    await send('4', { exchange: 'amq.direct' })

    expect(await contents()).toEqual(numbers(1, 4))
    expect(drops).toEqual(['unroutable'])
  })

  test('delays no publish that has a queue', async () => {
    const { send, contents } = await withoutQuorum()

    await send('waiting', { exchange: 'amq.direct' })
    await send('routed')

    expect(await contents()).toEqual(['routed'])
  })

  test.each([
    ['is mandatory', { mandatory: true }, ['basic.return']],
    ['cannot be routed again', { properties: { headers: plainToTable({ CC: ['other'] }) } }, ['connection.close']],
  ])('and %s is reported to its client', async (_, options, events) => {
    const { send, publisher, waiting } = await withoutQuorum()

    await send('refused', { exchange: 'amq.direct', ...options })

    expect(await eventsOf(publisher())).toEqual(events)
    expect(waiting().isEmpty).toBe(true)
  })
})
