import { expect, test } from 'vitest'
import { SourceCount, type SourceReading } from './source-count.ts'

type Step = readonly [ready: number, taken: number, more?: Partial<SourceReading>]

function counted(...steps: readonly Step[]): readonly number[] {
  const count = new SourceCount()
  for (const [ready, taken, more] of steps)
    count.observe({ ready, taken, hasOtherConsumers: false, mayExpire: false, ...more })
  return [count.consumed, count.expired, count.vanished]
}

test('messages that are neither ready nor taken have vanished, once a second reading agrees', () => {
  expect(counted([100, 0], [0, 90])).toEqual([0, 0, 0])
  expect(counted([100, 0], [0, 90], [0, 90], [0, 90], [5, 90], [0, 95], [0, 95])).toEqual([0, 0, 10])
})

test('a delivery or a requeue that was under way is not a loss', () => {
  expect(counted([100, 0], [0, 99], [0, 100], [0, 100])).toEqual([0, 0, 0])
  expect(counted([100, 0], [0, 0], [100, 0], [0, 100])).toEqual([0, 0, 0])
})

test('other consumers and a TTL explain a shortfall, but not a later one', () => {
  const others = { hasOtherConsumers: true }
  expect(counted([100, 0, others], [40, 0], [40, 0], [0, 30], [0, 30])).toEqual([60, 0, 10])
  expect(counted([100, 0], [0, 0, { mayExpire: true }], [0, 0, { mayExpire: true }])).toEqual([0, 100, 0])
})

test('a shortfall that grows is counted as far as two readings agree', () => {
  expect(counted([100, 10], [90, 10], [70, 10])).toEqual([0, 0, 10])
  expect(counted([100, 10], [90, 10], [70, 10], [0, 10])).toEqual([0, 0, 30])
})

test('a consumer that only one reading has seen explains the whole shortfall', () => {
  expect(counted([100, 0], [90, 0, { hasOtherConsumers: true }], [70, 0], [70, 0])).toEqual([30, 0, 0])
})

test('an unchanged reading shows no shortfall', () => {
  const count = new SourceCount()
  for (const ready of [5, 5]) count.observe({ ready, taken: 0, hasOtherConsumers: false, mayExpire: false })
  expect(count.isInDoubt).toBe(false)
})

test('a restart forgets a shortfall', () => {
  const count = new SourceCount()
  for (const ready of [5, 0]) count.observe({ ready, taken: 0, hasOtherConsumers: false, mayExpire: false })
  count.restart()
  expect(count.isInDoubt).toBe(false)
})

test('two low readings with a delivery between them are not a loss', () => {
  expect(counted([100, 0], [89, 10], [79, 20], [0, 100])).toEqual([0, 0, 0])
})
