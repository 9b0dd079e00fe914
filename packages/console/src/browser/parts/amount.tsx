/** Numbers in tables: those that are zero step back, so that the others stand out. */
import type { JSX } from 'preact'
import { countText, isKnown, NO_RATE_YET, RATES_ARE_MEANS, rateText } from '../text/amounts.ts'

export function Count({ of }: { readonly of: unknown }): JSX.Element {
  return <span class={of === 0 ? 'zero' : undefined}>{countText(of)}</span>
}

interface PerSecondProps {
  readonly of: unknown
  /** Why it is not known, if not for want of a second look. */
  readonly whyUnknown?: string | undefined
  readonly text?: (rate: unknown) => string
}

/** One that is not known is a dash, with the reason. */
export function PerSecond({ of, whyUnknown = NO_RATE_YET, text = rateText }: PerSecondProps): JSX.Element {
  const shown = text(of)
  return (
    <span class={shown === text(0) ? 'zero' : undefined} title={isKnown(of) ? RATES_ARE_MEANS : whyUnknown}>
      {shown}
    </span>
  )
}
