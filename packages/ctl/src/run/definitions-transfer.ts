/**
 * Transfers definitions files between this machine and the node. An import is one request, so that the node checks all
 * of it first: a folder or a large file is packed, in the form that `unpackFiles` in `operations` reads.
 */

import { dirname } from 'node:path'
import { gzipSync } from 'node:zlib'
import { decodeText, fail, ok, parseJson, type Result, stringifyJson } from '@warren/kernel'
import type { ControlFailure, ExecuteOptions, Json } from '@warren/rpc/client'
import { isFacts } from '../output/facts.ts'
import type { Invocation } from '../spec/command-spec.ts'
import { EXIT_BAD_DATA, EXIT_UNAVAILABLE } from '../spec/exit-code.ts'
import type { CtlRun } from './ctl-run.ts'
import { executeConfirmed } from './migration-confirmation.ts'
import { commandFailed } from './node-request.ts'
import { withMigrationPassword } from './password-prompt.ts'

type Execute = CtlRun['executeControl']

/** Objects in one part of a large file. */
const ITEMS_AT_ONCE = 1_000
/** Half of the limit on a control request. */
const REQUEST_BYTES_MAX = 8 * 1024 ** 2
/** Just below the limit on a control request. Typical definitions take about 20 bytes for each object. */
const PACKED_BYTES_MAX = 15 * 1024 ** 2
const TOO_LARGE = 'Error:\nthe file is too large to be compared; use import_definitions --dry-run'
const ADDRESS_HINT = '; the address of a RabbitMQ is http://USER:PASSWORD@HOST:15672'

/** Returns the function that executes the command. Only the commands that use a file differ from `executeControl`. */
export function withDefinitions({ spec, arguments: given }: Invocation, run: CtlRun): Execute {
  const [file = '', source = ''] = given
  if (spec.name === 'export_definitions') return (options) => exportTo(file, options, run)
  if (spec.name === 'import_definitions') return (options) => importFrom(file, options, run)
  if (spec.name === 'compare_definitions') return (options) => compareWith(file, options, run)
  if (spec.name === 'migrate')
    return async (options) => {
      const request = await withMigrationPassword(options.request, run)
      if (!request.ok) return commandFailed(EXIT_BAD_DATA, `Error:\n${request.error}`)
      return isFile(given)
        ? migrateFrom(source, options, run)
        : executeConfirmed({ ...options, request: request.value }, run)
    }
  return run.executeControl
}

/** An address contains `://`, or at least an `@` if the scheme was forgotten. */
function isFile([step = '', source = '']: readonly string[]): boolean {
  return (step === 'plan' || step === 'start') && source !== '' && !/:\/\/|@/.test(source)
}

/** Migrates an exported file instead of a running RabbitMQ. */
async function migrateFrom(file: string, options: ExecuteOptions, run: CtlRun): ReturnType<Execute> {
  const document = definitionsIn(file, run, true)
  if (!document.ok) return document
  const definitions = stringifyJson(document.value)
  if (Buffer.byteLength(definitions) > REQUEST_BYTES_MAX) return commandFailed(EXIT_BAD_DATA, TOO_LARGE)
  const { request } = options
  return executeConfirmed(
    {
      ...options,
      request: {
        ...request,
        arguments: request.arguments.toSpliced(1, 1),
        options: { ...request.options, definitions },
      },
    },
    run,
  )
}

/** The file is sent whole, because its objects may refer to each other. */
async function compareWith(file: string, options: ExecuteOptions, run: CtlRun): ReturnType<Execute> {
  const document = definitionsIn(file, run)
  if (!document.ok) return document
  const text = stringifyJson(document.value)
  if (Buffer.byteLength(text) > REQUEST_BYTES_MAX) return commandFailed(EXIT_BAD_DATA, TOO_LARGE)
  return run.executeControl({ ...options, request: { ...options.request, arguments: [text] } })
}

function definitionsIn(file: string, run: CtlRun, isMigration = false): Result<Json, ControlFailure> {
  const bytes = run.definitionFiles.readBytes(file)
  const hint = isMigration ? ADDRESS_HINT : ''
  if (bytes === undefined)
    return commandFailed(EXIT_BAD_DATA, `Error (argument validation): Bad argument: File ${file} does not exist${hint}`)
  const document = parsed(bytes)
  if (document.ok) return document
  return commandFailed(
    EXIT_BAD_DATA,
    `Error:\nFailed to deserialise input (format: JSON): ${named(file)}: ${document.error}`,
  )
}

