/** Rows that keep their places while somebody points at them, moves through them by keys or marks text in them. */
import { useRef, useState } from 'preact/hooks'

export interface HeldRows<Row> {
  readonly rows: readonly Row[]
  /** There is another order, or there are other rows, than those shown. */
  readonly isOld: boolean
  release(): void
  /** For the element around the rows. */
  readonly watch: { readonly onPointerEnter: () => void; readonly onPointerLeave: () => void }
}

/** `view` names what the user asked for: another page or order is shown at once. */
export function useHeldRows<Row>(fresh: readonly Row[], keyOf: (row: Row) => string, view: string): HeldRows<Row> {
  const [isPointed, setPointed] = useState(false)
  const [, redraw] = useState(0)
  const shown = useRef<{ view: string; rows: readonly Row[] }>({ view, rows: fresh })
  const area = useRef({ isPointed: false })
  area.current.isPointed = isPointed
  const isHeld = (isPointed || hasMark() || hasFocus()) && shown.current.view === view && shown.current.rows.length > 0
  const rows = isHeld ? inPlace(shown.current.rows, fresh, keyOf) : fresh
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

/** Connections of the broker itself may have one name: who is who of them does not matter. */
export function hasSameOrder<Row>(before: readonly Row[], fresh: readonly Row[], keyOf: (row: Row) => string): boolean {
  return (
    before.length === fresh.length &&
    fresh.every((row, index) => {
      const old = before[index]
      return old !== undefined && keyOf(old) === keyOf(row)
    })
  )
}

/** The new values at the old places; what is gone stays until the rows are released. */
export function inPlace<Row>(
  before: readonly Row[],
  fresh: readonly Row[],
  keyOf: (row: Row) => string,
): readonly Row[] {
  const byKey = new Map(fresh.map((row) => [keyOf(row), row]))
  return before.map((row) => byKey.get(keyOf(row)) ?? row)
}

/** Text of a table is marked, perhaps to be copied. */
function hasMark(): boolean {
  const selection = getSelection()
  if (selection === null || selection.isCollapsed) return false
  const { anchorNode } = selection
  const element = anchorNode instanceof Element ? anchorNode : anchorNode?.parentElement
  return element?.closest('tbody') != null
}

/** By keys: a click leaves the focus behind in a row, too, long after the pointer has gone. */
function hasFocus(): boolean {
  return document.querySelector('tbody :focus-visible') !== null
}
