import { expect, test } from 'vitest'
import { RateLimit } from './rate-limit.ts'

const MIB = 2 ** 20

test('pauses keep the rate, and a stall earns only a short burst', () => {
  const limit = new RateLimit(1)
  expect([0, 900, 60_000].map((nowMs) => limit.pauseMsAfter(MIB, nowMs))).toEqual([900, 1_000, 900])
})

test('a limit of 0 never pauses', () => {
  expect(new RateLimit(0).pauseMsAfter(1_000 * MIB, 0)).toBe(0)
})
