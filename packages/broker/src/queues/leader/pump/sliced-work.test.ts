import { expect, test, vi } from 'vitest'
import { consume, QueueCluster, TestSink } from '../../../../test-support/queue-cluster.ts'
import { DROPPED_MAX } from '../../../turn.ts'
import type { LocalQueue } from '../local-queue.ts'
import { UNACKED_SPANS_MAX } from './counted-messages.ts'
import { RETURNED_MAX } from './sliced-work.ts'

test('what comes back by the thousand comes a part in each turn, and whole and in order for everybody', async () => {
  const cluster = await QueueCluster.open('a')
  const uid = await cluster.declare('q', 'a')
  const queue = cluster.handle('a', uid)
  const [gone, next] = [new TestSink(), new TestSink()]
  consume(queue, gone)
  const count = 2 * RETURNED_MAX + 1
  for (let i = 0; i < count; i += 1) cluster.publish('a', [queue], `m${i}`, { persistent: false })
  await cluster.quiet()
  expect(gone.indexes.length).toBe(count)

  await new Promise<void>((resolve) => gone.handle?.cancel(resolve))
  consume(queue, next)
  queue.takeBack(Float64Array.from(gone.indexes))
  let ready = 0
  queue.statistics((result) => {
    ready = result.ok ? result.value.messagesReady + result.value.messagesUnacknowledged : 0
  })
  const { turn, directory } = cluster.node('a')
  turn.run()
  expect([directory.localQueue(uid)?.readyCount, next.seen.length, ready]).toEqual([RETURNED_MAX, 0, 0])
  await cluster.quiet()
  expect(ready).toBe(count)
  expect(next.seen).toEqual(gone.seen.map((text) => `${text}*`))
})

test('a queue that is deleted meanwhile answers whoever waits', async () => {
  const cluster = await QueueCluster.open('a')
  const uid = await cluster.declare('q', 'a')
  const queue = cluster.handle('a', uid)
  const sink = new TestSink()
  consume(queue, sink)
  for (let i = 0; i <= RETURNED_MAX; i += 1) cluster.publish('a', [queue], 'm', { persistent: false })
  await cluster.quiet()
  queue.takeBack(Float64Array.from(sink.indexes))
  const answers: unknown[] = []
  queue.purge((result) => answers.push(result))
  cluster.node('a').directory.localQueue(uid)?.close('queueDeleted')
  expect(answers).toEqual([{ ok: false, error: { kind: 'notFound' } }])
  expect(cluster.node('a').messageLog.liveMessages).toBe(0)
})

test('so does what a consumer of another node had', async () => {
  const cluster = await QueueCluster.open('a', 'b')
  const uid = await cluster.declare('q', 'a')
  const queue = cluster.handle('b', uid)
  const [gone, next] = [new TestSink(), new TestSink()]
  consume(queue, gone)
  const count = 2 * RETURNED_MAX + 1
  for (let i = 0; i < count; i += 1) cluster.publish('a', [cluster.handle('a', uid)], `m${i}`, { persistent: false })
  await cluster.quiet()
  gone.handle?.cancel(() => {})
  consume(cluster.handle('a', uid), next)
  await cluster.quiet()

  const local = cluster.node('a').directory.localQueue(uid) as LocalQueue
  const step = vi.spyOn(local.pump.sliced, 'step')
  queue.takeBack(Float64Array.from(gone.indexes))
  await cluster.quiet()
  expect(step).toHaveBeenCalledTimes(3)
  expect(next.seen).toEqual(gone.seen.map((text) => `${text}*`))
})

test.for(['release', 'unprocessed'] as const)('another node settles in slices with the outcome %s', async (outcome) => {
  const cluster = await QueueCluster.open('a', 'b')
  const uid = await cluster.declare('q', 'a')
  const queue = cluster.handle('b', uid)
  const gone = new TestSink()
  consume(queue, gone)
  const count = 2 * RETURNED_MAX + 1
  for (let i = 0; i < count; i += 1) cluster.publish('a', [cluster.handle('a', uid)], 'm', { persistent: false })
  await cluster.quiet()
  gone.handle?.cancel(() => {})
  await cluster.quiet()

  const local = cluster.node('a').directory.localQueue(uid) as LocalQueue
  const step = vi.spyOn(local.pump.sliced, 'step')
  const settle = vi.spyOn(local.machine, 'settle')
  for (const index of gone.indexes) queue.settle(index, outcome)
  await cluster.quiet()
  expect(step).toHaveBeenCalledTimes(3)
  expect(settle.mock.calls.map(([index, how]) => `${index} ${how}`)).toEqual(
    gone.indexes.map((index) => `${index} ${outcome}`),
  )
})

