import { expect, test } from 'vitest'
import { NODE_TIMERS } from './node-clock.ts'

test('a timer beyond the range of setTimeout does not fire before a short one', async () => {
  let hasFired = false
  const timer = NODE_TIMERS.after(2 ** 32, () => {
    hasFired = true
  })
  await new Promise<void>((resolve) => NODE_TIMERS.after(5, resolve))
  timer.cancel()
  expect(hasFired).toBe(false)
})
