/** The exchange list, an exchange’s page, and the actions on an exchange. */

import type { Binding, Exchange, ObjectName, Permissions, TransactionList } from '@warren/operations/types'
import type { JSX } from 'preact'
import { useState } from 'preact/hooks'
import { Chart } from '../../parts/chart/chart.tsx'
import { historyQuery, NACKS, RangeChoice, rangeOf, rateSeries } from '../../parts/chart/history.tsx'
import { checkedDeleteStep, confirmAction } from '../../parts/confirmation.tsx'
import { Arguments, Facts, Section } from '../../parts/facts.tsx'
import { ArgumentEditor } from '../../parts/form/argument-editor.tsx'
import { type ArgumentRow, argumentTable, rowsAcceptedBy } from '../../parts/form/argument-values.ts'
import { CheckField, ChoiceField, TextField } from '../../parts/form/fields.tsx'
import { Form, FormLink, FormSlot, openForm, Panel } from '../../parts/form/form.tsx'
import { useVhost, VhostChoice, VhostField, vhostPath } from '../../parts/form/vhost-choice.tsx'
import { type Column, nameInVhostColumn, rateColumn, textColumn } from '../../parts/list/column.tsx'
import { ListPage } from '../../parts/list/list-page.tsx'
import { ObjectLink, Tag } from '../../parts/name.tsx'
import { Loading, LoadState } from '../../parts/notice.tsx'
import { openTab, PageHead, Tabs } from '../../parts/page-head.tsx'
import { address, go } from '../../state/address-bar.ts'
import { apiPath, withQuery } from '../../state/api.ts'
import { UNKNOWN_RATES } from '../../state/api-types.ts'
import { useLive } from '../../state/live.ts'
import { mayAccess, usePermissions } from '../../state/permissions.ts'
import { useStorageQueue } from '../../state/storage-queue.ts'
import { DEFAULT_EXCHANGE, exchangePart, hashOf } from '../../text/address.ts'
import { countText, rateText } from '../../text/amounts.ts'
import { type StorageQueue, storageQueueName } from '../../text/storage-queue-name.ts'
import { MessagesTab } from '../messages/messages-tab.tsx'
import { EXCHANGE_ARGUMENTS } from '../policies/known-arguments.ts'
import { BindForm, BindingTable } from './bindings.tsx'
import { PublishForm } from './publish-form.tsx'
import { TransactionsTab } from './transactions-tab.tsx'

function exchangeKey({ vhost, name }: ObjectName): string {
  return hashOf(['exchanges', vhost, exchangePart(name)])
}

const COLUMNS: readonly Column<Exchange>[] = [
  nameInVhostColumn<Exchange>(exchangeKey),
  textColumn('vhost', 'Vhost'),
  textColumn('type', 'Type'),
  {
    id: 'features',
    title: 'Features',
    fields: ['durable', 'auto_delete', 'internal', 'arguments'],
    cell: (exchange) => <ExchangeFeatures exchange={exchange} />,
    text: ({ durable }) => (durable === true ? 'durable' : 'transient'),
  },
  textColumn('policy', 'Policy', { isExtra: true }),
  rateColumn('publish_in', 'Incoming', { isMain: true }),
  rateColumn('publish_out', 'Routed', { isMain: true }),
]

function ExchangeFeatures({ exchange }: { readonly exchange: Exchange }): JSX.Element {
  const { durable, auto_delete, internal, arguments: table = {} } = exchange
  const words = [
    durable === true ? 'durable' : 'transient',
    ...(auto_delete === true ? ['auto-delete'] : []),
    ...(internal === true ? ['internal'] : []),
    ...('alternate-exchange' in table ? ['alternate exchange'] : []),
  ]
  return (
    <span class="tags">
      {words.map((word) => (
        <Tag key={word} text={word} tone="quiet" />
      ))}
    </span>
  )
}

export function ExchangesPage(): JSX.Element {
  return (
    <>
      <ListPage<Exchange>
        dependsOn={['vhosts']}
        noun="exchange"
        title="Exchanges"
        path={vhostPath('exchanges')}
        isPaged
        columns={COLUMNS}
        keyOf={exchangeKey}
        nameOf={({ name }) => name}
        filters={<VhostChoice />}
        actions={
          mayAccess('configure', address.value.query['vhost']) ? <FormLink form="add">Add an exchange</FormLink> : null
        }
        empty={<p>No exchanges.</p>}
      />
      <FormSlot form="add" isAllowed={mayAccess('configure', address.value.query['vhost'])}>
        <ExchangeForm />
      </FormSlot>
    </>
  )
}

