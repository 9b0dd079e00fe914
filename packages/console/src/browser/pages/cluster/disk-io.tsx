/** A node's disk I/O rates and latencies. */
import type { JSX } from 'preact'
import { Count, PerSecond } from '../../parts/amount.tsx'
import { Section } from '../../parts/facts.tsx'
import type { Column } from '../../parts/list/column.ts'
import { Table } from '../../parts/list/table.tsx'
import { type Counted, rateOrZero } from '../../state/api-types.ts'
import { bytesText, isKnown, trafficText, UNKNOWN } from '../../text/amounts.ts'

type Sort = { readonly title: string; readonly field: string; readonly hasBytes: boolean }

const SORTS: readonly Sort[] = [
  { title: 'Reads', field: 'io_read', hasBytes: true },
  { title: 'Writes', field: 'io_write', hasBytes: true },
  { title: 'Syncs', field: 'io_sync', hasBytes: false },
]

/** Renders nothing for nodes without I/O counters: older versions and in-memory nodes. */
export function DiskIo({ node }: { readonly node: Counted }): JSX.Element | null {
  if (node['io_sync_count'] === undefined) return null
  const number = (title: string, cell: Column<Sort>['cell'], isMain = false): Column<Sort> => ({
    id: title,
    title,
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
        whyUnknown={isIdle ? 'No operations between the last two samples.' : undefined}
      />
    )
  }
  const columns: readonly Column<Sort>[] = [
    { id: 'what', title: 'Operation', isHead: true, cell: ({ title }) => title },
    number('Rate', ({ field }) => <PerSecond of={rateOrZero(node, `${field}_count`)} />, true),
    number('Throughput', ({ field, hasBytes }) =>
      hasBytes ? <PerSecond of={rateOrZero(node, `${field}_bytes`)} text={trafficText} /> : null,
    ),
    number('Latency', ({ field }) => lately(field), true),
    number('Total', ({ field }) => <Count of={node[`${field}_count`]} />),
    number('Total bytes', ({ field, hasBytes }) => (hasBytes ? bytesText(node[`${field}_bytes`]) : null)),
    number('Mean latency', ({ field }) =>
      timeText(node[`${field}_count`] === 0 ? undefined : node[`${field}_avg_time`]),
    ),
  ]
  return (
    <Section title="Disk I/O">
      <Table label="Disk I/O" columns={columns} rows={SORTS} keyOf={({ field }) => field} />
    </Section>
  )
}

/** Shows decimals for short times, because a fast disk takes less than a millisecond. */
function timeText(ms: unknown): string {
  return isKnown(ms) ? `${ms.toFixed(ms < 10 ? 2 : 0)} ms` : UNKNOWN
}
