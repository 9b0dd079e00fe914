import { expect, test, vi } from 'vitest'
import { FOLLOWER, LEADERLESS, ScriptedNode } from '../../test-support/scripted-node.ts'
import { MEMBERSHIP } from '../protocol/membership-messages.ts'
import { MembershipCheck } from './membership-check.ts'

const NOT_LISTED = { kind: 'stranger', members: [] }

function checking(...changes) {
  const node = new ScriptedNode(LEADERLESS, ...changes)
  const removed = vi.fn()
  const check = new MembershipCheck(node.host, removed)
  const tick = (ms) => check.tick(node.after(ms))
  tick(0)
  return { node, removed, tick }
}

test('a node without a leader asks its peers every two seconds', () => {
  const { node, tick } = checking()
  tick(1999)
  expect(node.asked(MEMBERSHIP)).toEqual([])

  tick(1)
  tick(1999)
  expect(node.asked(MEMBERSHIP)).toEqual(['b', 'c'])

  tick(1)
  expect(node.asked(MEMBERSHIP)).toHaveLength(4)
})

test('a node that becomes the leader does not check its membership', () => {
  const { node, tick } = checking()
  node.set({ raft: { role: 'leader', leader: 'a' } })
  tick(2000)
  tick(2000)

  expect(node.asked(MEMBERSHIP)).toEqual([])
})

test.each([
  ['member', 0],
  ['stranger', 1],
  ['unknown', 1],
  ['malformed', 1],
])('the answer "%s" followed by a denial reports %i removals', (kind, count) => {
  const { node, removed, tick } = checking()
  tick(2000)
  node.answer(MEMBERSHIP, { kind, members: [] })
  node.answer(MEMBERSHIP, NOT_LISTED)

  expect(removed).toHaveBeenCalledTimes(count)
})

test.each([
  ['another node at the address', 0, 'x', {}],
  ['the leader', 1, 'b', FOLLOWER],
  ['another side, without a leader here', 1, 'b', { peers: { b: { lineage: 3 } } }],
  ['another side, with a leader here', 0, 'b', { raft: { leader: 'c' }, peers: { b: { lineage: 3 } } }],
])('a denial from %s reports %i removals', (_, count, from, change) => {
  const { node, removed, tick } = checking()
  tick(2000)
  node.set(change)
  node.answer(MEMBERSHIP, NOT_LISTED, from)

  expect(removed).toHaveBeenCalledTimes(count)
})

test('a denial from a promoted site outranks the node instead of removing it (PROMOTE-6)', () => {
  const { node, removed, tick } = checking()
  tick(2000)
  node.answer(MEMBERSHIP, { ...NOT_LISTED, lineage: 3, promotions: 1 })

  expect(removed).not.toHaveBeenCalled()
  expect(node.host.promotions.isOutranked).toBe(true)
})
