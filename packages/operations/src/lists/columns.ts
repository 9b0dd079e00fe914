/** Builds the rows of a list from named columns. */

import type { FieldTable, FieldValue } from '@warren/codec'
import { assertNever } from '@warren/kernel'
import type { Json } from '@warren/model'

export type Columns<Item> = Readonly<Record<string, (item: Item) => Json>>
export type Row = { readonly [column: string]: Json }

/** The cell for a missing or unknown value, as in RabbitMQ's lists. */
export const ABSENT = ''

export function toRow<Item>(item: Item, columns: Columns<Item>, chosen: readonly string[]): Row {
  const row: Record<string, Json> = {}
  for (const column of chosen) row[column] = columns[column]?.(item) ?? ABSENT
  return row
}

/** A field table as RabbitMQ's command line gives it in JSON: `[["x-max-length","byte",10]]`. */
export function typedTable(table: FieldTable): Json {
  return table.map((entry) => [entry.name, entry.value.type, fieldJson(entry.value)])
}

/** Array members keep their types too: `[["byte",1],["longstr","two"]]`. */
function fieldJson(field: FieldValue): Json {
  switch (field.type) {
    case 'bool':
    case 'byte':
    case 'unsignedbyte':
    case 'short':
    case 'unsignedshort':
    case 'signedint':
    case 'unsignedint':
    case 'longstr':
      return field.value
    case 'float':
    case 'double':
      return Number.isFinite(field.value) ? field.value : String(field.value)
    case 'long':
    case 'timestamp':
      return Number(field.value) // A value above 2^53 is rounded.
    case 'decimal':
      return field.value / 10 ** field.scale
    case 'array':
      return field.value.map((member) => [member.type, fieldJson(member)])
    case 'table':
      return typedTable(field.value)
    case 'void':
      return null
    case 'binary':
      return Buffer.from(field.value).toString('base64')
    default:
      return assertNever(field)
  }
}
