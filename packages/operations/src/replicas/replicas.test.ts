import { EPOCH_INDEXES, ok } from '@warren/kernel'
import { expect, test } from 'vitest'
import { failure, OperatorCluster, QUORUM, unwrap } from '../../test-support/operator-cluster.ts'
import { addReplica, growQueues, listReplicas, shrinkQueues, transferLeader } from './replicas.ts'

function clusterWith(table = QUORUM) {
  const cluster = new OperatorCluster()
  cluster.declare('q', table, { leader: 'b' })
  return cluster
}

test('the indexes of replicas are counted from the start of the epoch', async () => {
  const cluster = clusterWith()
  cluster.stop('c')
  const start = cluster.queue('q').epoch * EPOCH_INDEXES
  cluster.statistics.set('q', { replication: { last: start + 9, safe: start + 7, reached: { a: start + 7 } } })

  const { replicas, isIdle } = unwrap(await cluster.runOn('q', listReplicas))

  expect(isIdle).toBe(false)
  expect(replicas).toMatchObject([
    { node: 'rabbit@b', state: 'leader', logIndex: 9, commitIndex: 7 },
    { node: 'rabbit@a', state: 'follower', logIndex: 7, commitIndex: 7 },
    { node: 'rabbit@c', state: 'noproc', logIndex: undefined, commitIndex: undefined },
  ])
})

test('a queue whose leader does not respond is not reported as idle', async () => {
  const cluster = clusterWith()
  cluster.unreachable.add('b')

  expect(await cluster.runOn('q', listReplicas)).toMatchObject(ok({ isIdle: false }))
})

test.each([listReplicas, addReplica])('$name refuses a classic queue', async (action) => {
  expect(await clusterWith({}).runOn('q', action, { node: 'rabbit@a' })).toMatchObject(
    failure('rejected', 'not a quorum queue'),
  )
})

test.each([addReplica, transferLeader])('$name refuses an unknown node', async (action) => {
  expect(await clusterWith().runOn('q', action, { node: 'rabbit@z' })).toMatchObject(failure('missing'))
})

test.each([growQueues, shrinkQueues])('$name needs a known node', async (action) => {
  expect(await clusterWith().run(action, { node: 'rabbit@z', strategy: 'all' })).toMatchObject(failure('missing'))
})

test('grow refuses an invalid pattern', async () => {
  expect(await clusterWith().run(growQueues, { node: 'rabbit@a', strategy: 'all', queuePattern: '(' })).toMatchObject(
    failure('invalidRegex'),
  )
})

test('grow even adds a replica to the matching queues that have an even number', async () => {
  const cluster = new OperatorCluster('ab', { disabledFlag: 'warren_0.8.0' })
  cluster.declare('q-even', QUORUM)
  cluster.declare('q-odd', { ...QUORUM, 'x-quorum-initial-group-size': 1 })
  cluster.declare('other', QUORUM)
  cluster.join('c')

  expect(await cluster.result(growQueues, { node: 'rabbit@c', strategy: 'even', queuePattern: '^q' })).toEqual([
    { vhost: '/', name: 'q-even', size: 3 },
  ])
})

test('grow skips the queues that are down or have a replica on the node', async () => {
  const cluster = clusterWith()
  cluster.declare('down', { ...QUORUM, 'x-quorum-initial-group-size': 1 }, { leader: 'c' })
  cluster.stop('c')

  expect(await cluster.result(growQueues, { node: 'rabbit@a', strategy: 'all' })).toEqual([])
})

test('shrink reports a queue that is declared just before it and deleted meanwhile', async () => {
  const cluster = new OperatorCluster()
  cluster.app.barrier = async () => ok(cluster.declare('q', QUORUM))
  cluster.afterProposal = () => cluster.delete('q')

  expect(await cluster.result(shrinkQueues, { node: 'rabbit@c' })).toMatchObject([{ name: 'q', size: 0 }])
})

test('the leader prepares for a transfer', async () => {
  const cluster = clusterWith()

  await cluster.runOn('q', transferLeader, { node: 'rabbit@c' })

  expect(cluster.prepared).toEqual(['q'])
  expect(cluster.queue('q').leader).toBe('c')
})
