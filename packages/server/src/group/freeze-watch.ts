/**
 * Detects a frozen process of the group, to which the kernel would pass its share of new connections indefinitely.
 *
 * NODE-GROUP-6 A process is frozen if its main thread has not run for as long as a node may be unreachable. A busy
 * process runs, and so does an idle one, because it has this timer too. The watcher counts its own checks instead of the
 * time, so a freeze of the whole machine counts as one check.
 */
import { readFileSync, readlinkSync } from 'node:fs'
import type { Config } from '@warren/config'

const CHECK_MS = 1000
/** With shorter timeouts, a process that waits for a CPU or a page could seem frozen. */
const CHECKS_MIN = 10

type FreezeTimeouts = Pick<Config, 'failoverTimeoutSeconds' | 'netTicktimeSeconds' | 'unreachableNodeTimeoutSeconds'>

/** Returns the interval timer, which does not keep the process alive. */
export function watchForFreeze(
  readRunTime: () => number | undefined,
  { failoverTimeoutSeconds = 0, netTicktimeSeconds, unreachableNodeTimeoutSeconds }: FreezeTimeouts,
  onFrozen: () => void,
): NodeJS.Timeout {
  const firstStageSeconds = Math.max(failoverTimeoutSeconds, netTicktimeSeconds)
  const checksMax = Math.max(CHECKS_MIN, Math.ceil(firstStageSeconds + unreachableNodeTimeoutSeconds))
  let last: number | undefined
  let checks = 0
  return setInterval(() => {
    const runTime = readRunTime()
    checks = runTime !== undefined && runTime === last ? checks + 1 : 0
    last = runTime
    if (checks === checksMax) onFrozen()
  }, CHECK_MS).unref()
}

/** The CPU time of a process's main thread, or undefined if the system does not report it. */
export function runTimeNs(pid: number | undefined): number | undefined {
  try {
    if (readlinkSync('/proc/self') !== String(process.pid)) return undefined // /proc shows another PID namespace.
    return Number.parseInt(readFileSync(`/proc/${pid}/schedstat`, 'latin1'), 10) || undefined
  } catch {
    return undefined // Some sandboxes lack the file.
  }
}
