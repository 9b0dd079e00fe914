import { fail } from '@warren/kernel'
import { expect, test, vi } from 'vitest'
import { FOLLOWER, LEADERLESS, ScriptedNode, STANDBY } from '../../test-support/scripted-node.ts'
import { StandbyMember } from './standby-member.ts'

function standby(...changes) {
  const node = new ScriptedNode(FOLLOWER, { self: { incarnation: 2 }, members: { a: STANDBY } }, ...changes)
  const cutOff = vi.fn()
  const member = new StandbyMember(node.host, { onCutOff: cutOff })
  const tick = (ms) => member.tick(node.after(ms))
  tick(0)
  return { node, member, cutOff, tick }
}

test('a standby member is cut off from two seconds without a leader until it has one', () => {
  const { node, member, cutOff, tick } = standby(LEADERLESS)
  tick(1999)
  expect(member.isCutOff).toBe(false)

  tick(1)
  expect(member.isCutOff).toBe(true)

  tick(100)
  node.set(FOLLOWER)
  expect(member.isCutOff).toBe(false)

  tick(100)
  expect(cutOff).toHaveBeenCalledTimes(1)
  expect(node.log.matching('reachable again')).toHaveLength(1)
})

test.each([
  ['has no leader', LEADERLESS],
  ['was removed', { members: { a: null } }],
  ['is announced', { members: { a: { incarnation: 2 } } }],
])('a standby member that %s proposes nothing', (_, change) => {
  expect(standby(change).node.commands).toEqual([])
})

test.each([
  ['unavailable', 0],
  ['featureFlagDisabled', 1],
])('an announcement that fails as %s is repeated after two seconds', (kind, errors) => {
  const { node, tick } = standby()
  tick(5000)
  node.proposals.pop().done(fail({ kind }))
  tick(1999)
  expect(node.commands).toEqual([])

  tick(1)
  expect(node.commands).toMatchObject([{ kind: 'standbyUp', node: 'a', incarnation: 2 }])
  expect(node.log.matching('refused')).toHaveLength(errors)
})
