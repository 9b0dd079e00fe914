/** A time in the selected time zone. The exact value appears on hover and focus. */
import type { JSX } from 'preact'
import { zone } from '../state/settings.ts'
import { UNKNOWN } from '../text/amounts.ts'
import { clockText } from '../text/times.ts'

export function At({ ms }: { readonly ms: number | undefined }): JSX.Element {
  if (ms === undefined || !Number.isFinite(ms)) return <span>{UNKNOWN}</span>
  const exact = new Date(ms).toISOString()
  return (
    // biome-ignore lint/a11y/noNoninteractiveTabindex: keyboard users get the exact time on focus.
    <time dateTime={exact} title={exact} tabIndex={0}>
      {clockText(ms, { nowMs: Date.now(), isUtc: zone.value === 'utc' })}
    </time>
  )
}