const TYPES = [
  ['topic', 'topic: routes by routing key pattern'],
  ['direct', 'direct: routes by exact routing key'],
  ['fanout', 'fanout: routes to all bindings'],
  ['headers', 'headers: routes by message headers'],
  ['x-consistent-hash', 'x-consistent-hash: one binding, by routing key hash'],
  ['x-local-random', 'x-local-random: one random queue on the same node'],
  ['x-modulus-hash', 'x-modulus-hash: one binding, by routing key hash'],
  ['x-random', 'x-random: one random binding'],
  ['x-delayed-message', 'x-delayed-message: routes after a delay'],
  ['x-message-deduplication', 'x-message-deduplication: fanout without duplicates'],
  ['x-transactional', 'x-transactional: routes when a transaction commits'],
  ['x-recent-history', 'x-recent-history: fanout that replays to new bindings'],
] as const

/** The required argument of each exchange type, added to the form when the type is selected. */
const NEEDED: Readonly<Record<string, Omit<ArgumentRow, 'id'>>> = {
  'x-delayed-message': { name: 'x-delayed-type', kind: 'text', text: 'direct' },
  'x-transactional': { name: 'x-transactional-type', kind: 'text', text: 'direct' },
  'x-message-deduplication': { name: 'x-cache-size', kind: 'count', text: '10000' },
}

function withNeeded(rows: readonly ArgumentRow[], type: string): readonly ArgumentRow[] {
  const needed = NEEDED[type]
  if (needed === undefined || rows.some(({ name }) => name === needed.name)) return rows
  return [...rows, { ...needed, id: Math.max(0, ...rows.map(({ id }) => id)) + 1 }]
}

function ExchangeForm(): JSX.Element {
  const [vhost, setVhost] = useVhost('configure')
  const [name, setName] = useState('')
  const [type, setType] = useState<(typeof TYPES)[number][0]>('topic')
  const [isDurable, setDurable] = useState(true)
  const [isAutoDelete, setAutoDelete] = useState(false)
  const [isInternal, setInternal] = useState(false)
  const [rows, setRows] = useState<readonly ArgumentRow[]>([])
  const table = argumentTable(rows)
  const body = {
    type,
    durable: isDurable,
    auto_delete: isAutoDelete,
    internal: isInternal,
    arguments: table.ok ? table.table : {},
  }
  return (
    <Panel title="Add an exchange">
      <Form
        action="Add exchange"
        request={{ method: 'PUT', path: apiPath('exchanges', vhost, name), body }}
        problem={table.ok ? undefined : table.problem}
        onDone={() => go(hashOf(['exchanges', vhost, name]))}
      >
        <VhostField vhost={vhost} access="configure" onChange={setVhost} />
        <TextField label="Name" field="name" value={name} onChange={setName} isRequired isTrimmed />
        <ChoiceField
          label="Type"
          apiKey="type"
          value={type}
          values={TYPES}
          onChange={(chosen) => {
            setType(chosen)
            setRows(withNeeded(rowsAcceptedBy(rows, EXCHANGE_ARGUMENTS, chosen), chosen))
          }}
        />
        <CheckField
          label="Durable"
          apiKey="durable"
          help="Survives a broker restart."
          value={isDurable}
          onChange={setDurable}
        />
        <CheckField
          label="Auto-delete"
          apiKey="auto_delete"
          help="Deletes the exchange when its last binding is removed."
          value={isAutoDelete}
          onChange={setAutoDelete}
        />
        <CheckField
          label="Internal"
          apiKey="internal"
          help="Only other exchanges can route to this exchange."
          value={isInternal}
          onChange={setInternal}
        />
        <ArgumentEditor legend="Arguments" known={EXCHANGE_ARGUMENTS} type={type} rows={rows} onChange={setRows} />
      </Form>
    </Panel>
  )
}

const LINES = [['publish_in', 'incoming', 1], ['publish_out', 'routed to queues', 2], NACKS] as const
const STATE = { id: 'state', title: 'Overview' } as const
const DELAYED = { id: 'delayed', title: 'Delayed' } as const

