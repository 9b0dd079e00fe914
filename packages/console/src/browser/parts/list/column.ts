/** One column of a list. */
import type { ComponentChildren } from 'preact'
import { UNKNOWN_RATES } from '../../state/shapes.ts'
import type { Cell } from '../../text/csv.ts'

export interface Column<Row> {
  readonly id: string
  readonly title: string
  /** What the API is asked for. */
  readonly fields: readonly string[]
  /** The field by which it sorts; without one it does not. */
  readonly sort?: string
  readonly isNumber?: boolean
  /** Shown only when the user chooses it. */
  readonly isExtra?: boolean
  /** Also on small screens. */
  readonly isMain?: boolean
  /** The object itself: the cell is the heading of its row. */
  readonly isHead?: boolean
  /** `atMs`: of the look that brought the row. */
  readonly cell: (row: Row, atMs: number) => ComponentChildren
  /** For files; without one the column is no part of them. */
  readonly text?: (row: Row) => Cell
}

/** The columns to show: the usual ones, with what the user has added and taken away. */
export function shownColumns<Row>(
  columns: readonly Column<Row>[],
  chosen: ReadonlyMap<string, boolean>,
): readonly Column<Row>[] {
  return columns.filter(({ id, isExtra, isHead }) => isHead === true || (chosen.get(id) ?? isExtra !== true))
}

/** What the API is asked for these columns; `more`: what every row needs besides. */
export function columnsQuery<Row>(
  columns: readonly Column<Row>[],
  more: readonly string[] = [],
): Readonly<Record<string, string>> {
  const names = [...new Set([...more, ...columns.flatMap(({ fields }) => fields)])]
  if (names.length === 0) return {}
  return { columns: names.join(','), ...(names.some((name) => name.endsWith('.rate')) ? UNKNOWN_RATES : {}) }
}
