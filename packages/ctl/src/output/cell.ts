/** Formats one cell of a list as text or as an Erlang term. */
import type { Json } from '@warren/rpc/client'
import { atom, binary, erlangList, escapeString, number, type Term, tuple, verbatim } from './erlang-term.ts'
import { octalEscape } from './terminal-safe.ts'

/**
 * The type of a column beyond its JSON type. `atom`, `pid` and `text` are strings, and `words` and `pids` are lists.
 * `table` is a typed field table. `version` is a list of numbers shown as a tuple. `state` is an atom, or a list shown
 * as a tuple, and `states` is a list of those. `time` is milliseconds since 1970, shown in ISO 8601.
 */
export type CellKind = 'text' | 'atom' | 'pid' | 'pids' | 'table' | 'words' | 'version' | 'state' | 'states' | 'time'

type TypedEntry = readonly [name: string, type: string, value: Json]

/** The form for tab-separated rows. */
export function showCell(value: Json, kind: CellKind): string {
  // Tabs and line feeds are escaped too, so that a value can neither end a row nor start a column.
  return cellText(value, kind).replace(/\p{Cc}/gu, octalEscape)
}

function cellText(value: Json, kind: CellKind): string {
  if (value === null) return ''
  if (kind === 'time' && typeof value === 'number') return new Date(value).toJSON() ?? String(value)
  if (!isList(value)) return typeof value === 'object' ? JSON.stringify(value) : String(value)
  switch (kind) {
    case 'table':
      return showTable(value)
    case 'version':
      return `{${value.join(',')}}`
    case 'state':
      return `{${value.join(', ')}}`
    case 'states':
      return `[${value.map((element) => cellText(element, 'state')).join(', ')}]`
    default:
      return `[${value.map((element) => cellText(element, 'text')).join(', ')}]`
  }
}

export function cellTerm(value: Json, kind: CellKind): Term {
  if (value === null) return atom('undefined')
  if (typeof value === 'number') return number(value)
  if (typeof value === 'boolean') return atom(String(value))
  if (typeof value === 'string') return textTerm(value, kind)
  if (!isList(value)) return binary(JSON.stringify(value))
  if (kind === 'table') return erlangList(value.filter(isTypedEntry).map(typedTerm))
  if (kind === 'state') return tuple(...value.map((element) => cellTerm(element, 'atom')))
  if (kind === 'version') return tuple(...value.map((element) => cellTerm(element, 'text')))
  if (kind === 'states') return erlangList(value.map((element) => cellTerm(element, 'state')))
  return erlangList(value.map((element) => cellTerm(element, kind === 'pids' ? 'pid' : 'atom')))
}

function textTerm(value: string, kind: CellKind): Term {
  if (kind === 'atom' || kind === 'state') return atom(value)
  if (value === '' && kind !== 'text') return atom('')
  return kind === 'pid' ? verbatim(value) : binary(value)
}

function typedTerm([name, type, value]: TypedEntry): Term {
  return tuple(binary(name), atom(type), typedValueTerm(type, value))
}

function typedValueTerm(type: string, value: Json): Term {
  if (type === 'table' && isList(value)) return erlangList(value.filter(isTypedEntry).map(typedTerm))
  if (type === 'array' && isList(value)) {
    return erlangList(
      value.filter(isTypedValue).map(([member, inner]) => tuple(atom(member), typedValueTerm(member, inner))),
    )
  }
  return cellTerm(value, 'text')
}

/** `[{"x-max-length",10},{"arr",[1,"two"]}]` */
function showTable(entries: readonly Json[]): string {
  const shown = entries
    .filter(isTypedEntry)
    .map(([name, type, value]) => `{"${escapeString(name)}",${showTyped(type, value)}}`)
  return `[${shown.join(',')}]`
}

function showTyped(type: string, value: Json): string {
  if (value === null) return 'undefined'
  if (type === 'table' && isList(value)) return showTable(value)
  if (type === 'array' && isList(value)) {
    return `[${value
      .filter(isTypedValue)
      .map(([member, inner]) => showTyped(member, inner))
      .join(',')}]`
  }
  return typeof value === 'string' ? `"${escapeString(value)}"` : String(value)
}

function isList(value: Json): value is readonly Json[] {
  return Array.isArray(value)
}

function isTypedEntry(entry: Json): entry is TypedEntry {
  return isList(entry) && entry.length === 3 && typeof entry[0] === 'string' && typeof entry[1] === 'string'
}

function isTypedValue(value: Json): value is readonly [string, Json] {
  return isList(value) && value.length === 2 && typeof value[0] === 'string'
}
