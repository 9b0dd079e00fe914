import { expect, test } from 'vitest'
import { DETACHED_QUEUE_BYTES, unroutableShares } from './unroutable-shares.ts'

/** The shares of queues that are given as a vhost, their bytes, and whether they are detached. Later ones are newer. */
function sharesOf(bytesMax: number, ...given: [string, number, boolean?][]): number[] {
  const queues = given.map(([vhost, bytes, isDetached = false], uid) => ({ uid, vhost, bytes, isDetached }))
  const shares = unroutableShares(queues, bytesMax)
  return queues.map(({ uid }) => shares.get(uid))
}

test('queues that fit together keep everything, however unequal they are', () => {
  expect(sharesOf(100, ['a', 90], ['a', 4], ['b', 6])).toEqual([90, 4, 6])
})

test('a vhost gains nothing from having more queues', () => {
  expect(sharesOf(100, ['a', 90], ['a', 90], ['b', 90])).toEqual([25, 25, 50])
})

test('a flood takes nothing from a small queue or vhost, and gets what they leave', () => {
  expect(sharesOf(100, ['a', 900], ['a', 5], ['b', 10])).toEqual([85, 5, 10])
})

test('the oldest detached queues are emptied once there are too many', () => {
  const detached: [string, number, boolean] = ['a', 10, true]

  expect(sharesOf(4 * DETACHED_QUEUE_BYTES, detached, detached, detached)).toEqual([10, 10, 10])
  expect(sharesOf(4 * DETACHED_QUEUE_BYTES, detached, detached, detached, detached, ['a', 10])).toEqual([
    0, 0, 10, 10, 10,
  ])
})