/** Queue `q` on node `a`, with a message more than is let go of in two turns. */
async function withBacklog(facts: Parameters<QueueCluster['declare']>[2] = {}) {
  const cluster = await QueueCluster.open('a')
  const uid = await cluster.declare('q', 'a', facts)
  const queue = cluster.handle('a', uid)
  const count = 2 * DROPPED_MAX + 1
  for (let i = 0; i < count; i += 1) cluster.publish('a', [queue], 'old', { persistent: false })
  await cluster.quiet()
  return { cluster, uid, queue, count, node: cluster.node('a') }
}

test.for([{}, { 'x-max-priority': 5 }, { 'x-message-group-key': 'key' }])(
  'a purge takes a part in each turn, hands none of it out, and spares what comes meanwhile: %j',
  async (queueArguments) => {
    const { cluster, queue, count, node } = await withBacklog({ arguments: queueArguments })
    const answers: unknown[] = []
    queue.purge((result) => answers.push(result))
    expect([answers, node.messageLog.liveMessages]).toEqual([[], count - DROPPED_MAX])

    const sink = new TestSink()
    consume(queue, sink)
    cluster.publish('a', [queue], 'new', { properties: { priority: 5 } })
    queue.statistics((result) => answers.push(result.ok && result.value.messagesUnacknowledged))
    await cluster.quiet()
    expect([answers, sink.seen]).toEqual([[{ ok: true, value: count }, 1], ['new']])
    expect(node.messageLog.liveMessages).toBe(1)
  },
)

const ORDERS = [{}, { 'x-max-priority': 5 }, { 'x-message-group-key': 'key' }, { 'x-queue-type': 'quorum' }]

test.for(ORDERS)('a purge of a range spares later messages and those that were unacknowledged: %j', async (table) => {
  const cluster = await QueueCluster.open('a')
  const uid = await cluster.declare('q', 'a', { arguments: table })
  const queue = cluster.handle('a', uid)
  for (const text of ['held', 'old1', 'old2']) cluster.publish('a', [queue], text)
  await cluster.quiet()
  const held = await cluster.take(queue)
  const { operator } = cluster.node('a').directory.localQueue(uid)
  const range = operator.waitingRange()
  expect(range.count).toBe(2)

  queue.settle(held.index, 'requeue')
  cluster.publish('a', [queue], 'new', { properties: { priority: 5 } })
  await cluster.quiet()
  const purged = new Promise((resolve) => operator.purgeRange(range, resolve))
  const sink = new TestSink()
  consume(queue, sink)
  await cluster.quiet()
  expect(await purged).toEqual({ ok: true, value: 2 })
  expect(sink.seen.toSorted()).toEqual(['held*', 'new'])
})

test('a purge of a range takes no later message in place of a consumed one', async () => {
  const cluster = await QueueCluster.open('a')
  const uid = await cluster.declare('q', 'a')
  const queue = cluster.handle('a', uid)
  for (const text of ['old1', 'old2']) cluster.publish('a', [queue], text)
  await cluster.quiet()
  const { operator } = cluster.node('a').directory.localQueue(uid)
  const range = operator.waitingRange()
  queue.settle((await cluster.take(queue)).index, 'ack')
  cluster.publish('a', [queue], 'new')
  await cluster.quiet()

  operator.purgeRange(range, () => {})
  const sink = new TestSink()
  consume(queue, sink)
  await cluster.quiet()
  expect(sink.seen).toEqual(['new'])
})

