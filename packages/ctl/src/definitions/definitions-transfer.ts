/**
 * export_definitions and import_definitions: the file is on this machine, wherever the node is. What is imported goes in parts, in the
 * order in which it is needed, so that no request grows with the file.
 */
import { dirname } from 'node:path'
import { fail, ok, type Result } from '@warren/kernel'
import type { ControlFailure, Json } from '@warren/rpc/client'
import type { Invocation } from '../commands/command-spec.ts'
import { withMigrationPassword } from '../commands/links/migrate-password.ts'
import { isFacts } from '../output/facts.ts'
import type { CtlRun } from '../run/ctl-run.ts'

export interface DefinitionFiles {
  /** `-` is standard input. Undefined when it cannot be read. */
  read(file: string): string | undefined
  hasFolder(folder: string): boolean
  /** `-` is standard output. The reason when it cannot be written. */
  write(file: string, text: string): string | undefined
}

type Execute = CtlRun['executeControl']

/** Objects in one request. */
const ITEMS_AT_ONCE = 1_000
/** Below what a request may have. */
const COMPARED_LENGTH_MAX = 8 * 1024 ** 2
const EXIT_BAD_DATA = 65
const TOO_LARGE = 'Error:\nthe file is too large to be compared; import_definitions takes it in parts'
const HOW = '; the address of a RabbitMQ is http://USER:PASSWORD@HOST:15672'
const EXIT_UNAVAILABLE = 69

/** How the command is carried out: as given, for all others. */
export function withDefinitions({ spec, arguments: given }: Invocation, run: CtlRun): Execute {
  const [file = '', source = ''] = given
  if (spec.name === 'export_definitions') return (options) => exportTo(file, options, run)
  if (spec.name === 'import_definitions') return (options) => importFrom(file, options, run)
  if (spec.name === 'compare_definitions') return (options) => compareWith(file, options, run)
  if (spec.name === 'migrate')
    return async (options) => {
      const request = await withMigrationPassword(options.request, run)
      if (!request.ok) return refused(EXIT_BAD_DATA, `Error:\n${request.error}`)
      return isFile(given)
        ? migrateFrom(source, options, run)
        : run.executeControl({ ...options, request: request.value })
    }
  return run.executeControl
}

/** In the place of an address, which has slashes behind a colon, or an @ if they were forgotten. */
function isFile([step = '', source = '']: readonly string[]): boolean {
  return (step === 'plan' || step === 'start') && source !== '' && !/:\/\/|@/.test(source)
}

/** The definitions of a RabbitMQ that does not run, or is out of reach. */
async function migrateFrom(file: string, options: Parameters<Execute>[0], run: CtlRun): ReturnType<Execute> {
  const document = definitionsIn(file, run, true)
  if (!document.ok) return document
  const definitions = JSON.stringify(document.value)
  if (definitions.length > COMPARED_LENGTH_MAX) return refused(EXIT_BAD_DATA, TOO_LARGE)
  const { request } = options
  return run.executeControl({
    ...options,
    request: { ...request, arguments: request.arguments.toSpliced(1, 1), options: { ...request.options, definitions } },
  })
}

/** As a whole: what is missing may come with the same document. */
async function compareWith(file: string, options: Parameters<Execute>[0], run: CtlRun): ReturnType<Execute> {
  const document = definitionsIn(file, run)
  if (!document.ok) return document
  const text = JSON.stringify(document.value)
  if (text.length > COMPARED_LENGTH_MAX) return refused(EXIT_BAD_DATA, TOO_LARGE)
  return run.executeControl({ ...options, request: { ...options.request, arguments: [text] } })
}

/** Commands of RabbitMQ keep to its words; a migration says more. */
function definitionsIn(file: string, run: CtlRun, isMigration = false): Result<Json, ControlFailure> {
  const text = run.definitionFiles.read(file)
  const hint = isMigration ? HOW : ''
  if (text === undefined)
    return refused(EXIT_BAD_DATA, `Error (argument validation): Bad argument: File ${file} does not exist${hint}`)
  const document = parsed(text)
  if (document.ok) return document
  const cause = isMigration ? `: ${document.error}` : ''
  return refused(EXIT_BAD_DATA, `Error:\nFailed to deserialise input (format: JSON)${cause}`)
}

async function exportTo(file: string, options: Parameters<Execute>[0], run: CtlRun): ReturnType<Execute> {
  const folder = dirname(file)
  if (file !== '-' && !run.definitionFiles.hasFolder(folder)) {
    return refused(EXIT_BAD_DATA, `Error (argument validation): Bad argument: Directory ${folder} does not exist`)
  }
  const parts: string[] = []
  const outcome = await run.executeControl({
    ...options,
    onRow(row) {
      if (isFacts(row) && typeof row['part'] === 'string') parts.push(row['part'])
      else options.onRow(row)
    },
  })
  if (!outcome.ok) return outcome
  const reason = run.definitionFiles.write(file, parts.join(''))
  return reason === undefined ? outcome : refused(EXIT_UNAVAILABLE, `the file cannot be written: ${reason}`)
}

async function importFrom(file: string, options: Parameters<Execute>[0], run: CtlRun): ReturnType<Execute> {
  const document = definitionsIn(file, run)
  if (!document.ok) return document
  const parts = partsOf(document.value)
  let outcome: Awaited<ReturnType<Execute>> | undefined
  for (const part of parts) {
    const request = { ...options.request, arguments: [JSON.stringify(part)] }
    const isFirst = outcome === undefined
    outcome = await run.executeControl({
      ...{ ...options, request },
      onRow: (row) => {
        if (isFirst || row !== null) options.onRow(row)
      },
    })
    if (!outcome.ok) return outcome
  }
  return outcome ?? refused(EXIT_BAD_DATA, 'Error:\nthe file has no definitions')
}

function refused(exitCode: number, text: string): ReturnType<typeof fail<ControlFailure>> {
  return fail({ kind: 'commandFailed', exitCode, text })
}

/** Sections keep their order of need, which is the node's to know within one request only. */
function partsOf(document: Json): readonly Json[] {
  const parts: Json[] = []
  for (const section of ORDER) {
    const items = isFacts(document) ? document[section] : undefined
    if (!Array.isArray(items)) continue
    for (let at = 0; at < items.length; at += ITEMS_AT_ONCE) {
      parts.push({ [section]: items.slice(at, at + ITEMS_AT_ONCE) as Json[] })
    }
  }
  return parts
}

const ORDER = [
  ...['users', 'vhosts', 'permissions', 'topic_permissions', 'parameters', 'global_parameters', 'policies'],
  ...['queues', 'exchanges', 'bindings'],
]

/** An object, or why it is none. Editors on Windows put a byte order mark before it. */
function parsed(text: string): Result<Json, string> {
  if (text.trim() === '') return fail('the file is empty')
  if (text.includes('\0')) return fail('it seems to be UTF-16: save it as UTF-8')
  try {
    const document = JSON.parse(text.replace(/^\uFEFF/, '')) as Json
    return isFacts(document) ? ok(document) : fail('it is no object')
  } catch (error) {
    return fail(error instanceof Error ? error.message : String(error))
  }
}
