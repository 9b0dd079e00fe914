/** A data table. The headers sort it if `onSort` is given. */

import type { JSX } from 'preact'
import { useLayoutEffect, useRef } from 'preact/hooks'
import { countText } from '../../text/amounts.ts'
import { type GapProps, IfComplete } from '../gaps.tsx'
import { shown } from '../name.tsx'
import type { Column } from './column.tsx'
import { ROWS_MAX } from './selection.ts'

interface TableProps<Row> extends GapProps {
  readonly label: string
  readonly columns: readonly Column<Row>[]
  readonly rows: readonly Row[]
  readonly keyOf: (row: Row) => string
  /** Shown instead of a table without rows, if nothing in `dependsOn` is missing. */
  readonly empty?: string
  /** Shortens the cells instead of wrapping them, except on a small screen. */
  readonly isOneLine?: boolean | undefined
  /** A field name, prefixed with `-` for descending order. */
  readonly sort?: string
  readonly onSort?: (sort: string) => void
  readonly selected?: ReadonlySet<string> | undefined
  readonly onSelect?: ((keys: ReadonlySet<string>) => void) | undefined
  readonly watch?: { readonly onPointerEnter: () => void; readonly onPointerLeave: () => void }
}

export function Table<Row>(props: TableProps<Row>): JSX.Element {
  const { label, columns, rows, keyOf, empty, selected, onSelect } = props
  const table = useRef<HTMLTableElement>(null)
  useLayoutEffect(() => {
    if (table.current !== null) keepWidths(table.current)
  })
  if (rows.length === 0 && empty !== undefined)
    return (
      <IfComplete dependsOn={props.dependsOn}>
        <p class="quiet">{empty}</p>
      </IfComplete>
    )
  return (
    <div class="scroll">
      <table
        ref={table}
        class={props.isOneLine === true ? 'list one-line' : 'list'}
        aria-label={label}
        {...props.watch}
      >
        <Head {...props} />
        <tbody>
          {rows.slice(0, ROWS_MAX).map((row) => {
            const key = keyOf(row)
            return (
              <tr key={key} class={selected?.has(key) === true ? 'selected' : undefined}>
                {onSelect === undefined ? null : (
                  <td class="pick">
                    <input
                      type="checkbox"
                      aria-label={`select ${key}`}
                      checked={selected?.has(key) === true}
                      onChange={() => onSelect(toggled(selected ?? new Set(), key))}
                    />
                  </td>
                )}
                {columns.map((column) => (
                  <Value key={column.id} column={column} row={row} />
                ))}
              </tr>
            )
          })}
        </tbody>
      </table>
      {rows.length > ROWS_MAX ? (
        <p class="quiet">
          Showing the first {ROWS_MAX} of {countText(rows.length)}.
        </p>
      ) : null}
    </div>
  )
}

/** Reserves space for `999/s` and `1,000`. */
const DIGITS_MIN = 5

/** Numeric columns never shrink, so that the layout does not shift on every refresh. */
function keepWidths({ tHead, tBodies }: HTMLTableElement): void {
  const rows = [...(tBodies[0]?.rows ?? [])]
  for (const head of tHead?.querySelectorAll<HTMLTableCellElement>('.number') ?? []) {
    const lengths = rows.map(({ cells }) => cells[head.cellIndex]?.textContent?.length ?? 0)
    const before = Number(head.style.getPropertyValue('--digits'))
    head.style.setProperty('--digits', String(Math.max(DIGITS_MIN, before, ...lengths)))
  }
}

function Value<Row>({ column, row }: { column: Column<Row>; row: Row }): JSX.Element {
  const content = shown(column.cell(row))
  if (column.isHead === true)
    return (
      <th scope="row" class={classOf(column)}>
        {content}
      </th>
    )
  return <td class={classOf(column)}>{content}</td>
}

function Head<Row>({ columns, rows, keyOf, sort = '', onSort, selected, onSelect }: TableProps<Row>): JSX.Element {
  const all = rows.map(keyOf)
  const hasAll = all.length > 0 && all.every((key) => selected?.has(key) === true)
  return (
    <thead>
      <tr>
        {onSelect === undefined ? null : (
          <th scope="col" class="pick">
            <input
              type="checkbox"
              aria-label="select all rows on this page"
              checked={hasAll}
              onChange={() => onSelect(hasAll ? new Set() : new Set(all))}
            />
          </th>
        )}
        {columns.map((column) => (
          <th key={column.id} scope="col" class={classOf(column)} aria-sort={orderOf(column, sort)}>
            {column.sort === undefined || onSort === undefined ? (
              shown(column.title)
            ) : (
              <button type="button" class="sort" onClick={() => onSort(nextSort(column, sort))}>
                {column.title}
              </button>
            )}
          </th>
        ))}
      </tr>
    </thead>
  )
}

function classOf<Row>({ isNumber, isMain, isHead }: Column<Row>): string {
  return [isNumber === true ? 'number' : '', isMain === true || isHead === true ? 'main' : 'wide'].join(' ').trim()
}

function orderOf<Row>(column: Column<Row>, sort: string): 'ascending' | 'descending' | undefined {
  if (column.sort === undefined || sort.replace(/^-/, '') !== column.sort) return undefined
  return sort.startsWith('-') ? 'descending' : 'ascending'
}

/** The first click sorts numbers in descending order and text in ascending order. */
function nextSort<Row>({ sort: field = '', isNumber }: Column<Row>, sort: string): string {
  const [first, second] = isNumber === true ? [`-${field}`, field] : [field, `-${field}`]
  return sort === first ? second : first
}

function toggled(keys: ReadonlySet<string>, key: string): ReadonlySet<string> {
  const next = new Set(keys)
  if (!next.delete(key)) next.add(key)
  return next
}
