/** A node with a capital letter is an additional node in the group of its small letter. */
import { Metadata, nodeGroupCount, onlineGroupCount, standbysOf } from '@warren/model'
import { describe, expect, test } from 'vitest'
import { failure, namesOf, OperatorCluster, QUORUM, STREAM, unwrap } from '../../test-support/operator-cluster.ts'
import { clusterFacts } from '../cluster/cluster-view.ts'
import { listCriticalQueues } from '../cluster/health.ts'
import { stateFindings } from '../findings/state-findings.ts'
import { removalLosses } from '../node/member-removal.ts'
import { membersOf } from '../registry/run-action.ts'
import { retireGroupNodes } from './group-moves.ts'
import { rebalanceQueues } from './rebalance.ts'
import { addReplica, growQueues, shrinkQueues, transferLeader } from './replicas.ts'

class Groups extends OperatorCluster {
  constructor(ids: string, options = {}) {
    super('', options)
    this.add(ids)
  }

  add(ids: string) {
    for (const id of ids) {
      const first = id.toLowerCase()
      this.join(id, id === first ? {} : { name: `rabbit@${first}2`, role: 'ram', firstNode: `rabbit@${first}` })
    }
  }

  policy(mode: string, parameters?: unknown, others = {}) {
    this.mirror('', parameters, { 'ha-mode': mode, ...others })
  }

  /** Each letter of `names` is a queue. */
  declareAll(names: string, table = {}) {
    for (const name of names) this.declare(name, table)
  }

  move(name: string, node: string, kind = 'moveReplica') {
    this.apply({ kind, uid: this.queue(name).uid, node })
  }

  /** For each queue, its leader and its sorted mirrors. */
  get replicas() {
    return Array.from(this.metadata.queues(), ({ leader, mirrors }) => leader + mirrors.toSorted().join(''))
  }
}

const REPLICATED = [
  ['ha-mode all', ['all'], {}],
  ['ha-mode exactly', ['exactly', 5], {}],
  ['ha-mode nodes', ['nodes', ['rabbit@a', 'rabbit@b', 'rabbit@c']], {}],
  ['a quorum queue', undefined, { ...QUORUM, 'x-quorum-initial-group-size': 5 }],
  ['a stream', undefined, STREAM],
]

describe.each(REPLICATED)('%s', (_, policy, table) => {
  function declared(ids: string) {
    const cluster = new Groups(ids)
    if (policy !== undefined) cluster.policy(...policy)
    cluster.declareAll('pq', table)
    return cluster
  }

  test('SIBLING-1, SIBLING-3: new queues are spread over each group, with one replica in it', () => {
    expect(declared('aAbBcC').replicas).toEqual(['abc', 'ABC'])
  })

  test('one machine has one replica, and no finding asks for more', () => {
    const cluster = declared('aA')
    expect(cluster.replicas).toEqual(['a', 'A'])
    expect(stateFindings(cluster.queue('q'), membersOf(cluster))).toEqual([])
  })

  test('SIBLING-2: the restart of a machine moves no replica', () => {
    const cluster = declared('aAbBcC')
    for (const node of 'Bb') cluster.stop(node)
    for (const node of 'bB') cluster.start(node)
    expect(cluster.replicas).toEqual(['abc', 'ABC'])
  })

  test("a leader that moves to another machine replaces that machine's replica", () => {
    const cluster = declared('aAbBcC')
    cluster.move('p', 'B', 'moveQueue')
    cluster.synchronise('p')
    expect(cluster.replicas[0]).toBe('Bac')
  })

  test.each(['b', 'B'])("a mirror's move is cancelled when node %s fails", (node) => {
    const cluster = declared('aAbBcC')
    cluster.move('p', 'B')
    cluster.stop(node)
    expect(cluster.replicas[0]).toBe('abc')
  })

  test.each([
    ['aA', ['a', 'a']],
    ['aAbBcC', ['abc', 'BCa']],
  ])('a retired node of %s leaves its replicas to its group', async (ids, replicas) => {
    const cluster = declared(ids)
    cluster.copyInstantly()
    unwrap(await retireGroupNodes(cluster, ['A']))
    expect(cluster.replicas).toEqual(replicas)
  })

  test('rebalance spreads leaders over machines and nodes, and a second run changes nothing', async () => {
    const cluster = declared('abc')
    cluster.declareAll('rstu', table)
    cluster.add('ABC')
    cluster.copyInstantly()
    await cluster.result(rebalanceQueues, { type: 'all' })
    const { replicas } = cluster
    expect(replicas.map(([leader]) => leader).sort()).toEqual([...'ABCabc'])
    expect([...replicas.join('')].sort().join('')).toBe('AAABBBCCCaaabbbccc')
    await cluster.result(rebalanceQueues, { type: 'all' })
    expect(cluster.replicas).toEqual(replicas)
  })
})

