import { present } from '@warren/kernel'
import { expect, test } from 'vitest'
import { addStandby, clusterAfter, startLineage, wren } from './builders.arbitrary.ts'
import { hare, mole, nodeDown } from './metadata.arbitrary.ts'
import { possibleSplitRecord, possibleSplits } from './possible-splits.ts'

test('a split is ongoing from the loss of a member until a promotion', () => {
  const replica = clusterAfter([addStandby(wren)])

  replica.do(possibleSplitRecord(present(replica.metadata.member(mole))))
  expect(possibleSplits(replica.metadata).isOngoing).toBe(false)

  replica.do(nodeDown(mole, 1))
  expect(possibleSplits(replica.metadata).isOngoing).toBe(true)

  replica.do(startLineage(wren, { promotesSite: true }))
  expect(possibleSplits(replica.metadata).isOngoing).toBe(false)
})

test('a split is ongoing from the entry that begins a lineage without the other side', () => {
  const replica = clusterAfter([startLineage(hare, { apart: [{ node: mole, incarnation: 1 }] })])

  expect(possibleSplits(replica.metadata).isOngoing).toBe(true)
})

test('a promotion counts as a split', () => {
  const replica = clusterAfter([addStandby(wren)])
  expect(possibleSplits(replica.metadata).version).toBe('')

  replica.do(startLineage(wren, { promotesSite: true }))
  expect(possibleSplits(replica.metadata).version).not.toBe('')
})

test('a member that has never returned is recorded by its incarnation alone', () => {
  expect(possibleSplitRecord(present(clusterAfter().metadata.member(mole))).value).toBe('1')
})