function named(file: string): string {
  return file === '-' ? 'standard input' : file
}

async function exportTo(file: string, options: ExecuteOptions, run: CtlRun): ReturnType<Execute> {
  const folder = dirname(file)
  if (file !== '-' && !run.definitionFiles.hasFolder(folder)) {
    return commandFailed(EXIT_BAD_DATA, `Error (argument validation): Bad argument: Directory ${folder} does not exist`)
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
  return reason === undefined ? outcome : commandFailed(EXIT_UNAVAILABLE, `the file cannot be written: ${reason}`)
}

interface FileParts {
  readonly file: string
  readonly parts: readonly string[]
}

async function importFrom(path: string, options: ExecuteOptions, run: CtlRun): ReturnType<Execute> {
  const files: FileParts[] = []
  for (const file of run.definitionFiles.filesIn(path) ?? [path]) {
    const document = definitionsIn(file, run)
    if (document.ok) files.push({ file: named(file), parts: partsOf(document.value) })
    else if (file === path || file.endsWith('.json')) return document
    else run.output.writeError(`Warning: ${file} is skipped: it is not JSON\n`)
  }
  const [first] = files
  if (first === undefined) return commandFailed(EXIT_BAD_DATA, `Error:\nthe folder ${path} has no definitions`)
  if (files.length === 1 && first.parts.length === 1) return importWhole(first, options, run)

  const lines = files.flatMap(({ file, parts }) => [JSON.stringify(file), ...parts])
  const packed = `gzip:${gzipSync(Buffer.concat(lines.map((line) => Buffer.from(`${line}\n`)))).toString('base64')}`
  if (packed.length > PACKED_BYTES_MAX) {
    const text = `the definitions exceed ${(PACKED_BYTES_MAX / 4) * 3} bytes when compressed: split them, and import each part`
    return commandFailed(EXIT_BAD_DATA, `Error:\n${text}`)
  }
  return run.executeControl({ ...options, request: { ...options.request, arguments: [packed] } })
}

/** Sends a file that has only one part. An error names the file. */
async function importWhole({ file, parts }: FileParts, options: ExecuteOptions, run: CtlRun): ReturnType<Execute> {
  const outcome = await run.executeControl({ ...options, request: { ...options.request, arguments: parts } })
  if (outcome.ok) return ok(undefined)
  if (outcome.error.kind !== 'commandFailed') return outcome
  const { exitCode, text } = outcome.error
  return commandFailed(
    exitCode,
    text.replace(/^(?:Error:\n)?/, () => `Error:\n${file}: `),
  )
}

/** Each part repeats the fields that identify the exporter. The first part has all fields that are not sections. */
function partsOf(document: Json): readonly string[] {
  const whole = stringifyJson(document)
  if (Buffer.byteLength(whole) <= REQUEST_BYTES_MAX || !isFacts(document)) return [whole]
  const others = Object.entries(document).filter(([key, value]) => !ORDER.includes(key) || !Array.isArray(value))
  const origin = Object.fromEntries(others.filter(([, value]) => typeof value === 'string'))
  const parts = [stringifyJson(Object.fromEntries(others))]
  for (const section of ORDER) {
    const items = document[section]
    for (let at = 0; Array.isArray(items) && at < items.length; at += ITEMS_AT_ONCE) {
      parts.push(stringifyJson({ ...origin, [section]: items.slice(at, at + ITEMS_AT_ONCE) }))
    }
  }
  return parts
}

const ORDER = [
  ...['users', 'vhosts', 'permissions', 'topic_permissions', 'parameters', 'global_parameters', 'policies'],
  ...['queues', 'exchanges', 'bindings'],
]

function parsed(bytes: Uint8Array): Result<Json, string> {
  const text = decodeText(bytes)
  if (!text.ok) return fail(text.error.message)
  if (text.value.trim() === '') return fail('the file is empty')
  const document = parseJson(text.value)
  if (!document.ok) return fail(document.error.message)
  const value = document.value as Json // A bigint inside is written again with `stringifyJson`.
  return isFacts(value) ? ok(value) : fail('definitions must be a JSON object')
}
