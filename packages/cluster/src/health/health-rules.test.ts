import { expect, test } from 'vitest'
import { causeOfLateness } from './health-rules.ts'

const HEALTHY = { syncMs: 2, peakMs: 5, diskDelayMs: 1, cpuDelayMs: 0 }

test.each([
  ['a healthy disk and CPU', 'link', {}],
  ['steady writes of 60 ms', 'disk', { diskDelayMs: 60 }],
  ['rare syncs of 150 ms', 'disk', { syncMs: 150, peakMs: 150, diskDelayMs: 0 }],
  ['a throttled CPU', 'cpu', { cpuDelayMs: 300 }],
])('a late node with %s is reported for its %s (HEALTH-7)', (_, part, measured) => {
  expect(causeOfLateness({ ...HEALTHY, ...measured }).part).toBe(part)
})
