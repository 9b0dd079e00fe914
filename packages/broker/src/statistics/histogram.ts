/** Counts values in buckets, for metrics. */
export class Histogram {
  /** The upper bounds of the buckets, ascending. */
  readonly bounds: readonly number[]
  /** The count of each bucket (not cumulative), followed by the count of the values above all bounds. */
  readonly counts: Float64Array
  sum = 0

  constructor(bounds: readonly number[]) {
    this.bounds = bounds
    this.counts = new Float64Array(bounds.length + 1)
  }

  /** Hot. Small values are the fastest to add. */
  add(value: number): void {
    const { bounds, counts } = this
    let bucket = 0
    while (bucket < bounds.length && value > (bounds[bucket] as number)) bucket += 1 // Within bounds.
    counts[bucket] = (counts[bucket] as number) + 1 // One longer than `bounds`.
    this.sum += value
  }
}
