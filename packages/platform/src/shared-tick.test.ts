import { afterEach, beforeEach, expect, test, vi } from 'vitest'
import { everySharedTick, onSharedTick } from './shared-tick.ts'

beforeEach(() => {
  vi.useFakeTimers()
})
afterEach(() => {
  expect(vi.getTimerCount(), 'the timer stops with the last job').toBe(0)
  vi.restoreAllMocks()
  vi.useRealTimers()
})

function recordEvery(periodMs) {
  const times = []
  return { times, ...everySharedTick(periodMs, () => times.push(performance.now())) }
}

test('jobs that began at different times share one timer, and keep their periods', () => {
  const fast = recordEvery(500)
  vi.advanceTimersByTime(130)
  const slow = recordEvery(1000)
  vi.advanceTimersByTime(2200)

  expect(vi.getTimerCount()).toBe(1)
  expect(fast.times).toEqual([500, 1000, 1500, 2000])
  expect(slow.times).toEqual([1250, 2250])
  fast.cancel()
  slow.cancel()
})

test.each([0, 1, 100, 249])(
  'a job that is added %i ms after a tick is never early, and less than a tick late',
  (phaseMs) => {
    const other = recordEvery(250)
    vi.advanceTimersByTime(250 + phaseMs)
    const addedAtMs = performance.now()
    const lateMs = []
    for (const delayMs of [1, 250, 300, 1000])
      onSharedTick(delayMs, () => lateMs.push(performance.now() - addedAtMs - delayMs))
    vi.advanceTimersByTime(2000)
    other.cancel()

    expect(lateMs).toHaveLength(4)
    expect(Math.min(...lateMs)).toBeGreaterThanOrEqual(0)
    expect(Math.max(...lateMs)).toBeLessThan(250)
  },
)

test('a job without a delay that adds itself again runs once in each tick', () => {
  const job = recordEvery(0)
  vi.advanceTimersByTime(750)
  job.cancel()

  expect(job.times).toEqual([250, 500, 750])
})

test('a job keeps its period when a tick comes a fraction of a millisecond early', () => {
  const callback = vi.fn()
  const job = everySharedTick(1000, callback)
  vi.advanceTimersByTime(1750)
  vi.spyOn(performance, 'now').mockReturnValue(1999.5)
  vi.advanceTimersByTime(250)
  job.cancel()

  expect(callback).toHaveBeenCalledTimes(2)
})

test('a job that became due during a stall runs at the first tick after it', () => {
  const callback = vi.fn()
  onSharedTick(5000, callback)
  vi.spyOn(performance, 'now').mockReturnValue(6000)
  vi.advanceTimersByTime(250)

  expect(callback).toHaveBeenCalledOnce()
})

test('a job does not run after an earlier job of the same tick has cancelled it', () => {
  const callback = vi.fn()
  onSharedTick(250, () => second.cancel())
  const second = onSharedTick(250, callback)
  vi.advanceTimersByTime(1000)

  expect(callback).not.toHaveBeenCalled()
})
