/** Chart geometry: axes, coordinates and SVG paths. */

export interface Point {
  readonly atMs: number
  readonly value: number
}

export interface Series {
  readonly name: string
  /** 1 to 5. Selects the colour and dash pattern. */
  readonly colour: number
  readonly points: readonly Point[]
}

/** Chooses the maximum and step of a zero-based axis, for 3 to 5 grid lines at round values. */
export function axisOf(largest: number): { readonly end: number; readonly step: number } {
  if (!(largest > 0)) return { end: 1, step: 1 }
  const rough = largest / 4
  const power = 10 ** Math.floor(Math.log10(rough))
  // Labels have one decimal, which cannot show 0.25.
  const factors = power < 1 ? [1, 2, 5, 10] : [1, 2, 2.5, 5, 10]
  const step = (factors.find((factor) => factor * power >= rough) ?? 10) * power
  return { end: Math.ceil(largest / step - 1e-9) * step, step }
}

const TICK_STEPS_S = [1, 2, 5, 10, 15, 30, 60, 120, 300, 600, 900, 1_800, 3_600, 7_200, 10_800, 21_600, 43_200]
/** The space that one time label needs. */
const TICK_WIDTH = 72

/** Round times for the labels of the time axis. `offsetMs` is the time zone's offset from UTC. */
export function timeTicks(
  { fromMs, toMs, width }: Frame,
  offsetMs: number,
): { readonly atMs: number; readonly label: string }[] {
  const leastMs = ((toMs - fromMs) * TICK_WIDTH) / width
  const stepMs = (TICK_STEPS_S.find((seconds) => seconds * 1000 >= leastMs) ?? 86_400) * 1000
  const ticks = []
  // A centred label must not be cut off at either edge.
  const firstMs = Math.ceil((fromMs + leastMs / 2 + offsetMs) / stepMs) * stepMs - offsetMs
  for (let atMs = firstMs; atMs <= toMs - leastMs / 2; atMs += stepMs) {
    ticks.push({ atMs, label: new Date(atMs + offsetMs).toISOString().slice(11, stepMs < 60_000 ? 19 : 16) })
  }
  return ticks
}

export interface Frame {
  readonly fromMs: number
  readonly toMs: number
  readonly end: number
  readonly width: number
  readonly height: number
}

export function frameOf(series: readonly Series[], size: { readonly width: number; readonly height: number }): Frame {
  let [fromMs, toMs, largest] = [Number.POSITIVE_INFINITY, 0, 0]
  for (const { points } of series) {
    for (const { atMs, value } of points) {
      fromMs = Math.min(fromMs, atMs)
      toMs = Math.max(toMs, atMs)
      largest = Math.max(largest, value)
    }
  }
  return { fromMs: Math.min(fromMs, toMs - 1), toMs, end: axisOf(largest).end, ...size }
}

export function xOf({ fromMs, toMs, width }: Frame, atMs: number): number {
  return Math.round(((atMs - fromMs) / (toMs - fromMs)) * width * 10) / 10
}

export function yOf({ end, height }: Frame, value: number): number {
  return Math.round((1 - value / end) * height * 10) / 10
}

/** The `d` of a path; empty for fewer than two points. */
export function lineOf(frame: Frame, points: readonly Point[]): string {
  if (points.length < 2) return ''
  return `M${points.map(({ atMs, value }) => `${xOf(frame, atMs)} ${yOf(frame, value)}`).join('L')}`
}

/** The path of the area below a line. */
export function areaOf(frame: Frame, points: readonly Point[]): string {
  const [first, last] = [points[0], points.at(-1)]
  if (first === undefined || last === undefined || points.length < 2) return ''
  return `${lineOf(frame, points)}L${xOf(frame, last.atMs)} ${frame.height}L${xOf(frame, first.atMs)} ${frame.height}Z`
}

/** Converts counter samples, oldest first, to rates per second. Intervals with a counter reset are skipped. */
export function ratesOf(samples: readonly Point[]): readonly Point[] {
  const points = samples.filter((_, index) => !isLate(samples, index))
  return points.slice(1).flatMap((point, index) => {
    const before = points[index]
    if (before === undefined || point.atMs <= before.atMs || point.value < before.value) return []
    return [{ atMs: point.atMs, value: ((point.value - before.value) * 1000) / (point.atMs - before.atMs) }]
  })
}

/**
 * Detects a sample that the broker took late: it repeats the previous value, and the next one covers both intervals.
 */
function isLate(samples: readonly Point[], index: number): boolean {
  const [earlier, before, own, next] = [-2, -1, 0, 1].map((step) => samples[index + step]?.value)
  return index > 0 && own === before && own !== next && own !== earlier
}
