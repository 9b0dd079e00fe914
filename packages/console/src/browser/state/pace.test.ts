import { expect, test } from 'vitest'
import { hasUnknownRate, pauseMs } from './pace.ts'

test('an unresponsive node is retried with a backoff from 1 to 30 seconds', () => {
  const pauses = [1, 2, 3, 4, 5, 6, 50].map((failures) => pauseMs({ intervalMs: undefined, tookMs: 5, failures }))
  expect(pauses).toEqual([1_000, 2_000, 4_000, 8_000, 16_000, 30_000, 30_000])
})

test('a slow answer doubles the interval', () => {
  expect(pauseMs({ intervalMs: 5_000, tookMs: 100, failures: 0 })).toBe(5_000)
  expect(pauseMs({ intervalMs: 5_000, tookMs: 1_200, failures: 0 })).toBe(10_000)
  expect(pauseMs({ intervalMs: undefined, tookMs: 100, failures: 0 })).toBeUndefined()
})

test('the second sample is taken after a second, unless the node responds slowly', () => {
  const first = { intervalMs: 5_000, tookMs: 100, failures: 0, needsSecondSample: true }
  expect(pauseMs(first)).toBe(1_000)
  expect(pauseMs({ ...first, intervalMs: undefined }), 'refresh is off').toBe(1_000)
  expect(pauseMs({ ...first, tookMs: 1_200 })).toBe(10_000)
})

test('with refresh off, the second sample is also taken after a slow response', () => {
  expect(pauseMs({ intervalMs: undefined, tookMs: 1_200, failures: 0, needsSecondSample: true })).toBe(1_000)
})

test('an unknown rate is found in any row of a page', () => {
  const known = { policy: null, arguments: { rate: null }, message_stats: { ack_details: { rate: 0 } } }
  expect(hasUnknownRate({ items: [known] })).toBe(false)
  expect(hasUnknownRate({ items: [known, { recv_oct_details: { rate: null } }] })).toBe(true)
})
