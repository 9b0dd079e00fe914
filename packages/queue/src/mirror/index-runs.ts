/** A set of indexes as ascending runs of consecutive values. Replicas exchange these to compare their contents. */
import { SettleRanges } from './settle-ranges.ts'

export class IndexRuns {
  readonly firsts: Float64Array
  readonly counts: Float64Array

  /** `firsts` must be ascending, and the runs must neither touch nor overlap. */
  constructor(firsts: Float64Array, counts: Float64Array) {
    this.firsts = firsts
    this.counts = counts
  }

  /** Builds the runs from strictly ascending indexes. O(runs log n). */
  static of(sorted: ArrayLike<number>): IndexRuns {
    const firsts: number[] = []
    const counts: number[] = []
    for (let from = 0; from < sorted.length;) {
      const end = endOfRun(sorted, from)
      firsts.push(sorted[from] as number) // from < length.
      counts.push(end - from)
      from = end
    }
    return new IndexRuns(Float64Array.from(firsts), Float64Array.from(counts))
  }

  /** Collects the ascending runs that `tell` passes to its callback, and joins those that touch. */
  static gather(tell: (take: (first: number, count: number) => void) => void): IndexRuns {
    const runs = new SettleRanges()
    tell((first, count) => runs.addRun(first, count))
    if (runs.size === 0) return NO_RUNS
    return new IndexRuns(runs.firsts.slice(0, runs.size), runs.counts.slice(0, runs.size))
  }

  /** The number of runs, not of indexes. */
  get size(): number {
    return this.firsts.length
  }

  get total(): number {
    let total = 0
    for (const count of this.counts) total += count
    return total
  }

  /** O(log runs). */
  has(index: number): boolean {
    let low = 0
    let high = this.firsts.length
    while (low < high) {
      const middle = (low + high) >>> 1
      if ((this.firsts[middle] as number) <= index) low = middle + 1
      else high = middle
    }
    const at = low - 1
    return at >= 0 && index < (this.firsts[at] as number) + (this.counts[at] as number)
  }

  /** Returns the union with a set that has no index in common with this one. O(runs of both). */
  with(other: IndexRuns): IndexRuns {
    return IndexRuns.gather((take) => {
      for (let own = 0, others = 0; own < this.size || others < other.size;) {
        const isOwn =
          (this.firsts[own] ?? Number.POSITIVE_INFINITY) < (other.firsts[others] ?? Number.POSITIVE_INFINITY)
        const { firsts, counts } = isOwn ? this : other
        const at = isOwn ? own++ : others++
        take(firsts[at] as number, counts[at] as number) // at < size.
      }
    })
  }

  /** Returns the set difference. O(runs of both). */
  without(other: IndexRuns): IndexRuns {
    if (this.size === 0) return this
    const firsts: number[] = []
    const counts: number[] = []
    let at = 0
    for (let i = 0; i < this.firsts.length; i += 1) {
      let from = this.firsts[i] as number // i < length.
      const end = from + (this.counts[i] as number)
      while (from < end) {
        while (at < other.size && endOf(other, at) <= from) at += 1
        const nextFirst = at < other.size ? (other.firsts[at] as number) : Number.POSITIVE_INFINITY
        if (nextFirst > from) {
          const to = Math.min(end, nextFirst)
          firsts.push(from)
          counts.push(to - from)
        }
        from = at < other.size ? Math.max(from, endOf(other, at)) : end
      }
    }
    return new IndexRuns(Float64Array.from(firsts), Float64Array.from(counts))
  }
}

const NO_RUNS = IndexRuns.of([])

function endOf(runs: IndexRuns, at: number): number {
  return (runs.firsts[at] as number) + (runs.counts[at] as number)
}

/** Within a run, value minus position is constant, so a galloping search finds the end of the run. */
function endOfRun(sorted: ArrayLike<number>, from: number): number {
  const offset = (sorted[from] as number) - from // from < length.
  let leap = 1
  while (from + leap < sorted.length && sorted[from + leap] === offset + from + leap) leap *= 2
  let low = from + (leap >>> 1)
  let high = Math.min(from + leap, sorted.length)
  while (low + 1 < high) {
    const middle = (low + high) >>> 1
    if (sorted[middle] === offset + middle) low = middle
    else high = middle
  }
  return high
}
