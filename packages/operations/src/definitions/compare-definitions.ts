/** Previews the import of a definitions file, object by object. */

import { ITEM_US, ok, stringifyJson } from '@warren/kernel'
import { type DomainError, domainErrorText, EVENT_EXCHANGE, type Json, LOG_EXCHANGE } from '@warren/model'
import { hidePasswords } from '@warren/shovel'
import { inSlices } from '../node/activity.ts'
import type { Place } from '../node/node-control.ts'
import { defineAction } from '../registry/action.ts'
import { isJsonObject, type JsonObject } from '../registry/fields.ts'
import { commandsFor, type DefinitionCommands } from './commands-for.ts'
import { definitionLabel, parseDefinitionsText, type Section } from './definition-document.ts'
import type { ImportOptions } from './definition-fields.ts'
import { definitionSections } from './export-definitions.ts'
import { abridged, checkDefinitions, DEFINITIONS_INPUT, optionsOf } from './import-definitions.ts'
import { type PreparedImport, prepareImport } from './prepare-import.ts'

/** `name` identifies the object within its section. `before` and `after` contain no passwords. */
type ComparedDefinition = {
  readonly section: string
  readonly name: string
  readonly before?: Json
  readonly after?: Json
  readonly reason?: string
}

/** `keep`: the object stays as it is although the file differs. */
type Outcome = 'create' | 'change' | 'keep' | 'refuse'
type Verdict = { readonly outcome: Outcome | 'same'; readonly reason?: string }

/** Objects that would not change are only counted. */
export type DefinitionComparison = { readonly [outcome in Outcome]: readonly ComparedDefinition[] } & {
  readonly totals: { readonly [outcome in Outcome | 'same']: number }
  /** Those that the import would report, except for the objects in `keep`. */
  readonly warnings: readonly string[]
}

/** Per outcome. */
const SHOWN_MAX = 500
const KEYS: { readonly [section in Section]: readonly string[] } = {
  users: ['name'],
  vhosts: ['name'],
  permissions: ['vhost', 'user'],
  topic_permissions: ['vhost', 'user', 'exchange'],
  parameters: ['vhost', 'component', 'name'],
  global_parameters: ['name'],
  policies: ['vhost', 'name'],
  queues: ['vhost', 'name'],
  exchanges: ['vhost', 'name'],
  bindings: ['vhost', 'source', 'destination_type', 'destination', 'routing_key', 'arguments'],
}

export const compareDocument = defineAction({
  name: 'compareDocument',
  summary: 'Compare definitions with the current ones, without importing them',
  input: DEFINITIONS_INPUT,
  destroys: false,
  permission: { tag: 'administrator' },
  async run(context, { document, vhost }) {
    const options = optionsOf(context, vhost)
    const comparison = await compareDefinitions(context, document, options)
    // The comparison looks at each object alone, and so misses the errors in a vhost that does not exist yet.
    const error = comparison.totals.refuse > 0 ? undefined : await checkDefinitions(context, [{ document }], options)
    return ok(error === undefined ? comparison : refused(error.text))
  },
  commands: [
    {
      name: 'compare_definitions',
      section: 'Configuration and Environment',
      summary: 'Lists the objects that import_definitions would create, change, keep or refuse, without importing',
      usage: '<file_path | "-">',
      arguments: [
        {
          name: 'file_path',
          text: 'file to read; - is standard input',
          field: 'document',
          parse: parseDefinitionsText,
        },
      ],
      banner: 'Comparing the definitions of "<file_path>" ...',
      output: {
        kind: 'list',
        preset: 'outcome section name before after reason',
        rows: ({ totals, warnings, ...outcomes }) => {
          const counts = Object.entries(totals).map(([outcome, count]) => `${outcome} ${count}`)
          return {
            rows: Object.entries(outcomes).flatMap(([outcome, items]) => items.map((item) => ({ outcome, ...item }))),
            warnings: [...warnings, `nothing was imported; ${counts.join(', ')}`],
          }
        },
      },
      catchesUp: true,
      fixed: { vhost: undefined },
    },
  ],
})

