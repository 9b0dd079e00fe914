import { afterEach, beforeEach, expect, test, vi } from 'vitest'
import { runTimeNs, watchForFreeze } from './freeze-watch.ts'

const DEFAULTS = { netTicktimeSeconds: 5, unreachableNodeTimeoutSeconds: 60 }

beforeEach(() => void vi.useFakeTimers())
afterEach(() => void vi.useRealTimers())

test.for([
  [65, DEFAULTS],
  [10, { netTicktimeSeconds: 1, unreachableNodeTimeoutSeconds: 0 }],
])('NODE-GROUP-6: a process is frozen after %i s with %o', ([seconds, timeouts]) => {
  const onFrozen = vi.fn()
  watchForFreeze(() => 1, timeouts, onFrozen)
  vi.advanceTimersByTime(seconds * 1000)
  expect(onFrozen).not.toHaveBeenCalled()
  vi.advanceTimersByTime(1000)
  expect(onFrozen).toHaveBeenCalledOnce()
})

test.for([
  ['is busy', () => Date.now()],
  ['runs only once a minute', () => Math.floor(Date.now() / 60_000)],
  ['cannot be observed', () => runTimeNs(undefined)],
])('NODE-GROUP-6: a process that %s is not frozen', ([, readRunTime]) => {
  const onFrozen = vi.fn()
  watchForFreeze(readRunTime, DEFAULTS, onFrozen)
  vi.advanceTimersByTime(300_000)
  expect(onFrozen).not.toHaveBeenCalled()
})
