/** Which part of a list is wanted, as its address says it, and the same done here for lists that the API gives whole. */
import type { Page } from '../../state/shapes.ts'

export interface Selection {
  /** A part of the name whatever the case, or `/pattern/`. */
  readonly name: string
  /** `messages`, or `-messages` for the largest first. */
  readonly sort: string
  /** From 1. */
  readonly page: number
}

export const PAGE_SIZE = 100
/** Of any table: more take too long to draw anew. */
export const ROWS_MAX = 200

export function selectionOf(query: Readonly<Record<string, string>>, preset = ''): Selection {
  const page = Number(query['page'])
  return {
    name: query['name'] ?? '',
    sort: query['sort'] ?? preset,
    page: Number.isInteger(page) && page > 0 ? page : 1,
  }
}

/** The text between the slashes of a pattern; undefined for a plain text. */
export function patternOf(name: string): string | undefined {
  return /^\/(.+)\/$/.exec(name)?.[1]
}

/** As the API takes it. */
export function selectionQuery({ name, sort, page }: Selection): Readonly<Record<string, string | undefined>> {
  const pattern = patternOf(name)
  return {
    page: String(page),
    page_size: String(PAGE_SIZE),
    ...(name === '' ? {} : { name: pattern ?? name, use_regex: pattern === undefined ? undefined : 'true' }),
    ...(sort === '' ? {} : { sort: sort.replace(/^-/, ''), sort_reverse: sort.startsWith('-') ? 'true' : undefined }),
  }
}

/** Throws SyntaxError for a pattern that is none. */
export function foundHere<Row>(
  rows: readonly Row[],
  { name, sort }: Selection,
  nameOf: (row: Row) => string,
): readonly Row[] {
  const matches = matcher(name)
  const found = rows.filter((row) => matches(nameOf(row)))
  if (sort !== '') found.sort(orderOf(sort.replace(/^-/, '').split('.'), sort.startsWith('-') ? -1 : 1))
  return found
}

/** One page of them. Throws as `foundHere`. */
export function selectHere<Row>(rows: readonly Row[], wanted: Selection, nameOf: (row: Row) => string): Page<Row> {
  const { page } = wanted
  const found = foundHere(rows, wanted, nameOf)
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
    // What has no value comes last, whichever way.
    if (a === undefined || b === undefined) return a === b ? 0 : a === undefined ? 1 : -1
    return String(a).localeCompare(String(b), 'en') * direction
  }
}

function valueAt(row: unknown, path: readonly string[]): unknown {
  let value = row
  for (const key of path) value = typeof value === 'object' && value !== null ? Reflect.get(value, key) : undefined
  return value ?? undefined
}
