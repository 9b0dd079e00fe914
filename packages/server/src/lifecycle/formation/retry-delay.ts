import type { Timers } from '@warren/kernel'

/** Resolves after `delayMs`, or as soon as `signal` is aborted. */
export function retryDelay(timers: Timers, delayMs: number, signal: AbortSignal): Promise<void> {
  if (signal.aborted) return Promise.resolve()
  return new Promise((resolve) => {
    const end = (): void => {
      timer.cancel()
      signal.removeEventListener('abort', end)
      resolve()
    }
    const timer = timers.after(delayMs, end)
    signal.addEventListener('abort', end)
  })
}
