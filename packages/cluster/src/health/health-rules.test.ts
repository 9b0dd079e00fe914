import { expect, test } from 'vitest'
import { causeOfLateness, lacksCpuToo } from './health-rules.ts'

const HEALTHY = { syncMs: 2, peakMs: 5, diskDelayMs: 1, cpuDelayMs: 0 }

test.each([
  ['a healthy disk and CPU', 'link', {}],
  ['steady writes of 60 ms', 'disk', { diskDelayMs: 60 }],
  ['rare syncs of 150 ms', 'disk', { syncMs: 150, peakMs: 150, diskDelayMs: 0 }],
  ['a throttled CPU', 'cpu', { cpuDelayMs: 300 }],
])('a late node with %s is reported for its %s (HEALTH-7)', (_, part, measured) => {
  expect(causeOfLateness({ ...HEALTHY, ...measured }).part).toBe(part)
})

const STARVED = { ...HEALTHY, cpuDelayMs: 700, cpuUsedMs: 200 }

test.each([
  ['no quota', false, STARVED, 0, 1],
  ['a quota that the slow node uses up', true, STARVED, 250, 1],
  ['a quota of a whole core', false, STARVED, 1_000, 1],
  ['a core for a group of four', true, STARVED, 1_000, 4],
  ['a small quota, beside a slow disk', false, { ...HEALTHY, diskDelayMs: 500, cpuUsedMs: 200 }, 250, 1],
])('a node with %s would lack CPU time too: %s (HEALTH-8)', (_, expected, suspect, cpuQuotaMs, groupSize) => {
  expect(lacksCpuToo(suspect, { ...HEALTHY, cpuQuotaMs }, groupSize)).toBe(expected)
})
