/** Numbers in tables. Zeros are dimmed so that other values stand out. */
import type { JSX } from 'preact'
import { countText, isKnown, NO_RATE_YET, RATES_ARE_MEANS, rateText } from '../text/amounts.ts'

export function Count({ of }: { readonly of: unknown }): JSX.Element {
  return <span class={of === 0 ? 'zero' : undefined}>{countText(of)}</span>
}

interface PerSecondProps {
  readonly of: unknown
  /** The tooltip for an unknown rate, if the cause is not a missing second sample. */
  readonly whyUnknown?: string | undefined
  readonly text?: (rate: unknown) => string
}

/** An unknown rate is shown as a dash with a tooltip. */
export function PerSecond({ of, whyUnknown = NO_RATE_YET, text = rateText }: PerSecondProps): JSX.Element {
  const shown = text(of)
  return (
    <span class={shown === text(0) ? 'zero' : undefined} title={isKnown(of) ? RATES_ARE_MEANS : whyUnknown}>
      {shown}
    </span>
  )
}
