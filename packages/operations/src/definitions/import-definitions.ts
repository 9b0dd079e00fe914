/**
 * Imports definitions files for boot, ctl, the HTTP API, migration and restore. Existing queues and exchanges are left
 * unchanged, all other objects are set, and nothing is removed.
 *
 * All files are tried on a copy of the metadata before the first change. Only a failure of the cluster, a lack of
 * memory or a concurrent change can interrupt an import after that, and its error then says what was applied.
 */

import type { Unavailable } from '@warren/cluster'
import { fail, ok, type Result, type VhostName } from '@warren/kernel'
import type { DomainError } from '@warren/model'
import { z } from 'zod'
import { lockoutCheck } from '../access/last-administrator.ts'
import { catchUpForDryRun, effectsOfTrial } from '../effects/command-effects.ts'
import { nextSlice } from '../node/activity.ts'
import { type ActionContext, defineAction, type Outcome, refusal, unavailable } from '../registry/action.ts'
import { combinedEffects } from '../registry/effects.ts'
import { JSON_OBJECT, type JsonObject, VHOST } from '../registry/fields.ts'
import { RESUME_COMMAND } from '../shovels/resume-links.ts'
import { commandsFor } from './commands-for.ts'
import { definitionLabel, type Section } from './definition-document.ts'
import type { DefinitionsFile, ImportOptions, ImportPlace } from './definition-fields.ts'
import {
  addCount,
  countsText,
  type ImportError,
  inFile,
  interruptionText,
  labelled,
  type SectionCounts,
} from './import-error.ts'
import { type PreparedFile, tryImport } from './import-trial.ts'
import { reportsSkippedLink } from './imported-links.ts'
import { PACKED_PREFIX, unpackFiles } from './packed-files.ts'

export type { DefinitionsFile, ImportOptions, ImportPlace }
export { PACKED_PREFIX }

/** For each file. A warning names an object that was translated or skipped, or that may surprise the operator. */
type Warnings = readonly (readonly string[])[]

/** A batch shares one round of Raft. It takes a few milliseconds, and leaves capacity for the changes of clients. */
const BATCH_SIZE = 256
/** A file that differs in every queue must not flood the log or the terminal. */
const WARNINGS_MAX = 100

/** With `vhost`, the objects are imported into that vhost. */
export const DEFINITIONS_INPUT = z.object({ document: JSON_OBJECT, vhost: VHOST.optional() })

/** The result is the warnings. A `document` that is a string has several files, as `unpackFiles` reads them. */
export const importDocument = defineAction({
  name: 'importDocument',
  summary: 'Import definitions',
  input: DEFINITIONS_INPUT.extend({ document: z.union([JSON_OBJECT, z.string()]) }),
  destroys: true,
  permission: { tag: 'administrator' },
  async run(context, { document, vhost }) {
    const files = await filesOf(document)
    if (!files.ok) return files
    // The check must know the objects that were just created through another node. A missing quorum fails the first change.
    await context.app.barrier()
    const imported = await importFiles(context, files.value, optionsOf(context, vhost))
    if (!imported.ok) return failureOf(imported.error)
    return ok(files.value.flatMap((file, at) => (imported.value[at] ?? []).map((warning) => inFile(file, warning))))
  },
  async dryRun(context, { document, vhost }) {
    const files = await filesOf(document)
    if (!files.ok) return files
    const staleness = await catchUpForDryRun(context)
    const tried = await tryImport(context, files.value, { ...optionsOf(context, vhost), keepsEvents: true })
    if (!tried.ok) return failureOf(tried.error)
    const { copy, changed, warnings } = tried.value.trial
    const effects = copy === undefined ? {} : await effectsOfTrial(context, copy)
    return ok(
      combinedEffects(staleness, { notes: [changesText(changed, vhost)] }, effects, { notes: abridged(warnings) }),
    )
  },
  commands: [
    {
      name: 'import_definitions',
      section: 'Configuration and Environment',
      summary: 'Imports definitions in JSON from a file, a folder or standard input. Nothing is deleted',
      usage: '<file_path | "-"> [--format <json>] [--skip-if-unchanged]',
      arguments: [{ name: 'file_path', text: 'file or folder to read; - is standard input' }],
      options: [
        { flags: '--format <json>', text: 'only json is supported' },
        { flags: '--skip-if-unchanged', text: 'accepted for compatibility: an unchanged object is never written' },
      ],
      output: { kind: 'text', text: 'Successfully imported definitions.', isAdvice: true },
    },
  ],
})

async function filesOf(document: JsonObject | string): Promise<Outcome<readonly DefinitionsFile[]>> {
  if (typeof document !== 'string') return ok([{ document }])
  const files = await unpackFiles(document)
  return files.ok ? files : refusal('rejected', files.error)
}

function failureOf({ text, cause }: ImportError): Outcome<never> {
  if (cause?.kind === 'unavailable') return unavailable(text)
  return fail({ kind: 'rejected', text, ...(cause === undefined ? {} : { cause }) })
}

