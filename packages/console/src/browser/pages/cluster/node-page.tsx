import type { JSX } from 'preact'
import { Chart } from '../../parts/chart/chart.tsx'
import { historyQuery, pointsOf } from '../../parts/chart/history.ts'
import { RangeChoice, rangeOf } from '../../parts/chart/range.tsx'
import { Facts, Section, Stats } from '../../parts/facts.tsx'
import { State, Tag } from '../../parts/name.tsx'
import { LoadState, Notice } from '../../parts/notice.tsx'
import { PageHead } from '../../parts/page-head.tsx'
import { apiPath, withQuery } from '../../state/api.ts'
import { type Counted, type Node, type Overview, UNKNOWN_RATES } from '../../state/api-types.ts'
import { useLive } from '../../state/live.ts'
import { hashOf } from '../../text/address.ts'
import { bytesText, countText, isKnown } from '../../text/amounts.ts'
import { durationText } from '../../text/times.ts'
import { PortList } from './churn-and-listeners.tsx'
import { DiskIo } from './disk-io.tsx'
import { DiskMeter, stateOf } from './node-table.tsx'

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
      {node === undefined ? null : node.running === true ? (
        <Running node={node} />
      ) : (
        <Notice tone="bad" title="This node is not running.">
          Queues without a replica on another node are unavailable. Start the node, or remove it with{' '}
          <code>ctl forget_cluster_node</code>.
        </Notice>
      )}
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
      <DiskIo node={node as unknown as Counted} />
      <div class="columns">
        <Section title="Memory breakdown">
          <MemoryParts memory={node.memory} />
        </Section>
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
