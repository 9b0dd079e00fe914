import type { NodeId, PolicyName, QueueName } from '@warren/kernel'
import { expect, test } from 'vitest'
import { consume, QueueCluster, TestSink, TestTracker, VHOST } from '../../../test-support/queue-cluster.ts'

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

test('a message that one of its queues cannot get is nacked, and the reachable queues get it', async () => {
  const { cluster, targets, contents } = await threeQueues()
  const tracker = new TestTracker()
  cluster.publish('a', targets, 'one', { tracker })
  await cluster.quiet()
  expect(tracker.state).toBe('n')
  expect(await contents()).toEqual(['one', 'one', ''])
  cluster.publish('a', targets.slice(0, 2), 'two', { tracker }) // Nothing is left of the targets before.
  await cluster.quiet()
  expect(tracker.state).toBe('na')
  expect(await contents()).toEqual(['two', 'two', ''])
})

test('without confirms the reachable queues get the message, and the missed queue is counted', async () => {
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

test.each(['a', 'b'])(
  'a queue with too few replicas does not starve another, in a publish through %s',
  async (node) => {
    const { cluster, safe, plain } = await tooFewReplicas()
    const tracker = new TestTracker()
    cluster.publish(node, [cluster.handle(node, plain), cluster.handle(node, safe)], 'one', { tracker })
    await cluster.quiet()
    expect(tracker.state).toBe('n')
    expect(await cluster.texts(cluster.handle('a', plain), 1)).toEqual(['one'])
    expect(await cluster.texts(cluster.handle('a', safe), 1)).toEqual([''])
  },
)

test('while no disc node is reachable, a transient queue gets a message that a durable one refuses', async () => {
  const cluster = await QueueCluster.open('a')
  const uids = [await cluster.declare('durable', 'a'), await cluster.declare('transient', 'a', { durable: false })]
  const [durable, transient] = uids.map((uid) => cluster.handle('a', uid))
  cluster.node('a').directory.dispatcher.refusesConfirms = true
  const tracker = new TestTracker()
  cluster.publish('a', [durable, transient], 'one', { tracker, persistent: true })
  await cluster.quiet()
  expect(tracker.state).toBe('n')
  expect(await cluster.texts(durable, 1)).toEqual([''])
  expect(await cluster.texts(transient, 1)).toEqual(['one'])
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

test.each(['classic', 'quorum'])(
  'a publish that a full queue causes does not take a remote %s target',
  async (type) => {
    const cluster = await QueueCluster.open('a', 'b')
    const declare = async (name, node, table) =>
      cluster.handle('a', await cluster.declare(name, node, { arguments: table }))
    const outer = await declare('outer', 'b', { 'x-queue-type': type })
    const inner = await declare('inner', 'b', { 'x-queue-type': type })
    const full = await declare('full', 'a', { 'x-max-length': 1, 'x-overflow': 'reject-publish' })
    const sink = new TestSink(1)
    consume(full, sink)
    await cluster.quiet()
    sink.onDeliver = () => cluster.publish('a', [inner], 'inner')

    cluster.publish('a', [full], 'first', { persistent: false })
    cluster.publish('a', [outer, full], 'outer')
    expect(sink.seen, 'delivered during the publish').toEqual(['first'])
    await cluster.quiet()

    expect(await cluster.texts(outer, 2)).toEqual(['outer', ''])
    expect(await cluster.texts(inner, 2)).toEqual(['inner', ''])
  },
)