export async function compareDefinitions(
  place: Place,
  document: JsonObject,
  given: ImportOptions = {},
): Promise<DefinitionComparison> {
  const { metadata } = place.app
  const whole = prepareImport(metadata, document, given)
  if (!whole.ok) return refused(whole.error)
  const prepared = whole.value
  const { sections, options } = prepared
  const warnings = [...prepared.warnings]
  const found: { [outcome in Outcome]: ComparedDefinition[] } = { create: [], change: [], keep: [], refuse: [] }
  const totals = { create: 0, change: 0, keep: 0, refuse: 0, same: 0 }
  const isInFile = missingObjectFinder(prepared)
  const slices = inSlices()
  const nameOf = async (section: Section, item: JsonObject): Promise<string> => {
    slices.charge(ITEM_US.definition)
    if (slices.isUsedUp) await slices.next()
    return definitionName(section, options.vhost === undefined ? item : { ...item, vhost: options.vhost })
  }
  const present = new Map(definitionSections(metadata, options.vhost).map(({ name, items }) => [name, items]))
  for (const [section, items] of sections) {
    const known = new Map<string, JsonObject>()
    for (const item of items.length === 0 ? [] : (present.get(section) ?? [])) {
      known.set(await nameOf(section, item), item)
    }
    for (const [index, item] of items.entries()) {
      const name = await nameOf(section, item)
      const before = known.get(name)
      const read = commandsFor(place, section, item, options)
      const { outcome, reason }: Verdict = read.ok
        ? verdictOf(place, read.value, before !== undefined, isInFile)
        : { outcome: 'refuse', reason: read.error }
      if (read.ok && outcome !== 'keep') {
        warnings.push(...read.value.warnings.map((text) => `${definitionLabel(section, item, index)}: ${text}`))
      }
      totals[outcome] += 1
      if (outcome === 'same' || found[outcome].length === SHOWN_MAX) continue
      found[outcome].push({
        section,
        name,
        ...(before === undefined ? {} : { before: withoutPassword(before, item) }),
        ...(reason === undefined ? { after: withoutPassword(item, before) } : { reason }),
      })
    }
  }
  return { ...found, totals, warnings: abridged(warnings) }
}

/** The comparison of a file that is refused as a whole. */
function refused(reason: string): DefinitionComparison {
  const totals = { create: 0, change: 0, keep: 0, refuse: 1, same: 0 }
  return { create: [], change: [], keep: [], refuse: [{ section: 'file', name: '', reason }], totals, warnings: [] }
}

function verdictOf(
  { app }: Place,
  { commands, warnings }: DefinitionCommands,
  exists: boolean,
  isInFile: (error: DomainError) => boolean,
): Verdict {
  if (commands.length === 0) return { outcome: exists && warnings.length > 0 ? 'keep' : 'same' }
  let isChanged = false
  for (const command of commands) {
    const answer = app.metadata.evaluate(command)
    if (answer?.ok === true) continue
    if (answer !== undefined && !isInFile(answer.error)) {
      return { outcome: 'refuse', reason: domainErrorText(answer.error).text }
    }
    isChanged = true
  }
  if (!isChanged) return { outcome: 'same' }
  return { outcome: exists ? 'change' : 'create' }
}

/** Returns a test for whether an error is only about an object that the file itself creates. */
function missingObjectFinder({ sections, options }: PreparedImport): (error: DomainError) => boolean {
  const keys = new Set<string>()
  for (const section of ['users', 'vhosts', 'queues', 'exchanges'] as const) {
    for (const { name, vhost } of sections.get(section) ?? []) {
      const isInVhost = section === 'queues' || section === 'exchanges'
      keys.add(stringifyJson(isInVhost ? [section, name, options.vhost ?? vhost] : [section, name]))
    }
  }
  return (error) => {
    if (error.kind === 'noSuchVhost') return keys.has(stringifyJson(['vhosts', error.vhost]))
    if (error.kind === 'noSuchUser') return keys.has(stringifyJson(['users', error.user]))
    if (error.kind === 'notFound' && (error.name === EVENT_EXCHANGE || error.name === LOG_EXCHANGE)) return true // The import enables it.
    return error.kind === 'notFound' && keys.has(stringifyJson([`${error.entity}s`, error.name, error.vhost]))
  }
}

/** Identifies an object within its section. */
export function definitionName(section: Section, item: JsonObject): string {
  const parts = KEYS[section].map((key) => {
    const value = item[key] ?? (key === 'arguments' ? {} : '')
    return typeof value === 'string' ? value : stringifyJson(sortedKeys(value))
  })
  return parts.filter((part) => part !== '{}' && part !== '[]').join(' ')
}

function sortedKeys(value: Json): Json {
  if (Array.isArray(value)) return (value as readonly Json[]).map(sortedKeys)
  if (!isJsonObject(value)) return value
  const entries = Object.entries(value).sort(([one], [other]) => (one < other ? -1 : 1))
  return Object.fromEntries(entries.map(([key, inner]) => [key, sortedKeys(inner)]))
}

/** Shows no more of a password or its hash than that it may differ from the one in `other`. */
function withoutPassword(item: JsonObject, other: JsonObject | undefined): JsonObject {
  const { password_hash: hash, password, ...fields } = item
  const rest = fields['value'] === undefined ? fields : { ...fields, value: hidePasswords(fields['value']) }
  if (other === undefined || (hash === undefined && password === undefined)) return rest
  return other['password_hash'] === hash ? rest : { ...rest, password: 'another one' }
}
