/** What a queue's arguments and policies ask of its machine. `Infinity` where they ask nothing. */
import type { RetryPauses } from './retry-pauses.ts'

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
