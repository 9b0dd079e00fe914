/** Column definitions for tables. */
import type { ComponentChildren } from 'preact'
import { UNKNOWN_RATES } from '../../state/api-types.ts'
import type { Cell } from '../../text/csv.ts'

export interface Column<Row> {
  readonly id: string
  readonly title: string
  /** The API fields that the column needs. */
  readonly fields?: readonly string[]
  /** The field to sort by. Without one, the column is not sortable. */
  readonly sort?: string
  readonly isNumber?: boolean
  /** Hidden until the user selects the column. */
  readonly isExtra?: boolean
  /** Also shown on small screens. */
  readonly isMain?: boolean
  /** The cell is the row header. */
  readonly isHead?: boolean
  /** `atMs` is when the row was fetched. */
  readonly cell: (row: Row, atMs: number) => ComponentChildren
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
