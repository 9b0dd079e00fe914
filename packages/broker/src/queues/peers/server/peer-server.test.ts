import { type NodeId, present } from '@warren/kernel'
import { expect, test } from 'vitest'
import { consume, QueueCluster, TestSink } from '../../../../test-support/queue-cluster.ts'

test('a remote consumer whose cancel is still waiting when the session ends receives nothing more', async () => {
  const cluster = await QueueCluster.open('a', 'b')
  const uid = await cluster.declare('q', 'a')
  const queue = present(cluster.node('a').directory.localQueue(uid))
  const sink = new TestSink()
  consume(cluster.handle('b', uid), sink)
  await cluster.quiet()
  // The queue is paused as if it were reading messages from disk, so the cancel has to wait behind m1.
  queue.pump.sliced.block()
  cluster.publish('a', [queue], 'm1')
  present(sink.handle).cancel(() => {})
  await cluster.quiet()
  cluster.network.break('a' as NodeId, 'b' as NodeId)
  queue.pump.sliced.unblock()
  queue.pump.mark()
  await cluster.quiet()
  expect(await cluster.texts(queue, 1)).toEqual(['m1'])
})
