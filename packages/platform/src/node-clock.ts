/** The Node.js implementations of `Clock`, `Timers`, `Random` and `Secrets`. */
import { randomFillSync, randomInt } from 'node:crypto'
import { afterLongDelay, type Clock, type Random, type Secrets, type Timer, type Timers } from '@warren/kernel'
import { cgroupCpuQuotaMs } from './cgroup-limits.ts'
import { onSharedTick } from './shared-tick.ts'

/** Read once, because the walk through the parent cgroups is too slow for every heartbeat. */
let cpuQuotaMs: number | undefined

export const NODE_CLOCK: Clock = {
  nowMs: () => performance.now(),
  wallMs: () => Date.now(),
  cpuMs() {
    // Linux updates a running thread's time only at each tick, and when the time of its process is read.
    const ofProcess = process.cpuUsage()
    const { user, system } = process.threadCpuUsage?.() ?? ofProcess // Node 20 has no time per thread.
    return (user + system) / 1000
  },
  cpuQuotaMs() {
    cpuQuotaMs ??= cgroupCpuQuotaMs()
    return cpuQuotaMs
  },
}

export const NODE_TIMERS: Timers = {
  after: (delayMs, callback) => afterLongDelay(startTimer, delayMs, callback),
  onSharedTick,
  soon(callback: () => void): void {
    setImmediate(callback)
  },
}

/** These timers do not keep the process alive. */
export const BACKGROUND_TIMERS: Timers = {
  ...NODE_TIMERS,
  after: (delayMs, callback) => afterLongDelay(startBackgroundTimer, delayMs, callback),
}

function startTimer(delayMs: number, callback: () => void): Timer {
  const handle = setTimeout(callback, delayMs)
  return { cancel: () => clearTimeout(handle) }
}

function startBackgroundTimer(delayMs: number, callback: () => void): Timer {
  const handle = setTimeout(callback, delayMs).unref()
  return { cancel: () => clearTimeout(handle) }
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
