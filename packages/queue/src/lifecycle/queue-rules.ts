/** The settings that a queue's arguments and policies give to its state machine. `Infinity` means no limit. */

export interface QueueRules {
  /** Applies to new messages only. Queued messages keep their deadlines. */
  readonly ttlMs: number
  /** Counts ready and delayed messages. */
  readonly messagesMax: number
  /** Counts the body bytes of the same messages. */
  readonly bytesMax: number
  /** True if a full queue rejects publishes. Otherwise it drops messages from the head. */
  readonly isRefusing: boolean
  /** True if a rejected, expired or dropped message stays until its dead letter is safe. */
  readonly isDeadLettering: boolean
  /** The delivery limit: how often a message may be requeued. If undefined, clients see no requeue count. */
  readonly returnsMax: number | undefined
  /** The retry delays. They require `returnsMax`. */
  readonly retryDelays: RetryDelays | undefined
  /** True if a message that consumers keep requeueing goes to the back (RETURNS-3). It requires `returnsMax`. */
  readonly movesFailingToBack: boolean
}

export const NO_RULES: QueueRules = {
  ttlMs: Number.POSITIVE_INFINITY,
  messagesMax: Number.POSITIVE_INFINITY,
  bytesMax: Number.POSITIVE_INFINITY,
  isRefusing: false,
  isDeadLettering: false,
  returnsMax: undefined,
  retryDelays: undefined,
  movesFailingToBack: false,
}

export interface RetryDelays {
  /**
   * Selects the requeues that are delayed. `failed`: the message was rejected or its consumer was lost. `returned`: the
   * consumer released it.
   */
  readonly type: 'all' | 'failed' | 'returned'
  readonly firstMs: number
  readonly longestMs: number
  /** The factor for exponential backoff. If undefined, the delay grows linearly, by `firstMs` each time. */
  readonly multiplier: number | undefined
}

/** Returns the retry delay after `returns` requeues (at least one), or 0 for no delay. */
export function retryDelayMs({ type, ...retryDelays }: RetryDelays, returns: number, isFailed: boolean): number {
  if (type !== 'all' && (type === 'failed') !== isFailed) return 0
  const { firstMs, longestMs, multiplier } = retryDelays
  const growth = multiplier === undefined ? returns : multiplier ** (returns - 1)
  return Math.min(firstMs * growth, longestMs)
}
