import { expect, test } from 'vitest'
import { PartitionPolicy } from './partition-policy.ts'

const MINORITY = {
  isDisc: true,
  discNodes: 3,
  voters: 3,
  votersReachable: 1,
  hasLeader: false,
  members: new Set('abc'),
  reachable: new Set('a'),
}
const LISTED = { kind: 'pauseIfAllDown', nodes: ['b'], recover: 'ignore' }

test.each([
  ['pauseMinority', {}, 'pause', 300],
  ['pauseMinority', { votersReachable: 2 }, 'pause', 15_000],
  ['autoheal', {}, 'startOwnLineage', 300],
  ['autoheal', { reachesOtherLineage: true }, 'startOwnLineage', 6000],
])('without a leader, %s with %j decides on %s after %i ms', (kind, change, action, ms) => {
  const policy = new PartitionPolicy({ kind })
  const view = { ...MINORITY, ...change }
  policy.step(view, 1000)

  expect(policy.step(view, 999 + ms)).toBeUndefined()
  expect(policy.step(view, 1000 + ms)).toBe(action)
})

test.each([
  ['it ignores partitions', { kind: 'ignore' }, {}],
  ['it is a ram node', { kind: 'autoheal' }, { isDisc: false }],
  ['it has a leader', { kind: 'pauseMinority' }, { hasLeader: true }],
  ['it reaches a listed node', LISTED, { reachable: new Set('ab') }],
])('a node in a minority takes no action if %s', (_, handling, change) => {
  const policy = new PartitionPolicy(handling)
  policy.step({ ...MINORITY, ...change }, 0)

  expect(policy.step({ ...MINORITY, ...change }, 60_000)).toBeUndefined()
})

test.each([
  ['stays paused with a majority but no leader', { kind: 'pauseMinority' }, { votersReachable: 3 }, undefined],
  ['resumes with a leader', { kind: 'pauseMinority' }, { hasLeader: true }, 'resume'],
  ['resumes with a listed node', LISTED, { reachable: new Set('ab') }, 'resume'],
  ['is not paused twice', LISTED, {}, undefined],
])('a paused node %s', (_, handling, change, action) => {
  const policy = new PartitionPolicy(handling)
  policy.step(MINORITY, 0)
  policy.step(MINORITY, 300)

  expect(policy.step({ ...MINORITY, ...change }, 400)).toBe(action)
})

test('an outranked node pauses even if it ignores partitions (PROMOTE-1)', () => {
  expect(new PartitionPolicy({ kind: 'ignore' }).step({ ...MINORITY, isOutranked: true }, 0)).toBe('pause')
})
