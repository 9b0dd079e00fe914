import { expect, test } from 'vitest'
import { compareQueueLogs, isNotBehind, provesSettlements, wholePart } from './queue-logs.ts'

const OWN = { epoch: 2, lastIndex: 20, newestIndex: 18, count: 5, isWhole: true, restarts: '' }
const LATER = { lastIndex: 21, newestIndex: 21, count: 6 }
const EARLIER = { lastIndex: 17, newestIndex: 17, count: 4 }
const EMPTY = { newestIndex: 0, count: 0 }
const REVERSED = { ahead: 'behind', behind: 'ahead', equal: 'equal', unknown: 'unknown' }

test.each([
  ['is the same', 'equal', {}],
  ['has a later message', 'ahead', LATER],
  ['still has the last message, which the other has settled', 'behind', { newestIndex: 20, count: 6 }],
  ['has settled more', 'ahead', { count: 4 }],
  ['has settled everything, and lacks only indexes without messages', 'ahead', { ...EMPTY, lastIndex: 18 }],
  ['has fewer messages because it ends earlier', 'behind', EARLIER],
  ['has dropped an unconfirmed tail in a later epoch', 'ahead', { ...EARLIER, epoch: 3 }],
  ['has only entered a later epoch', 'equal', { epoch: 3 }],
  ['has the tail of an earlier epoch', 'behind', { ...LATER, epoch: 1 }],
  ['may have holes (POSITION-2)', 'unknown', { ...LATER, count: 1, isWhole: false }],
  ['may have holes, and ends earlier', 'behind', { ...EARLIER, isWhole: false }],
  ['has a later message, while the other may have holes', 'ahead', LATER, { isWhole: false }],
  ['ends earlier, while the other may have holes', 'unknown', EARLIER, { isWhole: false }],
])('POSITION-1: a log that %s is %s', (_title, order, difference, otherDifference = {}) => {
  const [one, other] = [difference, otherDifference].map((fields) => ({ ...OWN, ...fields }))
  expect(compareQueueLogs(one, other)).toBe(order)
  expect(compareQueueLogs(other, one), 'the other way round').toBe(REVERSED[order])
})

test.each([
  ['an equal log', true, {}, {}],
  ['a log that is ahead', true, LATER, {}],
  ['a log that is behind', false, EARLIER, {}],
  ['a log that may have holes', false, { isWhole: false }, {}],
  ['a log as long as one that may have holes', true, {}, { isWhole: false }],
  ['a log that lacks an entry of one that may have holes', false, {}, { ...LATER, isWhole: false }],
  ['an empty log beside an empty one', true, { ...EMPTY, isWhole: false }, EMPTY],
  ['an empty log beside one with messages', false, { ...EMPTY, isWhole: false }, {}],
  ['a log with messages beside one that has settled them', false, {}, EMPTY],
])('%s is not behind: %s', (_title, expected, one, other) => {
  expect(isNotBehind({ ...OWN, ...one }, { ...OWN, ...other })).toBe(expected)
})

test('POSITION-8: a log that is being synchronised counts up to where it was whole', () => {
  const partial = { ...OWN, isWhole: false }
  expect(wholePart({ ...partial, lastWhole: { ...EARLIER, epoch: 1 } })).toMatchObject({ ...EARLIER, isWhole: true })
  expect(wholePart(partial)).toEqual(partial)
})

test('POSITION-5: a former mirror of a converted queue is ahead only with a later message', () => {
  const converted = { former: {}, settings: { type: 'quorum' }, syncSet: ['a'], quorum: ['a', 'b'] }
  const shorter = { ...OWN, count: 4 }

  expect(compareQueueLogs(shorter, OWN, provesSettlements(converted, 'c'))).toBe('equal')
  expect(compareQueueLogs({ ...shorter, lastIndex: 21, newestIndex: 21 }, OWN, false), 'a later message').toBe('ahead')
  expect(compareQueueLogs({ ...shorter, newestIndex: 20 }, OWN, false), 'the last message of both').toBe('equal')
  expect(provesSettlements({ ...converted, settings: { type: 'classic' } }, 'c'), 'a classic queue').toBe(true)
  expect(provesSettlements(converted, 'b'), 'a complete replica').toBe(true)
  expect(provesSettlements({ ...converted, former: undefined }, 'c'), 'an unchanged queue').toBe(true)
})
