import { expect, test } from 'vitest'
import { pauseMs } from './pace.ts'

test('an unresponsive node is retried with a backoff from 1 to 30 seconds', () => {
  const pauses = [1, 2, 3, 4, 5, 6, 50].map((failures) => pauseMs({ intervalMs: undefined, tookMs: 5, failures }))
  expect(pauses).toEqual([1_000, 2_000, 4_000, 8_000, 16_000, 30_000, 30_000])
})

test('a slow answer doubles the interval', () => {
  expect(pauseMs({ intervalMs: 5_000, tookMs: 100, failures: 0 })).toBe(5_000)
  expect(pauseMs({ intervalMs: 5_000, tookMs: 1_200, failures: 0 })).toBe(10_000)
  expect(pauseMs({ intervalMs: undefined, tookMs: 100, failures: 0 })).toBeUndefined()
})
