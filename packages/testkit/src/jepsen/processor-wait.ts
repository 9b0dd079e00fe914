// Reads how long this process has waited for a CPU. On an overloaded machine, failures say little about the cluster.
import { readFileSync } from 'node:fs'

/** The total since the process started, or 0 on systems other than Linux. */
export function processorWaitMs(): number {
  try {
    return Number(readFileSync('/proc/self/schedstat', 'latin1').split(' ')[1]) / 1e6 // Nanoseconds, the second of three numbers.
  } catch {
    return 0 // The system has no such file.
  }
}
