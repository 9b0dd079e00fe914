/** Sets of indexes or offsets in the form that JSON files and requests carry. */
import { IndexRuns } from '@warren/queue'

/** Pairs of a first index and a count, ascending, neither touching nor overlapping. */
export type Runs = readonly (readonly [first: number, count: number])[]

export function toIndexRuns(runs: Runs): IndexRuns {
  return new IndexRuns(
    Float64Array.from(runs, ([first]) => first),
    Float64Array.from(runs, ([, count]) => count),
  )
}

export function toRuns({ firsts, counts }: IndexRuns): Runs {
  return Array.from(firsts, (first, i) => [first, counts[i] as number]) // Both arrays have the same length.
}

export function countOf(runs: Runs): number {
  return runs.reduce((sum, [, count]) => sum + count, 0)
}

export function runsWithout(runs: Runs, removed: Runs): Runs {
  return removed.length === 0 ? runs : toRuns(toIndexRuns(runs).without(toIndexRuns(removed)))
}

export function unionOf(one: Runs, other: Runs): Runs {
  return toRuns(toIndexRuns(one).with(toIndexRuns(runsWithout(other, one))))
}

/** The part of `runs` below `end`. */
export function runsBelow(runs: Runs, end: number): Runs {
  return runs.filter(([first]) => first < end).map(([first, count]) => [first, Math.min(count, end - first)])
}

export function isRuns(value: unknown): value is Runs {
  if (!Array.isArray(value)) return false
  let end = -1
  for (const run of value as readonly unknown[]) {
    if (!Array.isArray(run) || run.length !== 2) return false
    const [first, count] = run as readonly unknown[]
    if (!isCount(first) || !isCount(count) || count === 0 || first <= end || !isCount(first + count)) return false
    end = first + count
  }
  return true
}

/** Whether the value is a non-negative safe integer. */
export function isCount(value: unknown): value is number {
  return Number.isSafeInteger(value) && (value as number) >= 0
}
