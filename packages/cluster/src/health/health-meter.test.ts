import { expect, test } from 'vitest'
import { HealthMeter } from './health-meter.ts'
import { faultOf } from './health-rules.ts'

test.each([
  ['is stopped for most of the time', 'cpu', { gapMs: 500, cpuMs: 20, ticks: 12 }],
  ['has long turns of its own', undefined, { gapMs: 500, cpuMs: 500, ticks: 12 }],
  ['was suspended once', undefined, { gapMs: 60_000, cpuMs: 0, ticks: 1 }],
])('if a process %s, its slow part is %s', (_, part, { gapMs, cpuMs, ticks }) => {
  let tick = 0
  const clock = { nowMs: () => tick * gapMs, cpuMs: () => tick * cpuMs }
  const meter = new HealthMeter({ clock, disk: { sample: () => ({ syncMs: 0, writtenAtMs: 0 }) } })
  for (tick = 1; tick <= ticks; tick += 1) meter.tick(clock.nowMs(), 100)
  expect(faultOf(meter.report(clock.nowMs())).part).toBe(part)
})
