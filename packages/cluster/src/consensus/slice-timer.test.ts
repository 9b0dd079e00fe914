import { ManualTime } from '@warren/testkit/fakes'
import { expect, test } from 'vitest'
import { SliceTimer } from './slice-timer.ts'

test('slow slices shrink to a minimum, fast ones grow, and the next command begins with a full slice', () => {
  const time = new ManualTime()
  const timer = new SliceTimer(time, 4096)
  const slice = (durationMs, isLast = false) => {
    const queueCount = timer.begin()
    time.skip(durationMs)
    timer.end(isLast)
    return queueCount
  }

  expect([0, 400, 5_000, 0, 100].map((durationMs) => slice(durationMs))).toEqual([4096, 4096, 1024, 256, 512])
  expect(slice(400, true)).toBe(512)
  expect(slice(0)).toBe(4096)
})
