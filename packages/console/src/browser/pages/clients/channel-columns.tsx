import { Count } from '../../parts/amount.tsx'
import { type Column, countColumn, nameColumn, rateColumn, stateColumn, textColumn } from '../../parts/list/column.tsx'
import { Tag } from '../../parts/name.tsx'
import type { Channel } from '../../state/api-types.ts'
import { hashOf } from '../../text/address.ts'
import { countText } from '../../text/amounts.ts'

export function channelKey({ name }: { readonly name: string }): string {
  return hashOf(['channels', name])
}

/** Counts unroutable messages since the channel opened. */
const unroutableOf = ({ message_stats: stats }: Channel): number =>
  Number(stats?.['drop_unroutable'] ?? 0) + Number(stats?.['return_unroutable'] ?? 0)

export const CHANNEL_COLUMNS: readonly Column<Channel>[] = [
  nameColumn<Channel>(channelKey, { title: 'Channel' }),
  textColumn('user', 'User'),
  textColumn('vhost', 'Vhost'),
  textColumn('node', 'Node'),
  {
    id: 'mode',
    title: 'Mode',
    fields: ['confirm', 'transactional'],
    cell: ({ confirm, transactional }) =>
      confirm === true ? (
        <Tag text="confirms" tone="good" />
      ) : transactional === true ? (
        <Tag text="transactions" />
      ) : null,
    text: ({ confirm }) => confirm,
  },
  stateColumn(),
  countColumn('prefetch_count', 'Prefetch', {
    cell: ({ prefetch_count: count }) => (count === 0 ? 'no limit' : countText(count)),
  }),
  countColumn('messages_unacknowledged', 'Unacked', { isMain: true }),
  countColumn('messages_unconfirmed', 'Unconfirmed', { isExtra: true }),
  countColumn('consumer_count', 'Consumers', { isExtra: true }),
  rateColumn('publish', 'Published'),
  {
    id: 'unroutable',
    title: 'Unroutable',
    isNumber: true,
    fields: ['message_stats.drop_unroutable', 'message_stats.return_unroutable'],
    cell: (channel) => <Count of={unroutableOf(channel)} />,
    text: unroutableOf,
  },
  rateColumn('deliver_get', 'Delivered'),
  rateColumn('ack', 'Acked'),
]
