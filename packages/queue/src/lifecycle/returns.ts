/** How often messages have come back from consumers, where a queue's rules ask for that, and what follows from it. */
import { type LogIndex, NumberMap } from '@warren/kernel'
import type { QueueRules } from './queue-rules.ts'
import { pauseMs, type RetryPauses } from './queue-rules.ts'

export interface ReturnsHost {
  /** It has come back so often, and rests for so long: to be remembered wherever the message is. 0: no more. */
  returned(index: LogIndex, returns: number, restMs: number): void
}

/** What `add` says of a message that has come back once too often. */
export const TOO_OFTEN = -1

export class Returns {
  /** A message may come back so often. Undefined: that is not counted. */
  max: number | undefined = undefined
  #pauses: RetryPauses | undefined = undefined
  readonly #host: ReturnsHost
  /** Of those that have come back. */
  readonly #counts = new NumberMap()

  constructor(host: ReturnsHost) {
    this.#host = host
  }

  /** No message rests longer. */
  get longestMs(): number {
    return this.#pauses?.longestMs ?? 0
  }

  obey({ returnsMax, pauses }: QueueRules): void {
    this.max = returnsMax
    this.#pauses = pauses
  }

  /** How often the message has come back, where that is counted. */
  of(index: LogIndex): number {
    return this.#counts.get(index) ?? 0
  }

  /** As it was counted before a restart, or by another leader. */
  recall(index: LogIndex, returns: number): void {
    this.#counts.set(index, returns)
  }

  /** The message comes back: for how long it rests, 0 for not at all, or `TOO_OFTEN`. */
  add(index: number, isFailed: boolean): number {
    if (this.max === undefined) return 0
    const returns = (this.#counts.get(index) ?? 0) + 1
    const isTooOften = returns > this.max
    const restMs = isTooOften || this.#pauses === undefined ? 0 : pauseMs(this.#pauses, returns, isFailed)
    this.#counts.set(index, returns)
    this.#host.returned(index as LogIndex, returns, restMs)
    return isTooOften ? TOO_OFTEN : restMs
  }

  /** Its pause was ended early: whoever has the queue next does not begin it anew. */
  restedEnough(index: number): void {
    this.#host.returned(index as LogIndex, this.#counts.get(index) ?? 0, 0)
  }

  /** Hot. The message has ended. */
  forget(index: number): void {
    if (this.#counts.size > 0 && this.#counts.delete(index)) this.#host.returned(index as LogIndex, 0, 0)
  }
}
