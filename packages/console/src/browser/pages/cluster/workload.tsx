/** Shows which virtual hosts and connections keep a node busy. */

import type { WorkloadRow } from '@warren/operations/types'
import type { JSX } from 'preact'
import { Section } from '../../parts/facts.tsx'
import { type Column, numberColumn } from '../../parts/list/column.tsx'
import { Table } from '../../parts/list/table.tsx'
import { Name, ObjectLink, Tag } from '../../parts/name.tsx'
import { Failure, Loading } from '../../parts/notice.tsx'
import { withQuery } from '../../state/api.ts'
import { useLive } from '../../state/live.ts'
import { hashOf } from '../../text/address.ts'

const FIGURES: readonly Column<WorkloadRow>[] = [
  numberColumn('share', 'Share of work', ({ share }) => `${share.toFixed(1)} %`, { isMain: true }),
  numberColumn('time', 'Thread time', ({ ms_per_second: ms }) => `${ms.toFixed(1)} ms/s`),
]

const VHOST_COLUMNS: readonly Column<WorkloadRow>[] = [
  { id: 'name', title: 'Virtual host', isHead: true, cell: ({ name }) => <Name text={name} /> },
  ...FIGURES,
]

const SOURCE_COLUMNS: readonly Column<WorkloadRow>[] = [
  { id: 'name', title: 'Source', isHead: true, cell: (row) => <Source row={row} /> },
  { id: 'vhost', title: 'Virtual host', cell: ({ vhost }) => (vhost === null ? null : <Name text={vhost} />) },
  { id: 'user', title: 'User', cell: ({ user }) => (user === null ? null : <Name text={user} />) },
  ...FIGURES,
]

const TAGS = { vhost: 'virtual host', connection: 'closed', peer: 'node', internal: 'internal' }

function Source({ row: { kind, name, pid, client_name: clientName } }: { readonly row: WorkloadRow }): JSX.Element {
  const isOpen = pid !== null
  return (
    <span class="tags">
      {isOpen ? <ObjectLink to={hashOf(['connections', name])} name={name} /> : <Name text={name} />}
      {isOpen ? null : <Tag text={TAGS[kind]} tone="quiet" />}
      {clientName === null ? null : <Name text={clientName} />}
    </span>
  )
}

export function Workload({ node }: { readonly node: string }): JSX.Element {
  const { value: rows, error } = useLive<readonly WorkloadRow[]>(withQuery('api/workload', { node }))
  const pending = error === undefined ? <Loading /> : <Failure error={error} what="workload" />
  return <Section title="Workload">{rows === undefined ? pending : <Tables rows={rows} />}</Section>
}

function Tables({ rows }: { readonly rows: readonly WorkloadRow[] }): JSX.Element {
  if (rows.length === 0) return <p class="quiet">The node reports no recent work.</p>
  const vhosts = rows.filter(({ kind }) => kind === 'vhost')
  const sources = rows.filter(({ kind }) => kind !== 'vhost')
  return (
    <>
      <p class="lead quiet">The heaviest users of the node’s thread in about the last ten seconds.</p>
      {vhosts.length === 0 ? null : (
        <Table label="Workload by virtual host" columns={VHOST_COLUMNS} rows={vhosts} keyOf={({ name }) => name} />
      )}
      <Table
        label="Workload by source"
        columns={SOURCE_COLUMNS}
        rows={sources}
        keyOf={(row) => row.pid ?? String(sources.indexOf(row))}
      />
    </>
  )
}
