import { longstr } from '@warren/codec'
import { expect, test } from 'vitest'
import {
  addStandby,
  clusterAfter,
  deleteQueue,
  QUORUM_TYPE,
  queueWith,
  startLineage,
  wren,
} from '../builders.arbitrary.ts'
import {
  declareQueue,
  hare,
  mirroredCluster,
  mole,
  nodeDown,
  nodeUp,
  table,
  vhost,
  vole,
} from '../metadata.arbitrary.ts'
import { Metadata } from '../metadata.ts'
import { setPolicy } from '../policies/policy.arbitrary.ts'

const QUORUM = table({ 'x-queue-type': longstr('quorum') })
const STREAM = table({ 'x-queue-type': longstr('stream') })

test('the leader counts and the streams follow declarations, failovers, deletions and a restore', () => {
  const replica = mirroredCluster(hare, mole, vole)
  replica.declareQueue('classic', { leader: hare })
  replica.declareQueue('quorum', { leader: hare, arguments: QUORUM })
  replica.declareQueue('stream', { leader: vole, arguments: STREAM })
  replica.declareQueue('deleted', { leader: vole, arguments: STREAM })
  replica.do(nodeDown(hare, 1))
  replica.do({ kind: 'deleteQueue', vhost, name: 'deleted', force: false })

  for (const metadata of [replica.metadata, Metadata.restore(replica.metadata.snapshot())]) {
    expect([hare, mole, vole].map((node) => metadata.leaderCount(node))).toEqual([1, 1, 1])
    expect(Array.from(metadata.streams(), ({ name }) => name)).toEqual(['stream'])
  }
})

test('queues that are placed alike share their lists, also after a restart of their node and a restore', () => {
  const replica = mirroredCluster(hare, mole, vole)
  for (const name of ['a', 'b']) replica.declareQueue(name, { leader: hare, arguments: QUORUM })
  expect(replica.queue('b')?.syncSet).toBe(replica.queue('a')?.syncSet)

  replica.do(nodeUp(hare, 2))
  for (const metadata of [replica.metadata, Metadata.restore(replica.metadata.snapshot())]) {
    const [a, b] = metadata.queues()
    for (const list of ['epochs', 'mirrors', 'syncSet', 'parted', 'quorum']) expect(b[list], list).toBe(a[list])
  }
})

test('a large state is collected in steps, and its snapshot restores every queue', () => {
  const { metadata } = mirroredCluster(hare)
  const queue = { vhost, durable: true, autoDelete: false, exclusive: false, arguments: [], leader: hare, mirrors: [] }
  for (let sequence = 1; sequence <= 20_500; sequence += 1) {
    const command = { kind: 'declareQueue', name: `q${sequence}`, ...queue }
    metadata.apply(metadata.appliedIndex + 1, { proposer: 'bulk', sequence, floor: sequence, command })
  }

  expect(metadata.beginSnapshot().isCollecting).toBe(true)
  expect(Metadata.restore(metadata.snapshot()).queueCount).toBe(20_500)
})

test.each([
  ['a change of a replicated queue', [setPolicy('p', '^quorum', { 'max-length': 1 })]],
  ['the deletion of a replicated queue', [queueWith('gone', QUORUM_TYPE), deleteQueue('gone')]],
  ['the deletion of an unreplicated queue', [declareQueue('gone'), deleteQueue('gone')]],
])('unreplicated queues are listed apart from the others after %s', (_, commands) => {
  const { metadata } = clusterAfter([declareQueue('alone'), queueWith('quorum', QUORUM_TYPE), ...commands])

  expect(metadata.queuesNotAlone()).toMatchObject([{ name: 'quorum' }])
  expect(metadata.queuesAlone(() => true)).toMatchObject([{ name: 'alone' }])
  expect(metadata.queuesAlone(() => false)).toEqual([])
})

test('the replica counts follow a new mirror', () => {
  expect(clusterAfter([declareQueue('q'), setPolicy('p', '', { 'ha-mode': 'all' })]).state.replicaCount(mole)).toBe(1)
})

test('the leader counts follow a change of site', () => {
  expect(
    clusterAfter([
      declareQueue('q'),
      addStandby(wren),
      startLineage(wren, { promotesSite: true }),
    ]).metadata.leaderCount(wren),
  ).toBe(1)
})

test('a connection without exclusive queues leaves no entry behind', () => {
  expect(clusterAfter([declareQueue('q', { exclusive: true }), deleteQueue('q')]).state.queuesByOwner.size).toBe(0)
})
