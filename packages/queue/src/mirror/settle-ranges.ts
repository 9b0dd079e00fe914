/**
 * Collects settled indexes into runs for one log or lane record, without an object per index.
 *
 * Most queues settle one run in a turn, and arrays of their own would cost each of them cache misses. So the last run
 * has fields of its own, and an instance borrows arrays only for a second run, or when its runs are read.
 */
import { asSmallInteger } from '@warren/kernel'

/** V8 keeps typed arrays of up to 64 bytes in its heap, where they are much cheaper. */
const RUNS_INITIAL = 2
/** Shared by all instances until their first run. */
const UNALLOCATED = new Float64Array(0)
/** The arrays of `RUNS_INITIAL` elements that an instance has returned last. */
const spare = { firsts: UNALLOCATED, counts: UNALLOCATED }

export class SettleRanges {
  #size = 0
  #lastFirst = 0
  #lastCount = 0
  #firsts = UNALLOCATED
  #counts = UNALLOCATED

  /** The number of runs. Only this many elements of `firsts` and `counts` are valid. */
  get size(): number {
    return this.#size
  }

  /** Valid until the next change of the runs, as is `counts`. */
  get firsts(): Float64Array {
    this.#storeLastRun()
    return this.#firsts
  }

  get counts(): Float64Array {
    this.#storeLastRun()
    return this.#counts
  }

  /** Extends the last run if `index` is adjacent to it. Messages are usually settled in order. */
  add(index: number): void {
    if (this.#size > 0 && this.#lastFirst + this.#lastCount === index) {
      this.#lastCount += 1
    } else if (this.#precedesLastRun(index)) {
      this.#lastFirst = index
      this.#lastCount += 1
    } else {
      this.#beginRun(index)
    }
  }

  /** As `add`, but the runs list the indexes in the order in which they were added. */
  addInOrder(index: number): void {
    if (this.#precedesLastRun(index)) this.#beginRun(index)
    else this.add(index)
  }

  /** Adds `count` consecutive indexes from `first`, which must be above all existing ones. */
  addRun(first: number, count: number): void {
    this.add(first)
    this.#lastCount = asSmallInteger(this.#lastCount + count - 1)
  }

  clear(): void {
    this.#size = 0
    if (this.#firsts.length !== RUNS_INITIAL) return

    spare.firsts = this.#firsts
    spare.counts = this.#counts
    this.#firsts = UNALLOCATED
    this.#counts = UNALLOCATED
  }

  #precedesLastRun(index: number): boolean {
    return this.#size > 0 && this.#lastFirst - 1 === index
  }

  #beginRun(index: number): void {
    this.#storeLastRun()
    this.#lastFirst = index
    this.#lastCount = 1
    this.#size += 1
  }

  #storeLastRun(): void {
    if (this.#size === 0) return
    if (this.#size > this.#firsts.length) this.#grow()
    this.#firsts[this.#size - 1] = this.#lastFirst
    this.#counts[this.#size - 1] = this.#lastCount
  }

  #grow(): void {
    const firsts = this.#firsts
    const counts = this.#counts
    if (firsts === UNALLOCATED && spare.firsts !== UNALLOCATED) {
      this.#firsts = spare.firsts
      this.#counts = spare.counts
      spare.firsts = UNALLOCATED
      spare.counts = UNALLOCATED
      return
    }

    const length = Math.max(RUNS_INITIAL, firsts.length * 2)
    this.#firsts = new Float64Array(length)
    this.#counts = new Float64Array(length)
    this.#firsts.set(firsts)
    this.#counts.set(counts)
  }
}
