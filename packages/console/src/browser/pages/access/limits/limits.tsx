/** The limits of one vhost or user, and the page of all configured limits, highest usage first. */

import type { UserRecord } from '@warren/operations/types'
import type { JSX } from 'preact'
import { useState } from 'preact/hooks'
import { submitChecked } from '../../../parts/confirmation.tsx'
import { Meter } from '../../../parts/facts.tsx'
import { useDraft } from '../../../parts/form/draft.ts'
import { ChoiceField, TextField } from '../../../parts/form/fields.tsx'
import { Form, FormLink, FormSlot, Panel } from '../../../parts/form/form.tsx'
import { IfComplete } from '../../../parts/gaps.tsx'
import type { Column } from '../../../parts/list/column.tsx'
import { Table } from '../../../parts/list/table.tsx'
import { Name, ObjectLink } from '../../../parts/name.tsx'
import { Loading, LoadState, Notice } from '../../../parts/notice.tsx'
import { apiPath, reasonOf } from '../../../state/api.ts'
import { vhosts } from '../../../state/cluster.ts'
import { refreshAll, useLive } from '../../../state/live.ts'
import { isAdministrator } from '../../../state/session.ts'
import { hashOf } from '../../../text/address.ts'
import { counted } from '../../../text/amounts.ts'
import {
  fullness,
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
      const isCleared = text?.trim() === ''
      if (!isCleared && value === undefined)
        throw new Error(
          known.isBytes === true ? 'Enter a size such as “64 MiB”, or a number of bytes.' : 'Enter a whole number.',
        )
      const request = isCleared
        ? ({ method: 'DELETE', path } as const)
        : ({ method: 'PUT', path, body: { value } } as const)
      setError('')
      await submitChecked(request, { title: `Change the limit ${known.name}?`, button: 'Save limit' }, () => {
        setText(undefined)
        refreshAll()
      })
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

/** Keeps the table quick to render. */
const SHOWN_MAX = 200

interface SetLimit {
  readonly kind: OwnerKind
  readonly name: string
  readonly known: KnownLimit
  readonly usage: LimitUsage
}

const COLUMNS: readonly Column<SetLimit>[] = [
  {
    id: 'name',
    title: 'Scope',
    isHead: true,
    cell: ({ kind, name }) =>
      isAdministrator.value ? <ObjectLink to={hashOf([`${kind}s`, name])} name={name} /> : <Name text={name} />,
  },
  { id: 'kind', title: 'Kind', cell: ({ kind }) => kind },
  { id: 'limit', title: 'Limit', isMain: true, cell: ({ known }) => known.title },
  {
    id: 'used',
    title: 'Used',
    isMain: true,
    cell: ({ known, usage }) => <LimitMeter known={known} usage={usage} />,
  },
]

export function LimitsPage(): JSX.Element {
  const vhosts = useLive<readonly LimitUsage[]>('api/limits/vhosts')
  const users = useLive<readonly LimitUsage[]>(isAdministrator.value ? 'api/limits/users' : undefined)
  const isKnown = vhosts.value !== undefined && (users.value !== undefined || !isAdministrator.value)
  const rows = [...limitsOf('vhost', vhosts.value), ...limitsOf('user', users.value)].sort(
    (one, other) => fullness(other.known, other.usage) - fullness(one.known, one.usage),
  )
  return (
    <>
      <header class="page-head">
        <h1>Limits {rows.length > 0 ? <span class="quiet">{counted(rows.length, 'limit')}</span> : null}</h1>
        <div class="actions">{isAdministrator.value ? <FormLink form="add">Set a limit</FormLink> : null}</div>
      </header>
      <LoadState value={isKnown ? rows : undefined} error={vhosts.error ?? users.error} what="limits" />
      {!isKnown ? null : rows.length === 0 ? (
        <div class="empty">
          <IfComplete what="limits" dependsOn={['vhosts']}>
            <p>No limits are set for any vhost{isAdministrator.value ? ' or user' : ''}.</p>
          </IfComplete>
        </div>
      ) : (
        <div class="listed">
          <Table
            label="Limits"
            columns={COLUMNS}
            rows={rows.slice(0, SHOWN_MAX)}
            keyOf={({ kind, name, known }) => JSON.stringify([kind, name, known.name])}
          />
        </div>
      )}
      {rows.length > SHOWN_MAX ? <p class="quiet">Showing the {SHOWN_MAX} limits with the highest usage.</p> : null}
      <FormSlot form="add" isAllowed={isAdministrator.value}>
        <LimitForm limits={rows} />
      </FormSlot>
    </>
  )
}

function limitsOf(kind: OwnerKind, usages: readonly LimitUsage[] = []): readonly SetLimit[] {
  return usages.flatMap((usage) =>
    LIMITS.filter(({ name }) => limitIn(usage.limits, name) !== undefined).map((known) => ({
      kind,
      name: usage[kind] ?? '',
      known,
      usage,
    })),
  )
}

const KINDS = [
  ['vhost', 'Virtual host'],
  ['user', 'User'],
] as const

function LimitForm({ limits }: { readonly limits: readonly SetLimit[] }): JSX.Element {
  const users = useLive<readonly UserRecord[]>('api/users?columns=name', false).value ?? []
  const [kind, setKind] = useState<OwnerKind>('vhost')
  const [name, setName] = useState('')
  const [limit, setLimit] = useState('max-connections')
  const known = LIMITS.filter(({ of }) => of.includes(kind))
  const chosen = known.find((one) => one.name === limit) ?? known[0]
  const present = limits.find((one) => one.kind === kind && one.name === name && one.known === chosen)
  const [text, setText] = useDraft(
    present && JSON.stringify([kind, name, present.known.name]),
    present === undefined ? '' : String(limitIn(present.usage.limits, present.known.name)),
  )
  const value = chosen === undefined ? undefined : parseLimit(chosen, text)
  const wanted = chosen?.isBytes === true ? 'a size such as “64 MiB”, or a number of bytes' : 'a whole number'
  return (
    <Panel title="Set a limit">
      <Form
        action="Set limit"
        effectsDialog={{ title: `Set a limit for ${kind} ${name}?`, button: 'Set limit' }}
        request={{ method: 'PUT', path: apiPath(`${kind}-limits`, name, chosen?.name ?? ''), body: { value } }}
        problem={value === undefined ? { field: 'value', text: `The maximum must be ${wanted}.` } : undefined}
      >
        <ChoiceField label="Scope" value={kind} values={KINDS} onChange={setKind} />
        <TextField
          label="Name"
          field={kind}
          value={name}
          onChange={setName}
          known={kind === 'vhost' ? vhosts.value : users.map((user) => user.name)}
          isRequired
        />
        <ChoiceField
          label="Limit"
          apiKey={chosen?.name}
          help={chosen?.help}
          value={chosen?.name ?? ''}
          values={known.map((one) => [one.name, one.title] as const)}
          onChange={setLimit}
        />
        <TextField label="Maximum" field="value" help={wanted} value={text} onChange={setText} isRequired />
      </Form>
    </Panel>
  )
}
