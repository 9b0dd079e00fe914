/** A list's toolbar: filter, column menu and CSV export. */

import type { ComponentChildren, JSX } from 'preact'
import { useEffect, useState } from 'preact/hooks'
import { changeQuery } from '../../state/address-bar.ts'
import { callApi, reasonOf } from '../../state/api.ts'
import type { Page } from '../../state/api-types.ts'
import { csvOf, fileName } from '../../text/csv.ts'
import { visibleText } from '../../text/visible-text.ts'
import { save } from '../download.ts'
import { Icon } from '../icon.tsx'
import type { Column } from './column.ts'
import type { Selection } from './selection.ts'

interface ToolsProps<Row> {
  readonly noun: string
  readonly plural: string
  readonly columns: readonly Column<Row>[]
  readonly shown: readonly Column<Row>[]
  readonly chosen: ReadonlyMap<string, boolean>
  readonly onChoose: (chosen: ReadonlyMap<string, boolean>) => void
  readonly filters: ComponentChildren
  readonly wanted: Selection
  readonly isWrong: boolean
  /** The API path that requests all columns. */
  readonly path: string
  readonly isPaged: boolean
  /** All filtered rows of a list that the API does not page. */
  readonly rows: readonly Row[]
}

const TYPING_MS = 250
/** Bounds the memory and the number of requests of an export. */
const FILE_ROWS_MAX = 20_000
const FILE_PAGE_SIZE = 500

export function ListTools<Row>(props: ToolsProps<Row>): JSX.Element {
  const { noun, columns, shown, chosen, onChoose, filters, wanted, isWrong } = props
  return (
    <div class="tools">
      <NameFilter noun={noun} name={wanted.name} isWrong={isWrong} />
      {filters}
      <span class="grow" />
      <details class="menu">
        <summary class="button">
          <Icon name="columns" /> Columns
        </summary>
        <fieldset class="sheet">
          <legend>Columns</legend>
          {columns
            .filter(({ title }) => title !== '')
            .map(({ id, title, isHead }) => (
              <label key={id}>
                <input
                  type="checkbox"
                  checked={shown.some((column) => column.id === id)}
                  disabled={isHead}
                  onChange={(event) => onChoose(new Map([...chosen, [id, event.currentTarget.checked]]))}
                />
                {visibleText(title)}
              </label>
            ))}
        </fieldset>
      </details>
      <FileButton {...props} />
    </div>
  )
}

function NameFilter({ noun, name, isWrong }: { noun: string; name: string; isWrong: boolean }): JSX.Element {
  const [timer, setTimer] = useState<ReturnType<typeof setTimeout> | undefined>(undefined)
  // The URL is updated after a delay, so the field keeps its own state.
  const [typed, setTyped] = useState(name)
  useEffect(() => setTyped(name), [name])
  useEffect(() => () => clearTimeout(timer), [timer])
  const type = (text: string): void => {
    setTyped(text)
    setTimer(setTimeout(() => changeQuery({ name: text, page: undefined }), TYPING_MS))
  }
  return (
    <label class="filter">
      <span class="unseen">Filter by name</span>
      <Icon name="search" />
      <input
        type="search"
        placeholder={`Filter by ${noun} name or /regex/`}
        value={typed}
        aria-invalid={isWrong}
        title={isWrong ? 'Invalid regular expression' : undefined}
        onInput={(event) => type(event.currentTarget.value)}
      />
    </label>
  )
}

function FileButton<Row>({ plural, columns, path, isPaged, rows }: ToolsProps<Row>): JSX.Element {
  const [state, setState] = useState('')
  const run = async (): Promise<void> => {
    setState('Exporting …')
    try {
      const all = isPaged ? await allPages<Row>(path) : rows
      const texts = columns.flatMap(({ title, text }) => (text === undefined ? [] : [{ title, text }]))
      const lines = all.map((row) => texts.map(({ text }) => text(row)))
      const header = texts.map(({ title }) => title)
      save(fileName([plural], 'csv'), 'text/csv', csvOf(header, lines))
      setState('')
    } catch (error) {
      setState(reasonOf(error))
    }
  }
  return (
    <button type="button" onClick={() => void run()} title="Download the filtered list as CSV">
      <Icon name="download" /> {state === '' ? 'CSV' : state}
    </button>
  )
}

async function allPages<Row>(path: string): Promise<readonly Row[]> {
  const rows: Row[] = []
  for (let page = 1; rows.length < FILE_ROWS_MAX; page += 1) {
    const asked = path
      .replace(/([?&])page=\d+/, `$1page=${page}`)
      .replace(/page_size=\d+/, `page_size=${FILE_PAGE_SIZE}`)
    const { items, page_count: count } = await callApi<Page<Row>>(asked)
    rows.push(...items)
    if (page >= count) break
  }
  return rows
}
