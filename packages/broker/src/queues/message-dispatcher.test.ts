import type { NodeId, PolicyName, QueueName } from '@warren/kernel'
import { expect, test } from 'vitest'
import { QueueCluster, TestTracker, VHOST } from '../../test-support/queue-cluster.ts'

/** A node with a queue of its own, one on a node that it reaches, and one on a node that it does not. */
async function threeQueues() {
  const cluster = await QueueCluster.open('a', 'b', 'c')
  const uids = [await cluster.declare('qa', 'a'), await cluster.declare('qb', 'b'), await cluster.declare('qc', 'c')]
  const targets = uids.map((uid) => cluster.handle('a', uid))
  cluster.network.break('a' as NodeId, 'c' as NodeId)
  await cluster.quiet()
  const contents = () =>
    Promise.all(
      ['a', 'b', 'c'].map(async (node, i) => (await cluster.take(cluster.handle(node, uids[i] as never), true)).text),
    )
  return { cluster, targets, contents }
}

test('a message that one of its queues cannot get is nacked, and no other queue keeps a copy for each retry', async () => {
  const { cluster, targets, contents } = await threeQueues()
  const tracker = new TestTracker()
  for (let retry = 0; retry < 3; retry += 1) cluster.publish('a', targets, 'one', { tracker })
  await cluster.quiet()
  expect(tracker.state).toBe('nnn')
  expect(await contents()).toEqual(['', '', ''])
  cluster.publish('a', targets.slice(0, 2), 'two', { tracker }) // Nothing is left of the targets before.
  await cluster.quiet()
  expect(tracker.state).toBe('nnna')
  expect(await contents()).toEqual(['two', 'two', ''])
})

test('without confirms nobody would try again: those that can be reached get it', async () => {
  const { cluster, targets, contents } = await threeQueues()
  cluster.publish('a', targets, 'one')
  await cluster.quiet()
  expect(await contents()).toEqual(['one', 'one', ''])
  expect(cluster.node('a').directory.dispatcher.refused).toBe(1)
})

/** Queue `safe` asks for more replicas than there are nodes, `plain` for none. */
async function tooFewReplicas() {
  const cluster = await QueueCluster.open('a', 'b')
  const [safe, plain] = [await cluster.declare('safe', 'a'), await cluster.declare('plain', 'a')]
  const definition = JSON.stringify({ 'ha-mode': 'all', 'min-in-sync': 3 })
  const policy = { name: 'two' as PolicyName, pattern: '^safe$', applyTo: 'queues', definition, priority: 0 } as const
  cluster.shared.commit({ kind: 'setPolicy', vhost: VHOST, ...policy })
  await cluster.quiet()
  return { cluster, safe, plain }
}

test('nor does it where this node leads one that too few replicas would have', async () => {
  const { cluster, safe, plain } = await tooFewReplicas()
  const tracker = new TestTracker()
  cluster.publish('a', [cluster.handle('a', plain), cluster.handle('a', safe)], 'one', { tracker })
  await cluster.quiet()
  expect(tracker.state).toBe('n')
  for (const uid of [plain, safe]) expect(await cluster.texts(cluster.handle('a', uid), 1)).toEqual([''])
})

test('a message reaches more queues than one log entry or peer record can name', async () => {
  const cluster = await QueueCluster.open('a', 'b')
  const facts = { durable: true, autoDelete: false, exclusive: false, serverNamed: false, arguments: [], mirrors: [] }
  for (let i = 0; i < 65_536; i += 1) {
    const name = `q${i}` as QueueName
    cluster.shared.commit({ kind: 'declareQueue', vhost: VHOST, name, leader: 'a' as NodeId, ...facts })
  }
  await cluster.quiet()
  const uids = Array.from(cluster.shared.committed.queues(), ({ uid }) => uid)
  expect(uids).toHaveLength(65_536)
  const tracker = new TestTracker()
  for (const node of ['a', 'b']) {
    const targets = uids.map((uid) => cluster.handle(node, uid))
    cluster.publish(node, targets, 'wide', { tracker })
    await cluster.quiet()
  }
  expect(tracker.state).toBe('aa')
  const { directory } = cluster.node('a')
  expect(uids.filter((uid) => directory.localQueue(uid)?.readyCount !== 2)).toEqual([])
}, 120_000)
