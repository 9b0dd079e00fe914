/** Opens the configured outputs of the log. A line that a file or syslog cannot take goes to the console instead. */

import { fstatSync } from 'node:fs'
import type { LogLevel, LogOutputConfig, LogStyle } from '@warren/config'
import { errorMessage, type LogFields } from '@warren/kernel'
import { type EventLevel, type FormatEvent, formatterOf } from './log-format.ts'
import { LogOutput, openConsole } from './log-output.ts'
import { logThread } from './log-thread.ts'
import { SyslogOutput } from './syslog-output.ts'

/** An output that keeps failing is reported this often. */
const REPORT_MS = 60_000
const DROPPED = 'log lines were dropped because the log output was blocked'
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

/** `consoleSink` replaces standard output. `signal` closes the connection to syslog. */
export function openTargets(
  outputs: readonly LogOutputConfig[],
  base: LogFields,
  exchangeSink: LogSink,
  consoleSink?: LogSink,
  signal?: AbortSignal,
): readonly LogTarget[] {
  const ofConsole = outputs.find(({ kind }) => kind === 'stdout' || kind === 'stderr')
  const consoleStyle: LogStyle = ofConsole?.style ?? { format: 'text' }
  const warn = (text: string, fields: LogFields): void =>
    terminal.write(formatterOf(consoleStyle)('warn', '', text, { ...base, ...fields }), 'warn')
  const warnOfDropped = (lines: number): void => warn(DROPPED, { lines })
  const terminal = consoleSink ?? openTerminal(ofConsole?.kind === 'stderr' ? 'stderr' : 'stdout', warnOfDropped)

  const sinkOf = (output: LogOutputConfig): LogSink => {
    if (output.kind === 'exchange') return exchangeSink
    if (output.kind !== 'file' && output.kind !== 'syslog') return withColors(terminal, output.colors)
    let reportedAtMs = Number.NEGATIVE_INFINITY
    const report = (error: unknown): void => {
      if (performance.now() - reportedAtMs < REPORT_MS) return
      reportedAtMs = performance.now()
      warn('log output failed', { output: logLocationOf(output), reason: errorMessage(error) })
    }
    const isAlsoOnConsole = ofConsole !== undefined && output.scope === undefined
    const fallBack = (line: string | undefined): void => {
      if (line !== undefined && !isAlsoOnConsole) terminal.write(line, 'warn')
    }
    if (output.kind === 'syslog') {
      const syslog = new SyslogOutput(output.server, report)
      signal?.addEventListener('abort', () => syslog.end())
      return withFallback(syslog, report, fallBack)
    }
    const write = logThread().open(
      { path: output.path, rotation: output.rotation },
      (error, line) => {
        report(error)
        fallBack(line)
      },
      (lines) => write(formatterOf(output.style)('warn', '', DROPPED, { ...base, lines })),
    )
    return { write }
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

function openTerminal(stream: 'stdout' | 'stderr', onDropped: (lines: number) => void): LogSink {
  const descriptor = openConsole(stream)
  const direct = new LogOutput(onDropped, descriptor)
  if (!fstatSync(descriptor).isFile()) return direct
  // A disk that returns an error, such as a full one, does not hang. `LogOutput` keeps the line and retries.
  return { write: logThread().open({ descriptor }, (_error, line = '') => direct.write(line), onDropped) }
}

function withFallback(
  syslog: SyslogOutput,
  report: (error: unknown) => void,
  fallBack: (line: string) => void,
): LogSink {
  return {
    write(line, level) {
      try {
        syslog.write(line, level)
        if (!syslog.isDelivering) fallBack(line)
      } catch (error) {
        report(error)
        fallBack(line)
      }
    },
  }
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
