/** Sets of offsets, as ascending ranges that neither overlap nor touch. */

/** The end is exclusive. */
export type OffsetRange = readonly [start: number, end: number]

/** The union of ranges in any order, without those that end at or below `position`. Undefined if none is left. */
export function mergeRanges(position: number, ranges: readonly OffsetRange[] = []): readonly OffsetRange[] | undefined {
  const merged: [start: number, end: number][] = []
  for (const [start, end] of ranges.toSorted(([one], [other]) => one - other)) {
    const last = merged.at(-1)
    if (last !== undefined && start <= last[1]) last[1] = Math.max(last[1], end)
    else if (end > position) merged.push([start, end])
  }
  return merged.length === 0 ? undefined : merged
}

/** Hot. Whether one of the ranges, which are in descending order, has `offset`. Removes the ranges below it. */
export function advanceTo(descending: OffsetRange[], offset: number): boolean {
  for (let range = descending.at(-1); range !== undefined; range = descending.at(-1)) {
    if (offset < range[1]) return offset >= range[0]
    descending.pop()
  }
  return false
}

/** The number of offsets from `from` to before `end` that are in none of the disjoint `gaps`. */
export function countOffsets(from: number, end: number, gaps: readonly OffsetRange[] = []): number {
  let count = Math.max(0, end - from)
  for (const [gapStart, gapEnd] of gaps) count -= Math.max(0, Math.min(end, gapEnd) - Math.max(from, gapStart))
  return count
}
