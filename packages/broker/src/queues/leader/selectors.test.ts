import { ContentMatcher } from '@warren/amqp10-codec'
import { plainToTable } from '@warren/codec'
import { MemoryDisk } from '@warren/fakes'
import { describe, expect, onTestFinished, test, vi } from 'vitest'
import { consume, QueueCluster, TestSink } from '../../../test-support/queue-cluster.ts'
import { SELECTORS_MAX } from './selectors.ts'

const selecting = (selector) => ({ arguments: plainToTable({ 'x-jms-selector': selector }) })

async function fill(cluster, queue, count) {
  for (let n = 0; n < count; n += 1) {
    cluster.publish('a', [queue], `m${n}`, { persistent: true, properties: { headers: plainToTable({ n }) } })
    if (n % 10 === 0) await cluster.quiet()
  }
  await rest(cluster)
}

async function rest(cluster) {
  for (let seconds = 0; seconds < 5; seconds += 1) {
    cluster.time.advance(1_000)
    await cluster.quiet()
  }
}

test('selectors and a plain consumer read different parts of a paged-out queue, and a drain waits for the disk', async () => {
  const cluster = await QueueCluster.paging('a')
  const queue = cluster.handle('a', await cluster.declare('q', 'a'))
  await fill(cluster, queue, 200)
  expect(cluster.node('a').messageLog.hasPagedOut).toBe(true)
  const [plain, middle, end] = [new TestSink(3), new TestSink(), new TestSink()]
  consume(queue, end, selecting('n IN (150, 199)'))
  let drained: string[] | undefined
  end.handle.afterDeliveries(() => {
    drained = [...end.seen]
  })
  consume(queue, middle, selecting('n = 70'))
  consume(queue, plain)
  await cluster.quiet()
  expect([plain.seen, middle.seen, drained]).toEqual([['m0', 'm1', 'm2'], ['m70'], ['m150', 'm199']])
  await rest(cluster)
  queue.settle(middle.indexes[0], 'requeue')
  await cluster.quiet()
  expect(middle.seen).toEqual(['m70', 'm70*'])
})

test('a message that a selector took from the middle is marked as redelivered after a crash', async () => {
  const cluster = await QueueCluster.open('a')
  const uid = await cluster.declare('q', 'a')
  await fill(cluster, cluster.handle('a', uid), 50)
  const disk = new MemoryDisk()
  const sink = new TestSink(1)
  sink.deliver = () => {
    sink.hasCredit = () => false
    for (const [name, bytes] of cluster.node('a').disk.files) disk.files.set(name, Buffer.from(bytes))
  }
  consume(cluster.handle('a', uid), sink, selecting('n = 30'))
  await cluster.quiet()
  await cluster.boot('a', disk)
  await cluster.quiet()
  const next = new TestSink()
  consume(cluster.handle('a', uid), next, selecting('n IN (30, 31)'))
  await cluster.quiet()
  expect(next.seen).toEqual(['m30*', 'm31'])
})

test('consumers that follow each other with the same selector search the backlog once', async () => {
  const cluster = await QueueCluster.open('a')
  const queue = cluster.handle('a', await cluster.declare('q', 'a'))
  await fill(cluster, queue, 100)
  const matches = vi.spyOn(ContentMatcher.prototype, 'matches')
  onTestFinished(() => matches.mockRestore())
  for (let n = 90; n < 100; n += 1) {
    const sink = new TestSink(1)
    consume(queue, sink, selecting('n >= 90'))
    await cluster.quiet()
    sink.handle.cancel(() => {})
    expect(sink.seen).toEqual([`m${n}`])
  }
  expect(matches).toHaveBeenCalledTimes(100)
})

test('an invalid selector is refused through another node, and so is one more than the limit', async () => {
  const cluster = await QueueCluster.open('a', 'b')
  const uid = await cluster.declare('q', 'a')
  for (let n = 0; n < SELECTORS_MAX; n += 1) consume(cluster.handle('a', uid), new TestSink(0), selecting(`n = ${n}`))
  const outcomes = [7, 'n = -1', 'n = 0'].map((text) =>
    consume(cluster.handle('b', uid), new TestSink(), selecting(text)),
  )
  await cluster.quiet()
  expect(outcomes.map(({ refused }) => refused?.text)).toEqual([
    'the selector must be a string',
    `the queue already has ${SELECTORS_MAX} different selectors`,
    undefined,
  ])
})

describe.each([{}, { 'x-queue-type': 'quorum' }, { 'x-max-priority': 9 }])('skipped messages in %o', (declared) => {
  /** Of the three matches, m1 is requeued, m3 is acknowledged and m5 stays unacknowledged. */
  async function skip(cluster) {
    const uid = await cluster.declare('q', 'a', { arguments: declared })
    const queue = cluster.handle('a', uid)
    await fill(cluster, queue, 6)
    const sink = new TestSink(3)
    consume(queue, sink, selecting('n IN (1, 3, 5)'))
    await rest(cluster)
    queue.settle(sink.indexes[0], 'requeue')
    queue.settle(sink.indexes[1], 'ack')
    await rest(cluster)
    return uid
  }

  async function crash(cluster) {
    const disk = new MemoryDisk()
    for (const [name, bytes] of cluster.node('a').disk.files) disk.files.set(name, Buffer.from(bytes))
    await cluster.boot('a', disk)
    await rest(cluster)
  }

  async function received(cluster, node, uid, wishes = {}) {
    const sink = new TestSink()
    consume(cluster.handle(node, uid), sink, wishes)
    await rest(cluster)
    return sink.seen
  }

  test('are not marked as redelivered after a crash, unless they were delivered later', async () => {
    const cluster = await QueueCluster.open('a')
    const uid = await skip(cluster)
    await crash(cluster)
    expect(await received(cluster, 'a', uid, selecting('n = 2'))).toEqual(['m2'])
    await crash(cluster)
    expect(await received(cluster, 'a', uid)).toEqual(['m0', 'm1*', 'm2*', 'm4', 'm5*'])
  })
})
