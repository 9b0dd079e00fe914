/** What is marked redelivered after a restart and after a failover: all that somebody may have seen, and nothing else. */

import { MemoryDisk } from '@warren/fakes'
import type { Incarnation, NodeId, PolicyName, QueueUid } from '@warren/kernel'
import { describe, expect, test, vi } from 'vitest'
import { consume, get, QueueCluster, TestSink, VHOST } from '../../../../test-support/queue-cluster.ts'

const [a, b, c] = ['a' as NodeId, 'b' as NodeId, 'c' as NodeId]

async function open(facts: Parameters<QueueCluster['declare']>[2] = {}) {
  const cluster = await QueueCluster.open(a, b, c)
  const uid = await cluster.declare('q', a, facts)
  return { cluster, uid, queue: cluster.handle(a, uid) }
}

async function publish(cluster: QueueCluster, uid: QueueUid, count: number, persistent = true): Promise<void> {
  for (let i = 0; i < count; i += 1) cluster.publish(a, [cluster.handle(a, uid)], `m${i}`, { persistent })
  await cluster.quiet()
}

async function pass(cluster: QueueCluster, ms: number): Promise<void> {
  for (let passedMs = 0; passedMs < ms; passedMs += 5) {
    cluster.time.advance(5)
    await cluster.quiet()
  }
}

/** What the system has of the files when the process dies: written, synced or not. */
function leftBehind({ files }: MemoryDisk): MemoryDisk {
  const disk = new MemoryDisk()
  for (const [name, bytes] of files) disk.files.set(name, Buffer.from(bytes))
  return disk
}

async function restart(cluster: QueueCluster, disk: MemoryDisk): Promise<void> {
  await cluster.boot(a, disk)
  await cluster.quiet()
}

const ENDS: Readonly<Record<string, (cluster: QueueCluster) => Promise<MemoryDisk>>> = {
  stopped: async (cluster) => {
    const { directory, messageLog, disk } = cluster.node(a)
    directory.close()
    await messageLog.close()
    return disk
  },
  killed: async (cluster) => leftBehind(cluster.node(a).disk),
}

describe.each(Object.entries(ENDS))('a node that is %s', (_name, end) => {
  test('marks what waited for its acknowledgement or had come back, and nothing else', async () => {
    const { cluster, uid, queue } = await open()
    await publish(cluster, uid, 6)
    const sink = new TestSink(3)
    consume(queue, sink, { prefetch: 3 })
    await cluster.quiet()
    expect(sink.seen).toEqual(['m0', 'm1', 'm2'])
    queue.settle(sink.indexes[0] as never, 'ack')
    queue.settle(sink.indexes[2] as never, 'requeue')
    await pass(cluster, 20) // An acknowledgement goes to the log when it has waited a little.
    await restart(cluster, await end(cluster))
    expect(await cluster.texts(cluster.handle(a, uid), 6)).toEqual(['m1*', 'm2*', 'm3', 'm4', 'm5', ''])
  })

  test('marks nothing of a queue that nobody has read, however often it starts', async () => {
    const { cluster, uid } = await open()
    await publish(cluster, uid, 3)
    for (let start = 0; start < 3; start += 1) {
      await restart(cluster, await end(cluster))
      await pass(cluster, 20) // Each start begins an epoch, whose watermark goes to the log with the next deferred write.
    }
    expect(await cluster.texts(cluster.handle(a, uid), 3)).toEqual(['m0', 'm1', 'm2'])
    await restart(cluster, await end(cluster))
    expect(await cluster.texts(cluster.handle(a, uid), 3)).toEqual(['m0*', 'm1*', 'm2*'])
  })

  test('marks of each priority what has gone out', async () => {
    const { cluster, uid, queue } = await open({ arguments: { 'x-max-priority': 5 } })
    for (const [text, priority] of Object.entries({ low1: 1, high1: 4, low2: 1, high2: 4, top: 9 })) {
      cluster.publish(a, [queue], text, { properties: { priority } })
    }
    await cluster.quiet()
    expect(await cluster.texts(queue, 2)).toEqual(['top', 'high1'])
    await restart(cluster, await end(cluster))
    const again = cluster.handle(a, uid)
    expect(await cluster.texts(again, 6)).toEqual(['top*', 'high1*', 'high2', 'low1', 'low2', ''])
  })

  test('does not mark what a consumer with full hands left when it rested', async () => {
    const { cluster, uid, queue } = await open()
    const sink = new TestSink(2)
    consume(queue, sink)
    await publish(cluster, uid, 4)
    await pass(cluster, 30)
    expect(sink.seen).toEqual(['m0', 'm1'])
    await restart(cluster, await end(cluster))
    expect(await cluster.texts(cluster.handle(a, uid), 4)).toEqual(['m0*', 'm1*', 'm2', 'm3'])
  })
})

