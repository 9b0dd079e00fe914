/** The Node.js implementations of `Clock`, `Timers`, `Random` and `Secrets`. */
import { randomFillSync, randomInt } from 'node:crypto'
import type { Clock, Random, Secrets, Timer, Timers } from '@warren/kernel'

export const NODE_CLOCK: Clock = {
  nowMs: () => performance.now(),
  wallMs: () => Date.now(),
  cpuMs() {
    // Linux updates a running thread's time only at each tick, and when the time of its process is read.
    const ofProcess = process.cpuUsage()
    const { user, system } = process.threadCpuUsage?.() ?? ofProcess // Node 20 has no time per thread.
    return (user + system) / 1000
  },
}

/** About 25 days. Node would run a longer timer at once, so a shovel with a huge reconnect delay would spin. */
const DELAY_MS_MAX = 2 ** 31 - 1

export const NODE_TIMERS: Timers = {
  after(delayMs: number, callback: () => void): Timer {
    const handle = setTimeout(callback, Math.min(delayMs, DELAY_MS_MAX))
    return { cancel: () => clearTimeout(handle) }
  },
  soon(callback: () => void): void {
    setImmediate(callback)
  },
}

/** These timers do not keep the process alive. */
export const BACKGROUND_TIMERS: Timers = {
  ...NODE_TIMERS,
  after(delayMs: number, callback: () => void): Timer {
    const handle = setTimeout(callback, Math.min(delayMs, DELAY_MS_MAX)).unref()
    return { cancel: () => clearTimeout(handle) }
  },
}

export const NODE_RANDOM: Random = {
  next: () => Math.random(),
  below: (below: number) => Math.floor(Math.random() * below),
}

export const NODE_SECRETS: Secrets = { fill: (bytes) => void randomFillSync(bytes) }

/** A salt for checksums, which keeps a client from forging a log block inside a message. */
export function randomSalt(): number {
  return randomInt(2 ** 32)
}