test('an exclusive queue stays with its connection', () => {
  const cluster = new Groups('aA')
  for (const name of 'pq') cluster.declare(name, {}, { connection: 'c' })
  expect(cluster.replicas).toEqual(['a', 'a'])
})

test('unreplicated queues spread when the count is raised, and return when it is lowered', async () => {
  const cluster = new Groups('a')
  cluster.declareAll('pq')
  cluster.add('A')
  cluster.copyInstantly()
  await cluster.result(rebalanceQueues, { type: 'all' })
  expect(cluster.replicas).toEqual(['A', 'a'])
  unwrap(await retireGroupNodes(cluster, ['A']))
  cluster.declare('r')
  expect(cluster.replicas).toEqual(['a', 'a', 'a'])
})

test('a policy that names an additional node moves the queue there, and prevents its retirement', async () => {
  const cluster = new Groups('aA')
  cluster.declare('q')
  cluster.policy('nodes', ['rabbit@a2'])
  cluster.synchronise('q')
  expect(cluster.replicas).toEqual(['A'])
  expect(await retireGroupNodes(cluster, ['A'])).toMatchObject(failure('rejected', "still has queue 'q'"))
})

test('a node with saved messages is not retired', async () => {
  const cluster = new Groups('aA')
  cluster.at('A').node.snapshot = () => ({ keptAside: [{ messages: 1 }] })
  expect(await retireGroupNodes(cluster, ['A'])).toMatchObject(failure('rejected', 'saved for republishing'))
})

test('SIBLING-4: a machine that fails during a move keeps the complete replica', () => {
  const cluster = new Groups('aA')
  cluster.policy('all', undefined, { 'ha-promote-on-failure': 'always' })
  cluster.declare('q')
  cluster.move('q', 'A')
  cluster.stop('a')
  expect(cluster.queue('q')).toMatchObject({ leader: 'a', state: 'down' })
})

test('a forced start takes over the replicas of the whole group', () => {
  const cluster = new Groups('aAbB')
  cluster.policy('all')
  cluster.declareAll('pq')
  for (const node of 'Bb') cluster.stop(node)
  cluster.apply({ kind: 'startLineage', lineage: 7, node: 'b', forgotten: [], takesOver: true })
  expect(cluster.replicas).toEqual(['ba', 'BA'])
})

test('a promoted site has one replica in each group', () => {
  const cluster = new Groups('abc')
  for (const id of 'xy') {
    cluster.join(id, { site: 'west' })
    cluster.join(id.toUpperCase(), { site: 'west', role: 'ram', firstNode: `rabbit@${id}` })
  }
  cluster.declareAll('pqrs', QUORUM)
  cluster.apply({ kind: 'startLineage', lineage: 7, node: 'x', forgotten: [], promotesSite: true })
  for (const replicas of cluster.replicas) expect([...replicas.toLowerCase()].sort()).toEqual(['x', 'y'])
})