test('whenever the process dies, what has gone out is marked (DELIVERY-1)', async () => {
  const { cluster, uid, queue } = await open()
  await publish(cluster, uid, 12)
  const left: MemoryDisk[] = []
  const sink = new TestSink(0)
  sink.onDeliver = () => left.push(leftBehind(cluster.node(a).disk))
  consume(queue, sink, { noAck: false })
  for (let i = 0; i < 4; i += 1) {
    sink.give(3)
    await cluster.quiet()
  }
  expect(sink.seen).toHaveLength(12)
  for (const [last, disk] of left.entries()) {
    await restart(cluster, disk)
    const texts = await cluster.texts(cluster.handle(a, uid), 12)
    expect(texts.slice(0, last + 1)).toEqual(Array.from({ length: last + 1 }, (_, i) => `m${i}*`))
  }
})

test('what goes straight to its consumer costs the log nothing but itself', async () => {
  const { cluster, uid, queue } = await open()
  consume(queue, new TestSink(), { noAck: true })
  const { messageLog } = cluster.node(a)
  const before = messageLog.appendedSequence
  for (let i = 0; i < 10; i += 1) await publish(cluster, uid, 1)
  expect(messageLog.appendedSequence - before).toBe(20) // Each message, and that it is gone.
})

test("on a slow disk, an acknowledgement leaves the log free for its client's next publish", async () => {
  const { cluster, uid, queue } = await open()
  const { messageLog, metadata } = cluster.node(a)
  vi.spyOn(metadata, 'health').mockReturnValue({ ...metadata.health(a), syncMs: 4 })
  await cluster.pass(1_000)
  const sink = new TestSink()
  consume(queue, sink)
  await publish(cluster, uid, 1)
  const { syncedBlock } = messageLog

  for (let i = 0; i < 3; i += 1) {
    await publish(cluster, uid, 1)
    queue.settle(sink.indexes[i], 'ack')
    await cluster.quiet()
    await pass(cluster, 15)
  }
  expect(messageLog.syncedBlock - syncedBlock, 'one sync for each publish').toBe(3)

  await pass(cluster, 5)
  expect(messageLog.durableSequence, 'the last acknowledgement is stored').toBe(messageLog.appendedSequence)
})

test('transient messages cost the log nothing, whether anybody reads them or not', async () => {
  const { cluster, uid, queue } = await open()
  await publish(cluster, uid, 5, false)
  expect(await cluster.texts(queue, 3)).toEqual(['m0', 'm1', 'm2'])
  expect(cluster.node(a).messageLog.appendedSequence).toBe(0)
})

/** Delivers two of three messages while the log cannot store the watermark. */
async function deliverOnFullDisk() {
  const { cluster, uid, queue } = await open()
  await publish(cluster, uid, 3)
  const { disk, messageLog } = cluster.node(a)
  disk.bytesMax = 0
  cluster.publish(a, [queue], 'x', { bytes: 2_000_000 })
  await cluster.quiet()
  expect(messageLog.isDiskFull).toBe(true)
  const sink = new TestSink(2)
  consume(queue, sink, { prefetch: 2 })
  await pass(cluster, 30)
  expect(sink.seen).toEqual(['m0', 'm1'])
  return { cluster, uid, disk }
}

async function maintain(cluster: QueueCluster): Promise<void> {
  for (let second = 0; second < 3; second += 1) {
    cluster.time.advance(1000)
    await cluster.quiet()
  }
}

describe.each(Object.entries(ENDS))('a node that delivers on a full disk and is %s', (_name, end) => {
  test.each([0, 1, 2])('marks the delivered messages, also after %i more starts (LAG-1)', async (starts) => {
    const { cluster, uid, disk } = await deliverOnFullDisk()
    await maintain(cluster)
    const ended = end(cluster)
    disk.bytesMax = 0 // Makes the log try again, as a real disk does periodically.
    await restart(cluster, leftBehind(await ended))
    for (let start = 0; start < starts; start += 1) {
      if (start === 1) await maintain(cluster)
      await restart(cluster, await end(cluster))
    }
    expect(await cluster.texts(cluster.handle(a, uid), 2)).toEqual(['m0*', 'm1*'])
  })

  test('marks only those if the log had caught up', async () => {
    const { cluster, uid, disk } = await deliverOnFullDisk()
    disk.bytesMax = Number.POSITIVE_INFINITY
    await maintain(cluster)
    await restart(cluster, await end(cluster))
    expect(await cluster.texts(cluster.handle(a, uid), 3)).toEqual(['m0*', 'm1*', 'm2'])
  })
})

