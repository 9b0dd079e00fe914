/** The table of nodes with their resource usage. */
import type { JSX } from 'preact'
import { Meter } from '../../parts/facts.tsx'
import type { Column } from '../../parts/list/column.tsx'
import { Table } from '../../parts/list/table.tsx'
import { ObjectLink, State, Tag } from '../../parts/name.tsx'
import { Failure, Loading } from '../../parts/notice.tsx'
import { withQuery } from '../../state/api.ts'
import type { Listener, Node } from '../../state/api-types.ts'
import { useLive } from '../../state/live.ts'
import { hashOf } from '../../text/address.ts'
import { bytesText, countText, UNKNOWN } from '../../text/amounts.ts'
import { durationText } from '../../text/times.ts'

export function stateOf({ running, being_drained: isDrained }: Node): string {
  return running !== true ? 'down' : isDrained === true ? 'in maintenance' : 'running'
}

/** The meter fills as free space approaches the free disk space limit. */
export function DiskMeter({ node }: { readonly node: Node }): JSX.Element {
  const { disk_free: free, disk_free_limit: limit, disk_free_alarm: isLow } = node
  return (
    <Meter
      used={limit}
      limit={free}
      text={free === undefined ? UNKNOWN : `${bytesText(free)} free`}
      isLow={isLow === true}
    />
  )
}

const COLUMNS: readonly Column<Node>[] = [
  {
    id: 'name',
    title: 'Name',
    fields: ['name', 'type'],
    isHead: true,
    cell: ({ name, type }) => (
      <>
        <ObjectLink to={hashOf(['nodes', name])} name={name} />{' '}
        {type === 'ram' ? <Tag text="ram" tone="quiet" /> : null}
      </>
    ),
  },
  {
    id: 'state',
    title: 'State',
    fields: ['running', 'being_drained'],
    isMain: true,
    cell: (node) => <State state={stateOf(node)} />,
  },
  {
    id: 'memory',
    title: 'Memory',
    fields: ['mem_used', 'mem_limit', 'mem_alarm'],
    isMain: true,
    cell: ({ mem_used: used, mem_limit: limit, mem_alarm: isLow }) => (
      <Meter
        used={used}
        limit={limit}
        text={used === undefined ? UNKNOWN : `${bytesText(used)} of ${bytesText(limit)}`}
        isLow={isLow === true}
      />
    ),
  },
  {
    id: 'disk',
    title: 'Disk',
    fields: ['disk_free', 'disk_free_limit', 'disk_free_alarm'],
    cell: (node) => <DiskMeter node={node} />,
  },
  {
    id: 'files',
    title: 'File descriptors',
    fields: ['fd_used', 'fd_total'],
    cell: ({ fd_used: used, fd_total: limit }) => <Meter used={used} limit={limit} text={countText(used)} />,
  },
  {
    id: 'sockets',
    title: 'Sockets',
    fields: ['sockets_used'],
    isNumber: true,
    cell: ({ sockets_used: used }) => countText(used),
  },
  { id: 'uptime', title: 'Uptime', fields: ['uptime'], isNumber: true, cell: ({ uptime }) => durationText(uptime) },
  {
    id: 'version',
    title: 'Version',
    fields: ['applications'],
    isNumber: true,
    cell: ({ applications }) => applications?.[0]?.version ?? '–',
  },
]

export function NodeTable(): JSX.Element {
  const fields = COLUMNS.flatMap((column) => column.fields ?? []).join(',')
  const { value: nodes, error } = useLive<readonly Node[]>(withQuery('api/nodes', { columns: fields }))
  if (nodes === undefined) return error === undefined ? <Loading /> : <Failure error={error} what="nodes" />
  return <Table label="Nodes" columns={COLUMNS} rows={nodes} keyOf={({ name }) => name} />
}

export function PortList({ listeners }: { readonly listeners: readonly Listener[] }): JSX.Element {
  return (
    <ul class="ports">
      {listeners.map(({ protocol, ip_address: address, port }) => (
        <li key={`${protocol} ${address} ${port}`} title={`${protocol} on ${address}, port ${port}`}>
          <span class="quiet">{protocol.replace('http/prometheus', 'metrics')}</span> {port}
        </li>
      ))}
    </ul>
  )
}
