/** Column definitions for tables. */

import type { Counted, Rate } from '@warren/operations/types'
import type { ComponentChildren } from 'preact'
import { type Connection, rateOrZero, UNKNOWN_RATES } from '../../state/api-types.ts'
import { hasNodes, hasVhosts } from '../../state/cluster.ts'
import { isKnown, trafficText } from '../../text/amounts.ts'
import type { Cell } from '../../text/csv.ts'
import { Count, PerSecond } from '../amount.tsx'
import { InVhost, Name, ObjectLink, State } from '../name.tsx'

export interface Column<Row> {
  readonly id: string
  readonly title: string
  /** The API fields that the column needs. */
  readonly fields?: readonly string[]
  /** Query parameters without which the API omits these fields. */
  readonly query?: Readonly<Record<string, number>>
  /** The field to sort by. Without one, the column is not sortable. */
  readonly sort?: string
  readonly isNumber?: boolean
  /** Hidden until the user selects the column. */
  readonly isExtra?: boolean
  /** Also shown on small screens. */
  readonly isMain?: boolean
  /** The cell is the row header. */
  readonly isHead?: boolean
  readonly cell: (row: Row) => ComponentChildren
  /** The CSV value. Without one, the column is not exported. */
  readonly text?: (row: Row) => Cell
}

/** The default columns, adjusted by the user's choices. */
export function shownColumns<Row>(
  columns: readonly Column<Row>[],
  chosen: ReadonlyMap<string, boolean>,
): readonly Column<Row>[] {
  return columns.filter(({ id, isExtra, isHead }) => isHead === true || (chosen.get(id) ?? isExtra !== true))
}

/** The query that requests the fields of these columns, plus the fields in `more`. */
export function columnsQuery<Row>(
  columns: readonly Column<Row>[],
  more: readonly string[] = [],
): Readonly<Record<string, string>> {
  const names = [...new Set([...more, ...columns.flatMap(({ fields = [] }) => fields)])]
  if (names.length === 0) return {}
  return { columns: names.join(','), ...(names.some((name) => name.endsWith('.rate')) ? UNKNOWN_RATES : {}) }
}

/**
 * The columns whose fields the request at `path` has asked for. When a column is added, the previous response stays on
 * the screen until the next one arrives, and lacks that column's fields.
 */
export function answeredColumns<Row>(columns: readonly Column<Row>[], path: string): readonly Column<Row>[] {
  const asked = new URLSearchParams(path.split('?')[1]).get('columns')?.split(',')
  return columns.filter(({ fields = [] }) => fields.every((field) => asked?.includes(field) ?? true))
}

/** Like the columns below, it shows one field and can be sorted and exported. `more` overrides the defaults. */
export function textColumn<Row>(id: keyof Row & string, title: string, more: Partial<Column<Row>> = {}): Column<Row> {
  const text = (row: Row): string => String(row[id] ?? '')
  return { id, title, fields: [id], sort: id, cell: (row) => <Name text={text(row)} />, text, ...more }
}

/** The row header, which links to the object's page if it has one. */
export function nameColumn<Row extends { readonly name: string }>(
  hrefOf: (row: Row) => string | undefined,
  more: Partial<Column<Row>> = {},
): Column<Row> {
  const cell = (row: Row) => {
    const to = hrefOf(row)
    return to === undefined ? <Name text={row.name} /> : <ObjectLink to={to} name={row.name} />
  }
  return textColumn<Row>('name', 'Name', { isHead: true, cell, ...more })
}

export function stateColumn<Row extends { readonly state?: string }>(more: Partial<Column<Row>> = {}): Column<Row> {
  return textColumn<Row>('state', 'State', { isMain: true, cell: ({ state }) => <State state={state} />, ...more })
}

export function countColumn<Row>(id: keyof Row & string, title: string, more: Partial<Column<Row>> = {}): Column<Row> {
  const text = ({ [id]: value }: Row): number | undefined => (isKnown(value) ? value : undefined)
  return { id, title, fields: [id], sort: id, isNumber: true, cell: (row) => <Count of={row[id]} />, text, ...more }
}

/** A number that can be neither sorted nor exported. */
export function numberColumn<Row>(
  id: string,
  title: string,
  cell: Column<Row>['cell'],
  more: Partial<Column<Row>> = {},
): Column<Row> {
  return { id, title, isNumber: true, cell, ...more }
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

/** The name, with the vhost below it on small screens. */
export function nameInVhostColumn<Row extends { readonly name: string; readonly vhost: string }>(
  hrefOf: (row: Row) => string,
): Column<Row> {
  const cell = (row: Row) => (
    <>
      <ObjectLink to={hrefOf(row)} name={row.name} />
      <InVhost vhost={row.vhost} />
    </>
  )
  return nameColumn(hrefOf, { fields: ['name', 'vhost'], cell })
}

/** Plain text, in a list that requests whole rows instead of single fields. */
export function plainColumn<Row>(id: keyof Row & string, title: string): Column<Row> {
  return textColumn<Row>(id, title, { fields: [], cell: (row) => String(row[id] ?? '') })
}

/** The bytes per second of one or more connections. */
export function trafficColumn<Row extends Pick<Connection, 'recv_oct_details' | 'send_oct_details'>>(
  id: 'recv_oct' | 'send_oct',
  title: string,
): Column<Row> {
  const sort = `${id}_details.rate`
  const text = (row: Row): Rate['rate'] => row[`${id}_details`]?.rate
  const cell = (row: Row) => <PerSecond of={text(row)} text={trafficText} />
  return { id, title, fields: [sort], sort, isNumber: true, cell, text }
}
