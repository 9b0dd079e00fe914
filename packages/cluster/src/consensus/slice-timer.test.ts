import { ManualTime } from '@warren/fakes'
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

test.each([
  [0, 1000],
  [200, 2000],
  [900, 3000],
])('with %i ms of other work between the slices, a slice settles at %i queues', (otherWorkMs, expected) => {
  const time = new ManualTime()
  const timer = new SliceTimer(time, 4000)
  for (let i = 0; i < 5; i += 1) {
    time.advance(timer.begin() / 10)
    timer.end(false)
    time.advance(otherWorkMs)
  }
  expect(timer.begin()).toBe(expected)
})
