import { contentFramesEnd, copyBody, EXTENSION_TRAILER_BYTES } from '@warren/codec'
import type { ExchangeName, NodeId, PolicyName } from '@warren/kernel'
import { expect, test } from 'vitest'
import { consume, QueueCluster, TestSink, VHOST } from '../../../../test-support/queue-cluster.ts'
import type { QueueHandle } from '../../directory/message-dispatcher.ts'

const COUNT = 200
/** Of `QueueCluster.paging`. */
const PAGE_BYTES = 1024
const names = Array.from({ length: COUNT }, (_, i) => `m${i}`)

/** Most of them are only on disk then. */
async function fill(cluster: QueueCluster, queue: QueueHandle, persistent = true): Promise<void> {
  for (const [i, name] of names.entries()) {
    cluster.publish('a', [queue], name, { persistent, properties: { priority: i % 3 } })
    if (i % 10 === 0) await cluster.quiet()
  }
  await rest(cluster)
}

async function rest(cluster: QueueCluster): Promise<void> {
  for (let seconds = 0; seconds < 5; seconds += 1) {
    cluster.time.advance(1_000)
    await cluster.quiet()
  }
  expect(cluster.node('a').messageLog.hasPagedOut).toBe(true)
}

test.each([true, false])(
  'a consumer gets what is only on disk, in order (persistent: %s) (QUEUE-10)',
  async (isPersistent) => {
    const cluster = await QueueCluster.paging('a')
    const queue = cluster.handle('a', await cluster.declare('q', 'a'))
    await fill(cluster, queue, isPersistent)
    const sink = new TestSink(120)
    consume(queue, sink)
    await cluster.quiet()
    expect(sink.seen).toEqual(names.slice(0, 120))

    for (const index of sink.indexes.slice(50)) queue.settle(index, 'requeue')
    await rest(cluster)
    const next = new TestSink()
    consume(queue, next)
    await cluster.quiet()
    expect(next.seen).toEqual([...names.slice(50, 120).map((name) => `${name}*`), ...names.slice(120)])
  },
)

test('what a consumer without a prefetch limit holds of a backlog is on disk only', async () => {
  const cluster = await QueueCluster.paging('a')
  const queue = cluster.handle('a', await cluster.declare('q', 'a'))
  await fill(cluster, queue)
  const sink = new TestSink()
  consume(queue, sink)
  await rest(cluster)
  const { messageLog } = cluster.node('a')
  expect(sink.seen.length).toBe(COUNT)
  expect(messageLog.liveBytes).toBeGreaterThan(16 * PAGE_BYTES)
  expect(messageLog.contentBytes).toBeLessThanOrEqual(2 * PAGE_BYTES)

  await new Promise<void>((resolve) => sink.handle?.cancel(resolve))
  queue.takeBack(Float64Array.from(sink.indexes))
  const next = new TestSink()
  consume(queue, next)
  await cluster.quiet()
  expect(next.seen).toEqual(names.map((name) => `${name}*`))
})

test('whoever gets or purges finds the queue as its consumers leave it', async () => {
  const cluster = await QueueCluster.paging('a')
  const queue = cluster.handle('a', await cluster.declare('q', 'a'))
  await fill(cluster, queue)
  const sink = new TestSink(1)
  consume(queue, sink)
  const purged = new Promise((resolve) => queue.purge(resolve))
  expect(await cluster.texts(queue, 1)).toEqual([''])
  expect(await purged).toEqual({ ok: true, value: COUNT - 1 })
  expect(sink.seen).toEqual(['m0'])
})

test('priorities, times to live and dead letters are right after a start that left contents on disk', async () => {
  const cluster = await QueueCluster.paging('a')
  const args = { 'x-max-priority': 2, 'x-message-ttl': 60_000, 'x-dead-letter-exchange': '' }
  const uid = await cluster.declare('q', 'a', { arguments: { ...args, 'x-dead-letter-routing-key': 'dead' } })
  const dead = await cluster.declare('dead', 'a')
  await fill(cluster, cluster.handle('a', uid))
  const { disk, directory, messageLog } = cluster.node('a')
  directory.close()
  await messageLog.close()

  await cluster.boot('a' as NodeId, disk)
  const queue = cluster.handle('a', uid)
  const byPriority = [2, 1, 0].flatMap((priority) => names.filter((_, i) => i % 3 === priority))
  expect(await cluster.texts(queue, 90, true)).toEqual(byPriority.slice(0, 90))
  cluster.time.advance(60_000)
  await cluster.quiet()
  expect(await cluster.texts(queue, 1)).toEqual([''])
  const deadLetters = await cluster.texts(cluster.handle('a', dead), COUNT - 90, true)
  expect([...deadLetters].sort()).toEqual(byPriority.slice(90).sort())
})

