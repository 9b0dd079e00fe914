/** Sortable, exportable columns that show one field of a row. `more` overrides the defaults. */

import { type Counted, rateOrZero } from '../../state/api-types.ts'
import { hasNodes, hasVhosts } from '../../state/cluster.ts'
import { isKnown } from '../../text/amounts.ts'
import { Count, PerSecond } from '../amount.tsx'
import { Name, ObjectLink, State } from '../name.tsx'
import type { Column } from './column.ts'

export function textColumn<Row>(id: keyof Row & string, title: string, more: Partial<Column<Row>> = {}): Column<Row> {
  const text = (row: Row): string => String(row[id] ?? '')
  return { id, title, fields: [id], sort: id, cell: (row) => <Name text={text(row)} />, text, ...more }
}

/** The row header, which links to the object's page. */
export function nameColumn<Row extends { readonly name: string }>(
  hrefOf: (row: Row) => string,
  more: Partial<Column<Row>> = {},
): Column<Row> {
  const cell = (row: Row) => <ObjectLink to={hrefOf(row)} name={row.name} />
  return textColumn<Row>('name', 'Name', { isHead: true, cell, ...more })
}

export function stateColumn<Row extends { readonly state?: string }>(): Column<Row> {
  return textColumn<Row>('state', 'State', { isMain: true, cell: ({ state }) => <State state={state} /> })
}

export function countColumn<Row>(id: keyof Row & string, title: string, more: Partial<Column<Row>> = {}): Column<Row> {
  const text = ({ [id]: value }: Row): number | undefined => (isKnown(value) ? value : undefined)
  return { id, title, fields: [id], sort: id, isNumber: true, cell: (row) => <Count of={row[id]} />, text, ...more }
}

/** The rate of a counter in `message_stats`. */
export function rateColumn<Row extends { readonly message_stats?: Counted }>(
  id: string,
  title: string,
  more: Partial<Column<Row>> = {},
): Column<Row> {
  const sort = `message_stats.${id}_details.rate`
  const text = (row: Row): number | undefined => rateOrZero(row.message_stats, id)
  return { id, title, fields: [sort], sort, isNumber: true, cell: (row) => <PerSecond of={text(row)} />, text, ...more }
}

/** Omits the vhost and node columns if the cluster has only one vhost or node. */
export function relevantColumns<Row>(columns: readonly Column<Row>[]): readonly Column<Row>[] {
  return columns.filter(({ id }) =>
    id === 'vhost' || id === 'vhosts' ? hasVhosts.value : id !== 'node' || hasNodes.value,
  )
}
