import { fail, ok } from '@warren/kernel'
import { describe, expect, onTestFinished, test, vi } from 'vitest'
import { failure, NO_QUORUM, OperatorCluster, QUORUM } from '../../test-support/operator-cluster.ts'
import { checkReplicas, clusterSizeWarnings, repairReplicas } from './repair-replicas.ts'

/** Each queue has two of its three replicas, because it was declared before groups grew by themselves. */
function grownCluster(queueCount = 1) {
  const cluster = new OperatorCluster('ab', { disabledFlag: 'warren_0.8.0' })
  for (let at = 0; at < queueCount; at += 1) cluster.declare(`q${at}`, QUORUM)
  cluster.join('c')
  return { cluster, queues: () => [...cluster.metadata.queues()] }
}

test('a repair adds the missing replica and synchronises it', async () => {
  const { cluster, queues } = grownCluster()

  expect(await repairReplicas(cluster, queues())).toEqual(ok(undefined))
  expect(cluster.queue('q0').syncSet).toEqual(['a', 'b', 'c'])
  expect(cluster.logged).toMatchObject([{ queue: 'q0', wanted: 3 }])
})

test('a group without a majority is synchronised before it grows', async () => {
  const { cluster, queues } = grownCluster()
  cluster.stop('b')
  cluster.start('b')
  cluster.copyInstantly()

  await repairReplicas(cluster, queues())

  expect(cluster.queue('q0').mirrors).toContain('c')
})

test.each([
  ['no node is available', (cluster) => cluster.drain('c')],
  ['the queue was deleted', (cluster) => cluster.delete('q0')],
  ['the outcome is unknown', (cluster) => cluster.failures.set('growReplicas', { kind: 'outcomeUnknown' })],
])('a repair announces no new replica if %s', async (_, arrange) => {
  const { cluster, queues } = grownCluster()
  const selected = queues()
  arrange(cluster)

  expect(await repairReplicas(cluster, selected)).toEqual(ok(undefined))
  expect(cluster.logged).toEqual([])
})

test('only a queue that must grow needs the metadata quorum', async () => {
  const { cluster, queues } = grownCluster()
  cluster.failures.set('growReplicas', NO_QUORUM)

  expect(await repairReplicas(cluster, queues())).toEqual(fail(NO_QUORUM))
  expect(await repairReplicas(cluster, [cluster.declare('complete', QUORUM)])).toEqual(ok(undefined))
})

test('a repair fails if the application stops meanwhile', async () => {
  const { cluster, queues } = grownCluster()
  cluster.afterProposal = () => {
    cluster.node.app = () => undefined
  }

  expect(await repairReplicas(cluster, queues())).toMatchObject(failure('unavailable'))
})

test('a repair does not resume a move that an operator has paused', async () => {
  const { cluster, queues } = grownCluster()
  cluster.apply({ kind: 'moveQueue', uid: cluster.queue('q0').uid, node: 'c' })
  cluster.statistics.set('q0', { isMovePaused: true })

  expect(await repairReplicas(cluster, queues())).toMatchObject(failure('rejected', 'was cancelled'))
})

test.each([
  ['2 of 3 replicas in sync: run the command with --repair', '', false],
  ['no further node is running', '', true],
  ['0 of 3 replicas in sync: node rabbit@a is down', 'ba', true],
])('the check reports "%s"', async (text, down, wasRepaired) => {
  const { cluster, queues } = grownCluster()
  for (const id of down) cluster.stop(id)

  expect(await checkReplicas(cluster, queues, wasRepaired)).toMatchObject(failure('rejected', text))
})

test('an interrupted check reports a replica that still lags', async () => {
  const { cluster, queues } = grownCluster()
  cluster.apply({ kind: 'addReplica', uid: cluster.queue('q0').uid, node: 'c' })
  cluster.node.app = () => undefined

  expect(await checkReplicas(cluster, queues, true)).toMatchObject(
    failure('rejected', 'synchronisation has not finished'),
  )
})

test.each([
  [20, /--repair$/],
  [22, /\nand 2 more queues/],
])('the report on %i queues matches %s', async (count, text) => {
  const { cluster, queues } = grownCluster(count)

  expect((await checkReplicas(cluster, queues, false)).error.text).toMatch(text)
})

test('only the queues that need more nodes than remain get a warning', () => {
  const cluster = new OperatorCluster()
  cluster.mirror('pair', 2)
  cluster.declare('pair')
  cluster.declare('group', QUORUM)

  cluster.apply({ kind: 'removeMember', id: 'c' })

  expect(clusterSizeWarnings(cluster.metadata, [cluster.queue('pair')])).toEqual([])
  expect(clusterSizeWarnings(cluster.metadata, [cluster.queue('group')])).toEqual([
    expect.stringContaining('only 2 of the 3 nodes'),
  ])
})

test('the check waits for a replica that catches up by itself', async () => {
  const { cluster, queues } = grownCluster()
  cluster.apply({ kind: 'addReplica', uid: cluster.queue('q0').uid, node: 'c' })
  setImmediate(() => cluster.synchronise('q0'))

  expect(await checkReplicas(cluster, queues, false)).toEqual(ok(undefined))
})

describe('beside a node that its leader has excluded', () => {
  /** `onAsked` gets the time since the start at each question to the leader. Each question takes `stepMs`. */
  function excluding(stepMs: number, onAsked: (cluster: OperatorCluster, elapsedMs: number) => void = () => {}) {
    const cluster = new OperatorCluster()
    cluster.declare('q', QUORUM)
    cluster.fallBehind('q', 'c')
    cluster.statistics.set('q', { excludesReplica: true })
    let nowMs = 0
    const now = vi.spyOn(performance, 'now').mockImplementation(() => (nowMs += 1000))
    onTestFinished(() => now.mockRestore())
    const { queueStatistics } = cluster.app
    cluster.app.queueStatistics = (...args) => {
      nowMs += stepMs
      onAsked(cluster, nowMs)
      return queueStatistics(...args)
    }
    return { cluster, check: (wasRepaired = true) => checkReplicas(cluster, () => [cluster.queue('q')], wasRepaired) }
  }

  test('a repair waits for the longest probation', async () => {
    const { check } = excluding(250_000, (cluster, elapsedMs) => elapsedMs > 960_000 && cluster.synchronise('q'))

    expect(await check()).toEqual(ok(undefined))
  })

  test('a repair names the node if it stays slow', async () => {
    const { cluster, check } = excluding(70_000)
    const healthy = cluster.app.health('a')
    cluster.app.health = (id) => (id === 'c' ? { ...healthy, state: 'slow', part: 'disk' } : healthy)

    expect(await check()).toMatchObject(failure('rejected', 'node rabbit@c is slow'))
  })

  test('a repair does not wait for a replica that lags for another reason', async () => {
    const { cluster, check } = excluding(0)
    cluster.statistics.clear()

    expect(await check()).toMatchObject(failure('rejected', 'synchronisation has not finished'))
  })

  test('a rebalance without a repair does not wait', async () => {
    const { check } = excluding(0, () => expect.unreachable())

    expect(await check(false)).toMatchObject(failure('rejected', '2 of 3 replicas in sync'))
  })
})
