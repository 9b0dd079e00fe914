/** What a node does with a queue that it had in sync, and mirrors no more. */
import type { Incarnation, NodeId, PolicyName, QueueUid } from '@warren/kernel'
import { expect, test } from 'vitest'
import { QueueCluster, VHOST } from '../../../test-support/queue-cluster.ts'

const [a, b, c] = ['a' as NodeId, 'b' as NodeId, 'c' as NodeId]
const POLICY = { vhost: VHOST, name: 'ha' as PolicyName }

/** Queue `q` of ten messages, led by a, with a mirror in sync on b. */
async function mirrored(): Promise<{ cluster: QueueCluster; uid: QueueUid }> {
  const cluster = await QueueCluster.open(a, b, c)
  const definition = '{"ha-mode":"nodes","ha-params":["rabbit@a","rabbit@b"],"ha-sync-mode":"automatic"}'
  cluster.shared.commit({ kind: 'setPolicy', ...POLICY, pattern: '', applyTo: 'queues', definition, priority: 0 })
  const uid = await cluster.declare('q', a)
  for (let i = 0; i < 10; i += 1) cluster.publish(a, [cluster.handle(a, uid)], `m${i}`)
  await cluster.quiet()
  expect(cluster.record(a, uid).syncSet).toEqual([a, b])
  return { cluster, uid }
}

async function pass(cluster: QueueCluster, seconds: number): Promise<void> {
  for (let second = 0; second < seconds; second += 1) {
    cluster.time.advance(1_000)
    await cluster.quiet()
  }
}

/** The node is gone, and nobody knows. */
async function die(cluster: QueueCluster, node: NodeId): Promise<void> {
  for (const other of [a, b, c]) if (other !== node) cluster.network.break(node, other)
  await cluster.quiet()
  cluster.node(node).metadata.isLagging = true
  cluster.node(node).directory.close()
}

test('a mirror that nobody wants any more lets go once the leader has said that it may', async () => {
  const { cluster, uid } = await mirrored()
  cluster.shared.commit({ kind: 'clearPolicy', ...POLICY })
  await pass(cluster, 10)
  expect(cluster.record(a, uid)).toMatchObject({ leader: a, mirrors: [], parted: [] })
  expect(cluster.node(b).directory.replica(uid)).toBeUndefined()
  expect(cluster.node(b).messageLog.liveMessages).toBe(0)
})

test.each([
  ['by a node that goes on', false],
  ['by a node that has started anew since', true],
])(
  'of a leader that has died unnoticed the last copy stays, %s, and leads once the leader is taken out',
  async (_, restarts) => {
    const { cluster, uid } = await mirrored()
    await die(cluster, a)
    cluster.shared.commit({ kind: 'clearPolicy', ...POLICY })
    await pass(cluster, 10)
    if (restarts) {
      const { directory, messageLog, disk } = cluster.node(b)
      directory.close()
      await messageLog.close()
      await cluster.boot(b, disk)
      await pass(cluster, 10)
    }
    expect(cluster.node(b).messageLog.liveMessages).toBe(10)
    cluster.shared.commit({ kind: 'nodeDown', node: a, incarnation: 1 as Incarnation })
    await pass(cluster, 10)
    cluster.shared.commit({ kind: 'removeMember', id: a })
    await pass(cluster, 1)
    expect(cluster.record(c, uid)).toMatchObject({ leader: b, state: 'running' })
    expect(cluster.node(b).directory.localQueue(uid)?.readyCount).toBe(10)
  },
)
