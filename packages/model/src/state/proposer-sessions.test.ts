import { expect, test } from 'vitest'
import { addStandby, clusterAfter, wren } from '../builders.arbitrary.ts'
import { currentNodeUp } from '../metadata.arbitrary.ts'
import { ProposerSessions, parseProposer } from './proposer-sessions.ts'

test('a name without a numeric incarnation is not that of a node', () => {
  expect(parseProposer('tool#one')).toBeUndefined()
})

test('only the sequences above the floor are stored', () => {
  const sessions = new ProposerSessions()

  sessions.accept('p', 1, 0)
  sessions.accept('p', 2, 1)
  sessions.accept('p', 1, 0)

  expect([...sessions.entries()]).toEqual([['p', { floor: 1, applied: new Set([2]) }]])
})

test('beyond 65,536 unsettled proposals, the floor rises to the oldest', () => {
  const sessions = new ProposerSessions()
  sessions.restore('p', { floor: 0, applied: new Set(Array.from({ length: 65_535 }, (_, i) => i + 10)) })
  const floor = () => new Map(sessions.entries()).get('p')?.floor

  sessions.accept('p', 70_000, 0)
  expect(floor()).toBe(0)

  sessions.accept('p', 70_001, 0)
  expect(floor()).toBe(10)
})

test.each([
  ['a restart', { ...currentNodeUp(wren, 2), kind: 'standbyUp' }, ['wren-id#2', 'hare-id#1']],
  ['a removal', { kind: 'removeMember', id: wren }, ['hare-id#1']],
])('%s forgets only the sessions of the incarnations that have ended', (_, command, left) => {
  const replica = clusterAfter([addStandby(wren)])
  const { proposers } = replica.state
  for (const name of ['wren-id#1', 'wren-id#2', 'hare-id#1']) proposers.accept(name, 1, 0)

  replica.do(command)

  expect(Array.from(proposers.entries(), ([name]) => name)).toEqual([replica.name, ...left])
})
