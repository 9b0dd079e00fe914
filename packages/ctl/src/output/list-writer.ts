/** Lists in the formats that --formatter names, written row by row where the format allows it. */
import { assertNever } from '@warren/kernel'
import type { Json } from '@warren/rpc/client'
import { type CellKind, cellTerm, showCell } from './cell.ts'
import { atom, erlangList, showTerm, type Term, tuple } from './erlang-term.ts'
import { isFacts } from './facts.ts'

export const FORMATTERS = ['table', 'pretty_table', 'csv', 'json', 'json_stream', 'erlang'] as const
export type Formatter = (typeof FORMATTERS)[number]

interface ListShape {
  readonly columns: readonly string[]
  readonly kinds: Readonly<Record<string, CellKind>>
  readonly hasHeader: boolean
  /** Only for the format `table`. */
  readonly hasHeaderIfEmpty?: boolean
}
export type Row = { readonly [column: string]: Json }

/** An empty list prints nothing, except in the `json` and `erlang` formats. */
export interface ListWriter {
  row(row: Row): void
  end(): void
}

export function listWriter(formatter: Formatter, shape: ListShape, write: (text: string) => void): ListWriter {
  switch (formatter) {
    case 'table':
      return lineWriter(
        shape.hasHeader ? shape.columns.join('\t') : undefined,
        (row) => cells(row, shape).join('\t'),
        write,
        shape.hasHeaderIfEmpty,
      )
    case 'pretty_table':
      return prettyTableWriter(shape, write)
    case 'csv':
      return lineWriter(csvLine(shape.columns), (row) => csvLine(cells(row, shape, csvCell)), write)
    case 'json':
      return jsonWriter(shape, write)
    case 'json_stream':
      return { row: (row) => write(`${JSON.stringify(chosen(row, shape))}\n`), end: () => undefined }
    case 'erlang':
      return erlangWriter(shape, write)
    default:
      return assertNever(formatter)
  }
}

/** Returns a whole table in the `pretty_table` format; empty without rows. */
export function prettyTable(rows: readonly Row[], columns: readonly string[] = Object.keys(rows[0] ?? {})): string {
  let text = ''
  const writer = prettyTableWriter({ columns, kinds: {}, hasHeader: true }, (part) => {
    text += part
  })
  for (const row of rows) writer.row(row)
  writer.end()
  return text
}

function lineWriter(
  header: string | undefined,
  line: (row: Row) => string,
  write: (text: string) => void,
  hasHeaderIfEmpty = false,
): ListWriter {
  let isFirst = true
  return {
    row(row) {
      if (isFirst && header !== undefined) write(`${header}\n`)
      isFirst = false
      write(`${line(row)}\n`)
    },
    end() {
      if (isFirst && hasHeaderIfEmpty && header !== undefined) write(`${header}\n`)
    },
  }
}

function csvLine(values: readonly string[]): string {
  return values.map((value) => `"${withoutFormula(value).replaceAll('"', '""')}"`).join(',')
}

/** A spreadsheet evaluates a formula even in quotes, unless an apostrophe precedes it. A negative number is no formula. */
function withoutFormula(value: string): string {
  return /^\s*[=+\-@]/.test(value) && !/^-\d+(\.\d+)?(e[+-]?\d+)?$/.test(value) ? `'${value}` : value
}

/** A quoted value may hold tabs and line feeds. The output escapes all other control characters. */
function csvCell(value: Json, kind: CellKind): string {
  return typeof value === 'string' ? value : showCell(value, kind)
}

function jsonWriter(shape: ListShape, write: (text: string) => void): ListWriter {
  let isFirst = true
  return {
    row(row) {
      write(`${isFirst ? '[\n' : ','}${JSON.stringify(chosen(row, shape))}\n`)
      isFirst = false
    },
    end: () => write(isFirst ? '[\n]\n' : ']\n'),
  }
}

function erlangWriter(shape: ListShape, write: (text: string) => void): ListWriter {
  const rows: Term[] = []
  return {
    row(row) {
      const pairs = shape.columns.map((column) =>
        tuple(atom(column), cellTerm(row[column] ?? null, shape.kinds[column] ?? 'text')),
      )
      rows.push(erlangList(pairs))
    },
    end: () => write(`${showTerm(erlangList(rows))}\n`),
  }
}

function prettyTableWriter(shape: ListShape, write: (text: string) => void): ListWriter {
  const rows: (readonly string[])[] = []
  return {
    row: (row) => rows.push(cells(row, shape)),
    end() {
      if (rows.length === 0) return
      const lines = shape.hasHeader ? [shape.columns, ...rows] : rows
      const widths = shape.columns.map((_, at) =>
        lines.reduce((width, line) => Math.max(width, displayWidth(line[at] ?? '')), 0),
      )
      const rule = (left: string, middle: string, right: string): string =>
        `${left}${widths.map((width) => '─'.repeat(width + 2)).join(middle)}${right}\n`
      const between = rule('├', '┼', '┤')
      for (const [number, line] of lines.entries()) {
        const above = number === 0 ? rule('┌', '┬', '┐') : between
        write(`${above}│ ${line.map((cell, at) => pad(cell, widths[at] ?? 0)).join(' │ ')} │\n`)
      }
      write(rule('└', '┴', '┘'))
    },
  }
}

function cells(row: Row, { columns, kinds }: ListShape, show = showCell): readonly string[] {
  return columns.map((column) => show(row[column] ?? null, kinds[column] ?? 'text'))
}

function chosen(row: Row, { columns }: ListShape): Row {
  return Object.fromEntries(columns.map((column) => [column, row[column] ?? null]))
}

function pad(text: string, width: number): string {
  return text + ' '.repeat(Math.max(0, width - displayWidth(text)))
}

/** Counts code points. A wide character counts as one column. */
function displayWidth(text: string): number {
  return [...text].length
}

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

/** The names are paths: `memory.total`, `listeners.0.port`. */
function flattened(name: string, value: Json): readonly FlatFact[] {
  const inner = isFacts(value) ? Object.entries(value) : Array.isArray(value) ? [...value.entries()] : undefined
  if (inner === undefined) return [[name, value]]
  // A part of a JSON value.
  return inner.flatMap(([key, below]) => flattened(name === '' ? String(key) : `${name}.${key}`, below as Json))
}
