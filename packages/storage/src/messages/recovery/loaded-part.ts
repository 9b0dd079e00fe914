import { headBodyBytes, headTtlMs, NO_TTL } from '@warren/kernel'

/** Of one segment: where its live messages lie, ascending, and what becomes known of each. */
export interface LoadedPart {
  readonly locations: Float64Array
  readonly positions: Float64Array
  readonly bodies: Int32Array
}

/** As `RecoveredQueue.bodies` has it; `head`: where it lies in `buffer`. */
export function bodyOf(buffer: Buffer, head: number): number {
  const bodyBytes = headBodyBytes(buffer, head)
  return headTtlMs(buffer, head) === NO_TTL ? bodyBytes : -1 - bodyBytes
}
