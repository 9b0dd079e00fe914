import { ok } from '@warren/kernel'
import { expect, test } from 'vitest'
import { failure, NO_QUORUM, OperatorCluster } from '../../test-support/operator-cluster.ts'
import { moveSessionsAway } from './move-sessions.ts'

const SESSION = 'mqtt-subscription-sensor'

function drainedCluster() {
  const cluster = new OperatorCluster()
  cluster.declare(SESSION)
  cluster.stop('b')
  cluster.drain('a')
  return cluster
}

test('a session moves to a running node', async () => {
  const cluster = drainedCluster()
  cluster.copyInstantly()

  expect(await moveSessionsAway(cluster)).toEqual(ok(undefined))
  expect(cluster.queue(SESSION).leader).toBe('c')
})

test('a session whose move cannot start is reported with the reason', async () => {
  const cluster = drainedCluster()
  cluster.failures.set('moveQueue', NO_QUORUM)

  expect(await moveSessionsAway(cluster)).toMatchObject(failure('rejected', NO_QUORUM.text))
})

test('a session whose target node fails is reported', async () => {
  const cluster = drainedCluster()
  cluster.afterProposal = () => cluster.stop('c')

  expect(await moveSessionsAway(cluster)).toMatchObject(failure('rejected', 'their moves were cancelled'))
})

test('a session whose synchronisation was cancelled is reported with the remedy', async () => {
  const cluster = drainedCluster()
  cluster.statistics.set(SESSION, { isMovePaused: true })

  expect(await moveSessionsAway(cluster)).toMatchObject(failure('rejected', 'run sync_queue, then drain again'))
})

test('sessions that end during a drain are skipped', async () => {
  const cluster = new OperatorCluster('ab')
  cluster.declare(SESSION)
  // More sessions than move at once, so that some end before their move starts.
  const ending = Array.from({ length: 80 }, (_, at) => cluster.declare(SESSION + at).name)
  cluster.drain('a')
  cluster.afterProposal = () => {
    for (const name of ending.splice(0)) cluster.delete(name)
    cluster.synchronise(SESSION)
  }

  expect(await moveSessionsAway(cluster)).toEqual(ok(undefined))
  expect(cluster.queue(SESSION).leader).toBe('b')
})
