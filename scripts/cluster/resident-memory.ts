// Measures the resident memory of idle processes.
import { execFileSync } from 'node:child_process'
import { pause } from '@warren/testkit/operator'

const SAMPLE_MS = 2_000
/** The measurement ends once no process has released memory for this long. */
const STEADY_MS = 12_000
const STEADY_BYTES = 1024 * 1024

/** Returns the bytes of each process, after leaving the processes idle for at most `quietMs`. */
export async function quietResidentBytes(processIds: readonly number[], quietMs: number): Promise<readonly number[]> {
  const deadlineMs = performance.now() + quietMs
  let lowest = processIds.map(residentBytes)
  let steadySinceMs = performance.now()
  while (performance.now() < deadlineMs && performance.now() - steadySinceMs < STEADY_MS) {
    await pause(SAMPLE_MS)
    const now = processIds.map(residentBytes)
    if (now.some((bytes, index) => bytes < (lowest[index] ?? 0) - STEADY_BYTES)) {
      steadySinceMs = performance.now()
      lowest = now
    }
  }
  return processIds.map(residentBytes)
}

function residentBytes(processId: number): number {
  const kibibytes = execFileSync('ps', ['-o', 'rss=', '-p', String(processId)], { encoding: 'utf8' })
  return Number(kibibytes.trim()) * 1024
}

export function mib(bytes: number): string {
  return `${(bytes / 1024 / 1024).toFixed(0)} MiB`
}
