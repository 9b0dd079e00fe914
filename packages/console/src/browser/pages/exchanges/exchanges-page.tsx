import type { JSX } from 'preact'
import { useState } from 'preact/hooks'
import { ArgumentEditor } from '../../parts/form/argument-editor.tsx'
import { type ArgumentRow, argumentTable } from '../../parts/form/argument-values.ts'
import { CheckField, ChoiceField, TextField } from '../../parts/form/fields.tsx'
import { Form, FormLink, openForm, Panel } from '../../parts/form/form.tsx'
import { useVhost, VhostChoice, VhostField, vhostPath } from '../../parts/form/vhost-choice.tsx'
import { type Column, nameInVhostColumn, rateColumn, textColumn } from '../../parts/list/column.tsx'
import { ListPage } from '../../parts/list/list-page.tsx'
import { Tag } from '../../parts/name.tsx'
import { address, go } from '../../state/address-bar.ts'
import { apiPath } from '../../state/api.ts'
import type { Exchange, ObjectName } from '../../state/api-types.ts'
import { mayAccess } from '../../state/permissions.ts'
import { exchangePart, hashOf } from '../../text/address.ts'
import { EXCHANGE_ARGUMENTS } from '../policies/known-arguments.ts'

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

export function ExchangeFeatures({ exchange }: { readonly exchange: Exchange }): JSX.Element {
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
      {openForm() === 'add' ? <ExchangeForm /> : null}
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
  ['x-recent-history', 'x-recent-history: fanout that replays to new bindings'],
] as const

/** The required argument of each exchange type, added to the form when the type is selected. */
const NEEDED: Readonly<Record<string, Omit<ArgumentRow, 'id'>>> = {
  'x-delayed-message': { name: 'x-delayed-type', kind: 'text', text: 'direct' },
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
        <TextField label="Name" value={name} onChange={setName} isRequired />
        <ChoiceField
          label="Type"
          apiKey="type"
          value={type}
          values={TYPES}
          onChange={(chosen) => {
            setType(chosen)
            setRows(withNeeded(rows, chosen))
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
        <ArgumentEditor legend="Arguments" known={EXCHANGE_ARGUMENTS} rows={rows} onChange={setRows} />
      </Form>
    </Panel>
  )
}
