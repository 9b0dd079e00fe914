/** What a queue's arguments and policies ask of its machine. `Infinity` where they ask nothing. */

export interface QueueRules {
  /** For messages that come from now on; those that wait keep their deadlines. */
  readonly ttlMs: number
  /** Of ready messages. */
  readonly messagesMax: number
  /** Of their bodies. */
  readonly bytesMax: number
  /** A full queue refuses what is published to it; otherwise it drops its first messages. */
  readonly isRefusing: boolean
  /** What is rejected, expired or dropped stays until its dead letter is safe. */
  readonly isDeadLettering: boolean
  /** How often a message may come back: then it has ended. Undefined: that is not counted. */
  readonly returnsMax: number | undefined
  /** How long it rests each time, if that is counted. */
  readonly pauses: RetryPauses | undefined
}

export const NO_RULES: QueueRules = {
  ttlMs: Number.POSITIVE_INFINITY,
  messagesMax: Number.POSITIVE_INFINITY,
  bytesMax: Number.POSITIVE_INFINITY,
  isRefusing: false,
  isDeadLettering: false,
  returnsMax: undefined,
  pauses: undefined,
}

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
