/** A list's filter, sort order and page. They are applied in the browser for lists that the API does not page. */
import type { Page } from '../../state/api-types.ts'

export interface Selection {
  /** A case-insensitive substring, or `/pattern/`. */
  readonly name: string
  /** A field name, prefixed with `-` for descending order. */
  readonly sort: string
  /** Starts at 1. */
  readonly page: number
}

const PAGE_SIZE = 100
/** Larger tables take too long to re-render. */
export const ROWS_MAX = 200

export function selectionInAddress(query: Readonly<Record<string, string>>, preset = ''): Selection {
  const page = Number(query['page'])
  return {
    name: query['name'] ?? '',
    sort: query['sort'] ?? preset,
    page: Number.isInteger(page) && page > 0 ? page : 1,
  }
}

/** Returns the pattern between the slashes, or undefined for a plain substring. */
function patternOf(name: string): string | undefined {
  return /^\/(.+)\/$/.exec(name)?.[1]
}

export function selectionQuery({ name, sort, page }: Selection): Readonly<Record<string, string | undefined>> {
  const pattern = patternOf(name)
  return {
    page: String(page),
    page_size: String(PAGE_SIZE),
    ...(name === '' ? {} : { name: pattern ?? name, use_regex: pattern === undefined ? undefined : 'true' }),
    ...(sort === '' ? {} : { sort: sort.replace(/^-/, ''), sort_reverse: sort.startsWith('-') ? 'true' : undefined }),
  }
}

/** Throws SyntaxError for an invalid pattern. */
export function filterLocally<Row>(
  rows: readonly Row[],
  { name, sort }: Selection,
  nameOf: (row: Row) => string,
): readonly Row[] {
  const matches = matcher(name)
  const found = rows.filter((row) => matches(nameOf(row)))
  if (sort !== '') found.sort(orderOf(sort.replace(/^-/, '').split('.'), sort.startsWith('-') ? -1 : 1))
  return found
}

/** Returns one page. Throws SyntaxError for an invalid pattern. */
export function pageLocally<Row>(rows: readonly Row[], wanted: Selection, nameOf: (row: Row) => string): Page<Row> {
  const { page } = wanted
  const found = filterLocally(rows, wanted, nameOf)
  const pages = Math.max(1, Math.ceil(found.length / PAGE_SIZE))
  const shown = Math.min(page, pages)
  return {
    items: found.slice((shown - 1) * PAGE_SIZE, shown * PAGE_SIZE),
    page: shown,
    page_count: pages,
    page_size: PAGE_SIZE,
    filtered_count: found.length,
    total_count: rows.length,
  }
}

function matcher(name: string): (text: string) => boolean {
  const pattern = patternOf(name)
  if (pattern !== undefined) {
    const compiled = new RegExp(pattern, 'iu')
    return (text) => compiled.test(text)
  }
  const wanted = name.toLowerCase()
  return (text) => text.toLowerCase().includes(wanted)
}

function orderOf(path: readonly string[], direction: 1 | -1): (left: unknown, right: unknown) => number {
  return (left, right) => {
    const [a, b] = [valueAt(left, path), valueAt(right, path)]
    if (typeof a === 'number' && typeof b === 'number') return (a - b) * direction
    // Missing values sort last in both directions.
    if (a === undefined || b === undefined) return a === b ? 0 : a === undefined ? 1 : -1
    return String(a).localeCompare(String(b), 'en') * direction
  }
}

function valueAt(row: unknown, path: readonly string[]): unknown {
  let value = row
  for (const key of path) value = typeof value === 'object' && value !== null ? Reflect.get(value, key) : undefined
  return value ?? undefined
}
