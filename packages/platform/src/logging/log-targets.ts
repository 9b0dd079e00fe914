/** Opens the configured outputs of the log. A line that a file or syslog cannot take goes to the console instead. */
import type { LogLevel, LogOutputConfig, LogStyle } from '@warren/config'
import { errorMessage, type LogFields } from '@warren/kernel'
import { LogFile } from './log-file.ts'
import { type EventLevel, type FormatEvent, formatterOf } from './log-format.ts'
import { LogOutput, openConsole } from './log-output.ts'
import { SyslogOutput } from './syslog-output.ts'

/** An output that keeps failing is reported this often. */
const REPORT_MS = 60_000
const RESET_COLOR = '\u001b[0m'

export interface LogSink {
  write(line: string, level: EventLevel): void
}

export interface LogTarget {
  readonly level: LogLevel
  /** See `LogOutputConfig.scope`. */
  readonly scope: string | undefined
  readonly format: FormatEvent
  readonly sink: LogSink
}

/** `consoleSink` replaces standard output. */
export function openTargets(
  outputs: readonly LogOutputConfig[],
  base: LogFields,
  exchangeSink: LogSink,
  consoleSink?: LogSink,
): readonly LogTarget[] {
  const ofConsole = outputs.find(({ kind }) => kind === 'stdout' || kind === 'stderr')
  const consoleStyle: LogStyle = ofConsole?.style ?? { format: 'text' }
  const warn = (text: string, fields: LogFields): void =>
    terminal.write(formatterOf(consoleStyle)('warn', '', text, { ...base, ...fields }), 'warn')
  const terminal: LogSink =
    consoleSink ??
    new LogOutput(
      (lines) => warn('log lines were dropped because the log output was blocked', { lines }),
      openConsole(ofConsole?.kind === 'stderr' ? 'stderr' : 'stdout'),
    )

  const sinkOf = (output: LogOutputConfig): LogSink => {
    if (output.kind === 'exchange') return exchangeSink
    if (output.kind !== 'file' && output.kind !== 'syslog') return withColors(terminal, output.colors)
    let reportedAtMs = Number.NEGATIVE_INFINITY
    const report = (error: unknown): void => {
      if (performance.now() - reportedAtMs < REPORT_MS) return
      reportedAtMs = performance.now()
      warn('log output failed', { output: logLocationOf(output), reason: errorMessage(error) })
    }
    const sink: LogSink & { readonly isDelivering?: boolean } =
      output.kind === 'file'
        ? new LogFile(output.path, output.rotation, report)
        : new SyslogOutput(output.server, report)
    const isAlsoOnConsole = ofConsole !== undefined && output.scope === undefined
    return {
      write(line, level) {
        try {
          sink.write(line, level)
          if (sink.isDelivering === false && !isAlsoOnConsole) terminal.write(line, level)
        } catch (error) {
          report(error)
          if (!isAlsoOnConsole) terminal.write(line, level)
        }
      },
    }
  }
  // `log_tail` shows the line of the last target, which should be the console's.
  const inOrder = outputs.toSorted((one, other) => Number(other.kind === 'exchange') - Number(one.kind === 'exchange'))
  return inOrder.map((output) => ({
    level: output.level,
    scope: output.scope,
    format: formatterOf(output.style),
    sink: sinkOf(output),
  }))
}

function withColors(sink: LogSink, colors: Readonly<Record<EventLevel, string>> | undefined): LogSink {
  if (colors === undefined) return sink
  return { write: (line, level) => sink.write(`${colors[level]}${line.slice(0, -1)}${RESET_COLOR}\n`, level) }
}

/** The form that `log_location` shows. */
export function logLocationOf(output: LogOutputConfig): string {
  if (output.kind === 'file') return output.path
  return output.kind === 'syslog' ? `syslog:${output.server.host}` : `<${output.kind}>`
}
