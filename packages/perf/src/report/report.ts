/** The output of a run: a table or JSON lines. */
import type { LoadOptions } from '../options/parse-options.ts'
import type { Measurements } from './measurements.ts'

export interface Report {
  begin(options: LoadOptions): void
  /** `timeSeconds` since the start; the measurements are those of the last `intervalSeconds`. */
  second(timeSeconds: number, intervalSeconds: number, measurements: Measurements): void
  /** `coreShare` is this tool's CPU time divided by the duration of the run. 1 is a whole core. */
  summary(timeSeconds: number, measurements: Measurements, coreShare: number): void
  /** Shows a warning to the user. */
  notice(text: string): void
}
