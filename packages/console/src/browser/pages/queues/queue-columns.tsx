import { Count } from '../../parts/amount.tsx'
import { Sparkline } from '../../parts/chart/sparkline.tsx'
import type { Column } from '../../parts/list/column.ts'
import { InVhost, ObjectLink, State } from '../../parts/name.tsx'
import { hasNodes, hasVhosts } from '../../state/cluster.ts'
import type { Queue } from '../../state/shapes.ts'
import { hashOf } from '../../text/address.ts'
import { bytesText, isKnown } from '../../text/amounts.ts'
import { durationText } from '../../text/times.ts'
import { Features } from './queue-features.tsx'
import { QueueRate, queueRate } from './queue-rate.tsx'
import { Replicas, replicasOf } from './replicas.tsx'

export function queueKey({ vhost, name }: { readonly vhost: string; readonly name: string }): string {
  return hashOf(['queues', vhost, name])
}

const number = (id: keyof Queue & string, title: string, more: Partial<Column<Queue>> = {}): Column<Queue> => ({
  id,
  title,
  fields: [id],
  sort: id,
  isNumber: true,
  cell: (queue) => <Count of={queue[id]} />,
  text: (queue) => (isKnown(queue[id]) ? Number(queue[id]) : undefined),
  ...more,
})

const rate = (field: string, title: string, more: Partial<Column<Queue>> = {}): Column<Queue> => ({
  id: field,
  title,
  fields: ['messages', `message_stats.${field}_details.rate`],
  isNumber: true,
  sort: `message_stats.${field}_details.rate`,
  cell: (queue) => <QueueRate queue={queue} counter={field} />,
  text: (queue) => queueRate(queue, field),
  ...more,
})

const ALL: readonly Column<Queue>[] = [
  {
    id: 'name',
    title: 'Name',
    fields: ['name', 'vhost'],
    sort: 'name',
    isHead: true,
    cell: (queue) => (
      <>
        <ObjectLink to={queueKey(queue)} name={queue.name} />
        <InVhost vhost={queue.vhost} />
      </>
    ),
    text: ({ name }) => name,
  },
  {
    id: 'vhost',
    title: 'Virtual host',
    fields: ['vhost'],
    sort: 'vhost',
    cell: ({ vhost }) => vhost,
    text: ({ vhost }) => vhost,
  },
  {
    id: 'type',
    title: 'Type',
    fields: ['type', 'durable', 'auto_delete', 'exclusive', 'arguments'],
    sort: 'type',
    cell: (queue) => <Features queue={queue} />,
    text: ({ type }) => type,
  },
  {
    id: 'policy',
    title: 'Policy',
    fields: ['policy', 'operator_policy'],
    sort: 'policy',
    isExtra: true,
    cell: ({ policy, operator_policy }) => [policy, operator_policy].filter(Boolean).join(', '),
    text: ({ policy }) => policy,
  },
  {
    id: 'state',
    title: 'State',
    fields: ['state'],
    sort: 'state',
    isMain: true,
    cell: ({ state }) => <State state={state} />,
    text: ({ state }) => state,
  },
  {
    id: 'node',
    title: 'Replicas',
    sort: 'node',
    fields: ['node', 'slave_nodes', 'synchronised_slave_nodes', 'members', 'online'],
    cell: (queue) => <Replicas queue={queue} />,
    text: ({ node }) => node,
  },
  number('messages_ready', 'Ready', { isMain: true }),
  number('messages_unacknowledged', 'Unacked'),
  number('messages_delayed', 'Delayed', { isExtra: true }),
  number('message_groups', 'Groups', { isExtra: true }),
  number('messages_deduplicated', 'Duplicates', { isExtra: true }),
  number('messages', 'Total', { isExtra: true }),
  {
    id: 'trend',
    title: 'Trend',
    fields: ['messages'],
    cell: (queue, atMs) => <Sparkline name={queueKey(queue)} value={queue.messages} atMs={atMs} />,
  },
  rate('publish', 'Incoming'),
  rate('deliver_get', 'Outgoing'),
  rate('ack', 'Acked'),
  number('consumers', 'Consumers', { isMain: true }),
  {
    id: 'oldest',
    title: 'Oldest',
    fields: ['oldest_message_age_seconds'],
    sort: 'oldest_message_age_seconds',
    isNumber: true,
    cell: ({ oldest_message_age_seconds: age }) => (isKnown(age) ? durationText(age * 1000) : '–'),
    text: ({ oldest_message_age_seconds: age }) => age,
  },
  number('message_bytes', 'Size', { isExtra: true, cell: ({ message_bytes }) => bytesText(message_bytes) }),
  number('memory', 'Memory', { isExtra: true, cell: ({ memory }) => bytesText(memory) }),
]

/** Without those that say nothing in this cluster. */
export function queueColumns(): readonly Column<Queue>[] {
  return ALL.filter(({ id }) => (id === 'vhost' ? hasVhosts.value : id === 'node' ? hasNodes.value : true))
}

export { replicasOf }
