/** Builds the rows of a list from named columns. */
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
