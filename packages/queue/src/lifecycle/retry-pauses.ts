/** How long a message rests that has come back, before anybody is handed it again (RabbitMQ, Quorum Queues: Delayed Retry). */

export interface RetryPauses {
  /** Which ones rest: `failed` are those that were rejected or lost with their consumer, `returned` those that were given back. */
  readonly type: 'all' | 'failed' | 'returned'
  readonly firstMs: number
  readonly longestMs: number
  /** Each pause is so many times as long as the one before it. Undefined: each is longer by the first one. */
  readonly multiplier: number | undefined
}

/** After so many returns, at least one. 0: none. */
export function pauseMs({ type, ...pauses }: RetryPauses, returns: number, isFailed: boolean): number {
  if (type !== 'all' && (type === 'failed') !== isFailed) return 0
  const { firstMs, longestMs, multiplier } = pauses
  const growth = multiplier === undefined ? returns : multiplier ** (returns - 1)
  return Math.min(firstMs * growth, longestMs)
}
