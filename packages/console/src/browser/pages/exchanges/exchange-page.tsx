import type { JSX } from 'preact'
import { Chart } from '../../parts/chart/chart.tsx'
import { historyQuery, rateSeries } from '../../parts/chart/history.ts'
import { RangeChoice, rangeOf } from '../../parts/chart/range.tsx'
import { Arguments, Facts, Section } from '../../parts/facts.tsx'
import { ObjectLink, Tag } from '../../parts/name.tsx'
import { Loading, LoadState } from '../../parts/notice.tsx'
import { openTab, PageHead, Tabs } from '../../parts/page-head.tsx'
import { apiPath, withQuery } from '../../state/api.ts'
import type { Binding, Exchange, ObjectName } from '../../state/api-types.ts'
import { useLive } from '../../state/live.ts'
import { type Permissions, usePermissions } from '../../state/permissions.ts'
import { useStorageQueue } from '../../state/storage-queue.ts'
import { DEFAULT_EXCHANGE, hashOf } from '../../text/address.ts'
import { countText, rateText } from '../../text/amounts.ts'
import { type StorageQueue, storageQueueName } from '../../text/storage-queue-name.ts'
import { MessagesTab } from '../messages/messages-tab.tsx'
import { BindingTable } from './binding-table.tsx'
import { ExchangeActions } from './exchange-actions.tsx'
import { ExchangeFeatures } from './exchanges-page.tsx'

const LINES = [
  ['publish_in', 'incoming', 1],
  ['publish_out', 'routed to queues', 2],
] as const
const STATE = { id: 'state', title: 'Overview' } as const
const DELAYED = { id: 'delayed', title: 'Delayed' } as const

/** `name` comes from the URL, where the default exchange is `amq.default`. */
export function ExchangePage({ vhost, name }: ObjectName): JSX.Element {
  const { value: exchange, error } = useLive<Exchange>(
    withQuery(apiPath('exchanges', vhost, name), historyQuery(['msg_rates'], rangeOf())),
  )
  const isDefault = name === DEFAULT_EXCHANGE
  const permissions = usePermissions('exchanges', vhost, exchange === undefined ? undefined : name)
  const storage = exchange === undefined ? undefined : storageOfExchange(exchange)
  const kept = useStorageQueue(vhost, storage)
  const waiting = kept?.messages ?? 0
  return (
    <>
      <PageHead
        above={['Exchanges', hashOf(['exchanges'])]}
        name={isDefault ? '(default)' : name}
        actions={
          exchange === undefined ? null : (
            <ExchangeActions exchange={exchange} permissions={permissions} waiting={waiting} />
          )
        }
        tags={
          exchange === undefined ? null : (
            <>
              <Tag text={exchange.type} tone="good" /> <ExchangeFeatures exchange={exchange} />
            </>
          )
        }
      />
      <LoadState value={exchange} error={error} what={`exchange ${name}`} name={name} />
      {exchange === undefined ? null : (
        <>
          {storage?.kind !== 'delayed' ? null : (
            <Tabs tabs={[STATE, { ...DELAYED, title: `${DELAYED.title} (${countText(waiting)})` }]} />
          )}
          {storage?.kind !== 'delayed' || openTab([STATE, DELAYED]) === STATE.id ? (
            <ExchangeState exchange={exchange} permissions={permissions} />
          ) : kept === undefined ? (
            <Loading />
          ) : kept === null ? (
            <div class="empty">No delayed messages.</div>
          ) : (
            <MessagesTab queue={kept} />
          )}
        </>
      )}
    </>
  )
}

function ExchangeState({
  exchange,
  permissions,
}: {
  readonly exchange: Exchange
  readonly permissions: Permissions
}): JSX.Element {
  const { vhost, name } = exchange
  return (
    <>
      <div class="charts">
        <RangeChoice />
        <Chart title="Messages per second" series={rateSeries(exchange.message_stats, LINES)} text={rateText} />
      </div>
      {name === '' ? (
        <p class="lead">
          The default exchange routes each message to the queue named by its routing key. You cannot add bindings to it.
        </p>
      ) : (
        <Bindings vhost={vhost} name={name} permissions={permissions} />
      )}
      <Section title="Settings">
        <Settings exchange={exchange} />
      </Section>
    </>
  )
}

function storageOfExchange({ name, type }: Exchange): StorageQueue | undefined {
  if (type === 'x-delayed-message') return { kind: 'delayed', owner: name }
  return type === 'x-recent-history' ? { kind: 'history', owner: name } : undefined
}

function Settings({ exchange }: { readonly exchange: Exchange }): JSX.Element {
  const storage = storageOfExchange(exchange)
  const kept = storage === undefined ? undefined : storageQueueName(storage)
  return (
    <Facts
      facts={[
        ['Arguments', <Arguments key="a" table={exchange.arguments} />],
        ['Policy', exchange.policy ?? 'none'],
        kept === undefined
          ? undefined
          : ['Storage queue', <ObjectLink key="k" to={hashOf(['queues', exchange.vhost, kept])} name={kept} />],
      ]}
    />
  )
}

function Bindings({
  vhost,
  name,
  permissions,
}: {
  readonly vhost: string
  readonly name: string
  readonly permissions: Permissions
}) {
  const outgoing = useLive<readonly Binding[]>(apiPath('exchanges', vhost, name, 'bindings', 'source'))
  const incoming = useLive<readonly Binding[]>(apiPath('exchanges', vhost, name, 'bindings', 'destination'))
  return (
    <div class="columns">
      <Section title="Bindings from this exchange">
        <BindingTable live={outgoing} end="destination" mayUnbind={permissions.read} />
      </Section>
      <Section title="Bindings to this exchange">
        <BindingTable live={incoming} end="source" mayUnbind={permissions.write} />
      </Section>
    </div>
  )
}
