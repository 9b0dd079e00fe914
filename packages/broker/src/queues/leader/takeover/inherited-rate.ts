/**
 * The tokens of a queue's delivery rate limit are neither stored nor replicated (decision 0065):
 *
 * RATE-3 A leader that follows another one, or itself after a restart, assumes that the last token has just been taken.
 * So RATE-1 holds across the change, without a comparison of clocks.
 * RATE-4 A queue falls asleep only with a full bucket, so waking it yields no token that it would not have had.
 */
import type { QueueRecord } from '@warren/model'
import type { DeliveryRate } from '@warren/queue'

interface Opening {
  /** Another node may have led the queue until now. */
  readonly isTakeover: boolean
  readonly nowMs: number
  /** When this node's application started. */
  readonly startedAtMs: number
}

/** RATE-3. Call when the queue opens. A queue in its first epoch has had no other leader and no restart. */
export function inheritRate(rate: DeliveryRate | undefined, { epoch }: QueueRecord, opening: Opening): void {
  if (epoch > 1) rate?.drain(opening.isTakeover ? opening.nowMs : opening.startedAtMs)
}
