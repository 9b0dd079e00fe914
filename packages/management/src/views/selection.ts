/** Applies the query parameters of lists: columns, sorting, paging and the name filter. */

import { ITEM_US, stringifyJson } from '@warren/kernel'
import type { Json } from '@warren/model'
import { inSlices } from '@warren/operations'
import { badRequest } from '../http/http-error.ts'
import { list, type Reply } from '../http/reply.ts'
import { isObject, type JsonObject } from '../http/request-body.ts'
import { nameMatcher } from './name-matcher.ts'

const PAGE_SIZE = 100
const PAGE_SIZE_MAX = 500
/** A pattern may list several names of 255 bytes. */
const NAME_FILTER_LENGTH_MAX = 1_024
/** Responses are nested less than half as deep. */
const COLUMN_DEPTH_MAX = 16

interface Page {
  readonly number: number
  readonly size: number
}

/** Returns undefined if the request is for the whole list. */
export function pageOf(query: URLSearchParams): Page | undefined {
  const page = query.get('page')
  const size = query.get('page_size')
  if (page === null) return undefined
  const number = wholeNumber(page)
  const items = size === null || size === '' ? PAGE_SIZE : wholeNumber(size)
  if (number !== undefined && items !== undefined && number > 0 && items > 0 && items <= PAGE_SIZE_MAX) {
    return { number, size: items }
  }
  const reason = `Invalid pagination parameters: page number ${page}, page size ${size ?? 'undefined'}`
  throw badRequest(reason, 'invalid_pagination_parameters')
}

function wholeNumber(text: string): number | undefined {
  return /^\d{1,9}$/.test(text) ? Number(text) : undefined
}

/** Only a page is filtered by name (RabbitMQ). */
export function nameFilter(query: URLSearchParams): (name: string) => boolean {
  const wanted = query.get('name') ?? ''
  if (wanted === '' || query.get('page') === null) return () => true
  if (wanted.length > NAME_FILTER_LENGTH_MAX)
    throw badRequest(`the name filter exceeds the limit of ${NAME_FILTER_LENGTH_MAX} characters`)
  if (query.get('use_regex') !== 'true') {
    const lower = wanted.toLowerCase()
    return (name) => name.toLowerCase().includes(lower)
  }
  return nameMatcher(`(?i)${wanted}`, () => badRequest('Pagination parameters are invalid'))
}

/** Also matches a connection's client-provided name, MQTT client id or container id, and the queue of a job. */
export function isNamed(item: JsonObject, matches: (name: string) => boolean): boolean {
  const details = item['protocol_details'] ?? item['details']
  const own = [item['user_provided_name'], valueAt(details, ['client_id']), valueAt(details, ['container_id'])]
  return (
    matches(String(item['name'] ?? item['queue'] ?? '')) ||
    own.some((name) => name !== undefined && name !== '' && matches(String(name)))
  )
}

/** Returns the nested value, or undefined. */
function valueAt(item: Json | undefined, path: readonly string[]): Json | undefined {
  let value = item
  for (const key of path) {
    if (!isObject(value) || !Object.hasOwn(value, key)) return undefined
    value = value[key]
  }
  return value
}

/** The selected fields by name. Undefined selects the whole value. */
type Columns = ReadonlyMap<string, Columns | undefined>

/** Keeps only the fields in `columns=a,b.c`. If `b` is an array, `c` is kept of each element. */
export function withColumns(query: URLSearchParams): (item: JsonObject) => JsonObject {
  const columns = query.get('columns')
  if (columns === null || columns === '') return (item) => item
  const paths = columns.split(',').map((column) => column.trim().split('.'))
  if (paths.some((path) => path.length > COLUMN_DEPTH_MAX))
    throw badRequest(`a column exceeds the nesting limit of ${COLUMN_DEPTH_MAX} levels`)
  const wanted = columnsOf(paths)
  return (item) => picked(item, wanted) as JsonObject // The input is an object.
}

/** Whether the response shows, or is sorted by, a field that matches: costly fields are computed only then. */
export function hasColumn(query: URLSearchParams, fields: RegExp): boolean {
  const columns = query.get('columns') ?? ''
  return columns === '' || fields.test(`${columns} ${query.get('sort') ?? ''}`)
}

/** Whether `columns` names the field. Some fields cost so much that a response has them only then. */
export function isNamedColumn(query: URLSearchParams, name: string): boolean {
  return query.get('columns')?.split(',').includes(name) === true
}

