import { expect, test } from 'vitest'
import { isAhead, provesSettlements, restartIndexOf, withRestart } from './log-position.ts'

const OWN = { epoch: 2, lastIndex: 20, newestIndex: 18, count: 5, isWhole: true, restarts: '' }

test.each([
  ['is equal', {}, false],
  ['has a later message', { lastIndex: 21, newestIndex: 21, count: 6 }, true],
  ['has settled more', { count: 4 }, true],
  [
    'has settled everything, and lacks only indexes without messages',
    { lastIndex: 18, newestIndex: 0, count: 0 },
    true,
  ],
  ['has fewer messages because it ends earlier', { lastIndex: 17, newestIndex: 17, count: 4 }, false],
  ['has dropped an unconfirmed tail in a later epoch', { epoch: 3, lastIndex: 17, newestIndex: 17, count: 4 }, true],
  ['has the tail of an earlier epoch', { epoch: 1, lastIndex: 21, newestIndex: 21, count: 6 }, false],
  ['may have holes (POSITION-2)', { lastIndex: 21, newestIndex: 21, count: 1, isWhole: false }, false],
])('POSITION-1: a log that %s', (_title, difference, expected) => {
  expect(isAhead({ ...OWN, ...difference }, OWN)).toBe(expected)
})

test('POSITION-4: a forgotten restart never raises the index from which messages are republished', () => {
  let queue = { notes: new Map() }
  for (let epoch = 1; epoch <= 10; epoch += 1)
    queue = withRestart({ appendNote: () => {} }, 1, { ...queue, lastIndex: 100 * epoch }, epoch)
  const position = { ...OWN, restarts: queue.notes.get('restarts') }

  expect([1, 3, 4, 10, 11].map((epoch) => restartIndexOf(position, epoch))).toEqual([100, 100, 400, 1000, undefined])
})

test('POSITION-5: a former mirror of a converted queue is ahead only with a later message', () => {
  const converted = { former: {}, settings: { type: 'quorum' }, syncSet: ['a'], quorum: ['a', 'b'] }
  const shorter = { ...OWN, count: 4 }

  expect(isAhead(shorter, OWN, provesSettlements(converted, 'c'))).toBe(false)
  expect(isAhead({ ...shorter, lastIndex: 21, newestIndex: 21 }, OWN, false), 'a later message').toBe(true)
  expect(provesSettlements(converted, 'b'), 'a complete replica').toBe(true)
  expect(provesSettlements({ ...converted, former: undefined }, 'c'), 'an unchanged queue').toBe(true)
})
