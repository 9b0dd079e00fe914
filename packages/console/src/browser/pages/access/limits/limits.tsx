/** Shows and edits the limits of one vhost or user. */
import type { JSX } from 'preact'
import { useState } from 'preact/hooks'
import { Meter } from '../../../parts/facts.tsx'
import { Loading, Notice } from '../../../parts/notice.tsx'
import { apiPath, callApi, reasonOf } from '../../../state/api.ts'
import { refreshAll, useLive } from '../../../state/live.ts'
import { isAdministrator } from '../../../state/session.ts'
import {
  type KnownLimit,
  LIMITS,
  type LimitUsage,
  limitIn,
  type OwnerKind,
  parseLimit,
  usageText,
} from './known-limits.ts'

export function Limits({ kind, name }: { readonly kind: OwnerKind; readonly name: string }): JSX.Element {
  const { value, error } = useLive<readonly LimitUsage[]>(apiPath('limits', `${kind}s`, name))
  const usage = value?.[0]
  if (usage === undefined) return error === undefined ? <Loading /> : <p class="quiet">{error.message}</p>
  return (
    <div class="limits">
      {LIMITS.filter(({ of }) => of.includes(kind)).map((known) => (
        <Limit key={known.name} known={known} usage={usage} path={apiPath(`${kind}-limits`, name, known.name)} />
      ))}
    </div>
  )
}

interface LimitProps {
  readonly known: KnownLimit
  readonly usage: LimitUsage
  /** The API path that sets the limit. */
  readonly path: string
}

function Limit({ known, usage, path }: LimitProps): JSX.Element {
  const limit = limitIn(usage.limits, known.name)
  const [text, setText] = useState<string | undefined>(undefined)
  const [error, setError] = useState('')
  const save = async (): Promise<void> => {
    const value = parseLimit(known, text ?? '')
    try {
      if (text?.trim() === '') await callApi(path, { method: 'DELETE' })
      else if (value === undefined)
        throw new Error(
          known.isBytes === true ? 'Enter a size such as “64 MiB”, or a number of bytes.' : 'Enter a whole number.',
        )
      else await callApi(path, { method: 'PUT', body: { value } })
      setText(undefined)
      setError('')
      refreshAll()
    } catch (failure) {
      setError(reasonOf(failure))
    }
  }
  const meter = <LimitMeter known={known} usage={usage} />
  if (!isAdministrator.value)
    return (
      <div class="limit" title={known.help}>
        <span>{known.title}</span> {meter}
      </div>
    )
  return (
    <form
      class="limit"
      onSubmit={(event) => {
        event.preventDefault()
        void save()
      }}
    >
      <span title={known.help}>
        {known.title} <code class="api-key">{known.name}</code>
      </span>
      {meter}
      <span class="set">
        <input
          aria-label={`${known.title}: maximum`}
          placeholder="no limit"
          value={text ?? limit ?? ''}
          onInput={(event) => setText(event.currentTarget.value)}
        />
        <button type="submit" disabled={text === undefined || text === String(limit ?? '')}>
          Save
        </button>
      </span>
      {error === '' ? null : <Notice tone="bad" title={error} />}
    </form>
  )
}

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
