/** The channel list and a channel’s page. */
import type { JSX } from 'preact'
import { Count } from '../../parts/amount.tsx'
import { Chart } from '../../parts/chart/chart.tsx'
import { historyQuery, NACKS, RangeChoice, rangeOf, rateSeries } from '../../parts/chart/history.tsx'
import { Facts, Section } from '../../parts/facts.tsx'
import { belowVhostPath, VhostChoice } from '../../parts/form/vhost-choice.tsx'
import { type Column, countColumn, nameColumn, rateColumn, stateColumn, textColumn } from '../../parts/list/column.tsx'
import { ListPage } from '../../parts/list/list-page.tsx'
import { Table } from '../../parts/list/table.tsx'
import { ObjectLink, State, Tag } from '../../parts/name.tsx'
import { LoadState } from '../../parts/notice.tsx'
import { PageHead } from '../../parts/page-head.tsx'
import { go } from '../../state/address-bar.ts'
import { apiPath, withQuery } from '../../state/api.ts'
import { type Channel, UNKNOWN_RATES } from '../../state/api-types.ts'
import { useLive } from '../../state/live.ts'
import { hashOf } from '../../text/address.ts'
import { countText, rateText } from '../../text/amounts.ts'
import { confirmClose, mayClose } from './close-connections.ts'
import { CONSUMER_COLUMNS, consumerKey } from './consumer-columns.tsx'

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

export function ChannelsPage(): JSX.Element {
  return (
    <ListPage<Channel>
      dependsOn={['nodes', 'users']}
      noun="channel"
      title="Channels"
      path={belowVhostPath('channels')}
      isPaged
      columns={CHANNEL_COLUMNS}
      keyOf={channelKey}
      nameOf={({ name }) => name}
      filters={<VhostChoice />}
      empty={<p>No channels.</p>}
    />
  )
}

export function ChannelPage({ name }: { readonly name: string }): JSX.Element {
  const { value: channel, error } = useLive<Channel>(
    withQuery(apiPath('channels', name), { ...historyQuery(['msg_rates'], rangeOf()), ...UNKNOWN_RATES }),
  )
  const consumers = channel?.consumer_details ?? []
  return (
    <>
      <PageHead
        above={['Channels', hashOf(['channels'])]}
        name={name}
        tags={<State state={channel?.state} />}
        actions={channel === undefined ? null : <CloseButton channel={channel} />}
      />
      <LoadState value={channel} error={error} what={`channel ${name}`} />
      {channel === undefined ? null : (
        <>
          <div class="charts">
            <RangeChoice />
            <Chart title="Messages per second" series={rateSeries(channel.message_stats, LINES)} text={rateText} />
          </div>
          <Section title="Channel">
            <ChannelFacts channel={channel} />
          </Section>
          <Section title="Consumers">
            <Table
              label="Consumers"
              columns={CONSUMER_COLUMNS.filter(({ id }) => id !== 'channel' && id !== 'user')}
              rows={consumers}
              keyOf={consumerKey}
              empty="None."
              dependsOn={[]}
            />
          </Section>
        </>
      )}
    </>
  )
}

/** The API cannot close a single channel, so the button closes its connection. */
function CloseButton({ channel }: { readonly channel: Channel }): JSX.Element | null {
  const name = channel.connection_details?.name
  if (name === undefined || !mayClose(channel)) return null
  return (
    <button type="button" class="danger" onClick={() => confirmClose([{ name }], () => go(hashOf(['channels'])))}>
      Close connection
    </button>
  )
}

const LINES = [
  ['publish', 'published', 1],
  ['deliver_get', 'delivered', 2],
  ['ack', 'acknowledged', 3],
  ['confirm', 'confirmed', 4],
  NACKS,
] as const

function ChannelFacts({ channel }: { readonly channel: Channel }): JSX.Element {
  const connection = channel.connection_details?.name
  return (
    <Facts
      facts={[
        connection === undefined
          ? undefined
          : ['Connection', <ObjectLink key="c" to={hashOf(['connections', connection])} name={connection} />],
        ['User', channel.user],
        ['Virtual host', channel.vhost],
        ['Node', channel.process ?? channel.node],
        ['Mode', channel.confirm === true ? 'confirms' : channel.transactional === true ? 'transactions' : 'plain'],
        ['Consumer prefetch', channel.prefetch_count === 0 ? 'no limit' : countText(channel.prefetch_count)],
        [
          'Global prefetch',
          channel.global_prefetch_count === 0 ? 'no limit' : countText(channel.global_prefetch_count),
        ],
        ['Unacknowledged', countText(channel.messages_unacknowledged)],
        ['Unconfirmed', countText(channel.messages_unconfirmed)],
        ['Uncommitted', channel.transactional === true ? countText(channel.messages_uncommitted) : undefined],
      ]}
    />
  )
}
