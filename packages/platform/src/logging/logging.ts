/** kernel's `Log`: filters events by level and scope, and writes each as one line to its outputs. */
import type { LogLevel, LogOutputConfig, LogStyle } from '@warren/config'
import { type Log, type LogFields, redact } from '@warren/kernel'
import { type EventLevel, formatterOf } from './log-format.ts'
import { type LogSink, type LogTarget, openTargets } from './log-targets.ts'

/** The part of the log that can be read and changed at run time. */
export class LogControl {
  /** The level that an operator has set. It replaces the level of every output. */
  level: LogLevel | undefined = undefined
  /** Receives the lines for `amq.rabbitmq.log` while the application serves. */
  exchange: LogSink | undefined = undefined
  readonly recent = new RecentLines()
}

/** The names of the nodes that this process knows, by id. */
export class NodeNames {
  readonly #names = new Map<string, string>()

  learn(nodes: Iterable<{ readonly id: string; readonly name: string }>): void {
    for (const { id, name } of nodes) {
      this.#names.delete(id) // Keeps the least recently seen node first in the map.
      this.#names.set(id, name)
    }
    for (const id of this.#names.keys()) {
      if (this.#names.size <= NAMES_MAX) break
      this.#names.delete(id)
    }
  }

  /** Replaces node ids in an event's fields with names. An `id` field next to a `node` field stays an id. */
  shown(name: string, value: unknown, fields: LogFields): unknown {
    if (name === 'id' && 'node' in fields) return value
    if (Array.isArray(value)) return value.map((item) => this.#nameOf(item))
    return this.#nameOf(value)
  }

  #nameOf(value: unknown): unknown {
    return typeof value === 'string' ? (this.#names.get(value) ?? value) : value
  }
}

export interface LogEvent {
  readonly level: EventLevel
  readonly scope: string
  readonly text: string
  readonly fields: LogFields
}

interface LogOptions {
  /** If absent, the only output is the console, with `level` and `format`. */
  readonly outputs?: readonly LogOutputConfig[]
  readonly level?: LogLevel
  readonly format?: LogStyle['format']
  readonly control?: LogControl
  /** The levels of scopes that have their own. */
  readonly scopeLevels?: Readonly<Record<string, LogLevel>>
  /** Fields that every line carries; the node's name. */
  readonly base?: LogFields
  /** Translates node ids into the names that operators know. */
  readonly names?: NodeNames
  /** Standard output when absent. */
  readonly sink?: LogSink
  /** Closes the connection to syslog, for a node that stops before its process ends. */
  readonly signal?: AbortSignal
  /** Takes the events that `outputs` would write, because another process has those outputs open. */
  readonly forward?: (event: LogEvent) => void
}

/** Beyond this number, the least recently seen nodes are forgotten. */
const NAMES_MAX = 1000

/** Fields that hold the line itself: an event's own fields of these names get a trailing underscore. */
const RESERVED = new Set(['time', 'level', 'scope', 'text'])

export function openLog(options: LogOptions): Log {
  const { level = 'info', format = 'text', base = {}, control = new LogControl() } = options
  const exchange: LogSink = { write: (...event) => control.exchange?.write(...event) }
  const outputs = options.outputs ?? [{ kind: 'stdout', level, style: { format } }]
  const targets =
    options.forward === undefined
      ? openTargets(outputs, base, exchange, options.sink, options.signal)
      : outputs.map(({ level, scope, style }) => ({ level, scope, format: formatterOf(style), sink: { write() {} } }))
  return new ScopedLog({ scopeLevels: {}, names: new NodeNames(), ...options, base, control, targets, scope: '' })
}

const WEIGHTS: { readonly [level in LogLevel]: number } = { debug: 0, info: 1, warn: 2, error: 3, silent: 4 }

interface ScopedLogOptions
  extends Required<Pick<LogOptions, 'scopeLevels' | 'names' | 'control' | 'base'>>,
    Pick<LogOptions, 'forward'> {
  readonly scope: string
  readonly targets: readonly LogTarget[]
}

class ScopedLog implements Log {
  readonly #targets: readonly LogTarget[]
  readonly #options: ScopedLogOptions

  constructor(options: ScopedLogOptions) {
    const own = options.targets.filter(({ scope }) => scope === options.scope)
    this.#targets = own.length > 0 ? own : options.targets.filter(({ scope }) => scope === undefined)
    this.#options = options
  }

  debug(text: string, fields?: LogFields): void {
    this.#write('debug', text, fields)
  }
  info(text: string, fields?: LogFields): void {
    this.#write('info', text, fields)
  }
  warn(text: string, fields?: LogFields): void {
    this.#write('warn', text, fields)
  }
  error(text: string, fields?: LogFields): void {
    this.#write('error', text, fields)
  }
  scope(name: string): Log {
    return new ScopedLog({ ...this.#options, scope: name })
  }

  #write(level: EventLevel, text: string, fields: LogFields | undefined): void {
    const { scopeLevels, scope, control, base } = this.#options
    let plain: LogFields | undefined
    let line: string | undefined
    for (const target of this.#targets) {
      if (WEIGHTS[level] < WEIGHTS[scopeLevels[scope] ?? control.level ?? target.level]) continue
      plain ??= { ...base, ...this.#plain(fields) }
      line = target.format(level, scope, text, plain)
      target.sink.write(line, level)
    }
    if (line !== undefined) control.recent.add(line)
    if (plain !== undefined) this.#options.forward?.({ level, scope, text, fields: plain })
  }

  #plain(fields: LogFields = {}): Record<string, unknown> {
    const plain: Record<string, unknown> = {}
    for (const name of Object.keys(fields)) {
      plain[RESERVED.has(name) ? `${name}_` : name] = plainValue(this.#options.names.shown(name, fields[name], fields))
    }
    return plain
  }
}

/** Turns an error into one line with its causes and a bigint into digits, and removes credentials from text. */
function plainValue(value: unknown): unknown {
  if (typeof value === 'bigint') return value.toString()
  if (typeof value === 'string') return redact(value)
  if (Array.isArray(value)) return value.map(plainValue)
  if (!Error.isError(value)) return value
  const cause = value.cause === undefined ? '' : `: ${String(plainValue(value.cause))}`
  return `${redact(value.message)}${cause}`
}

const LINES_MAX = 2_000
/** Longer lines are cut to this many characters. */
const LENGTH_MAX = 4_096

/** The last lines of the log, for operators who ask the node for them and cannot read its standard output. */
class RecentLines {
  readonly #lines: string[] = []
  /** The slot of the next line, once the buffer is full. */
  #at = 0
  readonly #listeners = new Set<(line: string) => void>()

  /** `line` includes its line break. */
  add(line: string): void {
    const truncated = line.trimEnd().slice(0, LENGTH_MAX)
    this.#lines[this.#at] = truncated
    this.#at = (this.#at + 1) % LINES_MAX
    for (const listener of this.#listeners) listener(truncated)
  }

  /** The most recent lines, oldest first. */
  last(count: number): readonly string[] {
    const inOrder = [...this.#lines.slice(this.#at), ...this.#lines.slice(0, this.#at)]
    return count === 0 ? [] : inOrder.slice(-count)
  }

  /** Returns a function that ends the subscription. */
  listen(listener: (line: string) => void): () => void {
    this.#listeners.add(listener)
    return () => void this.#listeners.delete(listener)
  }
}
