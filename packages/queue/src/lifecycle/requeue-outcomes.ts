/** The outcomes that requeue a message which has reached its consumer. */

/**
 * - `requeue` makes the message ready again, marked redelivered, possibly after a retry delay.
 * - `release` does the same for `basic.nack`, which selects another type of retry delay.
 * - `unprocessed` is a `release` of a message that the consumer has not acted on. It is no failed attempt (RETURNS-1).
 */
export type RequeueKind = 'requeue' | 'release' | 'unprocessed'

/**
 * The `explicit` outcomes mean that the consumer has asked for this message to be requeued, or was lost while it worked
 * on the message (DEPARTURE-3). They count for RETURNS-3. The others result from a closed channel, a timeout,
 * `basic.recover` or the like.
 */
export type RequeueOutcome = RequeueKind | 'explicitRequeue' | 'explicitRelease' | 'explicitUnprocessed'

/** Hot. */
export function isRequeue(outcome: RequeueOutcome | 'ack' | 'discard' | 'return'): outcome is RequeueOutcome {
  return outcome !== 'ack' && outcome !== 'discard' && outcome !== 'return'
}

/** Returns the outcome that has the same effect, but does not count for RETURNS-3. */
export function requeueKindOf(outcome: RequeueOutcome): RequeueKind {
  if (outcome === 'explicitRequeue') return 'requeue'
  if (outcome === 'explicitRelease') return 'release'
  return outcome === 'explicitUnprocessed' ? 'unprocessed' : outcome
}
