/** Derives the outputs of the log from its settings. */
import { resolve, sep } from 'node:path'
import type { TlsDependencies } from '../tls/tls-options.ts'
import type { ValuesOf } from '../values/setting.ts'
import { colorsOf, type LogColors } from './log-colors.ts'
import type { LogRotation } from './log-rotation.ts'
import { CATEGORY_SCOPES, type LOG_SETTINGS, type LogCategory } from './log-settings.ts'
import { type LogLevel, type LogStyle, styleOf } from './log-style.ts'
import { type SyslogConfig, syslogOf } from './syslog-settings.ts'

type Destination =
  | { readonly kind: 'stdout' | 'stderr'; readonly colors?: LogColors | undefined }
  | { readonly kind: 'exchange' }
  | { readonly kind: 'file'; readonly path: string; readonly rotation: LogRotation }
  | { readonly kind: 'syslog'; readonly server: SyslogConfig }

export type LogOutputConfig = Destination & {
  readonly level: LogLevel
  readonly style: LogStyle
  /** The output has only the events of this scope, and no other output has them. */
  readonly scope?: string
}

export interface LogConfig {
  /** The level of the console. */
  readonly logLevel: LogLevel
  /** Whether the category `user` is configured. The scope `connection` reports logins in any case. */
  readonly logsLogins: boolean
  /** The scopes that have their own level. */
  readonly scopeLevels: Readonly<Record<string, LogLevel>>
  /** At least one output has no `scope`. */
  readonly logOutputs: readonly LogOutputConfig[]
}

interface Dependencies extends TlsDependencies {
  readonly nodeName: string
  readonly dataDirectory: string
  /** The default of `log.dir`. Undefined outside the image and the service. */
  readonly defaultLogDirectory: string | undefined
  readonly ignoredKeys: readonly string[]
}

type Values = ValuesOf<typeof LOG_SETTINGS>

const CATEGORIES = Object.keys(CATEGORY_SCOPES) as LogCategory[]
/** The file names that stand for the console. */
const CONSOLES: ReadonlyMap<string | undefined, 'stdout' | 'stderr'> = new Map([
  ['-', 'stdout'],
  ['/dev/stdout', 'stdout'],
  ['-stderr', 'stderr'],
  ['/dev/stderr', 'stderr'],
])

/** 50 MiB in all, which fits even a small data volume. */
const DEFAULT_BYTES_MAX = 10 * 1024 ** 2
const DEFAULT_COUNT = 4

export function logConfigOf(values: Values, dependencies: Dependencies): LogConfig {
  const { defaultLogLevel } = values
  const logLevel = values.logLevel ?? defaultLogLevel
  const { dataDirectory, defaultLogDirectory: defaultDirectory = resolve(dataDirectory, 'log') } = dependencies
  const directory = dependencies.absolute(values.logDirectory ?? defaultDirectory)
  // The console takes the place of the journal.
  const hasConsoleLog = values.hasConsoleLog || dependencies.ignoredKeys.includes('log.journald')
  const file = (name: string, group: 'file' | LogCategory): LogOutputConfig => {
    const common = { level: values.fileLogLevel ?? defaultLogLevel, style: styleOf('fileLog', values) }
    const path = resolve(directory, name)
    // No logrotate watches these directories, and a full data disk blocks publishers.
    const needsLimit = [dataDirectory, defaultDirectory].some((parent) => path.startsWith(parent + sep))
    return { kind: 'file', path, rotation: rotationOf(group, values, needsLimit), ...common }
  }

  const outputs: LogOutputConfig[] = []
  const mainFile = values.logFile ?? (impliesFile(values, hasConsoleLog) ? `${dependencies.nodeName}.log` : undefined)
  if (isFile(mainFile)) outputs.push(file(mainFile, 'file'))
  const server = syslogOf(values, dependencies.ignoredKeys, dependencies)
  if (server !== undefined) {
    const style = { ...styleOf('syslog', values), template: values.syslogTemplate ?? '$msg' }
    outputs.push({ kind: 'syslog', server, level: values.syslogLevel ?? defaultLogLevel, style })
  }

  const needsConsole = hasConsoleLog || CONSOLES.has(mainFile)
  if (!needsConsole && outputs.length === 0)
    dependencies.warnings.push(
      'log.console = false is ignored, because the log has no other output. To log nothing, set log.console.level = none',
    )
  if (needsConsole || outputs.length === 0) {
    const style = styleOf('log', values)
    const colors = style.format === 'text' ? colorsOf(values) : undefined
    outputs.push({ kind: CONSOLES.get(mainFile) ?? values.logStream, level: logLevel, style, colors })
  }
  // The exchange is never the only output, because it cannot report a failed start.
  if (values.hasExchangeLog)
    outputs.push({
      kind: 'exchange',
      level: values.exchangeLogLevel ?? defaultLogLevel,
      style: styleOf('exchangeLog', values),
    })

  const scopeLevels: Record<string, LogLevel> = {}
  for (const category of CATEGORIES) {
    const [scope, level, name] = [
      CATEGORY_SCOPES[category],
      values[`${category}LogLevel`],
      values[`${category}LogFile`],
    ]
    if (level !== undefined) scopeLevels[scope] = level
    if (isFile(name)) outputs.push({ ...file(name, category), scope })
  }
  const logsLogins = values.userLogLevel !== undefined || isFile(values.userLogFile)
  return { logLevel, logsLogins, scopeLevels: Object.freeze(scopeLevels), logOutputs: Object.freeze(outputs) }
}

function isFile(name: string | undefined): name is string {
  return name !== undefined && name.toLowerCase() !== 'false' && !CONSOLES.has(name)
}

/** RabbitMQ has a log file by default. A node has one only if the configuration relies on that file. */
function impliesFile(values: Values, hasConsoleLog: boolean): boolean {
  const { schedule, bytesMax } = rotationOf('file', values)
  const isDescribed = (values.logDirectory ?? values.fileLogLevel ?? values.fileLogFormat ?? schedule) !== undefined
  return isDescribed || bytesMax > 0 || !(hasConsoleLog || values.hasSyslog)
}

function rotationOf(group: 'file' | LogCategory, values: Values, needsLimit = false): LogRotation {
  const schedule = values[`${group}LogSchedule`] ?? values.defaultLogSchedule ?? values.fileLogSchedule
  const bytesMax = values[`${group}LogBytesMax`] ?? values.defaultLogBytesMax ?? values.fileLogBytesMax
  const count = values[`${group}LogCount`] ?? values.defaultLogCount ?? values.fileLogCount
  const usesDefaults = needsLimit && schedule === undefined && bytesMax === undefined
  return {
    schedule,
    bytesMax: bytesMax ?? (usesDefaults ? DEFAULT_BYTES_MAX : 0),
    count: count ?? (usesDefaults ? DEFAULT_COUNT : 0),
    compresses: values[`${group}LogCompresses`] ?? values.defaultLogCompresses ?? values.fileLogCompresses ?? false,
  }
}
