/** Prints the banner, the rows and the value of one command as they arrive. */
import type { Json } from '@warren/rpc/client'
import { factsTerm, showTerm } from '../output/erlang-term.ts'
import { isFacts } from '../output/facts.ts'
import { type Formatter, type ListWriter, listWriter, type Row, writeFlat } from '../output/list-writer.ts'
import type { Output } from '../output/terminal-safe.ts'
import type { Invocation, Result } from '../spec/command-spec.ts'

/** Programs parse these formats. */
const WITHOUT_BANNER: ReadonlySet<Formatter> = new Set(['json', 'json_stream', 'csv'])

export class ResultWriter {
  readonly #invocation: Invocation
  readonly #output: Output
  readonly #list: ListWriter | undefined
  #hasBanner = false

  constructor(invocation: Invocation, output: Output) {
    this.#invocation = invocation
    this.#output = output
    const { result } = invocation.spec
    this.#list = result.kind === 'list' ? this.#openList(result) : undefined
  }

  /** Once; further calls do nothing. */
  banner(): void {
    const { spec, formatter, isQuiet } = this.#invocation
    if (this.#hasBanner) return
    this.#hasBanner = true
    if (isQuiet || (formatter !== undefined && WITHOUT_BANNER.has(formatter))) return
    for (const line of [spec.banner?.(this.#invocation) ?? []].flat()) this.#output.write(`${line}\n`)
  }

  /** A row of a list, a line of progress, or a warning. */
  row(row: Json): void {
    if (!isFacts(row)) return
    if (this.#list !== undefined) this.#list.row(row)
    else if (typeof row['line'] === 'string') this.#output.write(`${row['line']}\n`)
    else if (typeof row['warning'] === 'string') this.#output.writeError(`Warning: ${row['warning']}\n`)
    else if (this.#invocation.isQuiet) return
    else if (typeof row['message'] === 'string') this.#output.write(`${row['message']}\n`)
    // Progress goes to standard error, so that standard output stays parseable.
    else if (typeof row['progress'] === 'string') this.#output.writeError(`${row['progress']}\n`)
  }

  /** Call this only if the command has succeeded. */
  risks(): void {
    for (const risk of this.#invocation.spec.risks?.(this.#invocation) ?? []) this.row({ warning: risk })
  }

  end(value: Json | undefined): void {
    const { result } = this.#invocation.spec
    this.risks()
    if (isFacts(value) && Array.isArray(value['warnings'])) {
      for (const warning of value['warnings']) this.#output.writeError(`Warning: ${warning}\n`)
    }
    if (result.kind === 'done') this.#endDone(result, value)
    else if (result.kind === 'facts') this.#endFacts(result, withoutWarnings(value))
    else this.#list?.end()
  }

  #openList(result: Extract<Result, { kind: 'list' }>): ListWriter {
    const { columns, formatter = 'table', hasHeader } = this.#invocation
    const { preset, formerNames = {} } = result
    // A program may read anything but a table on a terminal, so it gets the released columns in their positions.
    const isTable = formatter === 'table' || formatter === 'pretty_table'
    const isForPeople = isTable && this.#output.style.isTerminal
    const released = preset.map((column) => formerNames[column] ?? column)
    const forPrograms = isTable ? released : [...new Set([...released, ...preset])]
    const defaults = isForPeople ? preset : forPrograms
    const shape = {
      columns: columns.length > 0 ? columns : defaults,
      kinds: result.kinds ?? {},
      hasHeader: hasHeader && result.isHeaderless !== true,
      hasHeaderIfEmpty: result.hasHeaderIfEmpty === true && !this.#invocation.isQuiet,
    }
    const writer = listWriter(formatter, shape, (text) => this.#output.write(text))
    if (result.formerNames === undefined) return writer
    const currentNames = new Map(Object.entries(formerNames).map(([current, former]) => [former, current]))
    const shown = (cell: Json): Json => (isForPeople ? withCurrentFields(cell, currentNames) : cell)
    return { row: (row) => writer.row(withCurrentColumns(row, currentNames, shown)), end: () => writer.end() }
  }

  #endDone(result: Extract<Result, { kind: 'done' }>, value: Json | undefined): void {
    const { formatter, node, isQuiet } = this.#invocation
    const text = result.text?.(value, { invocation: this.#invocation, style: this.#output.style }) ?? ''
    if (formatter === 'json' || formatter === 'json_stream') {
      const shown = result.json?.(value) ?? text
      this.#output.write(`${JSON.stringify({ node, result: 'ok', ...(shown === '' ? {} : { value: shown }) })}\n`)
    } else if (text !== '' && !(isQuiet && result.isAdvice === true)) {
      this.#output.write(`${text}\n`)
    }
  }

  #endFacts(result: Extract<Result, { kind: 'facts' }>, value: Json): void {
    const { formatter } = this.#invocation
    if (formatter === 'json' || formatter === 'json_stream') this.#output.write(`${JSON.stringify(value)}\n`)
    else if (formatter === 'csv' || formatter === 'pretty_table')
      writeFlat(value, formatter, (text) => this.#output.write(text))
    else if (formatter === 'erlang') this.#output.write(result.term?.(value) ?? `${showTerm(factsTerm(value))}\n`)
    else this.#output.write(result.text(value, { invocation: this.#invocation, style: this.#output.style }))
  }
}

/** A row can have a column only under its former name. */
function withCurrentColumns(row: Row, currentNames: ReadonlyMap<string, string>, shown: (cell: Json) => Json): Row {
  const current = Array.from(currentNames, ([former, column]) => [column, row[former] ?? null] as const)
  return Object.fromEntries([...current, ...Object.entries(row)].map(([column, cell]) => [column, shown(cell)]))
}

/** A field that has both names appears once. */
function withCurrentFields(value: Json, currentNames: ReadonlyMap<string, string>): Json {
  if (Array.isArray(value)) return value.map((item) => withCurrentFields(item, currentNames))
  if (!isFacts(value)) return value
  return Object.fromEntries(
    Object.entries(value).map(([name, field]) => [
      currentNames.get(name) ?? name,
      withCurrentFields(field, currentNames),
    ]),
  )
}

function withoutWarnings(value: Json | undefined): Json {
  if (!isFacts(value)) return value ?? null
  const { warnings: _warnings, ...facts } = value
  return facts
}
