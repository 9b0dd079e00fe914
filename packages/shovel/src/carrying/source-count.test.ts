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
