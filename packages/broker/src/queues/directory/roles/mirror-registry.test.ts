/** The order between a new leader's stream and the former leader's step down. */
import type { NodeId, PolicyName } from '@warren/kernel'
import { expect, test, vi } from 'vitest'
import { QueueCluster, VHOST } from '../../../../test-support/queue-cluster.ts'

const [A, B] = ['a', 'b'] as [NodeId, NodeId]

test('a stream that opens before the former leader steps down leaves no extra message in its replica', async () => {
  const cluster = await QueueCluster.open(A, B)
  const uid = await cluster.declare('q', A)
  const policy = { vhost: VHOST, name: 'ha' as PolicyName, pattern: '', applyTo: 'queues', priority: 0 } as const
  cluster.shared.commit({ kind: 'setPolicy', ...policy, definition: '{"ha-mode":"all","ha-sync-mode":"automatic"}' })
  await cluster.quiet()
  const former = cluster.node(A)
  former.metadata.isLagging = true
  cluster.network.port(B).hold(A)
  cluster.shared.commit({ kind: 'transferLeader', uid, to: B })
  await cluster.quiet()
  cluster.publish(A, [cluster.handle(A, uid)], 'late')
  await cluster.quiet()

  // Deliver the replication session after the metadata has changed, but before the queue receives its event.
  const metadata = former.metadata.current
  const apply = metadata.apply.bind(metadata)
  let isDelivered = false
  vi.spyOn(metadata, 'apply').mockImplementation((index, proposal) => {
    const applied = apply(index, proposal)
    if (proposal.command.kind !== 'transferLeader') return applied
    cluster.network.port(B).release(A)
    isDelivered = cluster.network.port(B).deliverOne()
    return applied
  })
  former.metadata.isLagging = false
  await cluster.quiet()

  expect(isDelivered, 'the session arrived between the command and its event').toBe(true)
  expect(cluster.record(B, uid).syncSet).toEqual([B, A])
  expect(cluster.node(B).directory.localQueue(uid)?.storedRuns().total).toBe(1)
  expect(former.directory.replica(uid)?.size).toBe(1)
})
