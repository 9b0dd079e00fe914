/** A queue's figures, charts, settings and replicas. */

import type { JSX } from 'preact'
import { ActionButton } from '../../parts/action-button.tsx'
import { Chart } from '../../parts/chart/chart.tsx'
import { lengthSeries, RangeChoice, type RateLine, rangeOf, rateNote, rateSeries } from '../../parts/chart/history.tsx'
import { Arguments, type Fact, Facts, Meter, Section, Stats } from '../../parts/facts.tsx'
import { Name, ObjectLink } from '../../parts/name.tsx'
import { apiPath } from '../../state/api.ts'
import type { Counted, Queue } from '../../state/api-types.ts'
import { isAdministrator } from '../../state/session.ts'
import { hashOf } from '../../text/address.ts'
import { bytesText, counted, countText, isKnown, rateText } from '../../text/amounts.ts'
import { durationText } from '../../text/times.ts'
import { numberSetting } from './in-place/queue-settings.ts'
import { QueueRate } from './queue-columns.tsx'

const RATES: readonly RateLine[] = [
  ['publish', 'published', 1],
  ['deliver_get', 'delivered', 2],
  ['ack', 'acknowledged', 3],
  ['redeliver', 'redelivered', 4],
]

export function QueueState({ queue }: { readonly queue: Queue }): JSX.Element {
  const { message_stats: stats, oldest_message_age_seconds: oldest } = queue
  return (
    <>
      <Stats
        stats={[
          { name: 'Ready', value: countText(queue.messages_ready) },
          { name: 'Unacknowledged', value: countText(queue.messages_unacknowledged) },
          ...(queue.messages_delayed === undefined
            ? []
            : [{ name: 'Delayed', value: countText(queue.messages_delayed), note: 'waiting for a retry' }]),
          ...(queue.message_groups === undefined
            ? []
            : [{ name: 'Groups', value: countText(queue.message_groups), note: 'one consumer per group' }]),
          ...(queue.messages_deduplicated === undefined
            ? []
            : [
                {
                  name: 'Duplicates',
                  value: countText(queue.messages_deduplicated),
                  note: `${counted(queue.deduplication_ids ?? 0, 'ID')} cached`,
                },
              ]),
          { name: 'Consumers', value: countText(queue.consumers), tone: isIdle(queue) ? 'fair' : undefined },
          { name: 'Incoming', value: <QueueRate queue={queue} counter="publish" /> },
          { name: 'Outgoing', value: <QueueRate queue={queue} counter="deliver_get" /> },
          { name: 'Acknowledged', value: <QueueRate queue={queue} counter="ack" /> },
          { name: 'Oldest message', value: isKnown(oldest) ? durationText(oldest * 1000) : '–' },
          { name: 'Size', value: bytesText(queue.message_bytes) },
        ]}
      />
      <div class="charts">
        <RangeChoice longest="hour" />
        <Chart title="Messages" series={lengthSeries(queue as unknown as Counted)} text={countText} />
        <Chart
          title="Messages per second"
          note={rateNote(rangeOf('hour'))}
          series={rateSeries(stats, RATES)}
          text={rateText}
        />
      </div>
      <div class="columns">
        <Section title="Settings">
          <Settings queue={queue} />
        </Section>
        <Section title="Replicas" actions={<Synchronise queue={queue} />}>
          <Places queue={queue} />
        </Section>
      </div>
    </>
  )
}

function isIdle({ consumers, messages_ready: ready }: Queue): boolean {
  return consumers === 0 && (ready ?? 0) > 0
}

function Settings({ queue }: { readonly queue: Queue }): JSX.Element {
  const { vhost, policy, operator_policy: operators, former_names: former = [] } = queue
  const link = (name: string, kind?: 'operator'): JSX.Element => (
    <ObjectLink to={hashOf(['policies', vhost, name], { kind })} name={name} />
  )
  return (
    <Facts
      facts={[
        former.length === 0 ? undefined : ['Former names', <Name key="f" text={former.join(', ')} />],
        ['Arguments', <Arguments key="a" table={queue.arguments} />],
        ['Policy', policy ? link(policy) : <span class="quiet">none</span>],
        operators ? ['Operator policy', link(operators, 'operator')] : undefined,
        ['Effective policy', <Arguments key="e" table={queue.effective_policy_definition} />],
        limitFact('Max length', queue.messages_ready, numberSetting(queue, 'max-length'), countText),
        limitFact('Max length bytes', queue.message_bytes_ready, numberSetting(queue, 'max-length-bytes'), bytesText),
      ]}
    />
  )
}

function limitFact(
  title: string,
  used: number | undefined,
  limit: number | undefined,
  text: (value: unknown) => string,
): Fact | undefined {
  if (limit === undefined) return undefined
  return [title, <Meter key={title} used={used} limit={limit} text={`${text(used)} of ${text(limit)}`} />]
}

function Places({ queue }: { readonly queue: Queue }): JSX.Element {
  const others = queue.members?.filter((node) => node !== queue.node) ?? queue.slave_nodes
  const inSync = new Set(queue.online ?? queue.synchronised_slave_nodes)
  return (
    <Facts
      facts={[
        ['Leader', queue.node],
        others === undefined
          ? [
              'Other replicas',
              <span key="o" class="quiet">
                none: the queue is not replicated
              </span>,
            ]
          : [
              'Other replicas',
              <ul key="o" class="plain">
                {others.map((node) => (
                  <li key={node}>
                    {node}{' '}
                    <span class={`state ${inSync.has(node) ? 'good' : 'bad'}`}>
                      {inSync.has(node) ? 'in sync' : 'out of sync'}
                    </span>
                  </li>
                ))}
              </ul>,
            ],
        [
          'On disk',
          queue.messages_persistent === undefined
            ? undefined
            : `${counted(queue.messages_persistent, 'message')}, ${bytesText(queue.message_bytes_persistent)}`,
        ],
        ['Memory', bytesText(queue.memory)],
      ]}
    />
  )
}

/** Shown for a mirrored queue with an unsynchronised mirror. */
function Synchronise({ queue }: { readonly queue: Queue }): JSX.Element | null {
  const { vhost, name, slave_nodes: mirrors = [], synchronised_slave_nodes: inSync = [] } = queue
  if (!isAdministrator.value || mirrors.length === inSync.length) return null
  const path = apiPath('queues', vhost, name, 'actions')
  return <ActionButton label="Synchronise" method="POST" path={path} body={{ action: 'sync' }} />
}
