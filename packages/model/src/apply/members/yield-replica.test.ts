import { plainToTable } from '@warren/codec'
import { beforeEach, expect, test } from 'vitest'
import {
  currentCluster,
  currentNodeUp,
  hare,
  mirroredCluster,
  mole,
  nodeDown,
  nodeUp,
  type Replica,
  vole,
} from '../../metadata.arbitrary.ts'
import { setPolicy } from '../../policies/policy.arbitrary.ts'
import { completeReplicas } from '../../schema/quorum.ts'
import { FEATURE_FLAG_NAMES } from '../../upgrades/flag-table.ts'

let replica: Replica
const queue = () => replica.queue('q')
const yieldTo = (to, node, epoch = queue().epoch) =>
  replica.do({ kind: 'yieldReplica', uid: queue().uid, epoch, node, to })

/** Mole leads, hare is in sync, and vole has left the sync set. */
beforeEach(() => {
  replica = mirroredCluster(hare, mole, vole)
  replica.do(setPolicy('ha', '', { 'ha-mode': 'all' }))
  replica.declareQueue('q', { leader: mole })
  replica.do(nodeDown(vole, 1))
})

test('YIELD-1: the queue waits for the replica that is ahead, and not for the one that has yielded', () => {
  for (const node of [hare, mole]) replica.do(nodeDown(node, 1))
  yieldTo(vole, mole)
  replica.do(nodeUp(mole, 2))
  expect(queue()).toMatchObject({ state: 'down', syncSet: [vole] })

  replica.do(nodeUp(vole, 2))
  expect(queue()).toMatchObject({ state: 'running', leader: vole })
})

test('YIELD-2: a former mirror is not promoted while another leader can confirm messages', () => {
  const before = queue()
  yieldTo(vole, hare)
  expect(queue()).toBe(before)
})

test('YIELD-2: a comparison from an earlier epoch has no effect', () => {
  for (const node of [mole, hare]) replica.do(nodeDown(node, 1))
  const before = queue()
  yieldTo(vole, hare, before.epoch - 1)
  expect(queue()).toBe(before)
})

/** All three nodes were in sync when they lost power. Hare and vole have yielded to mole, which has not announced its start. */
function afterOutage() {
  replica = mirroredCluster(hare, mole, vole)
  replica.declareQueue('q', { leader: mole, arguments: plainToTable({ 'x-queue-type': 'quorum' }) })
  replica.do({ ...nodeDown(hare, 1), restarted: [mole, vole].map((node) => ({ node, incarnation: 1 })) })
  for (const node of [mole, vole]) replica.do(nodeDown(node, 1))
  expect(completeReplicas(queue()).toSorted(), 'OUTAGE-1').toEqual([hare, mole, vole])
  for (const node of [hare, vole]) {
    yieldTo(mole, node)
    replica.do(nodeUp(node, 2))
  }
}

test('YIELD-3: one of two replicas that have yielded leads a queue that is down', () => {
  afterOutage()
  expect(queue()).toMatchObject({ state: 'down', leader: mole, yielded: [hare, vole] })

  yieldTo(vole, hare)
  expect(queue()).toMatchObject({ state: 'running', leader: vole, syncSet: [vole] })
})

test.each([
  ['a mirror', hare, vole],
  ['the leader', mole, vole],
])('OUTAGE-1: %s yields before any member is declared down, and can still take over', (_role, first, newest) => {
  replica = currentCluster([hare, mole, vole])
  replica.declareQueue('q', { leader: mole, arguments: plainToTable({ 'x-queue-type': 'quorum' }) })
  const second = first === hare ? mole : hare
  const reachableNodes = [second, newest].map((node) => ({ node, incarnation: 2 }))
  replica.do({ kind: 'yieldReplica', uid: queue().uid, epoch: queue().epoch, node: first, to: newest, reachableNodes })
  expect(queue().yielded).toEqual([first])

  for (const node of [first, second, newest]) replica.do(nodeDown(node, 1))
  yieldTo(newest, second)
  for (const node of [first, second]) replica.do(currentNodeUp(node, 2))
  yieldTo(first, second)
  expect(queue()).toMatchObject({ state: 'running', leader: first })
})

