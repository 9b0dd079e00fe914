/** Converts the API's samples to chart series. */

import type { Counted, Rate } from '../../state/api-types.ts'
import { durationText } from '../../text/times.ts'
import { type Point, ratesOf, type Series } from './scale.ts'

/** In seconds, shortest first. The steps match the resolution that the node keeps. */
export const RANGES = {
  minute: { age: 60, step: 5 },
  'ten minutes': { age: 600, step: 5 },
  hour: { age: 3_600, step: 60 },
  day: { age: 86_400, step: 300 },
} as const
export type RangeName = keyof typeof RANGES

export function historyQuery(groups: readonly string[], range: RangeName): Readonly<Record<string, number>> {
  const { age, step } = RANGES[range]
  return Object.fromEntries(
    groups.flatMap((group) => [
      [`${group}_age`, age],
      [`${group}_incr`, step],
    ]),
  )
}

export function rateNote(range: RangeName): string {
  return `averaged over ${durationText(RANGES[range].step * 1000)}`
}

/** Returns the points oldest first. */
export function pointsOf(details: Rate | number | undefined): readonly Point[] {
  const samples = typeof details === 'object' ? (details.samples ?? []) : []
  return samples.map(({ sample, timestamp }) => ({ atMs: timestamp, value: sample })).reverse()
}

export const LENGTHS: readonly (readonly [field: string, name: string, colour: number])[] = [
  ['messages', 'total', 1],
  ['messages_ready', 'ready', 2],
  ['messages_unacknowledged', 'unacknowledged', 3],
]

export function lengthSeries(counted: Counted | undefined): readonly Series[] {
  return LENGTHS.map(([field, name, colour]) => ({ name, colour, points: pointsOf(counted?.[`${field}_details`]) }))
}

export type RateLine = readonly [field: string, name: string, colour: number]

export function rateSeries(counted: Counted | undefined, lines: readonly RateLine[]): readonly Series[] {
  return lines.map(([field, name, colour]) => ({
    name,
    colour,
    points: ratesOf(pointsOf(counted?.[`${field}_details`])),
  }))
}
