import { expect, test, vi } from 'vitest'
import { inheritRate } from './inherited-rate.ts'

test.each([
  ['a new queue has used no token', 1, true, undefined],
  ['the previous leader may have used a token just now', 2, true, 900],
  ['a restarted leader has used none since its start', 2, false, 100],
])('RATE-3: %s', (_, epoch, isTakeover, drainedAtMs) => {
  const drain = vi.fn()

  inheritRate({ drain }, { epoch }, { isTakeover, nowMs: 900, startedAtMs: 100 })

  expect(drain.mock.lastCall?.[0]).toBe(drainedAtMs)
})
