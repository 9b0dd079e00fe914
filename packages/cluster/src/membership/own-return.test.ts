import { ok } from '@warren/kernel'
import { expect, test } from 'vitest'
import { FOLLOWER, LEADERLESS, ScriptedNode, UNAVAILABLE } from '../../test-support/scripted-node.ts'
import { Absences } from './absences.ts'

function returning(...changes) {
  const node = new ScriptedNode(FOLLOWER, { members: { a: { running: false, mayReturn: true } } }, ...changes)
  const absences = new Absences(node.host, () => 1000)
  absences.proposeOwnReturn()
  absences.proposeOwnReturn()
  return { node, absences }
}

test('an absent node does not try to return without a leader', () => {
  expect(returning(LEADERLESS).node.barriers).toEqual([])
})

test('an absent node that cannot catch up tries again instead of returning (ABSENCE-8)', () => {
  const { node, absences } = returning()
  node.barriers.pop()(UNAVAILABLE.error)
  absences.proposeOwnReturn()

  expect(node.commands).toEqual([])
  expect(node.barriers).toHaveLength(1)
})

test.each([
  ['is logged if it takes effect', true],
  ['is repeated if it has no effect', false],
])('a return %s', (_, running) => {
  const { node, absences } = returning()
  node.barriers.pop()()
  node.set({ members: { a: { running, mayReturn: !running } } })
  node.proposals[0].done(ok({ changed: running }))
  absences.proposeOwnReturn()

  expect(node.log.matching('has returned')).toHaveLength(running ? 1 : 0)
  expect(node.barriers).toHaveLength(running ? 0 : 1)
})
