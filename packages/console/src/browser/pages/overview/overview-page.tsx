/** The overview of the cluster or one vhost, with findings first. */

import type { Listener, Overview } from '@warren/operations/types'
import type { JSX } from 'preact'
import { PerSecond } from '../../parts/amount.tsx'
import { Chart } from '../../parts/chart/chart.tsx'
import {
  historyQuery,
  lengthSeries,
  NACKS,
  RangeChoice,
  type RateLine,
  rangeOf,
  rateNote,
  rateSeries,
} from '../../parts/chart/history.tsx'
import { Section, Stats } from '../../parts/facts.tsx'
import { belowVhostPath, VhostChoice } from '../../parts/form/vhost-choice.tsx'
import { GapNote } from '../../parts/gaps.tsx'
import { type Column, numberColumn } from '../../parts/list/column.tsx'
import { Table } from '../../parts/list/table.tsx'
import { ObjectLink } from '../../parts/name.tsx'
import { Failure, Loading } from '../../parts/notice.tsx'
import { address } from '../../state/address-bar.ts'
import { withQuery } from '../../state/api.ts'
import { rateOrZero, UNKNOWN_RATES } from '../../state/api-types.ts'
import { useLive } from '../../state/live.ts'
import { lacksEveryVhost } from '../../state/permissions.ts'
import { isMonitor } from '../../state/session.ts'
import { hashOf } from '../../text/address.ts'
import { countText, rateText } from '../../text/amounts.ts'
import { NodeTable, PortList } from '../cluster/nodes.tsx'
import { Attention } from '../findings/findings.tsx'

const RATES: readonly RateLine[] = [
  ['publish', 'published', 1],
  ['deliver_get', 'delivered', 2],
  ['ack', 'acknowledged', 3],
  ['confirm', 'confirmed', 4],
  ['redeliver', 'redelivered', 5],
  NACKS,
]
/** These lines are only drawn if their counters are above zero. */
const UNROUTABLE: readonly RateLine[] = [
  ['drop_unroutable', 'unroutable (dropped)', 3],
  ['return_unroutable', 'unroutable (returned)', 5],
]

export function OverviewPage(): JSX.Element {
  const { vhost } = address.value.query
  // The node only records the totals of the whole cluster in the background.
  const longest = vhost === undefined && isMonitor.value ? 'day' : 'ten minutes'
  const { value: overview, error } = useLive<Overview>(
    withQuery(belowVhostPath('overview'), {
      ...historyQuery(['lengths', 'msg_rates'], rangeOf(longest)),
      ...UNKNOWN_RATES,
    }),
  )
  // Otherwise the previous vhost's figures would be shown for a vhost that the user cannot access.
  if (vhost !== undefined && error !== undefined && error.status >= 400 && error.status < 500)
    return <Failure error={error} what={`vhost ${vhost}`} />
  if (overview === undefined) return error === undefined ? <Loading /> : <Failure error={error} what="overview" />
  return (
    <>
      <header class="page-head">
        <h1>Overview</h1>
        <div class="actions">
          <VhostChoice />
          <RangeChoice longest={longest} />
        </div>
      </header>
      <Attention />
      {lacksEveryVhost() && !isMonitor.value ? null : <Numbers overview={overview} />}
      <GapNote dependsOn={isMonitor.value ? ['nodes'] : ['nodes', 'vhosts', 'users']} />
      <div class="charts">
        <Chart title="Queued messages" series={lengthSeries(overview.queue_totals)} text={countText} />
        <Chart
          title="Messages per second"
          note={rateNote(rangeOf(longest))}
          series={rateSeries(overview.message_stats, linesOf(overview))}
          text={rateText}
        />
      </div>
      {isMonitor.value ? (
        <Section title="Nodes">
          <NodeTable />
        </Section>
      ) : null}
      <div class="columns">
        <Section title={vhost === undefined ? 'Churn' : 'Churn in all vhosts'}>
          <Churn overview={overview} />
        </Section>
        {overview.listeners === undefined ? null : (
          <Section title="Listeners">
            <Ports listeners={overview.listeners} />
          </Section>
        )}
      </div>
      <p class="quiet">
        {overview.product_name} {overview.product_version} on {overview.erlang_full_version}; clients see RabbitMQ{' '}
        {overview.rabbitmq_version}
      </p>
    </>
  )
}

function linesOf({ message_stats: stats }: Overview): readonly RateLine[] {
  return [...RATES, ...UNROUTABLE.filter(([field]) => Number(stats?.[field] ?? 0) > 0)]
}

function Numbers({ overview }: { readonly overview: Overview }): JSX.Element {
  const { object_totals: objects = {}, queue_totals: lengths = {}, message_stats: stats } = overview
  const { vhost } = address.value.query
  return (
    <Stats
      stats={[
        { name: 'Ready', value: countText(lengths['messages_ready']) },
        { name: 'Unacknowledged', value: countText(lengths['messages_unacknowledged']) },
        { name: 'Published', value: <PerSecond of={rateOrZero(stats, 'publish')} /> },
        { name: 'Delivered', value: <PerSecond of={rateOrZero(stats, 'deliver_get')} /> },
        { name: 'Queues', value: countText(objects['queues']), to: hashOf(['queues'], { vhost }) },
        { name: 'Consumers', value: countText(objects['consumers']), to: hashOf(['consumers'], { vhost }) },
        { name: 'Connections', value: countText(objects['connections']), to: hashOf(['connections'], { vhost }) },
        { name: 'Channels', value: countText(objects['channels']), to: hashOf(['channels'], { vhost }) },
      ]}
    />
  )
}

type ChurnRow = { readonly title: string; readonly came: string; readonly went: string }

const CHURN: readonly ChurnRow[] = [
  { title: 'Connections', came: 'connection_created', went: 'connection_closed' },
  { title: 'Channels', came: 'channel_created', went: 'channel_closed' },
  { title: 'Queues', came: 'queue_created', went: 'queue_deleted' },
]

function Churn({ overview: { churn_rates: churn } }: { readonly overview: Overview }): JSX.Element {
  const columns: readonly Column<ChurnRow>[] = [
    { id: 'what', title: 'Object', isHead: true, cell: ({ title }) => title },
    numberColumn('came', 'Opened', ({ came }) => countText(churn?.[came]), { isMain: true }),
    numberColumn('coming', 'Rate', ({ came }) => <PerSecond of={rateOrZero(churn, came)} />),
    numberColumn('went', 'Closed', ({ went }) => countText(churn?.[went]), { isMain: true }),
    numberColumn('going', 'Rate', ({ went }) => <PerSecond of={rateOrZero(churn, went)} />),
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

function Ports({ listeners }: { readonly listeners: readonly Listener[] }): JSX.Element {
  const rows = [...Map.groupBy(listeners, ({ node }) => node)]
  return <Table label="Listeners" columns={PORTS} rows={rows} keyOf={([node]) => node} />
}
