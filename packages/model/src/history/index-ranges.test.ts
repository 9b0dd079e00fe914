import { EPOCH_INDEXES as RANGE } from '@warren/kernel'
import { expect, test } from 'vitest'
import { currentCluster, currentNodeUp, declareQueue, hare, mole, nodeDown } from '../metadata.arbitrary.ts'
import { setPolicy } from '../policies/policy.arbitrary.ts'
import { disabledFlagOfFields } from '../upgrades/flag-table.ts'
import { commonIndexEnd } from './common-epoch.ts'
import { baseIndexOf, endOfEpoch, epochOfIndex, hasUsedAllRanges, lastRangeOf, RANGES_USABLE } from './index-ranges.ts'

/** Two queues that are placed alike, on hare. */
function twoQueues(isMirrored = false) {
  const replica = currentCluster([hare, mole])
  if (isMirrored) replica.do(setPolicy('ha', '', { 'ha-mode': 'all' }))
  for (const name of ['young', 'old']) replica.do(declareQueue(name, { leader: hare }))
  return replica
}

function reservation(replica, lastRange: number, epoch = replica.queue('old').epoch) {
  return { kind: 'reserveIndexes', uid: replica.queue('old').uid, epoch, lastRange } as const
}

function restart(replica) {
  const { incarnation } = replica.metadata.member(hare)
  replica.do(nodeDown(hare, incarnation))
  replica.do(currentNodeUp(hare, incarnation + 1))
}

test.each([
  ['an unreplicated', false],
  ['a mirrored', true],
])('the next epoch of %s queue begins after the reserved ranges (RANGE-1)', (_, isMirrored) => {
  const replica = twoQueues(isMirrored)
  replica.do(reservation(replica, 4))
  expect(replica.queue('old').epoch, 'a reservation begins no epoch').toBe(1)
  expect(baseIndexOf(replica.queue('old'))).toBe(RANGE)

  restart(replica)

  expect(baseIndexOf(replica.queue('young'))).toBe(2 * RANGE)
  expect(baseIndexOf(replica.queue('old'))).toBe(5 * RANGE)
  expect(lastRangeOf(replica.queue('old'))).toBe(5)
})

test('a late or repeated reservation has no effect (RANGE-2)', () => {
  const replica = twoQueues()
  replica.do(reservation(replica, 4))
  replica.do(reservation(replica, 2))
  expect(lastRangeOf(replica.queue('old'))).toBe(4)

  restart(replica)
  replica.do(reservation(replica, 9, 1))

  expect(lastRangeOf(replica.queue('old'))).toBe(5)
})

test('a reservation needs the feature flag', () => {
  expect(disabledFlagOfFields(reservation(twoQueues(), 2), new Set())).toBe('warren_0.6.0')
})

test('every index stays a safe integer, however many epochs follow the last usable range (RANGE-3)', () => {
  const replica = twoQueues()
  replica.do(reservation(replica, RANGES_USABLE - 1))
  expect(hasUsedAllRanges(replica.queue('old'))).toBe(false)
  replica.do(reservation(replica, 2 ** 32 - 1))
  expect(lastRangeOf(replica.queue('old'))).toBe(RANGES_USABLE)

  for (let count = 0; count < 1100; count += 1) restart(replica)

  expect(hasUsedAllRanges(replica.queue('old'))).toBe(true)
  expect(baseIndexOf(replica.queue('old')) + RANGE - 1).toBe(Number.MAX_SAFE_INTEGER)
})

const begun = (epoch: number, extraRanges: number, begunAt = epoch) => ({ epoch, begunAt, leader: hare, extraRanges })
/** Epoch 1 has the ranges 1 to 3, and epoch 2 begins with 4. Epoch 5 has 9 and 10, and epoch 6 has 11 to 13. */
const WITH_GAP = { epoch: 6, extraRanges: 7, epochs: [begun(2, 2), begun(5, 4), begun(6, 5)] }

test.each([
  [1, 4, 4],
  [2, 5, 7],
  [4, 9, 9],
  [5, 11, 11],
  [6, 14, 14],
])('the ranges of epoch %i end between %i and %i', (epoch, min, max) => {
  expect(endOfEpoch(WITH_GAP, epoch)).toEqual({ min: min * RANGE, max: max * RANGE })
})

test.each([
  [1, 1],
  [3, 1],
  [4, 2],
  [5, 3],
  [8, 4],
  [10, 5],
  [13, 6],
  [14, 7],
])('range %i belongs to epoch %i at the latest', (range, epoch) => {
  expect(epochOfIndex(WITH_GAP, range * RANGE + 1)).toBe(epoch)
})

test('two histories share only the ranges that both have given to their common epoch', () => {
  const continued = { epoch: 1, epochs: [], extraRanges: 3 }
  const failedOver = { epoch: 2, epochs: [begun(2, 1)], extraRanges: 6 }

  expect(commonIndexEnd(continued, failedOver)).toBe(3 * RANGE)
  expect(commonIndexEnd(failedOver, continued)).toBe(3 * RANGE)
  expect(commonIndexEnd(continued, continued)).toBe(5 * RANGE)
})