test.for([
  [{}, 3],
  [{}, 2 * UNACKED_SPANS_MAX + 10],
  [{ 'x-queue-type': 'quorum' }, 3],
  [{ 'x-delayed-retry-type': 'all', 'x-delayed-retry-min': 60_000 }, 3],
])('a purge of a range spares the unacknowledged messages between counted ones: %j, %i', async ([table, length]) => {
  const cluster = await QueueCluster.open('a')
  const uid = await cluster.declare('q', 'a', { arguments: table })
  const queue = cluster.handle('a', uid)
  for (let at = 0; at < length; at += 1) cluster.publish('a', [queue], at % 2 === 0 ? 'counted' : 'held')
  cluster.publish('a', [queue], 'fresh')
  await cluster.quiet()
  const taken = []
  for (let at = 0; at < length; at += 1) taken.push((await cluster.take(queue)).index)
  const requeue = (parity) => {
    for (const index of taken.filter((_, at) => at % 2 === parity)) queue.settle(index, 'requeue')
    return cluster.quiet()
  }
  await requeue(0)
  const { operator } = cluster.node('a').directory.localQueue(uid)
  const range = operator.waitingRange()
  await requeue(1)

  operator.purgeRange(range, () => {})
  operator.endRetryDelays()
  const sink = new TestSink()
  consume(queue, sink)
  await cluster.quiet()
  expect(sink.seen.filter((text) => text === 'held*')).toHaveLength(Math.floor(length / 2))
  // The last span covers several messages, of which it spares all that were requeued.
  expect(sink.seen.filter((text) => text !== 'held*')).toEqual(length === 3 ? [] : Array(5).fill('counted*'))
})

test('a purge of a range drops its delayed messages, but no later ones', async () => {
  const cluster = await QueueCluster.open('a')
  const uid = await cluster.declare('q', 'a', {
    arguments: { 'x-delayed-retry-type': 'all', 'x-delayed-retry-min': 60_000 },
  })
  const queue = cluster.handle('a', uid)
  const publishAndRequeue = async (text) => {
    cluster.publish('a', [queue], text)
    await cluster.quiet()
    queue.settle((await cluster.take(queue)).index, 'requeue')
  }
  await publishAndRequeue('old')
  const { operator } = cluster.node('a').directory.localQueue(uid)
  const range = operator.waitingRange()
  await publishAndRequeue('new')
  expect(operator.numbers().messagesDelayed).toBe(2)

  operator.purgeRange(range, () => {})
  operator.endRetryDelays()
  const sink = new TestSink()
  consume(queue, sink)
  await cluster.quiet()
  expect(sink.seen).toEqual(['new*'])
})

test('a range stays valid while its paged-out queue falls asleep and takes more messages', async () => {
  const cluster = await QueueCluster.sleeping(1000, ['a'], { pageBytes: 1024, memoryBytes: 0 })
  const uid = await cluster.declare('q', 'a')
  const { directory } = cluster.node('a')
  for (let i = 0; i < 50; i += 1) cluster.publish('a', [cluster.handle('a', uid)], 'old'.repeat(50))
  await cluster.quiet()
  const range = directory.localQueue(uid).operator.waitingRange()
  for (let i = 0; i < 6; i += 1) await cluster.pass(500)
  cluster.publish('a', [cluster.handle('a', uid)], 'new')
  await cluster.quiet()
  expect(directory.dormant.find(uid)?.size).toBe(51)

  directory.localQueue(uid).operator.purgeRange(range, () => {})
  const sink = new TestSink()
  consume(cluster.handle('a', uid), sink)
  await cluster.quiet()
  expect(sink.seen).toEqual(['new'])
})

test('a purge of a range works in slices, and ends at its count', async () => {
  const { cluster, uid, count, node } = await withBacklog({})
  const { operator } = node.directory.localQueue(uid)
  const answers = []
  operator.purgeRange({ ...operator.waitingRange(), count: count - 3 }, (result) => answers.push(result))
  expect(node.messageLog.liveMessages).toBe(count - RETURNED_MAX)
  await cluster.quiet()
  expect(answers).toEqual([{ ok: true, value: count - 3 }])
  expect(node.messageLog.liveMessages).toBe(3)
})

test('a queue that is deleted while it is purged says so, and lets go of the rest a part in each turn', async () => {
  const { cluster, uid, queue, node } = await withBacklog()
  const answers: unknown[] = []
  queue.purge((result) => answers.push(result))
  node.directory.localQueue(uid)?.close('queueDeleted')
  expect([answers, node.messageLog.liveMessages]).toEqual([[{ ok: false, error: { kind: 'notFound' } }], 1])
  await cluster.quiet()
  expect(node.messageLog.liveMessages).toBe(0)
})

test('who asks while a backlog expires holds nobody up, and hears when it has', async () => {
  const { cluster, queue, count, node } = await withBacklog({ arguments: { 'x-message-ttl': 60_000 } })
  cluster.time.skip(60_000)
  const answers: unknown[] = []
  queue.statistics((result) => answers.push(result.ok && result.value.messagesReady))
  expect([answers, node.messageLog.liveMessages]).toEqual([[], count - DROPPED_MAX])
  await cluster.quiet()
  expect([answers, node.messageLog.liveMessages]).toEqual([[0], 0])
})
