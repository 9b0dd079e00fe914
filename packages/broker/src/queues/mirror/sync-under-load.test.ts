/** sync_queue of a queue that flows, over a lane that is full now and then. */
import type { Incarnation, NodeId, PolicyName, QueueUid } from '@warren/kernel'
import { expect, test } from 'vitest'
import { QueueCluster, VHOST } from '../../../test-support/queue-cluster.ts'

const [a, b, c] = ['a' as NodeId, 'b' as NodeId, 'c' as NodeId]

async function open(...mirrors: NodeId[]): Promise<{ cluster: QueueCluster; uid: QueueUid }> {
  const cluster = await QueueCluster.open(a, ...mirrors)
  const uid = await cluster.declare('q', a)
  for (let i = 0; i < 100; i += 1) cluster.publish(a, [cluster.handle(a, uid)], `m${i}`, { bytes: 10_000 })
  await cluster.quiet()
  const policy = { vhost: VHOST, name: 'ha' as PolicyName, pattern: '', applyTo: 'queues', priority: 0 } as const
  cluster.shared.commit({ kind: 'setPolicy', ...policy, definition: '{"ha-mode":"all","ha-sync-mode":"manual"}' })
  await cluster.quiet()
  expect(cluster.record(a, uid)).toMatchObject({ mirrors, syncSet: [a] })
  return { cluster, uid }
}

async function pass(cluster: QueueCluster, seconds: number): Promise<void> {
  for (let step = 0; step < seconds * 10; step += 1) {
    cluster.time.advance(100)
    await cluster.quiet()
  }
}

test.each(['free', 'full', 'broken'])(
  'a mirror that the operator wants filled is filled although its lane was %s',
  async (how) => {
    const { cluster, uid } = await open(b)
    const mirrors = cluster.node(a).directory.localQueue(uid)?.mirrors
    expect(mirrors?.sync()).toBe(1)
    if (how === 'full') {
      cluster.network.windowBytes = 100_000
      for (let i = 0; i < 20; i += 1) cluster.publish(a, [cluster.handle(a, uid)], `n${i}`, { bytes: 10_000 })
      await cluster.quiet()
      cluster.network.windowBytes = Number.POSITIVE_INFINITY
    } else if (how === 'broken') {
      cluster.network.break(a, b)
      cluster.network.connect(a, b)
    }
    await pass(cluster, 30)
    expect(cluster.record(a, uid).syncSet).toEqual([a, b])
  },
)

test('a mirror that the operator wants filled no more stays as it is although its lane was full', async () => {
  const { cluster, uid } = await open(b)
  const mirrors = cluster.node(a).directory.localQueue(uid)?.mirrors
  cluster.publish(a, [cluster.handle(a, uid)], 'streamed') // So that it has something.
  cluster.network.port(b).hold(a) // It does not say that it has written the first of them.
  expect(mirrors?.sync()).toBe(1)
  await cluster.quiet()
  expect(mirrors?.cancelSync()).toBe(1)
  cluster.network.port(b).release(a)
  await pass(cluster, 5)
  expect(cluster.record(a, uid).syncSet).toEqual([a])
  cluster.network.windowBytes = 100_000
  for (let i = 0; i < 20; i += 1) cluster.publish(a, [cluster.handle(a, uid)], `n${i}`, { bytes: 10_000 })
  await cluster.quiet()
  cluster.network.windowBytes = Number.POSITIVE_INFINITY
  await pass(cluster, 30)
  expect(cluster.record(a, uid).syncSet).toEqual([a])
})

test.each([true, false])(
  'what the operator asked for outlasts the end of another mirror; filled: %s',
  async (shouldSync) => {
    const { cluster, uid } = await open(b, c)
    const mirrors = cluster.node(a).directory.localQueue(uid)?.mirrors
    if (!shouldSync) cluster.publish(a, [cluster.handle(a, uid)], 'streamed') // So that they have something.
    await cluster.quiet()
    expect(mirrors?.sync()).toBe(2)
    if (!shouldSync) expect(mirrors?.cancelSync()).toBe(2)
    cluster.network.break(a, b)
    cluster.shared.commit({ kind: 'nodeDown', node: c, incarnation: 1 as Incarnation })
    await cluster.quiet()
    cluster.network.connect(a, b)
    await pass(cluster, 30)
    expect(cluster.record(a, uid).syncSet).toEqual(shouldSync ? [a, b] : [a])
  },
)

test('cancelling the synchronisation pauses a move, and starting it again finishes the move', async () => {
  const cluster = await QueueCluster.open(a, b, c)
  const policy = { vhost: VHOST, name: 'ha', pattern: '', applyTo: 'queues', priority: 0 }
  cluster.shared.commit({ kind: 'setPolicy', ...policy, definition: '{"ha-mode":"exactly","ha-params":2}' })
  const uid = await cluster.declare('q', a)
  for (let i = 0; i < 100; i += 1) cluster.publish(a, [cluster.handle(a, uid)], `m${i}`, { bytes: 10_000 })
  await cluster.quiet()
  const mirrors = cluster.node(a).directory.localQueue(uid)?.mirrors
  for (const node of [a, b]) cluster.shared.commit({ kind: 'setFailureDomain', node, zone: 'x' })
  cluster.network.port(c).hold(a)
  cluster.shared.commit({ kind: 'spreadReplicas', uid })
  await cluster.quiet()
  expect(mirrors?.isMovePaused).toBe(false)
  mirrors?.cancelSync()
  cluster.network.port(c).release(a)
  await pass(cluster, 1)
  expect(mirrors?.isMovePaused).toBe(true)
  mirrors?.sync()
  expect(mirrors?.isMovePaused).toBe(false)
  await pass(cluster, 5)
  expect(cluster.record(a, uid)).toMatchObject({ syncSet: [a, c], move: undefined })
})
