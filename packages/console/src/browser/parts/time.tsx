/** A time in the selected time zone. The exact value appears on hover and focus. */
import type { JSX } from 'preact'
import { zone } from '../state/settings.ts'
import { UNKNOWN } from '../text/amounts.ts'
import { clockText } from '../text/times.ts'

export function At({ ms }: { readonly ms: number | undefined }): JSX.Element {
  // A time from a message header can be outside the range of a date, and `toISOString` would throw.
  if (ms === undefined || Number.isNaN(new Date(ms).getTime())) return <span>{UNKNOWN}</span>
  const exact = new Date(ms).toISOString()
  return (
    // biome-ignore lint/a11y/noNoninteractiveTabindex: keyboard users get the exact time on focus.
    <time dateTime={exact} title={exact} tabIndex={0}>
      {clockText(ms, { nowMs: Date.now(), isUtc: zone.value === 'utc' })}
    </time>
  )
}
