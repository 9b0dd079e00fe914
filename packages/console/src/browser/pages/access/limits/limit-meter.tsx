import type { JSX } from 'preact'
import { Meter } from '../../../parts/facts.tsx'
import { type KnownLimit, type LimitUsage, limitIn, usageText } from './known-limits.ts'

export function LimitMeter({
  known,
  usage,
}: {
  readonly known: KnownLimit
  readonly usage: LimitUsage | undefined
}): JSX.Element {
  if (usage === undefined) return <span>–</span>
  const { name } = known
  if (usage.used[name] === undefined)
    return (
      <span class="quiet" title="Usage is only tracked when a limit is set">
        –
      </span>
    )
  return <Meter used={usage.used[name]} limit={limitIn(usage.limits, name)} text={usageText(known, usage)} />
}
