/** Shows who created, changed, purged and deleted objects. The filters are in the address, and the node applies them. */

import type { ChangeReport, ChangeRow } from '@warren/operations/types'
import type { JSX } from 'preact'
import { AddressChoice } from '../../parts/choice.tsx'
import { VhostChoice, vhostPath } from '../../parts/form/vhost-choice.tsx'
import { Icon } from '../../parts/icon.tsx'
import { type Column, relevantColumns, textColumn } from '../../parts/list/column.tsx'
import { Table } from '../../parts/list/table.tsx'
import { Name, QueueLink, Tag } from '../../parts/name.tsx'
import { Failure, Loading } from '../../parts/notice.tsx'
import { At } from '../../parts/time.tsx'
import { address, changeQuery } from '../../state/address-bar.ts'
import { withQuery } from '../../state/api.ts'
import { useLive } from '../../state/live.ts'
import { countText } from '../../text/amounts.ts'

const DEPENDENCIES = ['nodes', 'vhosts', 'users'] as const
const SHOWN_MAX = 200

const KINDS: Readonly<Record<ChangeRow['kind'], string>> = {
  queue: 'queue',
  exchange: 'exchange',
  binding: 'binding',
  vhost: 'virtual host',
  user: 'user',
  permission: 'permissions',
  topic_permission: 'topic permissions',
  policy: 'policy',
  operator_policy: 'operator policy',
  parameter: 'parameter',
  node: 'node',
  cluster: 'cluster',
}
const ACTIONS: readonly ChangeRow['action'][] = ['create', 'set', 'change', 'delete', 'purge']
const AGES = [
  ['', 'any time'],
  ['10m', 'last 10 minutes'],
  ['1h', 'last hour'],
  ['24h', 'last 24 hours'],
  ['7d', 'last 7 days'],
] as const

const COLUMNS: readonly Column<ChangeRow>[] = [
  { id: 'time', title: 'Time', isHead: true, cell: ({ time }) => <At ms={time} /> },
  {
    id: 'action',
    title: 'Change',
    isMain: true,
    cell: ({ action, kind, outcome, error, cause, cause_text: causeText, losing_side: isOfLosingSide }) => (
      <>
        {action} {KINDS[kind]}{' '}
        {outcome === 'ok' ? null : <Tag text={`${outcome}: ${error}`} tone={outcome === 'refused' ? 'bad' : 'fair'} />}
        {isOfLosingSide ? <div class="quiet">on the losing side of a partition: may have been discarded</div> : null}
        {cause === null ? null : <div class="quiet">because {causeText ?? cause}</div>}
      </>
    ),
  },
  {
    id: 'name',
    title: 'Object',
    isMain: true,
    cell: ({ kind, vhost, name, related, detail }) => (
      <>
        {related === null ? null : <Name text={`${related} → `} />}
        {kind === 'queue' && vhost !== null && name !== '' ? (
          <QueueLink vhost={vhost} name={name} />
        ) : (
          <Name text={name} />
        )}
        <div class="quiet">
          <Name text={detail ?? ''} />
        </div>
      </>
    ),
  },
  { id: 'messages', title: 'Messages removed', cell: ({ messages }) => (messages === null ? '' : countText(messages)) },
  { id: 'actor', title: 'User', isMain: true, cell: ({ user }) => <Name text={user ?? ''} /> },
  {
    id: 'connection',
    title: 'Client',
    cell: ({ protocol, client, connection, address: host }) => (
      <>
        <Name text={[protocol, client].filter((part) => part !== null).join(': ')} />
        <div class="quiet">
          <Name text={(protocol === 'http' ? host : connection) ?? ''} />
        </div>
      </>
    ),
  },
  textColumn('vhost', 'Virtual host'),
]

export function ChangesPage(): JSX.Element {
  const { kind, action, name, user, since, until, objects } = address.value.query
  const lasting = objects === 'lasting' ? 'true' : undefined
  const query = { kind, action, name, user, since, until, lasting, limit: String(SHOWN_MAX) }
  const { value: report, error } = useLive<ChangeReport>(withQuery(vhostPath('changes'), query))
  const pending = error === undefined ? <Loading /> : <Failure error={error} what="changes" />
  return (
    <>
      <header class="page-head">
        <h1>History of changes</h1>
        <div class="actions">
          <VhostChoice />
        </div>
      </header>
      <Filters />
      {report === undefined ? pending : <Changes report={report} />}
    </>
  )
}

function Filters(): JSX.Element {
  const kinds = [['', 'all objects'] as const, ...Object.entries(KINDS)]
  const actions = [['', 'all actions'] as const, ...ACTIONS.map((action) => [action, action] as const)]
  const lifetimes = [['', 'with temporary objects'] as const, ['lasting', 'without temporary objects'] as const]
  return (
    <div class="tools">
      <TextFilter name="name" label="Object name" />
      <TextFilter name="user" label="User" />
      <AddressChoice name="kind" label="Kind of object" preset="" values={kinds} />
      <AddressChoice name="action" label="Action" preset="" values={actions} />
      <AddressChoice name="since" label="Time" preset="" values={AGES} />
      <AddressChoice name="objects" label="Temporary objects" preset="" values={lifetimes} />
    </div>
  )
}

/** The name must be complete, so the filter applies on Enter or when the field loses the focus. */
function TextFilter({ name, label }: { readonly name: string; readonly label: string }): JSX.Element {
  const applied = address.value.query[name] ?? ''
  return (
    <label class="filter">
      <span class="unseen">{label}</span>
      <Icon name="search" />
      <input
        key={applied}
        type="search"
        placeholder={`${label} (exact)`}
        defaultValue={applied}
        onChange={({ currentTarget: { value } }) => changeQuery({ [name]: value || undefined }, true)}
      />
    </label>
  )
}

function Changes({ report: { changes, total } }: { readonly report: ChangeReport }): JSX.Element {
  // One command can make equal entries, so a row's position from the end is part of its key.
  const keys = new Map(changes.map((row, at) => [row, `${row.time} ${total - at}`]))
  return (
    <>
      <Table
        label="Changes"
        columns={relevantColumns(COLUMNS)}
        rows={changes}
        keyOf={(row) => keys.get(row) ?? String(row.time)}
        empty="No changes match."
        dependsOn={DEPENDENCIES}
      />
      {total > changes.length ? (
        <p class="quiet">
          Showing the newest {countText(changes.length)} of {countText(total)} changes.{' '}
          <button type="button" onClick={() => changeQuery({ until: endOfOlder(changes) })}>
            Show older changes
          </button>
        </p>
      ) : null}
      {address.value.query['until'] === undefined ? null : (
        <button type="button" onClick={() => changeQuery({ until: undefined })}>
          Show the newest changes
        </button>
      )}
    </>
  )
}

/** The next page repeats the last millisecond, which may have further changes, unless that fills the whole page. */
function endOfOlder(changes: readonly ChangeRow[]): string {
  const lastMs = changes.at(-1)?.time ?? 0
  return new Date(changes[0]?.time === lastMs ? lastMs - 1 : lastMs).toISOString()
}
