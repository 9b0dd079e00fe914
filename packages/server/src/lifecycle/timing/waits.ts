/** Promises over the `Timers` port. */
import type { Timers } from '@warren/kernel'

export function nextTurn(timers: Timers): Promise<void> {
  return new Promise((resolve) => timers.soon(resolve))
}

export function sleep(timers: Timers, delayMs: number): Promise<void> {
  return new Promise((resolve) => timers.after(delayMs, resolve))
}
