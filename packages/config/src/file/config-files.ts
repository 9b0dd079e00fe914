/** Reads configuration files and their includes, and expands `$(<file)`, `$(key)` and `$(VARIABLE)` in their values. */
import { basename, dirname, isAbsolute, join, resolve } from 'node:path'
import { fail, ok, type Result } from '@warren/kernel'
import { isErlangTerms } from '../erlang/erlang-terms.ts'
import { parseConfigText } from './config-text.ts'
import { type FileSystem, isAbsent } from './file-system.ts'

export interface FileSources extends FileSystem {
  readonly workingDirectory: string
  readonly environment: Readonly<Record<string, string | undefined>>
}

export interface ConfigEntry {
  readonly key: string
  readonly value: string
  /** Where the entry was written, for messages: `rabbitmq.conf line 3`. */
  readonly place: string
  /** The original name of an entry that was translated from Erlang terms: `rabbit.tcp_listeners`. */
  readonly erlangName?: string
  /** The Erlang value has a shape that no key of `rabbitmq.conf` can express. */
  readonly isUntranslatable?: true
}

export interface ConfigFile {
  readonly file: string
  readonly text: string
}

interface ConfigFilesContent {
  /** One entry per key: the last one given. */
  readonly entries: readonly ConfigEntry[]
  /** Files in the classic format (`rabbitmq.config`), which are read like `advanced.config`. */
  readonly erlangFiles: readonly ConfigFile[]
}

interface LocatedEntry extends ConfigEntry {
  readonly file: string
}

/** Bounds the work for files that include each other, or include one file many times. */
const INCLUDE_DEPTH_MAX = 10
const FILES_MAX = 1000
const REFERENCE = /\$\(([^()<][^()]*)\)/
export const CONTENT_OF = /^\$\(<(.+)\)$/
/** Bound the work for values that refer to each other. */
const REFERENCES_MAX = 100
const EXPANDED_LENGTH_MAX = 65_536

/** Later files override earlier ones. */
export function readConfigFiles(
  files: readonly string[],
  sources: FileSources,
  problems: string[],
): ConfigFilesContent {
  const entries = new Map<string, LocatedEntry>()
  const erlangFiles: ConfigFile[] = []
  let filesRead = 0
  /** Returns false when a limit ends the reading. */
  const read = (file: string, depth: number): boolean => {
    filesRead += 1
    if (depth > INCLUDE_DEPTH_MAX || filesRead > FILES_MAX) {
      problems.push(`${file}: too many includes (the limits are ${INCLUDE_DEPTH_MAX} levels and ${FILES_MAX} files)`)
      return false
    }
    const content = sources.readFile(resolve(sources.workingDirectory, file))
    if (!content.ok) problems.push(`${file}: cannot be read: ${content.error}`)
    else if (isErlangTerms(content.value)) erlangFiles.push({ file, text: content.value })
    else {
      const text = parseConfigText(content.value)
      for (const problem of text.problems) problems.push(`${file} line ${problem.line}: ${problem.text}`)
      for (const statement of text.statements) {
        const place = `${file} line ${statement.line}`
        if ('key' in statement) entries.set(statement.key, { key: statement.key, value: statement.value, file, place })
        else if (
          !matchingFiles(beside(file, statement.include), sources, problems).every((one) => read(one, depth + 1))
        )
          return false
      }
    }
    return true
  }
  files.every((file) => read(file, 0))
  const expandedEntries = [...entries.values()].flatMap((entry) => {
    const value = expandedValue(entry, entries, sources)
    if (!value.ok) problems.push(`${entry.place}: ${entry.key}: ${value.error}`)
    return value.ok ? [{ key: entry.key, value: value.value, place: entry.place }] : []
  })
  return { entries: expandedEntries, erlangFiles }
}

/** Reads a file that need not exist. A file that exists and cannot be read is a problem. */
export function readOptionalFile(
  file: string | undefined,
  { readFile, workingDirectory }: FileSources,
  problems: string[],
): ConfigFile | undefined {
  if (file === undefined) return undefined
  const content = readFile(resolve(workingDirectory, file))
  if (content.ok) return { file, text: content.value }
  if (!isAbsent(content)) problems.push(`${file}: cannot be read: ${content.error}`)
  return undefined
}

/** Expands `*` in the last part of a path, or a directory, to file names in order. Any other path stands for itself. */
export function matchingFiles(pattern: string, sources: FileSources, problems: string[]): readonly string[] {
  const parts = basename(pattern).split('*')
  const isPattern = parts.length > 1
  const directory = isPattern ? dirname(pattern) : pattern
  const names = sources.listDirectory?.(resolve(sources.workingDirectory, directory))
  if (names?.ok !== true) {
    if (isPattern && names !== undefined && !isAbsent(names))
      problems.push(`${directory}: cannot be read: ${names.error}`)
    return isPattern ? [] : [pattern]
  }
  return names.value
    .filter((name) => !name.startsWith('.') && (!isPattern || matchesGlob(name, parts)))
    .sort()
    .map((name) => join(directory, name))
}

/** `parts`: the texts between the asterisks. Takes linear time, unlike a regular expression with several `.*`. */
function matchesGlob(name: string, [first = '', ...parts]: readonly string[]): boolean {
  const last = parts.pop() ?? ''
  let at = first.length
  for (const part of parts) {
    const found = name.indexOf(part, at)
    if (found < 0) return false
    at = found + part.length
  }
  return name.startsWith(first) && name.slice(at).endsWith(last)
}

export function beside(file: string, other: string): string {
  return isAbsolute(other) ? other : join(dirname(file), other)
}

function expandedValue(
  { value: written, file }: LocatedEntry,
  entries: ReadonlyMap<string, ConfigEntry>,
  { workingDirectory, environment, readFile }: FileSources,
): Result<string, string> {
  const source = CONTENT_OF.exec(written)?.[1]?.trim()
  if (source !== undefined) {
    const content = readFile(resolve(workingDirectory, dirname(file), source))
    return content.ok ? ok(content.value.replace(/\r?\n$/, '')) : fail(`${source} cannot be read: ${content.error}`)
  }
  let value = written
  for (let count = 0; count < REFERENCES_MAX; count += 1) {
    const reference = REFERENCE.exec(value)
    if (reference === null) return ok(value)
    const name = (reference[1] ?? '').trim()
    const found = entries.get(name)?.value ?? environment[name]
    if (typeof found !== 'string') return fail(`$(${name}) is neither a configuration key nor an environment variable`)
    value = value.slice(0, reference.index) + found + value.slice(reference.index + reference[0].length)
    if (value.length > EXPANDED_LENGTH_MAX)
      return fail(`the value expands to more than ${EXPANDED_LENGTH_MAX} characters`)
  }
  return fail(`the value has circular references, or more than ${REFERENCES_MAX}`)
}