test('SITE-9: a standby node is retired only when its replicas have moved', async () => {
  const cluster = new Groups('a')
  cluster.join('x', { site: 'west' })
  cluster.join('X', { site: 'west', role: 'ram', firstNode: 'rabbit@x' })
  cluster.declareAll('pqrs')
  const first = cluster.at('x')
  Object.assign(first.app, { isStandby: true, askPeer: async () => ({ ok: true, value: { keptAside: [] } }) })
  expect(await retireGroupNodes(first, ['X'])).toMatchObject(failure('rejected', 'not complete yet'))
  cluster.apply({ kind: 'finishRebalance', begunAt: cluster.metadata.sites.rebalanceBegunAt })
  unwrap(await retireGroupNodes(first, ['X']))
  expect(Array.from(cluster.metadata.queues(), ({ standby }) => standby)).toEqual([...'xxxx'])
})

test('SITE-7: a further standby replica moves within its group too', () => {
  const cluster = new Groups('aAbBcC')
  cluster.join('x', { site: 'west' })
  cluster.declare('q', QUORUM)
  cluster.apply({ kind: 'beginSwitchover' })
  const { begunAt } = cluster.metadata.sites.switchover
  for (const step of ['pause', 'finish']) cluster.apply({ kind: 'advanceSwitchover', begunAt, step })
  cluster.start('x')
  const before = standbysOf(cluster.queue('q'))
  expect(before[1]).toBe('b')
  cluster.move('q', 'B')
  cluster.apply({ kind: 'finishRebalance', begunAt: cluster.metadata.sites.rebalanceBegunAt })
  expect(standbysOf(cluster.queue('q')).toSorted()).toEqual(before.with(1, 'B').toSorted())
})

test('the name of the first node stands for its group in the commands for replicas', async () => {
  const cluster = new Groups('aAbB', { disabledFlag: 'warren_0.8.0' }) // The queues must not grow by themselves.
  cluster.declareAll('pq', QUORUM)
  cluster.add('cC')
  cluster.copyInstantly()
  await cluster.result(growQueues, { node: 'rabbit@c', strategy: 'all' })
  unwrap(await cluster.runOn('p', addReplica, { node: 'rabbit@c2' }))
  unwrap(await cluster.runOn('q', transferLeader, { node: 'rabbit@c' }))
  expect(cluster.replicas).toEqual(['abc', 'CAB'])
  cluster.move('p', 'B')
  await cluster.result(shrinkQueues, { node: 'rabbit@b' })
  expect(cluster.replicas).toEqual(['ac', 'CA'])
})

test('the checks before a stop or a removal cover the group', async () => {
  const cluster = new Groups('aA')
  cluster.declareAll('pq', QUORUM)
  expect(await cluster.result(listCriticalQueues, { type: 'quorum' })).toBeNull()
  cluster.add('b')
  expect(namesOf((await cluster.result(listCriticalQueues, { type: 'quorum' })).queues)).toEqual(['p', 'q'])
  expect((await clusterFacts(cluster)).members.map((member) => member.queues_stopping)).toEqual([2, 2, 0])
  expect(namesOf((await removalLosses(cluster.metadata, 'a')).deleted)).toEqual(['p', 'q'])
  expect(namesOf((await removalLosses(cluster.metadata, 'A')).deleted)).toEqual(['q'])
})

test('a group counts as one node, and is online when all its nodes are', () => {
  const members = [...new Groups('aAbBc').metadata.members()]
  expect(nodeGroupCount(members)).toBe(3)
  expect(onlineGroupCount(members, members.toSpliced(1, 1))).toBe(2)
})

test('a group survives a snapshot, and the renaming of its first node', () => {
  const cluster = new Groups('aA')
  cluster.apply({ kind: 'renameMember', id: 'a', name: 'hare@a' })
  expect(Metadata.restore(cluster.metadata.snapshot()).member('A').firstNode).toBe('hare@a')
})
