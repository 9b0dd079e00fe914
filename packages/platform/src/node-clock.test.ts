import { expect, onTestFinished, test, vi } from 'vitest'
import { BACKGROUND_TIMERS, NODE_SECRETS, NODE_TIMERS } from './node-clock.ts'

test('a timer beyond the range of setTimeout does not fire before a short one', async () => {
  let hasFired = false
  const timer = NODE_TIMERS.after(2 ** 32, () => {
    hasFired = true
  })
  await new Promise<void>((resolve) => NODE_TIMERS.after(5, resolve))
  timer.cancel()
  expect(hasFired).toBe(false)
})

test.each([
  ['a timer', NODE_TIMERS],
  ['a background timer', BACKGROUND_TIMERS],
])('%s of 40 days waits for its full time', (_, timers) => {
  vi.useFakeTimers()
  onTestFinished(() => vi.useRealTimers())
  const delayMs = 40 * 86_400_000
  const callback = vi.fn()
  timers.after(delayMs, callback)

  vi.advanceTimersByTime(delayMs - 1)
  expect(callback).not.toHaveBeenCalled()
  vi.advanceTimersByTime(1)
  expect(callback).toHaveBeenCalledOnce()
})

test.each([16, 1000, 4096, 5000])('secrets of %i bytes differ and are filled to both ends', (length) => {
  const secrets = Array.from({ length: 600 }, () => Buffer.alloc(length))
  for (const secret of secrets) NODE_SECRETS.fill(secret)
  const ends = secrets.flatMap((secret) => [secret.toString('hex', 0, 8), secret.toString('hex', length - 8)])
  expect(new Set(ends).size).toBe(ends.length)
})
