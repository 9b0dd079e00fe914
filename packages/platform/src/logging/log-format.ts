/** Formats an event as one line: text (`time level scope text key=value`) or, with pino, JSON. */
import { createRequire } from 'node:module'
import { inspect } from 'node:util'
import type { LogLevel, LogStyle } from '@warren/config'
import { escapeControls, type LogFields } from '@warren/kernel'
import type * as Pino from 'pino'

export type EventLevel = Exclude<LogLevel, 'silent'>
/** The line includes its line break. */
export type FormatEvent = (level: EventLevel, scope: string, text: string, fields: LogFields) => string

/** RabbitMQ's names: in full, and with three and four letters. */
const LEVEL_NAMES = {
  debug: { full: 'debug', 3: 'dbg', 4: 'dbug' },
  info: { full: 'info', 3: 'inf', 4: 'info' },
  warn: { full: 'warning', 3: 'wrn', 4: 'warn' },
  error: { full: 'error', 3: 'err', 4: 'erro' },
} as const

export function formatterOf(style: LogStyle): FormatEvent {
  const format = style.format === 'json' ? jsonFormatter(style) : textFormatter(style)
  return (...event) => escapeControls(format(...event)) // JSON leaves DEL and the C1 control characters as they are.
}

function jsonFormatter({ timeFormat, fieldMap, levelFormat = fieldMap && 'lc', verbosities }: LogStyle): FormatEvent {
  // Loaded late, because the text format does not need it.
  const { pino } = createRequire(import.meta.url)('pino') as typeof Pino
  let line = ''
  const logger = pino(
    {
      level: 'debug', // ScopedLog filters, because the level can change.
      base: null,
      timestamp: () => `,"time":${JSON.stringify(showTime(timeFormat))}`,
      messageKey: fieldMap === undefined ? 'text' : 'msg',
      // Pino also asks for the names of levels that no event has.
      formatters: {
        level: (label) => ({ level: label in LEVEL_NAMES ? showLevel(label as EventLevel, levelFormat) : label }),
      },
    },
    {
      write(written) {
        line = written
      },
    },
  )
  return (level, scope, text, fields) => {
    const verbosity = verbosities?.get(LEVEL_NAMES[level].full) ?? verbosities?.get('*')
    logger[level]({ scope: scope || undefined, verbosity: verbosity && Number(verbosity), ...fields }, text)
    return fieldMap === undefined ? line : `${JSON.stringify(mapped(JSON.parse(line), fieldMap))}\n`
  }
}

function mapped(event: LogFields, fieldMap: ReadonlyMap<string, string>): LogFields {
  const named = [...fieldMap].filter(([, name]) => name !== '-').map(([field, name]) => [name, event[field]] as const)
  const isOther = (field: string): boolean => !fieldMap.has(field) && !named.some(([name]) => name === field)
  const others = fieldMap.get('*') === '-' ? [] : Object.entries(event).filter(([field]) => isOther(field))
  return Object.fromEntries([...named, ...others])
}

/** The scope is `-` where none was given. */
function textFormatter({
  timeFormat,
  template,
  levelFormat = template === undefined ? undefined : 'lc',
}: LogStyle): FormatEvent {
  return (eventLevel, scope, text, fields) => {
    const [time, level, domain] = [showTime(timeFormat), showLevel(eventLevel, levelFormat), scope || '-']
    let msg = showText(text)
    for (const name in fields) if (fields[name] !== undefined) msg += ` ${name}=${showValue(fields[name])}`
    if (template === undefined) return `${time} ${level.padEnd(5)} ${domain} ${msg}\n`

    const own: LogFields = { time, level, domain, msg, pid: process.pid }
    const variable = (_: string, name: string): string =>
      Object.hasOwn(own, name) ? String(own[name]) : showValue(fields[name] ?? '-')
    return `${template.replace(/\$(\w+)/g, variable)}\n`
  }
}

function showLevel(level: EventLevel, format: LogStyle['levelFormat']): string {
  if (format === undefined) return level
  const name = LEVEL_NAMES[level][format.endsWith('3') ? 3 : format.endsWith('4') ? 4 : 'full']
  return format.startsWith('uc') ? name.toUpperCase() : name
}

/** RabbitMQ's formats have the local time. */
function showTime(format: LogStyle['timeFormat']): string | number {
  const now = new Date()
  if (format === undefined) return now.toISOString()
  if (format === 'epoch_secs') return Math.floor(now.getTime() / 1000)
  if (format === 'epoch_usecs') return now.getTime() * 1000

  const offsetMs = -now.getTimezoneOffset() * 60_000
  const local = new Date(now.getTime() + offsetMs).toISOString().slice(0, -1)
  if (format === 'lager_default') return local.replace('T', ' ')
  const time = `${local}000${offsetMs < 0 ? '-' : '+'}${new Date(Math.abs(offsetMs)).toISOString().slice(11, 16)}`
  return format === 'rfc3339_T' ? time : time.replace('T', ' ')
}

/** Bare when it is one word, else as JSON: a value can neither break the line nor be taken for another field. */
function showValue(value: unknown): string {
  const isWord = typeof value === 'string' && /^[^\s"=\p{Cc}]+$/u.test(value)
  if (isWord) return value
  try {
    return JSON.stringify(value)
  } catch {
    return JSON.stringify(inspect(value, { breakLength: Number.POSITIVE_INFINITY })) // It has a cycle or a bigint.
  }
}

function showText(text: string): string {
  return /\p{Cc}/u.test(text) ? JSON.stringify(text) : text
}
