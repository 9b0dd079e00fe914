/** A mirror that nobody waits for, of a long queue, over a lane that takes less than publishers give. */
import type { LogIndex, NodeId, PolicyName } from '@warren/kernel'
import { expect, test } from 'vitest'
import { QueueCluster, VHOST } from '../../../test-support/queue-cluster.ts'

const [a, b] = ['a' as NodeId, 'b' as NodeId]

test('it is not compared with the whole queue each time that its lane has room', async () => {
  const cluster = await QueueCluster.open(a, b)
  const uid = await cluster.declare('q', a)
  const queue = cluster.handle(a, uid)
  for (let i = 0; i < 20_000; i += 1) cluster.publish(a, [queue], 'm')
  await cluster.quiet()
  const policy = { vhost: VHOST, name: 'ha' as PolicyName, pattern: '', applyTo: 'queues', priority: 0 } as const
  cluster.shared.commit({ kind: 'setPolicy', ...policy, definition: '{"ha-mode":"all","ha-sync-mode":"manual"}' })
  await cluster.quiet()
  const mirrors = cluster.node(a).directory.localQueue(uid)?.mirrors
  const before = mirrors?.sessionOf(b) ?? 0

  cluster.network.windowBytes = 50_000
  cluster.network.port(b).hold(a) // Its answers take long, as they do over a lane that is full.
  for (let turn = 0; turn < 50; turn += 1) {
    for (let i = 0; i < 20; i += 1) cluster.publish(a, [queue], 'm', { bytes: 10_000 })
    await cluster.quiet()
  }
  expect((mirrors?.sessionOf(b) ?? 0) - before).toBeLessThan(3)

  cluster.network.port(b).release(a)
  cluster.network.windowBytes = Number.POSITIVE_INFINITY
  for (let second = 0; second < 5; second += 1) {
    cluster.time.advance(1_000)
    await cluster.quiet()
  }
  cluster.publish(a, [queue], 'last')
  await cluster.quiet()
  const last = cluster.node(a).directory.localQueue(uid)?.lastIndex as LogIndex
  expect(cluster.node(b).directory.replica(uid)?.holds(last)).toBe(true)
})
