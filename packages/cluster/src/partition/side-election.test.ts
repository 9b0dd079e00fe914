import { expect, test, vi } from 'vitest'
import { LEADERLESS, ScriptedNode } from '../../test-support/scripted-node.ts'
import { POSITION } from '../protocol/partition-messages.ts'
import { SideElection } from './side-election.ts'

const EQUAL = { lineage: 5, isCutOff: true, term: 2, index: 10, voters: [] }

function electing(...changes) {
  const node = new ScriptedNode(LEADERLESS, ...changes)
  const elected = vi.fn()
  const election = new SideElection(node.host, () => true, elected)
  election.tick(node.after(0))
  return { node, election, elected }
}

test.each([
  ['has an equal log and a higher name', 1, EQUAL],
  ['has a shorter log', 1, { ...EQUAL, index: 9 }],
  ['has a longer log of an earlier term', 1, { ...EQUAL, term: 1, index: 20 }],
  ['has a longer log', 0, { ...EQUAL, index: 11 }],
  ['has a later term', 0, { ...EQUAL, term: 3, index: 9 }],
  ['is not cut off', 0, { ...EQUAL, isCutOff: false }],
  ['follows another lineage', 0, { ...EQUAL, lineage: 6 }],
  ['does not respond', 0, undefined],
])('if the last peer %s, the node starts %i lineages', (_, count, position) => {
  const { node, elected } = electing()
  node.answer(POSITION, EQUAL)
  node.answer(POSITION, position)

  expect(elected).toHaveBeenCalledTimes(count)
})

test.each([
  ['term', { raft: { term: 3 } }],
  ['lineage', { replica: { lineage: 6 } }],
])('a change of the %s cancels the election of a side', (_, change) => {
  const { node, elected } = electing()
  node.answer(POSITION, EQUAL)
  node.set(change)
  node.answer(POSITION, EQUAL)

  expect(elected).not.toHaveBeenCalled()
})

test.each([
  [499, ['b']],
  [500, ['b', 'b']],
])('within %i ms, the disc nodes asked for their positions are %j', (ms, asked) => {
  const { node, election } = electing({ members: { c: { role: 'ram' } } })
  election.tick(node.after(ms))

  expect(node.asked(POSITION)).toEqual(asked)
})
