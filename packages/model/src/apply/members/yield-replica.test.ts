import { beforeEach, expect, test } from 'vitest'
import { hare, mirroredCluster, mole, nodeDown, nodeUp, type Replica, vole } from '../../metadata.arbitrary.ts'
import { setPolicy } from '../../policies/policy.arbitrary.ts'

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
