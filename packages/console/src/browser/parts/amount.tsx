/** Numbers in tables: those that are zero step back, so that the others stand out. */
import type { JSX } from 'preact'
import { countText, RATES_ARE_MEANS, rateText } from '../text/amounts.ts'

const NO_RATE = rateText(0)

export function Count({ of }: { readonly of: unknown }): JSX.Element {
  return <span class={of === 0 ? 'zero' : undefined}>{countText(of)}</span>
}

export function PerSecond({ of }: { readonly of: unknown }): JSX.Element {
  const text = rateText(of)
  return (
    <span class={text === NO_RATE ? 'zero' : undefined} title={RATES_ARE_MEANS}>
      {text}
    </span>
  )
}