test('a log whose next segment waits for the sync of its directory is full, and delivers under its marker', async () => {
  const { cluster, uid, disk } = await deliverOnFullDisk()
  const { messageLog } = cluster.node(a)
  disk.bytesMax = Number.POSITIVE_INFINITY
  const other = await cluster.declare('other', a)
  await publish(cluster, other, 3)
  Object.assign(disk, { isWaitingForSpace: true, syncDirectory: () => new Promise(() => {}) })
  await maintain(cluster) // The log has caught up, but the marker must stay.
  expect(messageLog.isDiskFull, 'no block waits yet').toBe(false)
  for (const text of ['y', 'z']) cluster.publish(a, [cluster.handle(a, uid)], text, { bytes: 2_000_000 })
  await cluster.quiet()

  const sink = new TestSink(2)
  consume(cluster.handle(a, other), sink, { prefetch: 2 })
  await pass(cluster, 30)
  expect(sink.seen).toEqual(['m0', 'm1'])
  expect(messageLog.isDiskFull).toBe(true)
})

test('whoever looks behind a consumer finds what that one was to get gone', async () => {
  const { cluster, uid, queue } = await open()
  await publish(cluster, uid, 4)
  const sink = new TestSink(2)
  const told: string[] = []
  consume(queue, sink, { prefetch: 2 })
  queue.statistics((result) => told.push(result.ok ? `ready ${result.value.messagesReady}` : result.error.kind))
  queue.purge((result) => told.push(result.ok ? `purged ${result.value}` : result.error.kind))
  sink.handle?.cancel(() => told.push(`cancelled after ${sink.seen.length}`))
  await cluster.quiet()
  expect(told).toEqual(['ready 2', 'purged 2', 'cancelled after 2'])
})

test('a session that ends while a basic.get waits leaves the message in its queue', async () => {
  const { cluster, uid } = await open()
  await publish(cluster, uid, 1)
  const { disk, directory } = cluster.node(a)
  disk.hold()
  const got = get(cluster.handle(b, uid))
  await cluster.quiet()
  expect(got.text).toBeUndefined()
  cluster.network.break(a, b)
  disk.proceed()
  await cluster.quiet()
  expect(got.text).toBe('error leaderDown')
  expect(directory.localQueue(uid)?.numbers()).toMatchObject({ messagesReady: 1, messagesUnacknowledged: 0 })
  expect(await cluster.texts(cluster.handle(a, uid), 2)).toEqual(['m0', ''])
})

describe('a mirrored queue', () => {
  async function mirrored() {
    const opened = await open()
    const definition = JSON.stringify({
      'ha-mode': 'nodes',
      'ha-params': ['rabbit@a', 'rabbit@b'],
      'ha-sync-mode': 'automatic',
    })
    const policy = { vhost: VHOST, name: 'ha' as PolicyName, pattern: '', applyTo: 'queues', priority: 0 } as const
    opened.cluster.shared.commit({ kind: 'setPolicy', ...policy, definition })
    await opened.cluster.quiet()
    return opened
  }

  async function fail(cluster: QueueCluster, node: NodeId): Promise<void> {
    for (const other of [a, b, c]) if (other !== node) cluster.network.break(node, other)
    cluster.node(node).metadata.isLagging = true
    cluster.shared.commit({ kind: 'nodeDown', node, incarnation: 1 as Incarnation })
    await cluster.quiet()
  }

  test.each([true, false])('is taken over with the marks that it had (persistent: %s)', async (persistent) => {
    const { cluster, uid } = await mirrored()
    await publish(cluster, uid, 5, persistent)
    const there = cluster.handle(c, uid)
    const taken = [await cluster.take(there), await cluster.take(there), await cluster.take(there)]
    expect(taken.map(({ text }) => text)).toEqual(['m0', 'm1', 'm2'])
    there.settle(taken[2]?.index as never, 'requeue')
    await cluster.quiet()
    await fail(cluster, a)
    expect(cluster.record(c, uid).leader).toBe(b)
    expect(await cluster.texts(cluster.handle(c, uid), 6)).toEqual(['m0*', 'm1*', 'm2*', 'm3', 'm4', ''])
  })

  test('hands out nothing that its mirror in sync does not know of (REPLICA-4)', async () => {
    const { cluster, uid, queue } = await mirrored()
    await publish(cluster, uid, 2)
    cluster.network.port(a).hold(b)
    const got = get(queue)
    await cluster.quiet()
    expect(got.text).toBeUndefined()
    cluster.network.port(a).release(b)
    await cluster.quiet()
    expect(got.text).toBe('m0')
  })
})

test('a crash during deliveries marks few messages that were never delivered (DELIVERY-4)', async () => {
  const { cluster, uid, queue } = await open()
  await publish(cluster, uid, 200)
  const sink = new TestSink(0)
  consume(queue, sink)
  for (let i = 0; i < 4; i += 1) {
    sink.give(10)
    await cluster.quiet()
  }
  await restart(cluster, leftBehind(cluster.node(a).disk))
  const marked = (await cluster.texts(cluster.handle(a, uid), 60)).filter((text) => text.endsWith('*'))
  expect(sink.seen).toHaveLength(40)
  expect(marked.length).toBeLessThanOrEqual(40 + 10 + 40 / 8)
})
