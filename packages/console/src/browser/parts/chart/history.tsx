/** Chooses the time range of the charts, and converts the API's samples to chart series. */

import type { Counted, Rate } from '@warren/operations/types'
import type { JSX } from 'preact'
import { address } from '../../state/address-bar.ts'
import { isKnown } from '../../text/amounts.ts'
import { durationText } from '../../text/times.ts'
import { AddressChoice } from '../choice.tsx'
import { type Point, ratesOf, type Series } from './scale.ts'

/** In seconds, shortest first. The steps match the resolution that the node keeps. */
const RANGES = {
  minute: { age: 60, step: 5 },
  'ten minutes': { age: 600, step: 5 },
  hour: { age: 3_600, step: 60 },
  day: { age: 86_400, step: 300 },
} as const
type RangeName = keyof typeof RANGES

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

const LENGTHS: readonly (readonly [field: string, name: string, colour: number])[] = [
  ['messages', 'total', 1],
  ['messages_ready', 'ready', 2],
  ['messages_unacknowledged', 'unacknowledged', 3],
]

export function lengthSeries(counted: Counted | undefined): readonly Series[] {
  return LENGTHS.map(([field, name, colour]) => ({ name, colour, points: pointsOf(counted?.[`${field}_details`]) }))
}

export type RateLine = readonly [field: string, name: string, colour: number]

export function rateSeries(counted: Counted | undefined, lines: readonly RateLine[]): readonly Series[] {
  return lines.map(([field, name, colour]) => ({ name, colour, points: ratePoints(counted?.[`${field}_details`]) }))
}

/** Until the history spans a whole step, the only point is the current rate, which the legend shows. */
function ratePoints(details: Rate | number | undefined): readonly Point[] {
  const samples = pointsOf(details)
  const points = ratesOf(samples)
  const rate = typeof details === 'object' ? details.rate : undefined
  const newest = samples.at(-1)
  return points.length === 0 && newest !== undefined && isKnown(rate) ? [{ atMs: newest.atMs, value: rate }] : points
}

/** The publishes that got a `basic.nack`, or its equivalent in another protocol. */
export const NACKS: RateLine = ['nack', 'nacked publishes', 6]

const PRESET = 'ten minutes'

function rangesUpTo(longest: RangeName): readonly RangeName[] {
  return (Object.keys(RANGES) as RangeName[]).filter((name) => RANGES[name].age <= RANGES[longest].age)
}

/** The time range in the URL. `longest` is how much history the node keeps for the page's object. */
export function rangeOf(longest: RangeName = PRESET): RangeName {
  return rangesUpTo(longest).find((name) => name === address.value.query['range']) ?? PRESET
}

export function RangeChoice({ longest = PRESET }: { readonly longest?: RangeName }): JSX.Element {
  const values = rangesUpTo(longest).map((name) => [name, `last ${name}`] as const)
  return <AddressChoice name="range" label="Time range" preset={PRESET} values={values} />
}
