/** Decides the delay before the next poll. */

const RETRY_MS = [1_000, 2_000, 4_000, 8_000, 16_000, 30_000]
const SLOW_MS = 1_000

export interface Poll {
  /** Undefined if automatic refresh is off. */
  readonly intervalMs: number | undefined
  readonly tookMs: number
  /** The number of consecutive failed requests. */
  readonly failures: number
}

/** Returns undefined if no poll is due. The interval doubles when the node responds slowly. */
export function pauseMs({ intervalMs, tookMs, failures }: Poll): number | undefined {
  if (failures > 0) return RETRY_MS[Math.min(failures, RETRY_MS.length) - 1]
  if (intervalMs === undefined) return undefined
  return tookMs > SLOW_MS ? intervalMs * 2 : intervalMs
}
