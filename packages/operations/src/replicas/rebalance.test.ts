import { fail, ok } from '@warren/kernel'
import { expect, test } from 'vitest'
import { failure, NO_QUORUM, OperatorCluster, QUORUM, STREAM } from '../../test-support/operator-cluster.ts'
import { balancingMoves } from './leader-balance.ts'
import { rebalanceQueues } from './rebalance.ts'

const ALL = { type: 'all' }
const REPAIR = { type: 'all', repair: true }

/** The node `a` leads three queues, and `c` has joined after they were declared. */
function grownCluster(groupSize: number) {
  const cluster = new OperatorCluster('ab', { disabledFlag: 'warren_0.8.0' })
  for (const name of ['p', 'q', 'r']) cluster.declare(name, { ...QUORUM, 'x-quorum-initial-group-size': groupSize })
  cluster.join('c')
  cluster.copyInstantly()
  return cluster
}

function crowdedZone() {
  const cluster = grownCluster(2)
  for (const id of 'ab') cluster.label(id, 'east')
  return cluster
}

test.each([
  [2, false, [2, 1]],
  [2, true, [1, 1, 1]],
  [1, true, [3]],
  [3, true, [1, 1, 1]],
])('groups of %i with repair = %s end with the leader counts %j', async (size, repair, counts) => {
  const { leaders } = await grownCluster(size).result(rebalanceQueues, { ...ALL, repair })

  expect(leaders.map(({ quorum }) => quorum)).toEqual(counts)
})

test('without --repair, a leader is handed over but missing replicas are only reported', async () => {
  const cluster = grownCluster(3)

  expect((await cluster.result(rebalanceQueues, ALL)).warnings).toEqual([expect.stringContaining('with --repair')])
  expect(cluster.prepared).toHaveLength(1)
})

test('a repair that fails is reported', async () => {
  const cluster = grownCluster(3)
  cluster.failures.set('growReplicas', NO_QUORUM)

  expect(await cluster.run(rebalanceQueues, REPAIR)).toEqual(fail(NO_QUORUM))
})

test('a repair fails if a node goes down while the leaders move', async () => {
  const cluster = new OperatorCluster()
  for (const name of ['p', 'q']) cluster.declare(name, QUORUM)
  cluster.afterProposal = () => cluster.stop('a')

  expect(await cluster.run(rebalanceQueues, REPAIR)).toMatchObject(failure('rejected', 'rabbit@a is down'))
})

test('a leader that cannot be transferred is skipped and logged', async () => {
  const cluster = grownCluster(2)
  cluster.failures.set('transferLeader', { kind: 'notSynchronised' })

  await cluster.result(rebalanceQueues, ALL)

  expect(cluster.logged).toMatchObject([{ text: 'queue not moved' }])
})

test('queues that are deleted meanwhile are skipped', async () => {
  const cluster = new OperatorCluster()
  for (const name of 'pqr') cluster.declare(name, QUORUM)
  cluster.afterProposal = () => {
    for (const name of 'pqr') cluster.delete(name)
  }

  expect(await cluster.result(rebalanceQueues, ALL)).toMatchObject({ leaders: [] })
})

test('a stream that was just declared through another node is counted', async () => {
  const cluster = new OperatorCluster()
  cluster.app.barrier = async () => ok(cluster.declare('s', STREAM))

  expect((await cluster.result(rebalanceQueues, ALL)).leaders).toMatchObject([{ stream: 1 }])
})

test('a replica moves out of a crowded zone', async () => {
  const cluster = crowdedZone()

  await cluster.result(rebalanceQueues, { ...ALL, queuePattern: 'q' })

  expect(cluster.queue('q').mirrors).toEqual(['c'])
})

test('a replica that starts to move is logged with both nodes', async () => {
  const cluster = crowdedZone()
  cluster.afterProposal = () => cluster.statistics.set('q', { isMovePaused: true })

  await cluster.run(rebalanceQueues, { ...ALL, queuePattern: 'q' })

  expect(cluster.logged).toMatchObject([{ queue: 'q', from: 'rabbit@b', to: 'rabbit@c' }])
})

test.each([
  ['unavailable', false],
  ['outcomeUnknown', true],
])('a rebalance continues after the error %s in spreading: %s', async (kind, continues) => {
  const cluster = crowdedZone()
  cluster.failures.set('spreadReplicas', { kind })

  expect((await cluster.run(rebalanceQueues, ALL)).ok).toBe(continues)
})

/** Each text lists the in-sync replicas of a queue, the leader first. The node `d` is down. */
test.each([
  ['to no node that is down', ['ad', 'ad'], []],
  ['without a copy if that is enough', ['a', 'ab', 'c'], [{ uid: 1, to: 'b', copies: false }]],
  ['to the node with the fewest', ['abc', 'a', 'a', 'b'], [{ uid: 0, to: 'c' }]],
])('leaders move %s', (_, syncSets, moves) => {
  const members = [...'abcd'].map((id) => ({ id, running: id !== 'd' }))
  const queues = syncSets.map((nodes, uid) => ({
    uid,
    leader: nodes[0],
    syncSet: [...nodes],
    settings: { type: 'quorum' },
  }))

  expect(balancingMoves(queues, members, ({ syncSet }) => syncSet.length === 1)).toMatchObject(moves)
})

test('a repair waits for the queues that it copies, and reports a cancelled copy', async () => {
  const cluster = grownCluster(2)
  cluster.afterProposal = () => {}
  for (const name of 'pqr') cluster.statistics.set(name, { isMovePaused: true })

  expect(await cluster.run(rebalanceQueues, REPAIR)).toMatchObject(failure('rejected', 'was cancelled'))
})

test('queues that are already spread need no change of the metadata', async () => {
  const cluster = grownCluster(2)
  cluster.label('a', 'east')
  cluster.failures.set('spreadReplicas', NO_QUORUM)

  expect((await cluster.run(rebalanceQueues, ALL)).ok).toBe(true)
})

test('a move that enables another is followed by that one', () => {
  const members = [...'abcd'].map((id) => ({ id, running: true }))
  const syncSets = ['ab', 'a', 'a', 'a', 'bc', 'b', 'b', 'cd', 'c']
  const queues = syncSets.map((nodes, uid) => ({
    uid,
    leader: nodes[0],
    syncSet: [...nodes],
    settings: { type: 'quorum' },
  }))

  expect(balancingMoves(queues, members)).toMatchObject([{ to: 'b' }, { to: 'c' }, { to: 'd' }])
})