function columnsOf(paths: readonly (readonly string[])[]): Columns {
  const inner = Map.groupBy(paths, ([name]) => name ?? '')
  const subpaths = [...inner].map(([name, own]) => [name, own.map((path) => path.slice(1))] as const)
  return new Map(
    subpaths.map(([name, own]) => [name, own.some((rest) => rest.length === 0) ? undefined : columnsOf(own)]),
  )
}

/** `b.c` gives an empty `b` if there is no `c`. */
function picked(value: Json | undefined, columns: Columns | undefined): Json | undefined {
  if (columns === undefined) return value
  if (Array.isArray(value)) return (value as readonly Json[]).map((one) => picked(one, columns) ?? {})
  if (!isObject(value)) return undefined
  const own = [...columns].filter(([name]) => Object.hasOwn(value, name))
  const selected = own.map(([name, inner]) => [name, picked(value[name], inner)] as const)
  return Object.fromEntries(selected.filter((entry): entry is [string, Json] => entry[1] !== undefined))
}

/** Erlang's term order, applied to JSON: absent values, numbers, atoms, objects, arrays, strings. */
function rank(value: Json | undefined): number {
  if (value === undefined) return 0
  if (typeof value === 'number') return 1
  if (typeof value === 'boolean' || value === null) return 2
  if (typeof value === 'string') return 5
  return Array.isArray(value) ? 4 : 3
}

function compare(left: Json | undefined, right: Json | undefined): number {
  const difference = rank(left) - rank(right)
  if (difference !== 0) return difference
  if (typeof left === 'number' && typeof right === 'number') return left - right
  const [a, b] = typeof left === 'string' ? [left, String(right)] : [stringifyJson(left), stringifyJson(right)]
  return a === b ? 0 : (a ?? '') < (b ?? '') ? -1 : 1
}

/** The path of the field in `sort`; empty if the request has none. */
export function sortPath(query: URLSearchParams): readonly string[] {
  const sort = query.get('sort')
  return sort === null || sort === '' ? [] : sort.split('.')
}

export function sorted<Item extends JsonObject>(items: Item[], query: URLSearchParams): Item[] {
  const path = sortPath(query)
  if (path.length > 0) {
    const keyed = items.map((item) => ({ item, key: valueAt(item, path) }))
    keyed.sort((left, right) => compare(left.key, right.key))
    items = keyed.map(({ item }) => item)
  }
  return query.get('sort_reverse') === 'true' ? items.reverse() : items
}

/** The response for one page. `filtered` and `total` count the items after and before the name filter. */
export function pageReply(
  page: Page,
  items: readonly Json[],
  { filtered, total }: { readonly filtered: number; readonly total: number },
): Reply {
  const before = `{"filtered_count":${filtered},"item_count":${items.length},"items":`
  const after = `,"page":${page.number},"page_count":${pageCount(page, filtered)},"page_size":${page.size},"total_count":${total}}`
  return { kind: 'list', items, before, after }
}

function pageCount({ size }: Page, items: number): number {
  return Math.ceil(items / size)
}

/** Returns the items of the page. Throws HttpError if the page is beyond the last one. */
export function slicePage<Item>(page: Page, items: readonly Item[]): readonly Item[] {
  if (page.number > Math.max(1, pageCount(page, items.length))) {
    const reason = `Page out of range, page: ${page.number} page size: ${page.size}, len: ${items.length}`
    throw badRequest(reason, 'page_out_of_range')
  }
  return items.slice((page.number - 1) * page.size, page.number * page.size)
}

/** The response for a list, with the query applied. `isPaged` is whether the route supports paging. */
export function selected(items: readonly JsonObject[], query: URLSearchParams, isPaged = false): Reply {
  const columns = withColumns(query)
  const page = isPaged ? pageOf(query) : undefined
  if (page === undefined) return list(mapped(sorted([...items], query), columns))
  const matches = nameFilter(query)
  const filtered = sorted(
    items.filter((item) => isNamed(item, matches)),
    query,
  )
  const shown = slicePage(page, filtered).map(columns)
  return pageReply(page, shown, { filtered: filtered.length, total: items.length })
}

export function* mapped<From, To>(items: Iterable<From>, change: (item: From) => To): Iterable<To> {
  for (const item of items) yield change(item)
}

/** Builds the objects of a list in slices, so that clients and heartbeats are served. */
export function mapInBatches<From, To>(items: readonly From[], change: (item: From) => To): Promise<To[]> {
  return inSlices().map(items, ITEM_US.apiObject, change)
}