function changesText(changed: SectionCounts, vhost: VhostName | undefined): string {
  const place = vhost === undefined ? '' : ` in vhost '${vhost}'`
  const counts = countsText(changed)
  return counts === '' ? `The import changes nothing${place}.` : `The import creates or changes${place}: ${counts}.`
}

export function optionsOf(context: ActionContext, vhost: VhostName | undefined): ImportOptions {
  return {
    isByOperator: true,
    ...(vhost === undefined ? {} : { vhost }),
    ...(context.user === undefined ? {} : { user: context.user.principal.name }),
    ...importRefusalsOf(context),
  }
}

/** The rules of the entry point through which the import was requested. */
export function importRefusalsOf(context: ActionContext): Pick<ImportOptions, 'refusalOf' | 'refusalOfResult'> {
  return { refusalOf: context.user?.refusalOf, refusalOfResult: lockoutCheck(context) }
}

export async function importDefinitions(
  place: ImportPlace,
  document: JsonObject,
  options: ImportOptions = {},
): Promise<Result<{ readonly warnings: readonly string[] }, ImportError>> {
  const imported = await importFiles(place, [{ document }], options)
  return imported.ok ? ok({ warnings: imported.value.flat() }) : imported
}

/** Imports the files in their order. */
export async function importFiles(
  place: ImportPlace,
  files: readonly DefinitionsFile[],
  options: ImportOptions = {},
): Promise<Result<Warnings, ImportError>> {
  // Only the files are kept, so that the copy of the metadata can be collected during the import.
  const checked = await tryImport(place, files, options).then((tried) => (tried.ok ? ok(tried.value.files) : tried))
  return checked.ok ? applyFiles(place, checked.value) : checked
}

/** Returns the error with which `importFiles` would refuse the files before its first change. */
export async function checkDefinitions(
  place: ImportPlace,
  files: readonly DefinitionsFile[],
  options: ImportOptions = {},
): Promise<ImportError | undefined> {
  const tried = await tryImport(place, files, options)
  return tried.ok ? undefined : tried.error
}

/** The caller has checked the files. */
export async function applyFiles(
  place: ImportPlace,
  files: readonly PreparedFile[],
): Promise<Result<Warnings, ImportError>> {
  const totals: SectionCounts = new Map()
  for (const { sections } of files) for (const [section, items] of sections) addCount(totals, section, items.length)
  const applied: SectionCounts = new Map()
  const allWarnings: (readonly string[])[] = []
  for (const file of files) {
    const warnings = [...file.warnings]
    for (const { section, start, batch } of batchesOf(place, file)) {
      const outcomes = await Promise.all(batch.map((item) => importItem(place, section, item, file.options)))
      const failedCount = outcomes.filter((outcome) => !outcome.ok).length
      addCount(applied, section, batch.length - failedCount)
      for (const [offset, outcome] of outcomes.entries()) {
        const label = definitionLabel(section, batch[offset] ?? {}, start + offset)
        if (!outcome.ok) {
          const error = labelled(inFile(file, label), outcome.error)
          return fail({ ...error, text: `${error.text}. ${interruptionText(applied, totals, failedCount)}` })
        }
        for (const warning of outcome.value) warnings.push(`${label}: ${warning}`)
      }
      await nextSlice() // Existing objects need no proposal, so the import would otherwise never yield.
    }
    allWarnings.push(abridged(warnings))
  }
  return ok(allWarnings)
}

function* batchesOf({ node }: ImportPlace, { sections }: PreparedFile) {
  for (const [section, items] of sections) {
    // The limit on vhosts is checked against those that exist, so they are added one by one.
    const size = section === 'vhosts' && node.settings.vhostsMax !== undefined ? 1 : BATCH_SIZE
    for (let start = 0; start < items.length; start += size)
      yield { section, start, batch: items.slice(start, start + size) }
  }
}

/** The first warning about a suspended or skipped link comes first, so that no limit hides how to start the links. */
export function abridged(given: readonly string[]): readonly string[] {
  const at = given.findIndex((warning) => warning.includes(RESUME_COMMAND) || reportsSkippedLink(warning))
  const warnings = at <= 0 ? given : [...given.slice(at, at + 1), ...given.toSpliced(at, 1)]
  const omitted = warnings.length - WARNINGS_MAX
  return omitted <= 0 ? warnings : [...warnings.slice(0, WARNINGS_MAX), `${omitted} more warnings are not shown`]
}

/** The cluster refuses with these when an earlier entry of the file, or a client, has just created the object. */
const CREATED_MEANWHILE: ReadonlySet<string> = new Set(['userExists', 'vhostExists', 'inequivalentArgument'])

/** Returns the warnings. */
async function importItem(
  place: ImportPlace,
  section: Section,
  item: JsonObject,
  options: ImportOptions,
  mayRetry = true,
): Promise<Result<readonly string[], string | DomainError | Unavailable>> {
  const read = commandsFor(place, section, item, options)
  if (!read.ok) return read
  for (const command of read.value.commands) {
    const outcome = await place.app.propose(command)
    if (outcome.ok) continue
    return mayRetry && CREATED_MEANWHILE.has(outcome.error.kind)
      ? importItem(place, section, item, options, false)
      : outcome
  }
  return ok(read.value.warnings)
}
