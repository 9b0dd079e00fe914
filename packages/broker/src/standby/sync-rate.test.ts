import { ManualTime } from '@warren/fakes'
import { expect, test } from 'vitest'
import { StandbySyncRate } from './sync-rate.ts'

test('each member waits for the time that its own bytes take at the rate', () => {
  const rate = new StandbySyncRate(new ManualTime(), 1_000)

  rate.sent('a', 500)
  rate.sent('a', 1_500)

  expect(rate.delayMs('a')).toBeCloseTo(2_000, -2)
  expect(rate.delayMs('b')).toBeLessThanOrEqual(0)
})
