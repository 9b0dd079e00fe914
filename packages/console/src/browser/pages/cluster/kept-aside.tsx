/** Messages of a side of a partition that has lost: what they wait for, and how they come back. */
import type { JSX } from 'preact'
import { Section } from '../../parts/facts.tsx'
import type { Column } from '../../parts/list/column.ts'
import { Table } from '../../parts/list/table.tsx'
import { Name, ObjectLink } from '../../parts/name.tsx'
import { hashOf } from '../../text/address.ts'
import { countText } from '../../text/amounts.ts'
import type { ClusterMember, KeptMessages } from './cluster-text.ts'

type Kept = KeptMessages & { readonly node: string }

/** As the node words it. */
const NO_QUEUE = 'there is no such queue'

const COLUMNS: readonly Column<Kept>[] = [
  {
    id: 'queue',
    title: 'Queue',
    fields: [],
    isHead: true,
    cell: ({ vhost, queue }) =>
      queue === '' ? 'without a name' : <ObjectLink to={hashOf(['queues', vhost, queue])} name={queue} />,
  },
  { id: 'node', title: 'Node', fields: [], cell: ({ node }) => <Name text={node} /> },
  {
    id: 'messages',
    title: 'Messages',
    fields: [],
    isNumber: true,
    isMain: true,
    cell: ({ messages }) => countText(messages),
  },
  { id: 'way', title: 'How they come back', fields: [], isMain: true, cell: (kept) => <WayBack kept={kept} /> },
  { id: 'file', title: 'File', fields: [], cell: ({ file }) => <Name text={file} /> },
]

function WayBack({ kept: { state, reason, vhost, queue } }: { readonly kept: Kept }): JSX.Element {
  if (state === 'publishing') return <>They are published again now.</>
  if (state === 'kept') return <>Not by themselves: cluster_partition_handling.autoheal.salvage is keep.</>
  if (reason !== NO_QUEUE || queue === '')
    return (
      <>
        By themselves, later: <Name text={reason} />.
      </>
    )
  return (
    <>
      When the queue is there again: <a href={hashOf(['queues'], { form: 'add', vhost, of: queue })}>add it</a>.
    </>
  )
}

export function KeptAside({ members }: { readonly members: readonly ClusterMember[] }): JSX.Element | null {
  const kept = members.flatMap(({ name: node, state }) => (state?.kept_aside ?? []).map((one) => ({ ...one, node })))
  if (kept.length === 0) return null
  return (
    <Section title="Kept aside after a partition">
      <Table label="Kept aside" columns={COLUMNS} rows={kept} keyOf={({ node, file }) => `${node} ${file}`} />
    </Section>
  )
}
