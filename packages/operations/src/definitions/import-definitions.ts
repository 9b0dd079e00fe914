/**
 * Imports a definitions file for boot, ctl, the HTTP API and migration. Existing queues and exchanges are left
 * unchanged, all other objects are set, and nothing is removed.
 *
 * Every object is read and validated before the first change. An error that depends on the cluster, such as a missing
 * vhost, ends the import and leaves the earlier changes in place, as in RabbitMQ.
 */

import type { Unavailable } from '@warren/cluster'
import { fail, ITEM_US, ok, type Result, type VhostName } from '@warren/kernel'
import { type DomainError, domainErrorText, validateCommand } from '@warren/model'
import { z } from 'zod'
import { catchUpForDryRun, effectsOfTrial } from '../effects/command-effects.ts'
import { Trial } from '../effects/trial.ts'
import { inSlices, nextSlice } from '../node/activity.ts'
import { type ActionContext, defineAction, type Outcome, unavailable } from '../registry/action.ts'
import { combinedEffects } from '../registry/effects.ts'
import { JSON_OBJECT, type JsonObject, VHOST } from '../registry/fields.ts'
import { commandsFor } from './commands-for.ts'
import { definitionLabel, type Section } from './definition-document.ts'
import type { ImportOptions, ImportPlace } from './definition-fields.ts'
import { type PreparedImport, prepareImport } from './prepare-import.ts'

export type { ImportOptions, ImportPlace }

interface ImportError {
  /** Names the object and the reason. */
  readonly text: string
  /** Absent if the object could not be read. */
  readonly cause?: DomainError | Unavailable
}

interface Imported {
  /** Each names an object that was translated or skipped, or that may surprise the operator. */
  readonly warnings: readonly string[]
}

/** A batch shares one round of Raft. It takes a few milliseconds, and leaves capacity for the changes of clients. */
const BATCH_SIZE = 256
/** A file that differs in every queue must not flood the log or the terminal. */
const WARNINGS_MAX = 100

/** With `vhost`, every object is imported into that vhost. */
export const DEFINITIONS_INPUT = z.object({ document: JSON_OBJECT, vhost: VHOST.optional() })

/** The result is the warnings. */
export const importDocument = defineAction({
  name: 'importDocument',
  summary: 'Import definitions',
  input: DEFINITIONS_INPUT,
  destroys: true,
  permission: { tag: 'administrator' },
  run: (context, { document, vhost }) => importAs(context, document, optionsOf(context, vhost)),
  async dryRun(context, { document, vhost }) {
    const { app, node } = context
    const staleness = await catchUpForDryRun(context)
    const trial = await Trial.open(
      app.metadata,
      vhost === undefined ? Array.from(app.metadata.vhosts(), ({ name }) => name) : [vhost],
    )
    const warnings = await importAs({ node, app: trial }, document, optionsOf(context, vhost))
    if (!warnings.ok) return warnings
    return ok(combinedEffects(staleness, await effectsOfTrial(context, trial), { notes: warnings.value }))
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

async function importAs(
  place: ImportPlace,
  document: JsonObject,
  options: ImportOptions,
): Promise<Outcome<readonly string[]>> {
  const outcome = await importDefinitions(place, document, options)
  if (outcome.ok) return ok(outcome.value.warnings)
  const { text, cause } = outcome.error
  if (cause?.kind === 'unavailable') return unavailable(text)
  return fail({ kind: 'rejected', text, ...(cause === undefined ? {} : { cause }) })
}

export function optionsOf({ user }: ActionContext, vhost: VhostName | undefined): ImportOptions {
  return {
    ...(vhost === undefined ? {} : { vhost }),
    ...(user === undefined ? {} : { user: user.principal.name, refusalOf: user.refusalOf }),
  }
}

export async function importDefinitions(
  place: ImportPlace,
  document: JsonObject,
  given: ImportOptions = {},
): Promise<Result<Imported, ImportError>> {
  const prepared = prepareImport(place.app.metadata, document, given)
  const problem = await firstInvalid(place, prepared)
  // A misspelt field or section is often the cause of an error elsewhere.
  const { misspelling } = prepared
  const failWith = (error: ImportError): Result<never, ImportError> =>
    fail(misspelling === undefined ? error : { ...error, text: `${error.text} (warning: ${misspelling})` })
  if (problem !== undefined) return failWith(problem)
  const warnings = [...prepared.warnings]
  for (const [section, items] of prepared.sections) {
    // The limit on vhosts is checked against those that exist, so they are added one by one.
    const batchSize = section === 'vhosts' && place.node.settings.vhostsMax !== undefined ? 1 : BATCH_SIZE
    for (let start = 0; start < items.length; start += batchSize) {
      const batch = items.slice(start, start + batchSize)
      const outcomes = await Promise.all(batch.map((item) => importItem(place, section, item, prepared.options)))
      for (const [offset, outcome] of outcomes.entries()) {
        const label = definitionLabel(section, batch[offset] ?? {}, start + offset)
        if (!outcome.ok) return failWith(labelled(label, outcome.error))
        for (const warning of outcome.value) warnings.push(`${label}: ${warning}`)
      }
      await nextSlice() // Existing objects need no proposal, so the import would otherwise never yield.
    }
  }
  return ok({ warnings: abridged(warnings) })
}

/** Returns the error with which `importDefinitions` would refuse the document before its first change. */
export function checkDefinitions(
  place: ImportPlace,
  document: JsonObject,
  given: ImportOptions,
): Promise<ImportError | undefined> {
  return firstInvalid(place, prepareImport(place.app.metadata, document, given))
}

export function abridged(warnings: readonly string[]): readonly string[] {
  const omitted = warnings.length - WARNINGS_MAX
  return omitted <= 0 ? warnings : [...warnings.slice(0, WARNINGS_MAX), `${omitted} more warnings are not shown`]
}

async function firstInvalid(
  place: ImportPlace,
  { sections, options }: PreparedImport,
): Promise<ImportError | undefined> {
  const slices = inSlices()
  for (const [section, items] of sections) {
    for (const [index, item] of items.entries()) {
      if (index === 0 || slices.isUsedUp) await slices.next()
      slices.charge(ITEM_US.definition)
      const read = commandsFor(place, section, item, options)
      const invalid = read.ok ? read.value.commands.map(validateCommand).find((valid) => !valid.ok) : read
      if (invalid !== undefined) return labelled(definitionLabel(section, item, index), invalid.error)
    }
  }
  return undefined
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

function labelled(label: string, cause: string | DomainError | Unavailable): ImportError {
  if (typeof cause === 'string') return { text: `${label}: ${cause.trim()}` }
  if (cause.kind === 'noSuchVhost') return { text: `${label}: virtual host '${cause.vhost}' does not exist`, cause }
  return { text: `${label}: ${cause.kind === 'unavailable' ? cause.text : domainErrorText(cause).text.trim()}`, cause }
}
