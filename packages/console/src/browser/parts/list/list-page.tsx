/** A list page with filtering, column choice, sorting, paging, selection and CSV export. The URL stores the view. */
import type { ComponentChildren, JSX } from 'preact'
import { useEffect, useState } from 'preact/hooks'
import { address, changeQuery } from '../../state/address-bar.ts'
import { callApi, reasonOf, withQuery } from '../../state/api.ts'
import type { Page } from '../../state/api-types.ts'
import { type Live, useLive } from '../../state/live.ts'
import { chooseColumns, savedColumns } from '../../state/settings.ts'
import { counted, countText } from '../../text/amounts.ts'
import { csvOf, fileName } from '../../text/csv.ts'
import { visibleText } from '../../text/visible-text.ts'
import { save } from '../download.ts'
import { GapNote, type GapProps, IfComplete, useGap } from '../gaps.tsx'
import { Icon } from '../icon.tsx'
import { Failure, Loading, Notice } from '../notice.tsx'
import { answeredColumns, type Column, columnsQuery, relevantColumns, shownColumns } from './column.tsx'
import { useFrozenRows } from './frozen-rows.ts'
import { filterLocally, pageLocally, type Selection, selectionInAddress, selectionQuery } from './selection.ts'
import { Table } from './table.tsx'

interface ListPageProps<Row> extends GapProps {
  /** The singular noun, such as `queue`. */
  readonly noun: string
  /** Only needed for irregular plurals. */
  readonly plural?: string
  readonly title: string
  /** The API path. */
  readonly path: string
  /** Whether the API pages the list. Otherwise the browser filters, sorts and pages it. */
  readonly isPaged?: boolean
  readonly columns: readonly Column<Row>[]
  /** See `Table`. */
  readonly isOneLine?: boolean
  readonly keyOf: (row: Row) => string
  readonly nameOf: (row: Row) => string
  readonly sort?: string
  /** API fields needed in addition to those of the columns. */
  readonly fields?: readonly string[]
  readonly filters?: ComponentChildren
  readonly actions?: ComponentChildren
  /** Renders the actions for the selected rows. `keep` leaves the failed rows selected. */
  readonly bulk?: (rows: readonly Row[], keep: (failed?: readonly Row[]) => void) => ComponentChildren
  /** Shown when the unfiltered list is empty, and nothing in `dependsOn` is missing. */
  readonly empty: ComponentChildren
}

export function ListPage<Row>(props: ListPageProps<Row>): JSX.Element {
  const { noun, title, keyOf, bulk, filters, actions } = props
  const columns = relevantColumns(props.columns)
  const [chosen, setChosen] = useState(() => savedColumns(noun))
  const [selected, select] = useState<ReadonlySet<string>>(new Set())
  const shown = shownColumns(columns, chosen)
  const wanted = selectionInAddress(address.value.query, props.sort)
  const { live, page, error } = usePage(props, shown, wanted)
  const { rows, isOld, release, watch } = useFrozenRows(page?.items ?? [], keyOf, JSON.stringify([live.path, wanted]))
  const isPartial = useGap(props.dependsOn) !== undefined
  const picked = rows.filter((row) => selected.has(keyOf(row)))
  // A row that leaves the list must not return selected, because the user may no longer expect that.
  useEffect(() => {
    if (picked.length < selected.size) select(new Set(picked.map(keyOf)))
  }, [picked.length, selected])
  return (
    <>
      <header class="page-head">
        <h1>
          {title}{' '}
          {page === undefined || (isPartial && page.total_count === 0) ? null : (
            <span class="quiet">{sizeText(page, props)}</span>
          )}
        </h1>
        <div class="actions">{actions}</div>
      </header>
      <ListTools
        noun={noun}
        filters={filters}
        columns={columns}
        shown={shown}
        wanted={wanted}
        path={pathOf(props, columns, wanted)}
        isPaged={props.isPaged === true}
        plural={props.plural ?? `${noun}s`}
        rows={
          Array.isArray(live.value) && error === undefined ? filterLocally<Row>(live.value, wanted, props.nameOf) : []
        }
        isWrong={error !== undefined && wanted.name !== ''}
        onChoose={(next) => {
          chooseColumns(noun, next)
          setChosen(next)
        }}
        chosen={chosen}
      />
      {bulk === undefined || picked.length === 0 ? null : (
        <div class="bulk">
          <b>{counted(picked.length, noun, props.plural)} selected</b>{' '}
          {bulk(picked, (failed = []) => select(new Set(failed.map(keyOf))))}
          <button type="button" class="plain" onClick={() => select(new Set())}>
            Clear
          </button>
        </div>
      )}
      {live.error === undefined || (live.value !== undefined && live.error.status === 0) ? null : (
        <Failure error={live.error} what={props.plural ?? `${noun}s`} />
      )}
      {page === undefined ? (
        live.error === undefined && error === undefined ? (
          <Loading />
        ) : null
      ) : (
        <div class={live.error === undefined ? undefined : 'stale'}>
          {rows.length === 0 ? (
            <Nothing page={page} {...props} wanted={wanted} />
          ) : (
            <Table
              label={title}
              rows={rows}
              keyOf={keyOf}
              watch={watch}
              selected={selected}
              columns={answeredColumns(shown, live.path)}
              isOneLine={props.isOneLine}
              sort={wanted.sort}
              onSort={(sort) => changeQuery({ sort, page: undefined }, true)}
              onSelect={bulk === undefined ? undefined : select}
            />
          )}
          {page.total_count === 0 || (rows.length === 0 && wanted.name === '') ? null : (
            <GapNote dependsOn={props.dependsOn} />
          )}
          <Pages page={page} isOld={isOld} onRelease={release} />
        </div>
      )}
    </>
  )
}

