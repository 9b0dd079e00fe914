import { expect, test } from 'vitest'
import { OperatorCluster, QUORUM, STREAM } from '../../test-support/operator-cluster.ts'
import { beforeDrain, beforeLeaderChange } from './hand-over.ts'

test.each([
  ['an in-sync replica', QUORUM, 'b', ['q']],
  ['a lagging replica', QUORUM, 'c', []],
  ['the leader itself', QUORUM, 'a', []],
  ['the replica of a stream', STREAM, 'b', []],
])('a leader prepares only for an immediate hand-over of a queue: %s', async (_, table, to, prepared) => {
  const cluster = new OperatorCluster()
  cluster.declare('q', table)
  cluster.fallBehind('q', 'c')

  await beforeLeaderChange(cluster.at('b'), cluster.queue('q'), to)

  expect(cluster.prepared).toEqual(prepared)
})

test('a drain prepares only the queues that this node can hand over', async () => {
  const cluster = new OperatorCluster()
  cluster.declare('leaving', QUORUM)
  cluster.declare('stream', STREAM)
  cluster.declare('remote', QUORUM, { leader: 'b' })
  cluster.declare('staying', QUORUM)
  cluster.fallBehind('staying', 'b')
  cluster.drain('c')

  await beforeDrain(cluster)

  expect(cluster.prepared).toEqual(['leaving'])
})
