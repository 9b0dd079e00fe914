/** What a node asks of its disk, and how long it waits for it. */
import type { JSX } from 'preact'
import { Count, PerSecond } from '../../parts/amount.tsx'
import { Section } from '../../parts/facts.tsx'
import type { Column } from '../../parts/list/column.ts'
import { Table } from '../../parts/list/table.tsx'
import { type Counted, rateOrZero } from '../../state/shapes.ts'
import { bytesText, isKnown, trafficText, UNKNOWN } from '../../text/amounts.ts'

type Sort = { readonly title: string; readonly field: string; readonly hasBytes: boolean }

const SORTS: readonly Sort[] = [
  { title: 'Reads', field: 'io_read', hasBytes: true },
  { title: 'Writes', field: 'io_write', hasBytes: true },
  { title: 'Syncs', field: 'io_sync', hasBytes: false },
]

/** Nothing of a node that does not count: an older one, or one that has its files in memory. */
export function DiskWork({ node }: { readonly node: Counted }): JSX.Element | null {
  if (node['io_sync_count'] === undefined) return null
  const number = (title: string, cell: Column<Sort>['cell'], isMain = false): Column<Sort> => ({
    id: title,
    title,
    fields: [],
    isNumber: true,
    isMain,
    cell,
  })
  const lately = (field: string): JSX.Element => {
    const isIdle = rateOrZero(node, `${field}_count`) === 0
    const each = isIdle ? undefined : rateOrZero(node, `${field}_avg_time`)
    return (
      <PerSecond
        of={each}
        text={timeText}
        whyUnknown={isIdle ? 'There was none between the last two looks.' : undefined}
      />
    )
  }
  const columns: readonly Column<Sort>[] = [
    { id: 'what', title: 'What', fields: [], isHead: true, cell: ({ title }) => title },
    number('Now', ({ field }) => <PerSecond of={rateOrZero(node, `${field}_count`)} />, true),
    number('Bytes now', ({ field, hasBytes }) =>
      hasBytes ? <PerSecond of={rateOrZero(node, `${field}_bytes`)} text={trafficText} /> : null,
    ),
    number('Each takes', ({ field }) => lately(field), true),
    number('Since the start', ({ field }) => <Count of={node[`${field}_count`]} />),
    number('Bytes in all', ({ field, hasBytes }) => (hasBytes ? bytesText(node[`${field}_bytes`]) : null)),
    number('Each took', ({ field }) => timeText(node[`${field}_count`] === 0 ? undefined : node[`${field}_avg_time`])),
  ]
  return (
    <Section title="Disk I/O">
      <Table label="Disk I/O" columns={columns} rows={SORTS} keyOf={({ field }) => field} />
    </Section>
  )
}

/** A good disk takes less than a millisecond. */
function timeText(ms: unknown): string {
  return isKnown(ms) ? `${ms.toFixed(ms < 10 ? 2 : 0)} ms` : UNKNOWN
}
