/** An exchange’s page and its actions. */
import type { JSX } from 'preact'
import { Chart } from '../../parts/chart/chart.tsx'
import { historyQuery, RangeChoice, rangeOf, rateSeries } from '../../parts/chart/history.tsx'
import { confirmAction, deleteStep } from '../../parts/confirmation.tsx'
import { Arguments, Facts, Section } from '../../parts/facts.tsx'
import { FormLink, openForm } from '../../parts/form/form.tsx'
import { ObjectLink, Tag } from '../../parts/name.tsx'
import { Loading, LoadState } from '../../parts/notice.tsx'
import { openTab, PageHead, Tabs } from '../../parts/page-head.tsx'
import { go } from '../../state/address-bar.ts'
import { apiPath, callApi, withQuery } from '../../state/api.ts'
import type { Binding, Exchange, ObjectName } from '../../state/api-types.ts'
import { useLive } from '../../state/live.ts'
import { type Permissions, usePermissions } from '../../state/permissions.ts'
import { useStorageQueue } from '../../state/storage-queue.ts'
import { DEFAULT_EXCHANGE, hashOf } from '../../text/address.ts'
import { counted, countText, rateText } from '../../text/amounts.ts'
import { type StorageQueue, storageQueueName } from '../../text/storage-queue-name.ts'
import { MessagesTab } from '../messages/messages-tab.tsx'
import { BindForm, BindingTable } from './bindings.tsx'
import { ExchangeFeatures } from './exchanges-page.tsx'
import { PublishForm } from './publish-form.tsx'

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

interface ExchangeProps {
  readonly exchange: Exchange
  readonly permissions: Permissions
}

function ExchangeState({ exchange, permissions }: ExchangeProps): JSX.Element {
  return (
    <>
      <div class="charts">
        <RangeChoice />
        <Chart title="Messages per second" series={rateSeries(exchange.message_stats, LINES)} text={rateText} />
      </div>
      {exchange.name === '' ? (
        <p class="lead">
          The default exchange routes each message to the queue named by its routing key. You cannot add bindings to it.
        </p>
      ) : (
        <Bindings exchange={exchange} permissions={permissions} />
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

function Bindings({ exchange: { vhost, name }, permissions }: ExchangeProps): JSX.Element {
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

interface ActionsProps extends ExchangeProps {
  /** The number of messages that the exchange stores. */
  readonly waiting: number
}

function ExchangeActions({ exchange, permissions, waiting }: ActionsProps): JSX.Element {
  const { vhost, name, internal } = exchange
  const isOwn = name !== '' && !name.startsWith('amq.')
  const mayPublish = permissions.publish && internal !== true
  const mayBind = permissions.read && name !== ''
  return (
    <>
      {mayPublish ? <FormLink form="publish">Publish</FormLink> : null}
      {mayBind ? <FormLink form="bind">Bind</FormLink> : null}
      {isOwn && permissions.configure ? (
        <button type="button" class="danger" onClick={() => void confirmDelete(exchange, waiting)}>
          Delete
        </button>
      ) : null}
      {openForm() === 'publish' && mayPublish ? (
        <PublishForm vhost={vhost} exchange={name} type={exchange.type} routingKey="" />
      ) : null}
      {openForm() === 'bind' && mayBind ? <BindForm vhost={vhost} from={name} /> : null}
    </>
  )
}

/** Fetches the bindings first, so that the confirmation shows current counts. */
async function confirmDelete(exchange: Exchange, waiting: number): Promise<void> {
  const { vhost, name } = exchange
  const [outgoing, incoming] = await Promise.all(
    ['source', 'destination'].map((end) =>
      callApi<readonly unknown[]>(apiPath('exchanges', vhost, name, 'bindings', end), { query: { columns: 'source' } }),
    ),
  )
  const count = (outgoing?.length ?? 0) + (incoming?.length ?? 0)
  confirmAction({
    title: `Delete exchange ${name}?`,
    vhost,
    lines: [
      ...(count === 0 ? ['The exchange has no bindings'] : [`${counted(count, 'binding')} will be deleted`]),
      ...(waiting === 0 ? [] : [`${counted(waiting, 'message')} stored by the exchange will be lost`]),
      'Publishing to the exchange will fail',
    ],
    typed: count + waiting > 0 ? name : undefined,
    button: 'Delete exchange',
    steps: [
      deleteStep(name, withQuery(apiPath('exchanges', vhost, name), { 'if-unused': count === 0 ? true : undefined })),
    ],
    onDone: (failed) => {
      if (failed.length === 0) go(hashOf(['exchanges']))
      // The exchange may have gained a binding. Ask again with new counts, or keep the dialog if that fails.
      else confirmDelete(exchange, waiting).catch(() => undefined)
    },
  })
}
