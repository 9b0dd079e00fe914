/** Flattens an object for the tabular formats: `memory.total`, `listeners.0.port`. */
import type { Json } from '@warren/rpc/client'
import { isFacts } from './facts.ts'
import { type Formatter, listWriter } from './list-writer.ts'

type FlatFact = readonly [name: string, value: Json]

/** CSV has one column for each value, and a table has one row for each. */
export function writeFlat(
  value: Json,
  formatter: Extract<Formatter, 'csv' | 'pretty_table'>,
  write: (text: string) => void,
): void {
  const facts = flattened('', value)
  const isWide = formatter === 'csv'
  const columns = isWide ? facts.map(([name]) => name) : ['name', 'value']
  const writer = listWriter(formatter, { columns, kinds: {}, hasHeader: true }, write)
  if (isWide) writer.row(Object.fromEntries(facts))
  else for (const [name, fact] of facts) writer.row({ name, value: fact })
  writer.end()
}

function flattened(name: string, value: Json): readonly FlatFact[] {
  const inner = isFacts(value) ? Object.entries(value) : Array.isArray(value) ? [...value.entries()] : undefined
  if (inner === undefined) return [[name, value]]
  // A part of a JSON value.
  return inner.flatMap(([key, below]) => flattened(name === '' ? String(key) : `${name}.${key}`, below as Json))
}
