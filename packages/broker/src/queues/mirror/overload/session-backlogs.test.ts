import { expect, test } from 'vitest'
import { SessionBacklogs } from './session-backlogs.ts'

test.each([
  ['reports for many sessions', 200, 'comparing', 'comparing', true],
  ['syncs many sessions', 200, 'closing', 'closing', true],
  ['has few sessions', 10, 'closing', 'closing', false],
  ['reports but does not sync', 200, 'closing', 'comparing', false],
])('ROUNDS-2: the timeout of a mirror that %s', (_, count, phase, answered, isExtended) => {
  const backlogs = new SessionBacklogs()
  const round = () => {
    backlogs.beginRound()
    return Array.from({ length: count }, () => backlogs.review('b', phase)).every((extensionMs) => extensionMs > 0)
  }
  round()
  backlogs.answered('b', answered)

  expect(round()).toBe(isExtended)
  expect(backlogs.review('b', 'streaming'), 'an established session').toBe(0)
  expect(backlogs.review('c', phase), 'another mirror').toBe(0)
  expect(round(), 'after a round without answers').toBe(false)
})
