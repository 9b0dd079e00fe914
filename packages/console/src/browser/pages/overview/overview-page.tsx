/** The overview of the cluster or one vhost, with findings first. */

import type { JSX } from 'preact'
import { PerSecond } from '../../parts/amount.tsx'
import { Chart } from '../../parts/chart/chart.tsx'
import { historyQuery, lengthSeries, type RateLine, rateNote, rateSeries } from '../../parts/chart/history.ts'
import { RangeChoice, rangeOf } from '../../parts/chart/range.tsx'
import { Section, Stats } from '../../parts/facts.tsx'
import { VhostChoice } from '../../parts/form/vhost-choice.tsx'
import { Failure, Loading } from '../../parts/notice.tsx'
import { address } from '../../state/address-bar.ts'
import { apiPath, withQuery } from '../../state/api.ts'
import { type Overview, rateOrZero, UNKNOWN_RATES } from '../../state/api-types.ts'
import { useLive } from '../../state/live.ts'
import { isMonitor } from '../../state/session.ts'
import { hashOf } from '../../text/address.ts'
import { countText, rateText } from '../../text/amounts.ts'
import { Churn, Ports } from '../cluster/churn-and-listeners.tsx'
import { NodeTable } from '../cluster/node-table.tsx'
import { Attention } from '../findings/findings.tsx'

const RATES: readonly RateLine[] = [
  ['publish', 'published', 1],
  ['deliver_get', 'delivered', 2],
  ['ack', 'acknowledged', 3],
  ['confirm', 'confirmed', 4],
  ['redeliver', 'redelivered', 5],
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
  const path = vhost === undefined ? apiPath('overview') : apiPath('vhosts', vhost, 'overview')
  const { value: overview, error } = useLive<Overview>(
    withQuery(path, { ...historyQuery(['lengths', 'msg_rates'], rangeOf(longest)), ...UNKNOWN_RATES }),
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
      <Numbers overview={overview} />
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
        Warren {overview.product_version} on {overview.erlang_full_version}; clients see RabbitMQ{' '}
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
