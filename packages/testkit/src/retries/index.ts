export { FAILURES_VARIABLE, filesToRetry, RETRY_VARIABLE, type TestFailure, UNRELIABLE_PREFIX } from './test-retries.ts'
