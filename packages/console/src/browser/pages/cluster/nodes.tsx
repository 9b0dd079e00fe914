/** The table of nodes with their resource usage, and a node’s page. */

import type { Counted, Listener, Node, Overview } from '@warren/operations/types'
import type { JSX } from 'preact'
import { Count, PerSecond } from '../../parts/amount.tsx'
import { Chart } from '../../parts/chart/chart.tsx'
import { historyQuery, pointsOf, RangeChoice, rangeOf } from '../../parts/chart/history.tsx'
import { Facts, Meter, Section, Stats } from '../../parts/facts.tsx'
import { type Column, numberColumn } from '../../parts/list/column.tsx'
import { Table } from '../../parts/list/table.tsx'
import { ObjectLink, State, Tag } from '../../parts/name.tsx'
import { Failure, Loading, LoadState } from '../../parts/notice.tsx'
import { PageHead } from '../../parts/page-head.tsx'
import { apiPath, withQuery } from '../../state/api.ts'
import { rateOrZero, UNKNOWN_RATES } from '../../state/api-types.ts'
import { useLive } from '../../state/live.ts'
import { hashOf } from '../../text/address.ts'
import { bytesText, counted, countText, isKnown, trafficText, UNKNOWN } from '../../text/amounts.ts'
import { durationText } from '../../text/times.ts'
import { StoppedNode } from './stopped-node.tsx'
import { Workload } from './workload.tsx'

function stateOf({ running, being_drained: isDrained }: Node): string {
  return running !== true ? 'down' : isDrained === true ? 'in maintenance' : 'running'
}

