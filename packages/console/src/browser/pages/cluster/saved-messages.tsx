/** Messages saved from the losing side of a partition, and the state of their republishing. */
import type { KeptAside } from '@warren/operations/types'
import type { JSX } from 'preact'
import { Section } from '../../parts/facts.tsx'
import type { Column } from '../../parts/list/column.ts'
import { Table } from '../../parts/list/table.tsx'
import { Name, ObjectLink } from '../../parts/name.tsx'
import { hashOf } from '../../text/address.ts'
import { countText } from '../../text/amounts.ts'
import type { ClusterMember } from './cluster-text.ts'

type Kept = KeptAside & { readonly node: string }

/** Must match the reason that the node reports. */
const NO_QUEUE = 'there is no such queue'

const COLUMNS: readonly Column<Kept>[] = [
  {
    id: 'queue',
    title: 'Queue',
    isHead: true,
    cell: ({ vhost, queue }) =>
      queue === '' ? '(unnamed)' : <ObjectLink to={hashOf(['queues', vhost, queue])} name={queue} />,
  },
  { id: 'node', title: 'Node', cell: ({ node }) => <Name text={node} /> },
  {
    id: 'messages',
    title: 'Messages',
    isNumber: true,
    isMain: true,
    cell: ({ messages }) => countText(messages),
  },
  { id: 'way', title: 'Republishing', isMain: true, cell: (kept) => <RepublishStatus kept={kept} /> },
  { id: 'file', title: 'File', cell: ({ file }) => <Name text={file} /> },
]

function RepublishStatus({ kept: { state, reason, vhost, queue } }: { readonly kept: Kept }): JSX.Element {
  if (state === 'publishing') return <>In progress.</>
  if (state === 'kept') return <>Manual, because cluster_partition_handling.autoheal.salvage is set to keep.</>
  if (reason !== NO_QUEUE || queue === '')
    return (
      <>
        Will be retried automatically: <Name text={reason} />.
      </>
    )
  return (
    <>
      Waiting for the queue to exist: <a href={hashOf(['queues'], { form: 'add', vhost, of: queue })}>add the queue</a>.
    </>
  )
}

export function SavedMessages({ members }: { readonly members: readonly ClusterMember[] }): JSX.Element | null {
  const kept = members.flatMap(({ name: node, state }) => (state?.kept_aside ?? []).map((one) => ({ ...one, node })))
  if (kept.length === 0) return null
  return (
    <Section title="Messages saved for republishing after a partition">
      <Table label="Saved messages" columns={COLUMNS} rows={kept} keyOf={({ node, file }) => `${node} ${file}`} />
    </Section>
  )
}
