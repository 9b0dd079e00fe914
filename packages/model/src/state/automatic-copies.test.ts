import { expect, test } from 'vitest'
import { isCopyPaused, syncsAutomatically } from './automatic-copies.ts'
import { ALL, placedQueue, QUORUM, STREAM } from './placement.arbitrary.ts'

const withMode = (mode: string) => ({ policy: { ...ALL.policy, 'ha-sync-mode': mode } })
const GROWING = { ...QUORUM, isGrowing: true }

test.each([
  ['without the key', ALL, true],
  ['with manual', withMode('manual'), false],
  ['with automatic', withMode('automatic'), true],
  ['without mirrors', {}, false],
])('a policy %s is synchronised as in AUTOCOPY-1', (_, placement, expected) => {
  expect(syncsAutomatically(placedQueue(placement).queue)).toBe(expected)
})

test.each([
  ['a new mirror', ALL, 'b', true],
  ['a new mirror, if another node is near its alarm', ALL, 'c', false],
  ['a returning mirror', { ...ALL, parted: 'b' }, 'b', false],
  ['the target of a move', { ...ALL, move: { from: 'b', to: 'b' } }, 'b', false],
  ['a manual mirror', withMode('manual'), 'b', false],
  ['a replica of a growing queue', GROWING, 'b', true],
  ['a replica of a growing stream', { ...STREAM, isGrowing: true }, 'b', true],
  ['a replica that an operator has added', QUORUM, 'b', false],
  ['a replica that a converted queue needs for its confirms', { ...GROWING, isForming: true }, 'b', false],
  ['the only replica that could join a group of one', GROWING, 'c', true],
  ['one of two replicas that can join a group of one', { ...GROWING, mirrors: 'bcd' }, 'c', false],
  ['a replica that joins a group of two', { ...GROWING, syncSet: 'ac' }, 'c', false],
])('the copy to %s pauses as in AUTOCOPY-2 and AUTOCOPY-3', (_, placement, nearAlarm, expected) => {
  const { queue } = placedQueue({ mirrors: 'bc', ...placement })

  expect(isCopyPaused(queue, 'b', (node) => node === nearAlarm)).toBe(expected)
})
