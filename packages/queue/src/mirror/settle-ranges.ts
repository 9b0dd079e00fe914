/** Collects settled indexes into runs for one log or lane record, without an object per index. */

/** V8 keeps typed arrays of up to 64 bytes in its heap, where they are much cheaper. */
const RUNS_INITIAL = 2
/** Shared by all instances until their first run. */
const UNALLOCATED = new Float64Array(0)

export class SettleRanges {
  #firsts = UNALLOCATED
  #counts = UNALLOCATED
  #size = 0

  /** The number of runs. Only this many elements of `firsts` and `counts` are valid. */
  get size(): number {
    return this.#size
  }

  get firsts(): Float64Array {
    return this.#firsts
  }

  get counts(): Float64Array {
    return this.#counts
  }

  /** Extends the last run if `index` is adjacent to it. Messages are usually settled in order. */
  add(index: number): void {
    const last = this.#size - 1
    if (last >= 0) {
      const first = this.#firsts[last] as number // last < size.
      const count = this.#counts[last] as number
      if (first + count === index) {
        this.#counts[last] = count + 1
        return
      }
      if (first - 1 === index) {
        this.#firsts[last] = index
        this.#counts[last] = count + 1
        return
      }
    }
    this.#beginRun(index)
  }

  /** As `add`, but the runs list the indexes in the order in which they were added. */
  addInOrder(index: number): void {
    const isBeforeLastRun = this.#size > 0 && this.#firsts[this.#size - 1] === index + 1
    if (isBeforeLastRun) this.#beginRun(index)
    else this.add(index)
  }

  /** Adds `count` consecutive indexes from `first`, which must be above all existing ones. */
  addRun(first: number, count: number): void {
    this.add(first)
    this.#counts[this.#size - 1] = (this.#counts[this.#size - 1] as number) + count - 1
  }

  clear(): void {
    this.#size = 0
  }

  #beginRun(index: number): void {
    if (this.#size === this.#firsts.length) this.#grow()
    this.#firsts[this.#size] = index
    this.#counts[this.#size] = 1
    this.#size += 1
  }

  #grow(): void {
    const firsts = this.#firsts
    const counts = this.#counts
    const length = Math.max(RUNS_INITIAL, firsts.length * 2)
    this.#firsts = new Float64Array(length)
    this.#counts = new Float64Array(length)
    this.#firsts.set(firsts)
    this.#counts.set(counts)
  }
}
