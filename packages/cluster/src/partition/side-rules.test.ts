import { expect, test } from 'vitest'
import { ScriptedNode, STANDBY } from '../../test-support/scripted-node.ts'
import { isRemovedSide, peersInOtherLineages } from './side-rules.ts'

test.each([
  ['a member', false, { id: 'b' }],
  ['a non-member whose join is applied', true, { id: 'x', joined: { lineage: 5, index: 10 } }],
  ['a non-member whose join is not applied yet', false, { id: 'x', joined: { lineage: 5, index: 11 } }],
])('a side that lists %s counts as removed: %s', (_, expected, member) => {
  expect(isRemovedSide(new ScriptedNode().host, { members: [member] })).toBe(expected)
})

test.each([
  ['a starting primary node', 1, {}, { isRunning: false }],
  ['a standby member', 0, STANDBY, { isRunning: false }],
  ['a standby member that runs as a primary node', 1, STANDBY, {}],
  ['a node with more promotions', 0, {}, { promotions: 1 }],
])('in another lineage, %s counts as %i peers of another side', (_, count, member, peer) => {
  const { host } = new ScriptedNode({ members: { c: member }, peers: { c: { lineage: 3, ...peer } } })

  expect(peersInOtherLineages(host)).toHaveLength(count)
})
