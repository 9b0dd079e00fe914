/** The time range of the charts, stored in the URL. */
import type { JSX } from 'preact'
import { address } from '../../state/address-bar.ts'
import { AddressChoice } from '../page-head.tsx'
import { RANGES, type RangeName } from './history.ts'

const PRESET = 'ten minutes'

export function rangeOf(): RangeName {
  const asked = address.value.query['range'] ?? PRESET
  return Object.hasOwn(RANGES, asked) ? (asked as RangeName) : PRESET
}

export function RangeChoice(): JSX.Element {
  const values = Object.keys(RANGES).map((name) => [name, `last ${name}`] as const)
  return <AddressChoice name="range" label="Time range" preset={PRESET} values={values} />
}
