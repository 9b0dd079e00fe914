// What a script would notice of how two brokers answer one command line: exit codes, rows, fields, messages. Left out is what differs from
// machine to machine, and what is only for reading: usages, diagnostics, the order of rows.
import type { WalkedLine } from './play.ts'
import { linesFor, type Release, releaseOf } from './recorded.ts'

export interface CommandDifference {
  readonly release: Release
  readonly line: string
  readonly at: 'exit code' | 'output' | 'errors'
  readonly rabbitmq: string
  readonly warren: string
}

/** In RabbitMQ's standard errors there are lines of the log of the command line itself. */
const LOG_LINE = /^\d\d:\d\d:\d\d\.\d+ \[\w+\]/
/** What follows is for people in trouble. */
const TAIL = /^(?:Arguments given:|Available commands:|Usage$|DIAGNOSTICS|Most common reasons)/
/** It shows some of its texts in quotes. */
const VALIDATION = /^(Error \(argument validation\): )"(.*)"$/
/** Borders of drawn tables: RabbitMQ's are of the old character set of terminals. */
const BORDER = /^(?:\u001b?\(0[lmtqwvnu]|[┌├└])/
const CELL_BORDER = /(?:\u001b?\(0x\u001b?\(B|│)/

export function commandDifferences(
  rabbitmq: readonly WalkedLine[],
  warren: readonly WalkedLine[],
): readonly CommandDifference[] {
  const release = releaseOf(rabbitmq)
  const theirs = new Map(linesFor(release, rabbitmq).map((one, index) => [`${index} ${one.line}`, one]))
  return linesFor(release, warren).flatMap((ours, index) => {
    const known = theirs.get(`${index} ${ours.line}`)
    if (known === undefined)
      throw new Error(`'${ours.line}' is not recorded: npm run soak -- compare-commands --record`)
    return differencesOf(release, known, ours)
  })
}

function differencesOf(release: Release, theirs: WalkedLine, ours: WalkedLine): readonly CommandDifference[] {
  const { line } = ours
  const compared = [
    { at: 'exit code', rabbitmq: String(theirs.exitCode), warren: String(ours.exitCode) },
    { at: 'output', rabbitmq: essence(theirs.stdout), warren: essence(ours.stdout) },
    { at: 'errors', rabbitmq: essence(theirs.stderr), warren: essence(ours.stderr) },
  ] as const
  return compared.filter(({ rabbitmq, warren }) => rabbitmq !== warren).map((one) => ({ release, line, ...one }))
}

function essence(lines: readonly string[]): string {
  const shape = jsonShape(lines.join('\n'))
  if (shape !== undefined) return shape
  const tail = lines.findIndex((line) => TAIL.test(line))
  return (tail < 0 ? lines : lines.slice(0, tail))
    .filter((line) => line.trim() !== '' && !LOG_LINE.test(line) && !BORDER.test(line))
    .map((line) =>
      cells(line.replace(VALIDATION, '$1$2'))
        .replaceAll(/\b\d+(?:\.\d+)+(?:-dev)?\b/g, 'VERSION')
        .replaceAll(/\b\d{4,}\b|(?<=\bPID:? )\d+/g, 'NUMBER'),
    )
    .sort()
    .join('\n')
}

/** Of a drawn table its cells alone. */
function cells(line: string): string {
  const parts = line.split(CELL_BORDER)
  return parts.length < 3
    ? line.trimEnd()
    : parts
        .slice(1, -1)
        .map((part) => part.trim())
        .join(' | ')
}

/** Which fields there are, and of which type; undefined for what is no object or list in JSON. */
function jsonShape(text: string): string | undefined {
  if (!/^\s*[[{]/.test(text)) return undefined
  try {
    return JSON.stringify(shapeOf(JSON.parse(text.replaceAll(/PORT\d/g, '0'))))
  } catch {
    return undefined // Erlang's terms begin likewise.
  }
}

function shapeOf(value: unknown): unknown {
  if (Array.isArray(value)) {
    // Of rows that differ the one that says most.
    const shapes = value.map((element) => JSON.stringify(shapeOf(element))).sort((a, b) => b.length - a.length)
    return shapes.slice(0, 1)
  }
  if (typeof value !== 'object' || value === null) return typeof value
  const fields = Object.entries(value).sort(([left], [right]) => (left < right ? -1 : 1))
  return Object.fromEntries(fields.map(([name, field]) => [name, shapeOf(field)]))
}
