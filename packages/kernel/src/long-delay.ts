/** Node.js runs a timer of 2^31 ms (25 days) or more at once. A longer delay is therefore a chain of timers. */
import type { Timer, Timers } from './clock.ts'

/** The longest delay of one timer of the platform. */
export const TIMER_MS_MAX = 2 ** 31 - 1

/** Calls back after a delay of any length, which may be infinite. `startStep` starts a timer of the platform. */
export function afterLongDelay(startStep: Timers['after'], delayMs: number, callback: () => void): Timer {
  if (!(delayMs > TIMER_MS_MAX)) return startStep(delayMs, callback)

  let leftMs = delayMs
  const startNext = (): Timer => {
    if (leftMs <= TIMER_MS_MAX) return startStep(leftMs, callback)
    leftMs -= TIMER_MS_MAX
    return startStep(TIMER_MS_MAX, () => {
      step = startNext()
    })
  }
  let step = startNext()
  return { cancel: () => step.cancel() }
}
