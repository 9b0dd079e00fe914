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

/** Each call of `randomFillSync` has a high fixed cost, so one call fetches random bytes for 256 generated names. */
const SECRET_POOL_BYTES = 4096
const secretPool = new Uint8Array(SECRET_POOL_BYTES)
let unusedSecretBytes = 0

export const NODE_SECRETS: Secrets = {
  fill(bytes) {
    if (bytes.length > SECRET_POOL_BYTES) {
      randomFillSync(bytes)
      return
    }

    if (bytes.length > unusedSecretBytes) unusedSecretBytes = randomFillSync(secretPool).length
    // Each byte is handed out once and then erased, so the pool holds no secret that is in use.
    for (let i = 0; i < bytes.length; i += 1) {
      unusedSecretBytes -= 1
      bytes[i] = secretPool[unusedSecretBytes] as number // Within bounds.
      secretPool[unusedSecretBytes] = 0
    }
  },
}

/** A salt for checksums, which keeps a client from forging a log block inside a message. */
export function randomSalt(): number {
  return randomInt(2 ** 32)
}