test('a mirror is filled from the disk, and its own consumers read what it has there', async () => {
  const cluster = await QueueCluster.paging('a', 'b')
  const uid = await cluster.declare('q', 'a')
  const queue = cluster.handle('a', uid)
  await fill(cluster, queue)
  const definition = JSON.stringify({ 'ha-mode': 'all', 'ha-sync-mode': 'automatic' })
  const policy = { vhost: VHOST, name: 'all' as PolicyName, pattern: '.*', applyTo: 'queues', priority: 0 } as const
  cluster.shared.commit({ kind: 'setPolicy', ...policy, definition })
  await rest(cluster)
  expect(cluster.record('a', uid).syncSet).toEqual(['a', 'b'])

  const sink = new TestSink()
  consume(cluster.handle('b', uid), sink)
  await cluster.quiet()
  expect(sink.seen).toEqual(names)
})

test('what an operator carries elsewhere arrives in order, although some of it comes from the disk', async () => {
  const cluster = await QueueCluster.paging('a')
  const uid = await cluster.declare('q', 'a')
  const target = cluster.handle('a', await cluster.declare('r', 'a'))
  await fill(cluster, cluster.handle('a', uid))
  const local = cluster.node('a').directory.localQueue(uid)
  const outcomes: string[] = []
  for (const index of local?.peek().near(0, false, COUNT) ?? []) {
    const way = { exchange: '' as ExchangeName, routingKey: 'r', extraKeys: [], headers: [] }
    local?.operator.mover.move({ index, isCopy: false, targetOf: () => way, done: (outcome) => outcomes.push(outcome) })
  }
  await cluster.quiet()
  expect(outcomes).toEqual(names.map(() => 'moved'))
  expect(await cluster.texts(target, COUNT)).toEqual(names)
})

test('a browser reads paged-out messages with their extensions', async () => {
  const cluster = await QueueCluster.paging('a')
  const uid = await cluster.declare('q', 'a')
  for (const name of names) cluster.publish('a', [cluster.handle('a', uid)], name, { extension: `of ${name}` })
  await rest(cluster)
  const contents: Buffer[] = []
  const queue = cluster.node('a').directory.localQueue(uid)
  queue?.browse(0, COUNT, (page) => page.ok && contents.push(...page.value.messages.map(({ content }) => content)))
  await cluster.quiet()
  const extensionOf = (content: Buffer) =>
    content.subarray(contentFramesEnd(content, content.length), -EXTENSION_TRAILER_BYTES).toString()
  expect(contents.map(extensionOf)).toEqual(names.map((name) => `of ${name}`))
})

test('who only looks reads from the disk, too', async () => {
  const cluster = await QueueCluster.paging('a')
  const uid = await cluster.declare('q', 'a')
  await fill(cluster, cluster.handle('a', uid))
  const peek = cluster.node('a').directory.localQueue(uid)?.peek()
  const seen: (string | undefined)[] = []
  for (const index of peek?.near(0, false, COUNT) ?? []) {
    peek?.read(index, (message) => {
      seen.push(message && copyBody(message.source, message.contentStart, message.contentEnd).toString().trimEnd())
    })
  }
  await cluster.quiet()
  expect([...seen].sort()).toEqual([...names].sort())
})

test('a queue tells about how many of its messages are only on disk, and another one beside it that none is', async () => {
  const cluster = await QueueCluster.paging('a')
  const [deep, fresh] = [await cluster.declare('deep', 'a'), await cluster.declare('fresh', 'a')]
  await fill(cluster, cluster.handle('a', deep))
  cluster.publish('a', [cluster.handle('a', fresh)], 'new')
  const { directory, messageLog } = cluster.node('a')
  const [told = 0, other] = [deep, fresh].map(
    (uid) => directory.localQueue(uid)?.operator.waits.facts().messagesPagedOut,
  )
  expect(messageLog.paging.pagedOutMessages).toBeGreaterThan(COUNT / 2)
  expect(Math.abs(told - messageLog.paging.pagedOutMessages)).toBeLessThan(COUNT / 20)
  expect(other).toBeUndefined()
})
