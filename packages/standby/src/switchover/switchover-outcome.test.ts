import { expect, test } from 'vitest'
import { switchoverOutcome } from './switchover-outcome.ts'

test.each([
  [6, { kind: 'inProgress', phase: 'copying' }],
  [7, { kind: 'cancelled' }],
])('at index %i, an unrecorded attempt of index 7 has the outcome %j', (appliedIndex, outcome) => {
  expect(switchoverOutcome({ appliedIndex, sites: { primary: 'east' } }, { begunAt: 7, to: 'west' })).toEqual(outcome)
})