/** `name` comes from the URL, where the default exchange is `amq.default`. */
export function ExchangePage({ vhost, name }: ObjectName): JSX.Element {
  const { value: exchange, error } = useLive<Exchange>(
    withQuery(apiPath('exchanges', vhost, name), { ...historyQuery(['msg_rates'], rangeOf()), ...UNKNOWN_RATES }),
  )
  const isDefault = name === DEFAULT_EXCHANGE
  const permissions = usePermissions('exchanges', vhost, exchange === undefined ? undefined : name)
  const storage = exchange === undefined ? undefined : storageOfExchange(exchange)
  const storageQueue = useStorageQueue(vhost, storage)
  return (
    <>
      <PageHead
        above={['Exchanges', hashOf(['exchanges'])]}
        name={isDefault ? '(default)' : name}
        actions={exchange === undefined ? null : <ExchangeActions exchange={exchange} permissions={permissions} />}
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
            <Tabs
              tabs={[
                STATE,
                {
                  ...DELAYED,
                  title: `${DELAYED.title} (${countText(storageQueue === null ? 0 : storageQueue?.messages)})`,
                },
              ]}
            />
          )}
          {storage?.kind === 'transactions' && permissions.read ? (
            <TransactionalExchange exchange={exchange} permissions={permissions} />
          ) : storage?.kind !== 'delayed' || openTab([STATE, DELAYED]) === STATE.id ? (
            <ExchangeState exchange={exchange} permissions={permissions} />
          ) : storageQueue === undefined ? (
            <Loading />
          ) : storageQueue === null ? (
            <div class="empty">No delayed messages.</div>
          ) : (
            <MessagesTab queue={storageQueue} />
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

function TransactionalExchange({ exchange, permissions }: ExchangeProps): JSX.Element {
  const list = useLive<TransactionList>(
    withQuery(apiPath('exchanges', exchange.vhost, exchange.name, 'transactions'), { count: 100 }),
  )
  const tabs = [STATE, { id: 'transactions', title: `Transactions (${countText(list.value?.pending)})` }] as const
  return (
    <>
      <Tabs tabs={tabs} />
      {openTab(tabs) === STATE.id ? (
        <ExchangeState exchange={exchange} permissions={permissions} />
      ) : (
        <TransactionsTab exchange={exchange} list={list} mayDecide={permissions.write} />
      )}
    </>
  )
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
  if (type === 'x-transactional') return { kind: 'transactions', owner: name }
  return type === 'x-recent-history' ? { kind: 'history', owner: name } : undefined
}

function Settings({ exchange }: { readonly exchange: Exchange }): JSX.Element {
  const storage = storageOfExchange(exchange)
  const storageQueue = storage === undefined ? undefined : storageQueueName(storage)
  return (
    <Facts
      facts={[
        ['Arguments', <Arguments key="a" table={exchange.arguments} />],
        ['Policy', exchange.policy ?? 'none'],
        storageQueue === undefined
          ? undefined
          : [
              'Storage queue',
              <ObjectLink key="k" to={hashOf(['queues', exchange.vhost, storageQueue])} name={storageQueue} />,
            ],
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
}

function ExchangeActions({ exchange, permissions }: ActionsProps): JSX.Element {
  const { vhost, name, internal } = exchange
  const isOwn = name !== '' && !name.startsWith('amq.')
  const mayPublish = permissions.publish && internal !== true
  const mayBind = permissions.read && name !== ''
  return (
    <>
      {mayPublish ? <FormLink form="publish">Publish</FormLink> : null}
      {mayBind ? <FormLink form="bind">Bind</FormLink> : null}
      {isOwn && permissions.configure ? (
        <button type="button" class="danger" onClick={() => confirmDelete(exchange)}>
          Delete
        </button>
      ) : null}
      {openForm() === 'publish' && mayPublish ? (
        <PublishForm vhost={vhost} exchange={name} type={exchange.type} routingKey="" />
      ) : null}
      <FormSlot form="bind" isAllowed={mayBind}>
        <BindForm vhost={vhost} from={name} />
      </FormSlot>
    </>
  )
}

function confirmDelete({ vhost, name }: Exchange): void {
  confirmAction({
    title: `Delete exchange ${name}?`,
    vhost,
    typed: name,
    button: 'Delete exchange',
    steps: [checkedDeleteStep(name, apiPath('exchanges', vhost, name))],
    onSuccess: () => go(hashOf(['exchanges'])),
  })
}
