import type { JSX } from 'preact'
import { FormLink, openForm } from '../../parts/form/panel.tsx'
import { VhostChoice, vhostPath } from '../../parts/form/vhost-choice.tsx'
import type { Column } from '../../parts/list/column.ts'
import { rateColumn, textColumn } from '../../parts/list/common-columns.tsx'
import { ListPage } from '../../parts/list/list-page.tsx'
import { InVhost, ObjectLink, Tag } from '../../parts/name.tsx'
import { address } from '../../state/address-bar.ts'
import type { Exchange } from '../../state/api-types.ts'
import { mayAccess } from '../../state/permissions.ts'
import { exchangePart, hashOf } from '../../text/address.ts'
import { ExchangeForm } from './exchange-form.tsx'

export function exchangeKey({ vhost, name }: { readonly vhost: string; readonly name: string }): string {
  return hashOf(['exchanges', vhost, exchangePart(name)])
}

const COLUMNS: readonly Column<Exchange>[] = [
  {
    id: 'name',
    title: 'Name',
    fields: ['name', 'vhost'],
    sort: 'name',
    isHead: true,
    cell: (exchange) => (
      <>
        <ObjectLink to={exchangeKey(exchange)} name={exchange.name} />
        <InVhost vhost={exchange.vhost} />
      </>
    ),
    text: ({ name }) => name,
  },
  textColumn('vhost', 'Virtual host'),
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
