export type Point = readonly [x: number, y: number]

/** The slope of the least-squares line. It is NaN for fewer than two points. */
export function slopeOf(points: readonly Point[]): number {
  const meanOf = (value: (point: Point) => number): number =>
    points.reduce((sum, point) => sum + value(point), 0) / points.length
  const [meanX, meanY] = [meanOf(([x]) => x), meanOf(([, y]) => y)]
  return meanOf(([x, y]) => (x - meanX) * (y - meanY)) / meanOf(([x]) => (x - meanX) ** 2)
}
