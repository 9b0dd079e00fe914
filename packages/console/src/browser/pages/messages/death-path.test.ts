import { expect, test } from 'vitest'
import { deathsOf } from './death-path.ts'

test('the dead-letter history is listed oldest first', () => {
  const death = { reason: 'expired', queue: 'emails', exchange: 'orders', 'routing-keys': ['order.eu.paid'], count: 2 }
  const deaths = deathsOf({ 'x-death': [{ reason: 'rejected', queue: 'late', time: 1_766_325_790 }, death] })
  expect(deaths.map(({ queue, how, count }) => [queue, how, count])).toEqual([
    ['emails', 'expired', 2],
    ['late', 'rejected', 1],
  ])
  expect(deaths[1]?.atMs).toBe(1_766_325_790_000)
})

test('a malformed x-death header is ignored', () => {
  for (const header of [undefined, 'x', 5, ['a', null], {}]) expect(deathsOf({ 'x-death': header })).toEqual([])
})

test('an inherited property name is an unknown reason', () => {
  expect(deathsOf({ 'x-death': [{ reason: '__proto__' }] })[0]?.how).toBe('dead-lettered (__proto__)')
})
