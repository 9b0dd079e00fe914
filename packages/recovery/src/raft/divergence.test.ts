import { expect, test } from 'vitest'
import { haveDiverged } from './divergence.ts'

const FIRST = { term: 2, index: 3, id: 1 }
const SECOND = { term: 3, index: 10, id: 2 }
/** The term that nodes begin when they are restored to before `SECOND`. */
const REPEATED = { ...SECOND, id: 3 }
const THIRD = { term: 4, index: 20, id: 4 }
const FORK = { term: 5, index: 30, id: 5, forkedAfter: 29 }

const log = (commitIndex, ...starts) => ({ starts, commitIndex, term: starts.at(-1)?.term ?? 0, isWhole: true })
const leader = (...parts) => ({ ...log(...parts), isLeader: true })

test.each([
  ['equal logs', false, log(15, FIRST, SECOND), leader(15, FIRST, SECOND)],
  ['a lagging follower', false, log(9, FIRST), leader(25, FIRST, SECOND, THIRD)],
  ['a blank or upgraded node', false, log(15), leader(25, FIRST, SECOND)],
  ['a list that starts later', false, log(25, THIRD), leader(25, FIRST, SECOND, THIRD)],
  ['lists that do not overlap', false, log(9, FIRST), leader(25, THIRD)],
  ['an uncommitted term', false, log(9, FIRST, SECOND), leader(25, FIRST, THIRD)],
  ['an uncommitted term of a follower', false, log(10, FIRST), log(5, FIRST, SECOND)],
  ['a deposed leader', false, leader(9, FIRST, SECOND), log(25, FIRST, THIRD)],
  [
    'a leader that lacks a committed term of a node that follows it',
    true,
    { ...log(10, FIRST, SECOND), term: 4 },
    leader(5, FIRST, THIRD),
  ],
  ['a longer committed term', true, log(10, FIRST), log(10, FIRST, SECOND)],
  ['a new leader that lacks committed entries', true, log(10, FIRST), leader(5, FIRST, SECOND)],
  ['a committed term that the leader lacks', true, log(10, FIRST, SECOND), leader(5, FIRST, THIRD)],
  ['a repeated term, even if uncommitted', true, log(9, FIRST, SECOND), log(9, FIRST, REPEATED)],
  ['a copy from before the upgrade', true, log(25, SECOND), log(25, THIRD)],
])('DIVERGENCE-1: %s has diverged: %s', (_, expected, one, other) => {
  expect(haveDiverged(one, other, true)).toBe(expected)
  expect(haveDiverged(other, one, true), 'seen from the other node').toBe(expected)
})

test.each([
  ['the sides of a partition', false, log(40, FIRST), leader(40, FIRST, FORK)],
  [
    'a forced start with an uncommitted term',
    false,
    log(40, FIRST),
    log(40, FIRST, SECOND, { ...FORK, forkedAfter: 9 }),
  ],
  ['a node that has yet to receive the fork', false, log(40, FIRST), { ...log(15, FIRST, SECOND), isWhole: false }],
  ['a fork that no list has', false, log(40, FIRST), log(40, THIRD)],
  ['a restore that shows in the last committed entry', true, log(10, FIRST), log(40, FIRST, SECOND, FORK)],
  ['a restore before the fork', true, log(40, FIRST), log(40, FIRST, SECOND, FORK)],
])('DIVERGENCE-2: across lineages, %s has diverged: %s', (_, expected, one, other) => {
  expect(haveDiverged(one, other, false)).toBe(expected)
  expect(haveDiverged(other, one, false), 'seen from the other node').toBe(expected)
})
