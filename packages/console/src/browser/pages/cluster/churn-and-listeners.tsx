/** The churn and listener tables of the overview. */
import type { JSX } from 'preact'
import { PerSecond } from '../../parts/amount.tsx'
import type { Column } from '../../parts/list/column.ts'
import { Table } from '../../parts/list/table.tsx'
import { ObjectLink } from '../../parts/name.tsx'
import { type Listener, type Overview, rateOrZero } from '../../state/api-types.ts'
import { hashOf } from '../../text/address.ts'
import { countText } from '../../text/amounts.ts'
import { PortList } from './node-table.tsx'

type ChurnRow = { readonly title: string; readonly came: string; readonly went: string }

const CHURN: readonly ChurnRow[] = [
  { title: 'Connections', came: 'connection_created', went: 'connection_closed' },
  { title: 'Channels', came: 'channel_created', went: 'channel_closed' },
  { title: 'Queues', came: 'queue_created', went: 'queue_deleted' },
]

export function Churn({ overview: { churn_rates: churn } }: { readonly overview: Overview }): JSX.Element {
  const number = (id: string, title: string, text: Column<ChurnRow>['cell']): Column<ChurnRow> => ({
    id,
    title,
    isNumber: true,
    cell: text,
  })
  const columns: readonly Column<ChurnRow>[] = [
    { id: 'what', title: 'Object', isHead: true, cell: ({ title }) => title },
    { ...number('came', 'Opened', ({ came }) => countText(churn?.[came])), isMain: true },
    number('coming', 'Rate', ({ came }) => <PerSecond of={rateOrZero(churn, came)} />),
    { ...number('went', 'Closed', ({ went }) => countText(churn?.[went])), isMain: true },
    number('going', 'Rate', ({ went }) => <PerSecond of={rateOrZero(churn, went)} />),
  ]
  return <Table label="Churn" columns={columns} rows={CHURN} keyOf={({ title }) => title} />
}

type NodePorts = readonly [node: string, listeners: readonly Listener[]]

const PORTS: readonly Column<NodePorts>[] = [
  {
    id: 'node',
    title: 'Node',
    isHead: true,
    cell: ([node]) => <ObjectLink to={hashOf(['nodes', node])} name={node} />,
  },
  {
    id: 'ports',
    title: 'Listeners',
    isMain: true,
    cell: ([, listeners]) => <PortList listeners={listeners} />,
  },
]

export function Ports({ listeners }: { readonly listeners: readonly Listener[] }): JSX.Element {
  const rows = [...Map.groupBy(listeners, ({ node }) => node)]
  return <Table label="Listeners" columns={PORTS} rows={rows} keyOf={([node]) => node} />
}
