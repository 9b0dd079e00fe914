import { expect, test } from 'vitest'
import { decideClaim, voterStance, voterStep } from './pair-rules.ts'

const [SELF, NOBODY] = [{ kind: 'self' }, { kind: 'nobody' }]
const WITNESS = { kind: 'witness', node: 'r', isReachable: true }
const CUT_OFF = { isLinked: false, isSuperseded: false, isOtherOff: false, arbiters: [SELF], haveLeasesEnded: true }

test.each([
  [{}, { kind: 'continue', witnesses: [] }, 'serve'],
  [{ haveLeasesEnded: false }, { kind: 'stay' }, 'serve'],
  [{ isLinked: true }, { kind: 'stay' }, 'serve'],
  [{ isSuperseded: true }, { kind: 'stay' }, 'wait'],
  [{ arbiters: [NOBODY] }, { kind: 'stay' }, 'pause'],
  [{ arbiters: [SELF, NOBODY] }, { kind: 'stay' }, 'pause'],
  [{ arbiters: [SELF, WITNESS] }, { kind: 'continue', witnesses: ['r'] }, 'wait'],
  [{ arbiters: [{ ...WITNESS, isReachable: false }] }, { kind: 'continue', witnesses: ['r'] }, 'pause'],
  [{ arbiters: [NOBODY], isOtherOff: true }, { kind: 'continue', witnesses: [] }, 'wait'],
  [{ arbiters: [WITNESS], isOtherOff: true, haveLeasesEnded: false }, { kind: 'release' }, 'wait'],
])('PAIR-1 to PAIR-3: a voter that is cut off, with %j', (facts, step, stance) => {
  expect(voterStep({ ...CUT_OFF, ...facts })).toEqual(step)
  expect(voterStance({ ...CUT_OFF, ...facts })).toBe(stance)
})

test.each([
  ['a', { lineage: 1, lastIndex: 8, commitIndex: 8 }, { winner: 'a', lastIndex: 10 }],
  ['a', { lineage: 1, lastIndex: 12, commitIndex: 8 }, { winner: 'a', lastIndex: 12 }],
  ['b', { lineage: 1, lastIndex: 12, commitIndex: 10 }, undefined],
  ['b', { lineage: 1, lastIndex: 11, commitIndex: 11 }, { winner: 'b', lastIndex: 11 }],
  ['b', { lineage: 2, lastIndex: 9, commitIndex: 9 }, { winner: 'b', lastIndex: 9 }],
])('PAIR-4: after a grant to a at index 10, %s claims with %j', (claimant, claim, expected) => {
  const grant = decideClaim({ lineage: 1, winner: 'a', lastIndex: 10 }, claimant, claim)
  expect(grant).toEqual(expected && { ...expected, lineage: claim.lineage })
})
