/** Converts between typed argument values and API values, such as `5 min` and 300000. */

import type { Problem } from '@warren/operations/types'
import type { Table } from '../../state/api-types.ts'
import { ExactNumber, exactText, parseExact } from '../../text/exact-json.ts'
import { parseDuration } from '../../text/times.ts'

export type ArgumentKind = 'duration' | 'count' | 'bytes' | 'text' | 'yes' | 'number' | 'list' | 'json'

export interface KnownArgument {
  readonly name: string
  readonly title: string
  readonly kind: ArgumentKind
  readonly help: string
  /** The allowed values. */
  readonly choices?: readonly string[]
  /** The types of object that accept the key, such as `quorum`. Default: all. */
  readonly types?: readonly string[]
}

export function isAcceptedBy({ types }: KnownArgument, type: string): boolean {
  return types?.includes(type) ?? true
}

export interface ArgumentRow {
  /** A stable key for rendering. */
  readonly id: number
  readonly name: string
  readonly kind: ArgumentKind
  readonly text: string
}

export type ArgumentOutcome =
  | { readonly ok: true; readonly table: Readonly<Record<string, unknown>> }
  | { readonly ok: false; readonly problem: Problem }

export function argumentTable(rows: readonly ArgumentRow[]): ArgumentOutcome {
  const table = new Map<string, unknown>()
  for (const { name, kind, text } of rows) {
    if (name.trim() === '') return { ok: false, problem: { field: name, text: 'Every argument needs a name.' } }
    if (table.has(name)) return { ok: false, problem: { field: name, text: `“${name}” is set twice.` } }
    const value = argumentValue(kind, text)
    if (value === undefined) return { ok: false, problem: { field: name, text: `${name} must be ${WANTED[kind]}.` } }
    table.set(name, value)
  }
  return { ok: true, table: Object.fromEntries(table) }
}

const WANTED: Readonly<Record<ArgumentKind, string>> = {
  duration: 'a duration such as “30 s”, “5 min” or “2 h”, or milliseconds',
  count: 'a whole number',
  bytes: 'a size such as “64 MiB”, or a number of bytes',
  text: 'a string',
  yes: 'true or false',
  number: 'a number',
  list: 'comma-separated strings',
  json: 'JSON',
}

/** Returns undefined if `text` is invalid for the kind. */
export function argumentValue(kind: ArgumentKind, text: string): unknown {
  switch (kind) {
    case 'duration':
      return parseDuration(text)
    case 'count':
      return /^\d{1,15}$/.test(text.trim()) ? Number(text) : undefined
    case 'bytes':
      return parseBytes(text)
    case 'number':
      return /^-?\d+(?:\.\d+)?$/.test(text.trim()) ? exactNumber(text.trim()) : undefined
    case 'yes':
      return text === 'true'
    case 'list':
      return text
        .split(',')
        .map((part) => part.trim())
        .filter((part) => part !== '')
    case 'json':
      return parsedJson(text)
    default:
      return text
  }
}

function exactNumber(text: string): number | ExactNumber {
  return String(Number(text)) === text ? Number(text) : new ExactNumber(text)
}

function parsedJson(text: string): unknown {
  try {
    return parseExact(text)
  } catch {
    return undefined
  }
}

const SIZES: Readonly<Record<string, number>> = { '': 0, k: 1, m: 2, g: 3, t: 4 }

/** `64 MiB`, `64M` and `67108864` are the same. */
export function parseBytes(text: string): number | undefined {
  const match = /^(\d+(?:\.\d+)?)\s*([kmgt]?)(?:i?b)?$/i.exec(text.trim())
  const power = SIZES[match?.[2]?.toLowerCase() ?? 'none']
  return match === null || power === undefined ? undefined : Math.round(Number(match[1]) * 1024 ** power)
}

/** Converts an existing value to an editable row. */
export function rowOf(id: number, name: string, value: unknown, known: readonly KnownArgument[]): ArgumentRow {
  const kind = known.find((one) => one.name === name)?.kind ?? kindOf(value)
  const isList = kind === 'list' && Array.isArray(value)
  const text = isList ? value.join(', ') : typeof value === 'string' ? value : exactText(value)
  // The broker accepts some values that the usual kind does not, such as a delivery limit of -1.
  return { id, name, kind: argumentValue(kind, text) === undefined ? kindOf(value) : kind, text }
}

/** Converts a table to editable rows, except for the keys that have a form field of their own. */
export function rowsOf(
  table: Table | undefined,
  known: readonly KnownArgument[],
  ownKeys?: RegExp,
): readonly ArgumentRow[] {
  return Object.entries(table ?? {})
    .filter(([name]) => ownKeys?.test(name) !== true)
    .map(([name, value], id) => rowOf(id, name, value, known))
}

/** Removes the rows that belong to another type. Custom keys stay. */
export function rowsAcceptedBy(
  rows: readonly ArgumentRow[],
  known: readonly KnownArgument[],
  type: string,
): readonly ArgumentRow[] {
  return rows.filter(({ name }) => known.every((one) => one.name !== name || isAcceptedBy(one, type)))
}

function kindOf(value: unknown): ArgumentKind {
  if (typeof value === 'number' || value instanceof ExactNumber) return 'number'
  if (typeof value === 'boolean') return 'yes'
  return typeof value === 'string' ? 'text' : 'json'
}
