import { expect, test } from 'vitest'
import { ClockOffset } from './clock-offset.ts'

const HOUR_MS = 3_600_000

// The second reading is sent 100 ms after the first.
test.each([
  ['this clock is set forward', [100, 100, HOUR_MS + 100, 100], HOUR_MS],
  ['this clock is set back', [100, 100, 100 - HOUR_MS, 100], -HOUR_MS],
  ["the peer's clock is set forward", [HOUR_MS + 100, 100, 100, 100], -HOUR_MS],
  ["the peer's clock is set back", [100 - HOUR_MS, 100, 100, 100], HOUR_MS],
  ['this clock is slewed', [100, 100, 108, 108], 8],
  ['the peer was suspended', [HOUR_MS, 100, HOUR_MS, HOUR_MS], 0],
  ['the reading is delayed by a minute', [100, 100, 60_100, 60_100], 10],
])('CLOCK-1: the offset after %s', (_, reading, expectedMs) => {
  const offset = new ClockOffset()
  offset.sample(0, 0, 0, 0)
  offset.sample(...reading)
  expect(offset.aheadMs).toBe(expectedMs)
})
