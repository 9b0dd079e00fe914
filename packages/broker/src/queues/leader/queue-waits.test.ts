import type { QueueUid } from '@warren/kernel'
import { expect, test } from 'vitest'
import { consume, QueueCluster, TestSink } from '../../../test-support/queue-cluster.ts'

async function open() {
  const cluster = await QueueCluster.open('a')
  const uid = await cluster.declare('q', 'a')
  const { directory } = cluster.node('a')
  const pass = async (ms: number): Promise<void> => {
    cluster.time.advance(ms)
    await cluster.quiet()
  }
  const waits = (of: QueueUid = uid) => {
    const { operator } = directory.localQueue(of)
    const { waitedCount, waitedMs } = operator.numbers()
    return { waitedCount, waitedMs, ...operator.waits.facts() }
  }
  return { cluster, directory, uid, queue: cluster.handle('a', uid), pass, waits }
}

test('a queue knows how long its oldest message has waited, and how long those did that were handed out', async () => {
  const { cluster, directory, queue, pass, waits } = await open()
  expect(waits()).toEqual({ waitedCount: 0, waitedMs: 0 })
  cluster.publish('a', [queue], 'one')
  await pass(3_000)
  cluster.publish('a', [queue], 'two')
  await pass(2_000)
  expect(waits()).toEqual({ waitedCount: 0, waitedMs: 0, oldestWaitMs: 5_000 })
  const { index } = await cluster.take(queue)
  expect(waits()).toEqual({ waitedCount: 1, waitedMs: 5_000, oldestWaitMs: 2_000 })

  queue.settle(index, 'requeue')
  await pass(1_000)
  expect(waits()?.oldestWaitMs).toBe(6_000) // It is the oldest again.
  consume(queue, new TestSink())
  await cluster.quiet()
  expect(waits()).toEqual({ waitedCount: 2, waitedMs: 8_000 }) // What came back is not counted again.
  expect(directory.counts.waits.sum).toBe(8_000)
})

test('the oldest message of a queue with priorities is not the one that comes next', async () => {
  const { cluster, pass, waits } = await open()
  const uid = await cluster.declare('p', 'a', { arguments: { 'x-max-priority': 5 } })
  const queue = cluster.handle('a', uid)
  cluster.publish('a', [queue], 'low')
  await pass(2_000)
  cluster.publish('a', [queue], 'high', { properties: { priority: 5 } })
  await pass(1_000)
  expect(waits(uid)?.oldestWaitMs).toBe(3_000)
  expect(await cluster.texts(queue, 1, true)).toEqual(['high'])
  expect(waits(uid)?.oldestWaitMs).toBe(3_000)
})

test('what a deleted queue has counted stays in the counts of its node', async () => {
  const { cluster, directory, uid, queue } = await open()
  cluster.publish('a', [queue], 'one')
  await cluster.quiet()
  expect(directory.counts.pastPublished).toBe(0)
  const { vhost, name } = queue.record
  cluster.shared.commit({ kind: 'deleteQueue', vhost, name, uid, force: true })
  await cluster.quiet()
  expect(directory.counts).toMatchObject({ pastPublished: 1, pastDiskWrites: 1 })
})
