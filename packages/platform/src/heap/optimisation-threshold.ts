/**
 * Reserves V8's slowest compiler, TurboFan, for functions that run often enough to repay it (decision 0045). With the
 * larger inlining budget it takes seconds of CPU time per workload. Until then a function runs as Maglev compiled it.
 */
import { setFlagsFromString } from 'node:v8'

/** V8's default is 3,000. The message path of a busy node reaches this count within a second. */
const INVOCATIONS = 60_000

export function optimiseOnlyHotCode(): void {
  setFlagsFromString(`--invocation-count-for-turbofan=${INVOCATIONS}`) // V8 reads it when it sets a function's budget.
}
