import type { JSX } from 'preact'
import { PerSecond } from '../../parts/amount.tsx'
import { FormLink, openForm } from '../../parts/form/panel.tsx'
import type { Column } from '../../parts/list/column.ts'
import { ListPage } from '../../parts/list/list-page.tsx'
import { InVhost, ObjectLink, Tag } from '../../parts/name.tsx'
import { address } from '../../state/address-bar.ts'
import { hasVhosts } from '../../state/cluster.ts'
import { mayAccess } from '../../state/rights.ts'
import { type Exchange, rateOrZero } from '../../state/shapes.ts'
import { exchangePart, hashOf } from '../../text/address.ts'
import { VhostChoice, vhostPath } from '../vhost-choice.tsx'
import { ExchangeForm } from './exchange-form.tsx'

export function exchangeKey({ vhost, name }: { readonly vhost: string; readonly name: string }): string {
  return hashOf(['exchanges', vhost, exchangePart(name)])
}

const rate = (field: string, title: string): Column<Exchange> => ({
  id: field,
  title,
  fields: [`message_stats.${field}_details.rate`],
  isNumber: true,
  isMain: true,
  sort: `message_stats.${field}_details.rate`,
  cell: ({ message_stats }) => <PerSecond of={rateOrZero(message_stats, field)} />,
  text: ({ message_stats }) => rateOrZero(message_stats, field),
})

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
    fields: ['type'],
    sort: 'type',
    cell: ({ type }) => type,
    text: ({ type }) => type,
  },
  {
    id: 'features',
    title: 'Features',
    fields: ['durable', 'auto_delete', 'internal', 'arguments'],
    cell: (exchange) => <ExchangeFeatures exchange={exchange} />,
    text: ({ durable }) => (durable === true ? 'durable' : 'transient'),
  },
  {
    id: 'policy',
    title: 'Policy',
    fields: ['policy'],
    sort: 'policy',
    isExtra: true,
    cell: ({ policy }) => policy,
    text: ({ policy }) => policy,
  },
  rate('publish_in', 'Incoming'),
  rate('publish_out', 'Routed'),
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
        columns={COLUMNS.filter(({ id }) => id !== 'vhost' || hasVhosts.value)}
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
