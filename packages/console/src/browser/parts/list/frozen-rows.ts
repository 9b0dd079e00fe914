/** Freezes the row order while the pointer, the focus or a text selection is in the table. */
import { useRef, useState } from 'preact/hooks'

interface FrozenRows<Row> {
  readonly rows: readonly Row[]
  /** Whether the latest rows differ from the displayed ones in order or membership. */
  readonly isOld: boolean
  release(): void
  /** Event handlers for the table element. */
  readonly watch: { readonly onPointerEnter: () => void; readonly onPointerLeave: () => void }
}

/** `view` identifies the requested page, filter and sort order. A change of view is shown immediately. */
export function useFrozenRows<Row>(fresh: readonly Row[], keyOf: (row: Row) => string, view: string): FrozenRows<Row> {
  const [isPointed, setPointed] = useState(false)
  const [, redraw] = useState(0)
  const shown = useRef<{ view: string; rows: readonly Row[] }>({ view, rows: fresh })
  const isFrozen =
    (isPointed || hasMark() || hasFocus()) && shown.current.view === view && shown.current.rows.length > 0
  const rows = isFrozen ? inPlace(shown.current.rows, fresh, keyOf) : fresh
  shown.current = { view, rows }
  const isOld = rows !== fresh && !hasSameOrder(rows, fresh, keyOf)
  return {
    rows,
    isOld,
    release: () => {
      shown.current = { view: '', rows: [] }
      redraw((count) => count + 1)
    },
    watch: { onPointerEnter: () => setPointed(true), onPointerLeave: () => setPointed(false) },
  }
}

/** Compares keys by position, because the broker's internal connections can share a name. */
export function hasSameOrder<Row>(before: readonly Row[], fresh: readonly Row[], keyOf: (row: Row) => string): boolean {
  return (
    before.length === fresh.length &&
    fresh.every((row, index) => {
      const old = before[index]
      return old !== undefined && keyOf(old) === keyOf(row)
    })
  )
}

/** Updates values in the old order. Deleted rows stay until the order is released. */
export function inPlace<Row>(
  before: readonly Row[],
  fresh: readonly Row[],
  keyOf: (row: Row) => string,
): readonly Row[] {
  const byKey = new Map(fresh.map((row) => [keyOf(row), row]))
  return before.map((row) => byKey.get(keyOf(row)) ?? row)
}

/** Whether text in a table is selected. */
function hasMark(): boolean {
  const selection = getSelection()
  if (selection === null || selection.isCollapsed) return false
  const { anchorNode } = selection
  const element = anchorNode instanceof Element ? anchorNode : anchorNode?.parentElement
  return element?.closest('tbody') != null
}

/** Only keyboard focus counts, because a click leaves the focus in a row after the pointer has left. */
function hasFocus(): boolean {
  return document.querySelector('tbody :focus-visible') !== null
}
