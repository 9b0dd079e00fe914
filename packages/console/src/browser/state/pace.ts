/** Decides the delay before the next poll. */

const RETRY_MS = [1_000, 2_000, 4_000, 8_000, 16_000, 30_000]
const SLOW_MS = 1_000
/** The node accepts the second sample of a counter this long after the first. */
const SECOND_SAMPLE_MS = 1_000

export interface Poll {
  /** Undefined if automatic refresh is off. */
  readonly intervalMs: number | undefined
  readonly tookMs: number
  /** The number of consecutive failed requests. */
  readonly failures: number
  /** Whether this was the first response, and it had a rate that needs a second sample. */
  readonly needsSecondSample?: boolean
}

/** Returns undefined if no poll is due. The interval doubles when the node responds slowly. */
export function pauseMs({ intervalMs, tookMs, failures, needsSecondSample }: Poll): number | undefined {
  if (failures > 0) return RETRY_MS[Math.min(failures, RETRY_MS.length) - 1]
  // The second sample completes the page, so it is also taken if automatic refresh is off.
  if (intervalMs === undefined) return needsSecondSample === true ? SECOND_SAMPLE_MS : undefined
  if (tookMs > SLOW_MS) return intervalMs * 2
  return needsSecondSample === true ? SECOND_SAMPLE_MS : intervalMs
}

/** Whether an API response has a rate of null, at any depth. */
export function hasUnknownRate(value: unknown): boolean {
  if (typeof value !== 'object' || value === null) return false
  return Object.entries(value).some(
    ([name, inner]) => (name.endsWith('_details') && inner?.rate === null) || hasUnknownRate(inner),
  )
}
