import { expect, test } from 'vitest'
import { OperatorCluster, QUORUM } from '../../test-support/operator-cluster.ts'
import { clusterFacts } from './cluster-view.ts'

async function column(cluster: OperatorCluster, name: string) {
  return (await clusterFacts(cluster)).members.map((member) => member[name])
}

test('a disc node may be stopped while a majority of the others respond, and a ram node always', async () => {
  const cluster = new OperatorCluster()
  cluster.join('d', { role: 'ram' })
  expect(await column(cluster, 'may_be_stopped')).toEqual([true, true, true, true])

  cluster.unreachable.add('c')
  expect(await column(cluster, 'may_be_stopped')).toEqual([false, false, true, true])

  cluster.stop('b')
  expect(await column(cluster, 'may_be_stopped')).toEqual([false, true, false, true])
})

test('each member shows its leaders, its mirrors and the queues that depend on it', async () => {
  const cluster = new OperatorCluster()
  cluster.declare('q', QUORUM)
  cluster.fallBehind('q', 'c')

  expect((await clusterFacts(cluster)).members).toMatchObject([
    { queues_led: 1, mirrors: 0, queues_stopping: 1, may_be_stopped: false, state: { version: '0.4.0' } },
    { queues_led: 0, mirrors: 1, mirrors_in_sync: 1, queues_stopping: 1 },
    { mirrors: 1, mirrors_in_sync: 0, queues_stopping: 0, may_be_stopped: true },
  ])
})

test('a queue with a spare in-sync replica depends on no node', async () => {
  const cluster = new OperatorCluster()
  cluster.declare('quorum', QUORUM)
  cluster.declare('mirrored', {}, { mirrors: ['b'] })

  expect(await column(cluster, 'queues_stopping')).toEqual([0, 0, 0])
})

test('a queue that is already unavailable depends on no node', async () => {
  const cluster = new OperatorCluster('ab')
  cluster.declare('minority', QUORUM)
  cluster.declare('down', {}, { leader: 'b' })
  cluster.stop('b')

  expect(await column(cluster, 'queues_stopping')).toEqual([0, 0])
})

test('only MQTT sessions without another replica must be moved', async () => {
  const cluster = new OperatorCluster('ab')
  cluster.declare('q')
  cluster.declare('mqtt-subscription-alone')
  cluster.declare('mqtt-subscription-copied', {}, { mirrors: ['b'] })

  expect(await column(cluster, 'sessions_to_move')).toEqual([1, 0])
})

test('failure domains are shown once a node has a label', async () => {
  const cluster = new OperatorCluster('a')
  expect(await clusterFacts(cluster)).not.toHaveProperty('failure_domains')

  cluster.label('a', 'east')
  expect(await clusterFacts(cluster)).toHaveProperty('failure_domains')
})
