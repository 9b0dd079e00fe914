/** The objects that the publish path reuses must not keep deleted queues or closed channels in memory. */
import { areCollected } from '@warren/fakes/heap'
import { expect, test } from 'vitest'
import { QueueCluster, TestTracker, VHOST } from '../../../test-support/queue-cluster.ts'

async function openWithQueues() {
  const cluster = await QueueCluster.open('a', 'b')
  const policy = { vhost: VHOST, name: 'ha', pattern: 'mirrored', applyTo: 'queues', priority: 0 }
  cluster.shared.commit({ kind: 'setPolicy', ...policy, definition: '{"ha-mode":"all"}' })
  const uids = [await cluster.declare('classic', 'a'), await cluster.declare('mirrored', 'a')]
  await cluster.quiet()
  return { cluster, uids }
}

function publish(cluster: QueueCluster, node: string, uids): WeakRef<TestTracker> {
  const tracker = new TestTracker()
  cluster.publish(
    node,
    uids.map((uid) => cluster.handle(node, uid)),
    'text',
    { tracker },
  )
  return new WeakRef(tracker)
}

test.each(['a', 'b'])('the targets of the last publish on %s are freed after their deletion', async (node) => {
  const { cluster, uids } = await openWithQueues()
  const handles = uids.map((uid) => new WeakRef(cluster.handle('a', uid)))
  publish(cluster, node, uids)
  await cluster.quiet()

  for (const name of ['classic', 'mirrored'])
    cluster.shared.commit({ kind: 'deleteQueue', vhost: VHOST, name, force: true })
  await cluster.pass(2_000)
  expect(await areCollected(handles)).toBe(true)
  expect(cluster.node('a').directory.openCount).toBe(0)
})

test("another node's mirrored queue does not keep its last publisher", async () => {
  const { cluster, uids } = await openWithQueues()
  const tracker = publish(cluster, 'b', uids)
  await cluster.pass(2_000)
  expect(await areCollected([tracker])).toBe(true)
  expect(cluster.node('b').directory.remoteCount).toBe(2)
})