test.each([
  [1, { syncSet: [mole, vole], yielded: undefined }],
  [2, { syncSet: [mole], yielded: [hare] }],
])(
  'OUTAGE-1: a mirror yields to a running leader while the other mirror has incarnation %i',
  (incarnation, expected) => {
    replica = currentCluster([hare, mole, vole])
    replica.declareQueue('q', { leader: mole, arguments: plainToTable({ 'x-queue-type': 'quorum' }) })
    const reachableNodes = [
      { node: mole, incarnation: 1 },
      { node: vole, incarnation },
    ]
    replica.do({ kind: 'yieldReplica', uid: queue().uid, epoch: queue().epoch, node: hare, to: mole, reachableNodes })
    expect(queue()).toMatchObject({ ...expected, leader: mole })
  },
)

test.each([
  [[hare, vole], { state: 'running', leader: vole, syncSet: [vole] }],
  [[hare], { state: 'down', leader: hare }],
])('YIELD-5: a leader yields to a stopped replica, and %j are not behind it', (notBehind, expected) => {
  replica = currentCluster([hare, mole, vole])
  replica.declareQueue('q', { leader: mole, arguments: plainToTable({ 'x-queue-type': 'quorum' }) })
  replica.do({ ...nodeDown(hare, 1), restarted: [mole, vole].map((node) => ({ node, incarnation: 1 })) })
  replica.do(currentNodeUp(vole, 2))

  replica.do({ kind: 'yieldReplica', uid: queue().uid, epoch: queue().epoch, node: mole, to: hare, notBehind })
  expect(queue()).toMatchObject(expected)
  expect(completeReplicas(queue()).toSorted()).toEqual([hare, vole])
})

test('YIELD-3: no replica takes over from a running leader, or after the queue has had a majority again', () => {
  afterOutage()
  replica.do(nodeUp(mole, 2))
  yieldTo(vole, hare)
  expect(queue()).toMatchObject({ leader: mole, yielded: [hare, vole] })

  const { uid, epoch, mirrorsChangedAt } = queue()
  replica.do({ kind: 'growSyncSet', uid, epoch, node: hare, mirrorsChangedAt })
  expect(queue().yielded).toBeUndefined()
})

test('YIELD-3: an outdated replica and the one whose place it has taken do not count as two', () => {
  replica = mirroredCluster(hare, mole, vole)
  replica.declareQueue('q', { leader: mole, arguments: plainToTable({ 'x-queue-type': 'quorum' }) })
  for (const node of [vole, hare, mole]) replica.do(nodeDown(node, 1))
  yieldTo(vole, hare) // Hare's disk is restored, and mole is not reachable yet.
  yieldTo(mole, vole)
  for (const node of [hare, vole]) replica.do(nodeUp(node, 2))

  yieldTo(vole, hare)

  expect(queue()).toMatchObject({ state: 'down', leader: mole })
})

test('YIELD-4: a removed replica whose log is ahead leads, and the one that has yielded stays a replica', () => {
  replica = mirroredCluster(hare, mole, vole)
  replica.declareQueue('q', { leader: mole, arguments: plainToTable({ 'x-queue-type': 'quorum' }) })
  for (const node of [hare, vole]) replica.do(nodeDown(node, 1))
  replica.do({ kind: 'removeReplica', uid: queue().uid, node: vole })
  replica.do(nodeUp(vole, 2))
  expect(queue().mirrors).toEqual([hare])

  yieldTo(vole, mole)

  expect(queue()).toMatchObject({ leader: vole, mirrors: [hare, mole] })
})

test('OUTAGE-1: a late command does not affect a later incarnation', () => {
  replica = mirroredCluster(hare, mole, vole)
  replica.do(nodeUp(vole, 2))
  replica.declareQueue('q', { leader: mole, arguments: plainToTable({ 'x-queue-type': 'quorum' }) })
  replica.do({ ...nodeDown(hare, 1), restarted: [{ node: vole, incarnation: 1 }] })
  expect(queue().syncSet).toEqual([mole, vole])
})

test.each([
  ['have restarted too', 2, [hare, mole, vole]],
  ['have kept running', 1, [mole, vole]],
])('OUTAGE-1: a start precedes any nodeDown, and the other members %s', (_, peerIncarnation, complete) => {
  replica = currentCluster([hare, mole, vole])
  replica.declareQueue('q', { leader: mole, arguments: plainToTable({ 'x-queue-type': 'quorum' }) })

  replica.do({ ...nodeUp(hare, 2, [mole, vole], peerIncarnation), featureFlags: FEATURE_FLAG_NAMES })

  expect(completeReplicas(queue()).toSorted()).toEqual(complete)
})
