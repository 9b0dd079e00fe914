import { plainToTable } from '@warren/codec'
import { describe, expect, test } from 'vitest'
import { addMember, mirroredCluster, nodeDown, nodeUp, setDraining, vhost } from '../metadata.arbitrary.ts'
import { Metadata } from '../metadata.ts'
import { clearPolicy, setPolicy } from '../policies/policy.arbitrary.ts'
import { replicasWanted } from '../schema/replica-count.ts'

const quorum = (size) => plainToTable({ 'x-queue-type': 'quorum', 'x-quorum-initial-group-size': size })
const pause = (name, pausedAtMs) => ({ kind: 'setQueuePaused', vhost, name, pausedAtMs })

/** The nodes a to e. The queue q is led by a. */
function clusterWith(definition, facts = {}) {
  const replica = mirroredCluster('a', 'b', 'c', 'd', 'e')
  if (definition !== undefined) replica.do(setPolicy('p', '^q', definition))
  const { uid } = replica.declareQueue('q', { leader: 'a', ...facts })
  const moveTo = (node) => ({ kind: 'moveQueue', uid, node })
  const synchronise = (node) => {
    const { epoch, mirrorsChangedAt } = replica.queue('q')
    replica.do({ kind: 'growSyncSet', uid, epoch, node, mirrorsChangedAt })
  }
  const is = (expected) => expect(replica.queue('q')).toMatchObject(expected)
  return { replica, uid, moveTo, synchronise, is }
}

test('a pause keeps its first time through a rename, a restart of the node and a snapshot', () => {
  const { replica, uid, is } = clusterWith({ 'max-length': 5 })
  replica.do(pause('q', 7))
  expect(replica.do(pause('q', 8)).changed).toBe(false)
  replica.do({ kind: 'changeQueue', uid, name: 'q2', arguments: [], forgets: false })
  replica.do(nodeUp('a', 2))
  replica.metadata = Metadata.restore(replica.metadata.snapshot())
  is({ pausedAtMs: 7, policy: 'p', arguments: [] })
  replica.do(pause('q', undefined))
  is({ pausedAtMs: undefined })
})

test('streams and internal queues cannot be paused', () => {
  const { replica } = clusterWith(undefined, { arguments: plainToTable({ 'x-queue-type': 'stream' }) })
  replica.declareExchange('x', { type: 'x-delayed-message', arguments: plainToTable({ 'x-delayed-type': 'direct' }) })
  expect(replica.refuse(pause('q', 1))).toMatchObject({ kind: 'cannotPause', reason: 'stream' })
  expect(replica.refuse(pause('amq.delayed.x', 1))).toMatchObject({ kind: 'cannotPause', reason: 'internal' })
})

describe('the move of a queue without replicas', () => {
  function moving() {
    const cluster = clusterWith({ 'max-length': 5 })
    cluster.replica.do(cluster.moveTo('b'))
    cluster.is({ leader: 'a', mirrors: ['b'], syncSet: ['a'] })
    return cluster
  }

  test('ends when the new node is in sync, survives a snapshot, and can be repeated', () => {
    const { replica, moveTo, synchronise, is } = moving()
    replica.metadata = Metadata.restore(replica.metadata.snapshot())
    expect(replica.do(moveTo('b')).changed).toBe(false)
    synchronise('b')
    is({ leader: 'b', mirrors: [], parted: ['a'], move: undefined, policy: 'p' })
    expect(replica.do(moveTo('b')).changed).toBe(false)
  })

  test('waits while the old node is down, and never promotes the incomplete copy', () => {
    const { replica, synchronise, is } = moving()
    replica.do(nodeDown('a', 1))
    is({ leader: 'a', state: 'down' })
    replica.do(nodeUp('a', 2))
    synchronise('b')
    is({ leader: 'b', state: 'running', mirrors: [] })
  })

  test.each([
    ['the new node fails', () => nodeDown('b', 1)],
    ['the new node is drained', () => setDraining('b', 1)],
    ['the leader is named', (moveTo) => moveTo('a')],
  ])('is cancelled when %s', (_, command) => {
    const { replica, moveTo, is } = moving()
    replica.do(command(moveTo))
    is({ leader: 'a', mirrors: [], move: undefined })
  })

  test('is cancelled when the new node is removed while the old one is down', () => {
    const { replica, is } = moving()
    replica.do(nodeDown('a', 1))
    replica.do(nodeDown('b', 1))
    replica.do({ kind: 'removeMember', id: 'b' })
    replica.do(nodeUp('a', 2))
    is({ leader: 'a', state: 'running', mirrors: [], move: undefined })
  })

  test('is replaced by a move to another node', () => {
    const { replica, moveTo, is } = moving()
    replica.do(moveTo('c'))
    is({ mirrors: ['c'], move: { from: 'a', to: 'c' } })
  })

  test('continues when mirroring begins and ends', () => {
    const { replica, synchronise, is } = moving()
    replica.do(setPolicy('p', '^q', { 'ha-mode': 'all' }))
    replica.do(clearPolicy('p'))
    synchronise('b')
    is({ leader: 'b', mirrors: [], move: undefined })
  })
})

