/** How a consumer with a selector searches the ready messages: level by level, and each level in index order. */
import { NumberRing } from '@warren/kernel'

/** A search that has missed more requeues than this starts again. */
const REQUEUES_MAX = 4096

export interface ScanLevel {
  readonly size: number
  /** The messages that return to this level, possibly behind a search. */
  readonly requeues: RequeueLog
  /** Returns up to `max` ascending indexes from `from` on. They may include messages that are no longer ready. */
  near(from: number, isBackwards: false, max: number): readonly number[]
  /** Present if `near` returns keys other than indexes. Returns the index of a key's message, or 0 if it has left. */
  indexAt?(key: number): number
}

/** The indexes of the latest requeues, which are numbered from 0. */
export class RequeueLog {
  readonly #indexes = new NumberRing()
  /** The number of the oldest entry. */
  start = 0

  get end(): number {
    return this.start + this.#indexes.size
  }

  push(index: number): void {
    this.#indexes.push(index)
    if (this.#indexes.size <= REQUEUES_MAX) return
    this.#indexes.shift()
    this.start += 1
  }

  at(number: number): number {
    return this.#indexes.at(number - this.start)
  }
}
