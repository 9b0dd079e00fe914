/** Tells every user, on every page, that the quorum or a node is missing. */
import type { Availability } from '@warren/operations/types'
import type { JSX } from 'preact'
import { useLayoutEffect } from 'preact/hooks'
import { Name } from '../parts/name.tsx'
import { Notice } from '../parts/notice.tsx'
import { availability } from '../state/cluster.ts'
import { AVAILABILITY_PATH, useLive } from '../state/live.ts'

/** No notice is shown before the first response. */
const UNREPORTED: Availability = { has_quorum: true, missing_nodes: [] }

/** Also loads `availability`. Render it with a new key for each page, so that it does so even if refreshing is off. */
export function AvailabilityNotice(): JSX.Element | null {
  const { value } = useLive<Availability>(AVAILABILITY_PATH)
  useLayoutEffect(() => {
    availability.value = value ?? availability.peek()
  }, [value])

  const { has_quorum: hasQuorum, missing_nodes: nodes } = availability.value ?? UNREPORTED
  if (nodes.length === 0) return null
  const title = `No response from ${nodes.join(', ')}.`
  const omitted = `Lists and totals omit ${nodes.length === 1 ? 'its' : 'their'} connections, messages, shovels and counters.`
  return hasQuorum ? (
    <Notice tone="fair" title={title}>
      {omitted}
    </Notice>
  ) : (
    <Notice tone="bad" title="This node has no metadata quorum, so its pages are incomplete and may be outdated.">
      <Name text={title} /> {omitted}
    </Notice>
  )
}
