/** kernel's `Log` over pino: one line per event, as text (`time level scope text key=value`) or as JSON. */
import { type Log, type LogFields, redact } from '@warren/kernel'
import { type Logger, pino, stdTimeFunctions } from 'pino'
import { LogOutput } from './log-output.ts'

export type LogLevel = 'debug' | 'info' | 'warn' | 'error' | 'silent'
export type LogFormat = 'text' | 'json'

export interface LogSink {
  write(line: string): void
}

/** The part of the log that can be read and changed at run time. */
export class LogControl {
  /** The lowest level that is logged. */
  level: LogLevel
  readonly recent = new RecentLines()

  constructor(level: LogLevel) {
    this.level = level
  }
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

interface LogOptions {
  /** A fixed level. Use `control` for one that may change. */
  readonly level?: LogLevel
  readonly control?: LogControl
  readonly format: LogFormat
  /** The levels of scopes that have their own. */
  readonly scopeLevels?: Readonly<Record<string, LogLevel>>
  /** Fields that every line carries; the node's name. */
  readonly base?: LogFields
  /** Translates node ids into the names that operators know. */
  readonly names?: NodeNames
  /** Standard output when absent. */
  readonly sink?: LogSink
}

/** Beyond this number, the least recently seen nodes are forgotten. */
const NAMES_MAX = 1000

/** Fields that hold the line itself: an event's own fields of these names get a trailing underscore. */
const RESERVED = new Set(['time', 'level', 'scope', 'text'])

export function openLog(options: LogOptions): Log {
  const sink =
    options.sink ??
    new LogOutput((lines) => logger.warn({ lines }, 'log lines were dropped because the log output was blocked'))
  const { format, control = new LogControl(options.level ?? 'info') } = options
  const target: LogSink = {
    write(line) {
      const shown = format === 'json' ? line : textLine(line)
      control.recent.add(shown)
      sink.write(shown)
    },
  }
  const logger: Logger = pino(
    {
      level: LEAST, // PinoLog filters, because the level can change.
      base: options.base === undefined ? {} : { ...options.base },
      timestamp: stdTimeFunctions.isoTime,
      messageKey: 'text',
      formatters: { level: (label) => ({ level: label }) },
    },
    target,
  )
  return new PinoLog(logger, logger, { scopeLevels: {}, names: new NodeNames(), ...options, control, scope: '' })
}

const LEAST = 'debug'
const WEIGHTS: { readonly [level in LogLevel]: number } = { debug: 0, info: 1, warn: 2, error: 3, silent: 4 }

interface PinoLogOptions extends Required<Pick<LogOptions, 'scopeLevels' | 'names' | 'control'>> {
  readonly scope: string
}

class PinoLog implements Log {
  readonly #root: Logger
  readonly #logger: Logger
  readonly #options: PinoLogOptions

  constructor(root: Logger, logger: Logger, options: PinoLogOptions) {
    this.#root = root
    this.#logger = logger
    this.#options = options
  }

  debug(text: string, fields?: LogFields): void {
    if (this.#isEnabled('debug')) this.#logger.debug(this.#plain(fields), text)
  }
  info(text: string, fields?: LogFields): void {
    if (this.#isEnabled('info')) this.#logger.info(this.#plain(fields), text)
  }
  warn(text: string, fields?: LogFields): void {
    if (this.#isEnabled('warn')) this.#logger.warn(this.#plain(fields), text)
  }
  error(text: string, fields?: LogFields): void {
    if (this.#isEnabled('error')) this.#logger.error(this.#plain(fields), text)
  }
  scope(name: string): Log {
    return new PinoLog(this.#root, this.#root.child({ scope: name }), { ...this.#options, scope: name })
  }

  #isEnabled(level: LogLevel): boolean {
    const { scopeLevels, scope, control } = this.#options
    return WEIGHTS[level] >= WEIGHTS[scopeLevels[scope] ?? control.level]
  }

  #plain(fields: LogFields = {}): Record<string, unknown> {
    const plain: Record<string, unknown> = {}
    for (const [name, value] of Object.entries(fields)) {
      plain[RESERVED.has(name) ? `${name}_` : name] = plainValue(this.#options.names.shown(name, value, fields))
    }
    return plain
  }
}

/** Turns an error into one line with its causes and a bigint into digits, and removes credentials from text. */
function plainValue(value: unknown): unknown {
  if (typeof value === 'bigint') return value.toString()
  if (typeof value === 'string') return redact(value)
  if (Array.isArray(value)) return value.map(plainValue)
  if (!(value instanceof Error)) return value
  const cause = value.cause === undefined ? '' : `: ${String(plainValue(value.cause))}`
  return `${redact(value.message)}${cause}`
}

/** pino's JSON line as text. The scope is `-` where none was given. */
function textLine(line: string): string {
  const { time, level, scope, text, ...fields } = JSON.parse(line) as Record<string, unknown> // pino wrote an object.
  const pairs = Object.entries(fields).map(([name, value]) => ` ${name}=${showValue(value)}`)
  return `${String(time)} ${String(level).padEnd(5)} ${String(scope ?? '-')} ${showText(String(text))}${pairs.join('')}\n`
}

/** Bare when it is one word, else as JSON: a value can neither break the line nor be taken for another field. */
function showValue(value: unknown): string {
  const isWord = typeof value === 'string' && /^[^\s"=\u0000-\u001f\u007f]+$/.test(value)
  return isWord ? value : JSON.stringify(value)
}

function showText(text: string): string {
  return /[\u0000-\u001f\u007f]/.test(text) ? JSON.stringify(text) : text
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
    const kept = line.trimEnd().slice(0, LENGTH_MAX)
    this.#lines[this.#at] = kept
    this.#at = (this.#at + 1) % LINES_MAX
    for (const listener of this.#listeners) listener(kept)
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