function sizeText(
  { filtered_count: found, total_count: total }: Page<unknown>,
  { noun, plural }: Pick<ListPageProps<never>, 'noun' | 'plural'>,
): string {
  return found === total ? counted(total, noun, plural) : `${found} of ${counted(total, noun, plural)}`
}

function pathOf<Row>(
  { path, isPaged, fields = [] }: ListPageProps<Row>,
  columns: readonly Column<Row>[],
  wanted: Selection,
): string {
  return withQuery(path, { ...(isPaged ? selectionQuery(wanted) : {}), ...columnsQuery(columns, fields) })
}

/** Loads the page selected by the URL. `page` is undefined while loading. */
function usePage<Row>(props: ListPageProps<Row>, shown: readonly Column<Row>[], wanted: Selection) {
  const { isPaged, nameOf } = props
  const parameters = Object.fromEntries(shown.flatMap(({ query = {} }) => Object.entries(query)))
  const live: Live<Page<Row> | readonly Row[]> = useLive(withQuery(pathOf(props, shown, wanted), parameters))
  const { value } = live
  useEffect(() => {
    // The requested page no longer exists because rows were deleted.
    if (isPaged && live.error?.status === 400 && wanted.page > 1) changeQuery({ page: undefined })
  }, [live.error])
  if (value === undefined) return { live, page: undefined, error: live.error }
  if (!Array.isArray(value)) return { live, page: value as Page<Row>, error: live.error }
  try {
    return { live, page: pageLocally(value as readonly Row[], wanted, nameOf), error: undefined }
  } catch (error) {
    return { live, page: pageLocally(value as readonly Row[], { ...wanted, name: '' }, nameOf), error }
  }
}

function Nothing<Row>({
  page,
  noun,
  plural,
  empty,
  dependsOn,
  wanted,
}: ListPageProps<Row> & { page: Page<Row>; wanted: Selection }): JSX.Element {
  if (page.total_count === 0 || wanted.name === '')
    return (
      <div class="empty">
        <IfComplete what={plural ?? `${noun}s`} dependsOn={dependsOn}>
          {empty}
        </IfComplete>
      </div>
    )
  return (
    <Notice tone="plain" title={`No matches for “${wanted.name}” in ${counted(page.total_count, noun, plural)}.`}>
      <button type="button" onClick={() => changeQuery({ name: undefined, page: undefined })}>
        Show all
      </button>
    </Notice>
  )
}

interface PagesProps {
  readonly page: Page<unknown>
  readonly isOld: boolean
  readonly onRelease: () => void
}

/** Pagination controls, and the button that releases a frozen row order. */
function Pages({ page, isOld, onRelease }: PagesProps): JSX.Element {
  const { page: number, page_count: count, page_size: size, filtered_count: found } = page
  const turn = (to: number): void => changeQuery({ page: to === 1 ? undefined : String(to) }, true)
  const first = (number - 1) * size + 1
  return (
    <div class="pages">
      {count <= 1 ? null : (
        <nav aria-label="pages">
          <button type="button" disabled={number <= 1} onClick={() => turn(number - 1)}>
            Previous
          </button>
          <span>
            {countText(first)} to {countText(Math.min(found, first + size - 1))} of {countText(found)}
          </span>
          <button type="button" disabled={number >= count} onClick={() => turn(number + 1)}>
            Next
          </button>
        </nav>
      )}
      {/* Always rendered, so that the layout does not shift. */}
      <button type="button" class={`plain ${isOld ? '' : 'unseen'}`} disabled={!isOld} onClick={onRelease}>
        The order has changed: refresh the list
      </button>
    </div>
  )
}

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

/** A list's toolbar: filter, column menu and CSV export. */

function ListTools<Row>(props: ToolsProps<Row>): JSX.Element {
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
