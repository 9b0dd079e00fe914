import { Count, PerSecond } from '../../parts/amount.tsx'
import type { Column } from '../../parts/list/column.ts'
import { Name, ObjectLink, State, Tag } from '../../parts/name.tsx'
import { hasNodes, hasVhosts } from '../../state/cluster.ts'
import { type Channel, rateOrZero } from '../../state/shapes.ts'
import { hashOf } from '../../text/address.ts'
import { countText } from '../../text/amounts.ts'

export function channelKey({ name }: { readonly name: string }): string {
  return hashOf(['channels', name])
}

type NumberField = 'prefetch_count' | 'messages_unacknowledged' | 'messages_unconfirmed' | 'consumer_count'

const number = (id: NumberField, title: string, more: Partial<Column<Channel>> = {}): Column<Channel> => ({
  id,
  title,
  fields: [id],
  sort: id,
  isNumber: true,
  cell: ({ [id]: value }) => <Count of={value} />,
  text: ({ [id]: value }) => value,
  ...more,
})

const rate = (field: string, title: string): Column<Channel> => ({
  id: field,
  title,
  fields: [`message_stats.${field}_details.rate`],
  isNumber: true,
  sort: `message_stats.${field}_details.rate`,
  cell: ({ message_stats }) => <PerSecond of={rateOrZero(message_stats, field)} />,
  text: ({ message_stats }) => rateOrZero(message_stats, field),
})

/** Counts unroutable messages since the channel opened. */
const unroutableOf = ({ message_stats: stats }: Channel): number =>
  Number(stats?.['drop_unroutable'] ?? 0) + Number(stats?.['return_unroutable'] ?? 0)

const text = (id: 'vhost' | 'node' | 'user', title: string): Column<Channel> => ({
  id,
  title,
  fields: [id],
  sort: id,
  cell: ({ [id]: value = '' }) => <Name text={value} />,
  text: ({ [id]: value }) => value,
})

const ALL: readonly Column<Channel>[] = [
  {
    id: 'name',
    title: 'Channel',
    fields: ['name'],
    sort: 'name',
    isHead: true,
    cell: (channel) => <ObjectLink to={channelKey(channel)} name={channel.name} />,
    text: ({ name }) => name,
  },
  text('user', 'User'),
  text('vhost', 'Virtual host'),
  text('node', 'Node'),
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
  {
    id: 'state',
    title: 'State',
    fields: ['state'],
    sort: 'state',
    isMain: true,
    cell: ({ state }) => <State state={state} />,
    text: ({ state }) => state,
  },
  number('prefetch_count', 'Prefetch', {
    cell: ({ prefetch_count: count }) => (count === 0 ? 'no limit' : countText(count)),
  }),
  number('messages_unacknowledged', 'Unacked', { isMain: true }),
  number('messages_unconfirmed', 'Unconfirmed'),
  number('consumer_count', 'Consumers', { isExtra: true }),
  rate('publish', 'Published'),
  {
    id: 'unroutable',
    title: 'Unroutable',
    isNumber: true,
    fields: ['message_stats.drop_unroutable', 'message_stats.return_unroutable'],
    cell: (channel) => <Count of={unroutableOf(channel)} />,
    text: unroutableOf,
  },
  rate('deliver_get', 'Delivered'),
  rate('ack', 'Acked'),
]

export function channelColumns(): readonly Column<Channel>[] {
  return ALL.filter(({ id }) => (id === 'vhost' ? hasVhosts.value : id === 'node' ? hasNodes.value : true))
}