/** The meter fills as free space approaches the free disk space limit. */
function DiskMeter({ node }: { readonly node: Node }): JSX.Element {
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

const NODE_COLUMNS: readonly Column<Node>[] = [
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

/** A process of a node group has the fields of these columns. */
const PROCESS_COLUMNS = NODE_COLUMNS.filter(({ id }) => ['name', 'state', 'memory'].includes(id))

export function NodeTable(): JSX.Element {
  const fields = NODE_COLUMNS.flatMap((column) => column.fields ?? []).join(',')
  const { value: nodes, error } = useLive<readonly Node[]>(withQuery('api/nodes', { columns: fields }))
  if (nodes === undefined) return error === undefined ? <Loading /> : <Failure error={error} what="nodes" />
  return <Table label="Nodes" columns={NODE_COLUMNS} rows={nodes} keyOf={({ name }) => name} />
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

export function NodePage({ name }: { readonly name: string }): JSX.Element {
  const query = { ...historyQuery(['node_stats'], rangeOf('day')), ...UNKNOWN_RATES, memory: 'true' }
  const { value: node, error } = useLive<Node>(withQuery(apiPath('nodes', name), query))
  return (
    <>
      <PageHead
        above={['Cluster', hashOf(['cluster'])]}
        name={name}
        tags={
          node === undefined ? null : (
            <>
              <State state={stateOf(node)} /> <Tag text={node.type ?? 'disc'} tone="quiet" />
            </>
          )
        }
      />
      <LoadState value={node} error={error} what={`node ${name}`} />
      {node?.processes === undefined ? null : (
        <Section title="Processes">
          <Table label="Processes" columns={PROCESS_COLUMNS} rows={node.processes} keyOf={(process) => process.name} />
        </Section>
      )}
      {node === undefined ? null : node.running === true ? <Running node={node} /> : <StoppedNode name={name} />}
    </>
  )
}

function Running({ node }: { readonly node: Node }): JSX.Element {
  return (
    <>
      <Stats
        stats={[
          {
            name: 'Memory',
            value: bytesText(node.mem_used),
            note: `limit ${bytesText(node.mem_limit)}`,
            tone: node.mem_alarm === true ? 'bad' : undefined,
          },
          {
            name: 'Free disk space',
            value: bytesText(node.disk_free),
            note: `alarm below ${bytesText(node.disk_free_limit)}`,
            tone: node.disk_free_alarm === true ? 'bad' : undefined,
          },
          { name: 'File descriptors', value: countText(node.fd_used), note: `of ${countText(node.fd_total)}` },
          { name: 'Sockets', value: countText(node.sockets_used), note: `of ${countText(node.sockets_total)}` },
          { name: 'Uptime', value: durationText(node.uptime) },
          { name: 'CPU cores', value: countText(node.processors) },
        ]}
      />
      <div class="charts">
        <RangeChoice longest="day" />
        <Chart
          title="Memory"
          series={[{ name: 'used', colour: 1, points: pointsOf(node.mem_used_details) }]}
          text={bytesText}
        />
        <Chart
          title="Connections"
          series={[{ name: 'sockets', colour: 2, points: pointsOf(node.sockets_used_details) }]}
          text={countText}
        />
      </div>
      <Workload node={node.name} />
      <DiskIo node={node as unknown as Counted} />
      <div class="columns">
        <Section title="Memory breakdown">
          <MemoryParts memory={node.memory} />
        </Section>
        <MemoryUses uses={node.memory_by_use} />
        <ThreadLoads threads={node.threads} />
        <Section title="Node">
          <Facts
            facts={[
              ['Version', node.applications?.[0]?.version],
              ['Process ID', node.os_pid],
              ['Listeners', <NodePorts key="p" name={node.name} />],
              ['Data directory', node.db_dir],
              ['Log files', node.log_files?.join(', ')],
              ['Configuration files', node.config_files?.length === 0 ? 'none' : node.config_files?.join(', ')],
              ['Disk', <DiskMeter key="d" node={node} />],
            ]}
          />
        </Section>
      </div>
    </>
  )
}

function NodePorts({ name }: { readonly name: string }): JSX.Element {
  const listeners = useLive<Overview>('api/overview?columns=listeners', false).value?.listeners ?? []
  return <PortList listeners={listeners.filter(({ node }) => node === name)} />
}

function MemoryParts({ memory = {} }: { readonly memory: Node['memory'] }): JSX.Element {
  const parts = Object.entries(memory).filter((entry): entry is [string, number] => isKnown(entry[1]) && entry[1] > 0)
  const sum = parts.reduce((total, [, bytes]) => total + bytes, 0)
  return (
    <ul class="shares">
      {parts
        .sort((left, right) => right[1] - left[1])
        .map(([name, bytes]) => (
          <li key={name}>
            <span>{name.replaceAll('_', ' ')}</span> <b>{bytesText(bytes)}</b>
            <span class="share" style={{ width: `${(bytes / sum) * 100}%` }} />
          </li>
        ))}
    </ul>
  )
}

function MemoryUses({ uses = {} }: { readonly uses: Node['memory_by_use'] }): JSX.Element | null {
  const facts = Object.entries(uses).map(([name, { bytes, limit }]) => {
    const text = `${bytesText(bytes)} of ${bytesText(limit)}`
    const title = name.charAt(0).toUpperCase() + name.slice(1)
    return [title, <Meter key={name} used={bytes} limit={limit} text={text} isLow={bytes >= limit} />] as const
  })
  return facts.length === 0 ? null : (
    <Section title="Memory by use">
      <Facts facts={facts} />
    </Section>
  )
}

/** As for the finding about a busy node. */
const BUSY_LOAD = 0.9

function ThreadLoads({ threads = [] }: { readonly threads: Node['threads'] }): JSX.Element | null {
  const facts = threads.map(({ name, load, connections }) => {
    const text = `${Math.round(100 * load)} %${connections === undefined ? '' : `, ${counted(connections, 'connection')}`}`
    return [name, <Meter key={name} used={load} limit={1} text={text} isLow={load >= BUSY_LOAD} />] as const
  })
  return facts.length === 0 ? null : (
    <Section title="Thread load">
      <Facts facts={facts} />
    </Section>
  )
}

type Sort = { readonly title: string; readonly field: string; readonly hasBytes: boolean }

const SORTS: readonly Sort[] = [
  { title: 'Reads', field: 'io_read', hasBytes: true },
  { title: 'Writes', field: 'io_write', hasBytes: true },
  { title: 'Syncs', field: 'io_sync', hasBytes: false },
]

/** Renders nothing for an in-memory node, which has no I/O counters. */
function DiskIo({ node }: { readonly node: Counted }): JSX.Element | null {
  if (node['io_sync_count'] === undefined) return null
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
    numberColumn('rate', 'Rate', ({ field }) => <PerSecond of={rateOrZero(node, `${field}_count`)} />, {
      isMain: true,
    }),
    numberColumn('throughput', 'Throughput', ({ field, hasBytes }) =>
      hasBytes ? <PerSecond of={rateOrZero(node, `${field}_bytes`)} text={trafficText} /> : null,
    ),
    numberColumn('latency', 'Latency', ({ field }) => lately(field), { isMain: true }),
    numberColumn('total', 'Total', ({ field }) => <Count of={node[`${field}_count`]} />),
    numberColumn('total-bytes', 'Total bytes', ({ field, hasBytes }) =>
      hasBytes ? bytesText(node[`${field}_bytes`]) : null,
    ),
    numberColumn('mean-latency', 'Mean latency', ({ field }) =>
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
