import type { Consumer } from '@warren/operations/types'
import type { JSX } from 'preact'
import { PerSecond } from '../../parts/amount.tsx'
import { VhostChoice, vhostPath } from '../../parts/form/vhost-choice.tsx'
import { type Column, countColumn, textColumn } from '../../parts/list/column.tsx'
import { ListPage } from '../../parts/list/list-page.tsx'
import { ObjectLink, QueueLink, State } from '../../parts/name.tsx'
import { rateOrZero } from '../../state/api-types.ts'
import { hashOf } from '../../text/address.ts'
import { countText } from '../../text/amounts.ts'

const NOT_TOLD =
  'Unknown: the consumer’s node has not reported yet, or the consumer belongs to another user and you lack the monitoring tag.'

export function consumerKey({ consumer_tag: tag, channel_details: channel }: Consumer): string {
  return JSON.stringify([channel?.name, tag])
}

/** `countedOf` looks up the counters for rows that do not include them. */
export function consumerRates(
  countedOf: (row: Consumer) => Consumer | undefined = (row) => row,
): readonly Column<Consumer>[] {
  return [['deliver', 'Delivered'] as const, ['ack', 'Acked'] as const].map(([counter, title]) => {
    const field = `message_stats.${counter}_details.rate`
    const rateOf = (row: Consumer): number | undefined => {
      const stats = countedOf(row)?.message_stats
      return stats === undefined ? undefined : rateOrZero(stats, counter)
    }
    return {
      id: `${counter}-rate`,
      title,
      fields: [field],
      sort: field,
      isNumber: true,
      cell: (row) => (
        <PerSecond of={rateOf(row)} whyUnknown={countedOf(row)?.message_stats === undefined ? NOT_TOLD : undefined} />
      ),
      text: rateOf,
    }
  })
}

export const CONSUMER_COLUMNS: readonly Column<Consumer>[] = [
  {
    id: 'queue',
    title: 'Queue',
    fields: ['queue'],
    sort: 'queue.name',
    isMain: true,
    cell: ({ queue }) => (queue === undefined ? null : <QueueLink vhost={queue.vhost} name={queue.name} />),
    text: ({ queue }) => queue?.name,
  },
  textColumn('consumer_tag', 'Consumer tag', { id: 'tag', isHead: true }),
  {
    id: 'channel',
    title: 'Channel',
    fields: ['channel_details'],
    sort: 'channel_details.name',
    cell: ({ channel_details: channel }) =>
      channel?.name === undefined ? null : <ObjectLink to={hashOf(['channels', channel.name])} name={channel.name} />,
    text: ({ channel_details: channel }) => channel?.name,
  },
  {
    id: 'user',
    title: 'User',
    fields: ['channel_details'],
    sort: 'channel_details.user',
    cell: ({ channel_details: channel }) => channel?.user,
    text: ({ channel_details: channel }) => channel?.user,
  },
  countColumn('prefetch_count', 'Prefetch', {
    id: 'prefetch',
    cell: ({ prefetch_count: count }) => (count === 0 ? 'no limit' : countText(count)),
  }),
  countColumn('messages_unacknowledged', 'Unacked', { id: 'held', isMain: true }),
  ...consumerRates(),
  {
    id: 'ack',
    title: 'Ack required',
    fields: ['ack_required'],
    cell: ({ ack_required: isManual }) => (isManual === false ? 'no' : 'yes'),
    text: ({ ack_required: isManual }) => isManual !== false,
  },
  {
    id: 'active',
    title: 'State',
    fields: ['active', 'exclusive'],
    isMain: true,
    cell: ({ active, exclusive }) => (
      <>
        <State state={active === false ? 'idle' : 'running'} /> {exclusive === true ? 'exclusive' : ''}
      </>
    ),
    text: ({ active }) => active !== false,
  },
]

export function ConsumersPage(): JSX.Element {
  return (
    <ListPage<Consumer>
      dependsOn={['nodes', 'vhosts', 'users']}
      noun="consumer"
      title="Consumers"
      path={vhostPath('consumers')}
      columns={CONSUMER_COLUMNS}
      keyOf={consumerKey}
      nameOf={({ consumer_tag: tag, queue }) => `${queue?.name} ${tag}`}
      filters={<VhostChoice />}
      empty={<p>No consumers.</p>}
    />
  )
}
