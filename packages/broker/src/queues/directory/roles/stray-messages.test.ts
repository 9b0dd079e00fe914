/** What the log of a node has of a queue that went to another one: its consumers there may have acknowledged it. */

import { MemoryDisk } from '@warren/fakes'
import type { LogIndex, NodeId, PolicyName, QueueUid } from '@warren/kernel'
import { expect, test } from 'vitest'
import { QueueCluster, VHOST } from '../../../../test-support/queue-cluster.ts'

const [a, b] = ['a' as NodeId, 'b' as NodeId]

test('it is let go at the next start, once the node knows all that was decided before, and reaches the leader', async () => {
  const { cluster, uid } = await withTenMessages()
  // The node will crash before it has on disk that it lets them go.
  const left = new MemoryDisk()
  for (const [name, bytes] of cluster.node(a).disk.files) left.files.set(name, Buffer.from(bytes))
  await moveTo(b, cluster, uid)

  const restarted = await restart(cluster, left, 2)
  await cluster.quiet()
  expect(restarted.messageLog.liveMessages).toBe(10)
  await announce(cluster)
  cluster.time.advance(1_000)
  await cluster.quiet()
  // On the other side of a partition the same is said of this node: then both would let go.
  expect(restarted.messageLog.liveMessages).toBe(10)
  cluster.network.connect(a, b)
  await cluster.quiet()
  cluster.time.advance(1_000)
  await cluster.quiet()
  expect(restarted.messageLog.liveMessages).toBe(0)
  expect(restarted.messageLog.durableSequence).toBe(restarted.messageLog.appendedSequence)
  expect((await restart(cluster, left, 3)).messageLog.liveMessages).toBe(0)
})

test('it does not come back with the queue when the node starts anew', async () => {
  const { cluster, uid } = await withTenMessages()
  const last = cluster.node(a).directory.localQueue(uid)?.lastIndex as LogIndex
  const position = cluster.node(a).directory.localQueue(uid)?.positionOf(last)
  await moveTo(b, cluster, uid)
  // So a message that was in other queues too is not written again for this one when the log is compacted.
  expect(cluster.node(a).messageLog.isSettled?.(uid, last, position)).toBe(true)
  for (let i = 0; i < 9; i += 1) expect((await cluster.take(cluster.handle(b, uid), true)).text).toBe(`m${i}*`)
  await cluster.quiet()
  await moveTo(a, cluster, uid)
  expect(cluster.node(a).directory.localQueue(uid)?.readyCount).toBe(1)

  await restart(cluster, cluster.node(a).disk, 2)
  await announce(cluster)
  expect(cluster.node(a).directory.localQueue(uid)?.readyCount).toBe(1)
})

async function withTenMessages(): Promise<{ cluster: QueueCluster; uid: QueueUid }> {
  const cluster = await QueueCluster.open(a, b)
  const uid = await cluster.declare('q', a)
  for (let i = 0; i < 10; i += 1) cluster.publish(a, [cluster.handle(a, uid)], `m${i}`)
  await cluster.quiet()
  return { cluster, uid }
}

async function moveTo(node: NodeId, cluster: QueueCluster, uid: QueueUid): Promise<void> {
  const definition = JSON.stringify({
    'ha-mode': 'nodes',
    'ha-params': [`rabbit@${node}`],
    'ha-sync-mode': 'automatic',
  })
  const policy = { vhost: VHOST, name: 'ha' as PolicyName, pattern: '', applyTo: 'queues', definition, priority: 0 }
  cluster.shared.commit({ kind: 'setPolicy', ...policy } as const)
  for (let second = 0; second < 15; second += 1) {
    cluster.time.advance(1_000)
    await cluster.quiet()
  }
  expect(cluster.record(a, uid)).toMatchObject({ leader: node, mirrors: [] })
}

/** Node a, which the others do not know of yet. */
async function restart(cluster: QueueCluster, disk: MemoryDisk, incarnation: number) {
  const { directory, messageLog } = cluster.node(a)
  directory.close()
  await messageLog.close()
  cluster.network.break(a, b)
  return cluster.boot(a, disk, incarnation)
}

async function announce(cluster: QueueCluster): Promise<void> {
  cluster.shared.announce(a)
  await cluster.quiet()
}