describe.each([
  ['mirrored', { 'ha-mode': 'exactly', 'ha-params': 3 }, {}],
  ['quorum', undefined, { arguments: quorum(3) }],
])('the move of a %s queue', (_, definition, facts) => {
  test('to a node without a replica replaces the leader', () => {
    const { replica, moveTo, synchronise, is } = clusterWith(definition, facts)
    replica.do(moveTo('e'))
    synchronise('e')
    is({ leader: 'e', mirrors: ['b', 'c'], syncSet: ['e', 'b', 'c'], move: undefined })
  })

  test('to a replica only transfers the leadership, once that replica is in sync', () => {
    const { replica, moveTo, synchronise, is } = clusterWith(definition, facts)
    replica.do(moveTo('b'))
    is({ leader: 'b', mirrors: ['c', 'a'], move: undefined })
    replica.do(moveTo('a'))
    is({ leader: 'b', mirrors: ['c', 'a'] })
    synchronise('a')
    is({ leader: 'a', mirrors: ['c', 'b'], move: undefined })
  })

  test('continues after a failover', () => {
    const { replica, moveTo, synchronise, is } = clusterWith(definition, facts)
    replica.do(moveTo('e'))
    replica.do(nodeDown('a', 1))
    synchronise('e')
    is({ leader: 'e', mirrors: ['c', 'b'], move: undefined })
  })
})

test('a move is refused if the policy, the node or the majority does not allow it', () => {
  const listed = clusterWith({ 'ha-mode': 'nodes', 'ha-params': ['rabbit@a'] })
  expect(listed.replica.refuse(listed.moveTo('b'))).toMatchObject({ reason: 'notListed' })
  const { replica, moveTo } = clusterWith(undefined, { arguments: quorum(3) })
  for (const node of ['b', 'c']) replica.do(nodeDown(node, 1))
  expect(replica.refuse(moveTo('b'))).toMatchObject({ kind: 'nodeNotRunning' })
  expect(replica.refuse(moveTo('d'))).toMatchObject({ reason: 'minority' })
})

test.each(['a', 'e'])('a group that had grown to five replicas wants them back when node %s is replaced', (node) => {
  const { replica, uid, synchronise } = clusterWith(undefined, { arguments: quorum(3) })
  for (const added of ['d', 'e']) {
    replica.do({ kind: 'addReplica', uid, node: added })
    synchronise(added)
  }
  replica.do({ kind: 'removeMember', id: node })
  expect(replicasWanted(replica.queue('q'), 4)).toBe(4)
  replica.do(addMember('f'))
  replica.metadata = Metadata.restore(replica.metadata.snapshot())
  expect(replicasWanted(replica.queue('q'), 5)).toBe(5)
  replica.do({ kind: 'removeReplica', uid, node: 'd' })
  expect(replicasWanted(replica.queue('q'), 5)).toBe(3)
})
