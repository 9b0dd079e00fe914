/** The time range of the charts, stored in the URL. `longest` is how much history the node keeps for the page's object. */
import type { JSX } from 'preact'
import { address } from '../../state/address-bar.ts'
import { AddressChoice } from '../page-head.tsx'
import { RANGES, type RangeName } from './history.ts'

const PRESET = 'ten minutes'

function rangesUpTo(longest: RangeName): readonly RangeName[] {
  return (Object.keys(RANGES) as RangeName[]).filter((name) => RANGES[name].age <= RANGES[longest].age)
}

export function rangeOf(longest: RangeName = PRESET): RangeName {
  return rangesUpTo(longest).find((name) => name === address.value.query['range']) ?? PRESET
}

export function RangeChoice({ longest = PRESET }: { readonly longest?: RangeName }): JSX.Element {
  const values = rangesUpTo(longest).map((name) => [name, `last ${name}`] as const)
  return <AddressChoice name="range" label="Time range" preset={PRESET} values={values} />
}
