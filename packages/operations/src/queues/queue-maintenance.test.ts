import { fail, ok } from '@warren/kernel'
import { expect, test } from 'vitest'
import { actingUser, failure, NO_QUORUM, OperatorCluster, QUORUM, unwrap } from '../../test-support/operator-cluster.ts'
import { moveQueue, pauseQueue, resumeQueue } from './queue-maintenance.ts'

function clusterWith(table = {}, options = {}) {
  const cluster = new OperatorCluster()
  cluster.declare('q', table, options)
  return cluster
}

test('pausing and resuming are logged only when they change the queue', async () => {
  const cluster = clusterWith()

  for (const action of [pauseQueue, pauseQueue, resumeQueue, resumeQueue])
    unwrap(await cluster.runOn('q', action, {}, actingUser('amy')))

  expect(cluster.logged).toMatchObject([
    { text: expect.stringContaining('queue paused'), user: 'amy' },
    { text: expect.stringContaining('queue resumed'), user: 'amy' },
  ])
})

test('only an administrator can pause an exclusive queue', async () => {
  const cluster = clusterWith({}, { connection: 'a:1:1' })

  expect(await cluster.runOn('q', pauseQueue, {}, actingUser('amy'))).toMatchObject(failure('resourceLocked'))
  expect(await cluster.runOn('q', pauseQueue, {}, actingUser('amy', 'administrator'))).toEqual(ok(undefined))
})

test.each([
  ['setQueuePaused', pauseQueue],
  ['moveQueue', moveQueue],
])('a failed %s is reported', async (kind, action) => {
  const cluster = clusterWith()
  cluster.failures.set(kind, NO_QUORUM)

  expect(await cluster.runOn('q', action, { node: 'rabbit@b' })).toEqual(fail(NO_QUORUM))
})

test('a queue cannot move to an unknown node', async () => {
  expect(await clusterWith().runOn('q', moveQueue, { node: 'rabbit@d' })).toMatchObject(failure('invalid'))
})

test('a queue and its dropped messages can move to a node that has just joined', async () => {
  const cluster = clusterWith()
  cluster.declare('amq.dropped.q')
  cluster.app.barrier = async () => ok(cluster.join('d'))
  cluster.copyInstantly()

  expect(await cluster.runOn('q', moveQueue, { node: 'rabbit@d', waits: true })).toEqual(ok(undefined))
  expect(cluster.queue('q').leader).toBe('d')
  expect(cluster.queue('amq.dropped.q').leader).toBe('d')
})

test('the leader prepares before it moves to an in-sync replica', async () => {
  const cluster = clusterWith(QUORUM)

  await cluster.runOn('q', moveQueue, { node: 'rabbit@b' })

  expect(cluster.prepared).toEqual(['q'])
})

test('repeating a move changes nothing, and naming the leader cancels it', async () => {
  const cluster = clusterWith()
  cluster.statistics.set('q', { isMovePaused: true })

  for (const node of ['rabbit@b', 'rabbit@b', 'rabbit@a']) unwrap(await cluster.runOn('q', moveQueue, { node }))

  expect(cluster.logged).toMatchObject([{ text: 'queue move started' }, { text: 'queue move cancelled' }])
  expect(cluster.queue('q').move).toBeUndefined()
})

test.each([
  ['was deleted during the move', (cluster) => cluster.delete('q')],
  ['is down; its move continues', (cluster) => cluster.stop('c')],
  ['stays on node rabbit@c', (cluster) => cluster.stop('b')],
])('the wait fails if the queue %s', async (text, interrupt) => {
  const cluster = clusterWith({}, { leader: 'c' })
  cluster.afterProposal = () => interrupt(cluster)

  expect(await cluster.runOn('q', moveQueue, { node: 'rabbit@b', waits: true })).toMatchObject(
    failure('rejected', text),
  )
})

test('the wait includes the dropped messages', async () => {
  const cluster = clusterWith()
  cluster.declare('amq.dropped.q')
  cluster.statistics.set('amq.dropped.q', { isMovePaused: true })
  cluster.afterProposal = () => cluster.synchronise('q')

  expect(await cluster.runOn('q', moveQueue, { node: 'rabbit@b', waits: true })).toMatchObject(
    failure('rejected', 'amq.dropped.q'),
  )
})
