/**
 * Counts the requeues of each message, if the queue's rules require it, and derives the delivery limit and retry delay.
 */
import { type LogIndex, NumberMap } from '@warren/kernel'
import type { QueueRules } from './queue-rules.ts'
import { type RetryDelays, retryDelayMs } from './queue-rules.ts'

export interface ReturnsHost {
  /** Reports a message's requeue count and retry delay, to be stored and replicated. A count of 0 clears the entry. */
  returned(index: LogIndex, returns: number, delayMs: number): void
}

/** The result of `add` for a message that has exceeded the delivery limit. */
export const TOO_OFTEN = -1

export class Returns {
  /** The delivery limit. If undefined, requeues are not counted. */
  max: number | undefined = undefined
  #retryDelays: RetryDelays | undefined = undefined
  readonly #host: ReturnsHost
  /** Has entries only for messages that were requeued. */
  readonly #counts = new NumberMap()

  constructor(host: ReturnsHost) {
    this.#host = host
  }

  /** The maximum retry delay. */
  get longestMs(): number {
    return this.#retryDelays?.longestMs ?? 0
  }

  applyRules({ returnsMax, retryDelays }: QueueRules): void {
    this.max = returnsMax
    this.#retryDelays = retryDelays
  }

  /** Returns the message's requeue count. */
  of(index: LogIndex): number {
    return this.#counts.get(index) ?? 0
  }

  /** Restores a count from before a restart or from an earlier leader. */
  recall(index: LogIndex, returns: number): void {
    this.#counts.set(index, returns)
  }

  /** Counts a requeue. Returns the retry delay in milliseconds (0 for none), or `TOO_OFTEN`. */
  add(index: number, isFailed: boolean): number {
    if (this.max === undefined) return 0
    const returns = (this.#counts.get(index) ?? 0) + 1
    const isTooOften = returns > this.max
    const delayMs =
      isTooOften || this.#retryDelays === undefined ? 0 : retryDelayMs(this.#retryDelays, returns, isFailed)
    this.#counts.set(index, returns)
    this.#host.returned(index as LogIndex, returns, delayMs)
    return isTooOften ? TOO_OFTEN : delayMs
  }

  /** Records that the retry delay was ended early, so that the next leader does not restart it. */
  delayEndedEarly(index: number): void {
    this.#host.returned(index as LogIndex, this.#counts.get(index) ?? 0, 0)
  }

  /** Hot path. Clears the count of a message that has ended. */
  forget(index: number): void {
    if (this.#counts.size > 0 && this.#counts.delete(index)) this.#host.returned(index as LogIndex, 0, 0)
  }
}
