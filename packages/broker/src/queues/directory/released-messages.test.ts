import { expect, test } from 'vitest'
import { consume, QueueCluster, TestSink } from '../../../test-support/queue-cluster.ts'

test.each([
  ['unprocessed', 1],
  ['requeue', 0],
])(
  'after five returns as %s, a queue with a delivery limit of 2 has %i messages (RETURNS-1)',
  async (outcome, left) => {
    const cluster = await QueueCluster.open('a')
    const uid = await cluster.declare('q', 'a', { arguments: { 'x-delivery-limit': 2 } })
    const queue = cluster.handle('a', uid)
    const sink = new TestSink()
    consume(queue, sink)
    cluster.publish('a', [queue], 'm')
    await cluster.quiet()
    for (let returns = 0; returns < 5 && returns < sink.indexes.length; returns += 1) {
      queue.settle(sink.indexes[returns], outcome)
      await cluster.quiet()
    }
    expect(cluster.node('a').directory.localQueue(uid).storedRuns().total).toBe(left)
  },
)
