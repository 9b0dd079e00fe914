// Decides whether a failed run of vitest gets a second attempt. Only tests of real processes do, because they depend on
// timing. Each of their files runs again as a whole, since its tests may share a cluster that the failure has changed.

/** `1` allows the second attempt. The merge checks set it. */
export const RETRY_VARIABLE = 'WARREN_RETRY'
/** Names the file to which test/suite/failures-reporter.ts writes a run's failures, as JSON. */
export const FAILURES_VARIABLE = 'WARREN_FAILURES_FILE'
/** Begins each line that names a test which has failed once and then passed. */
export const UNRELIABLE_PREFIX = 'Unreliable (passed only when repeated): '

export interface TestFailure {
  /** Undefined for an error that belongs to no test file, such as a crash of a worker. */
  readonly file: string | undefined
  readonly title: string
  readonly hasRealProcesses: boolean
}

/** Returns no file if any failure is final, or if the run has failed without naming a failure. */
export function filesToRetry(failures: readonly TestFailure[]): string[] {
  const files = new Set<string>()
  for (const { file, hasRealProcesses } of failures) {
    if (file === undefined || !hasRealProcesses) return []
    files.add(file)
  }
  return [...files]
}
