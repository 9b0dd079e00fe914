/** The steps that concern a definitions file as a whole, before its objects are imported or compared. */

import { fail, ok, type Result, type VhostName } from '@warren/kernel'
import type { Json, Metadata } from '@warren/model'
import { importedPolicy, operatorPolicyItem } from '../imported-policies/imported-policy.ts'
import { isJsonObject, type JsonObject } from '../registry/fields.ts'
import {
  definitionLabel,
  isByRabbitmqctl,
  OPERATOR_POLICY,
  PRODUCT_NAME,
  predatesStrictPriorities,
  rabbitmqVersionOf,
  SECTIONS,
  type Section,
  sectionOf,
  withObjects,
} from './definition-document.ts'
import type { ImportOptions } from './definition-fields.ts'
import { isComment, unknownFieldWarnings } from './unknown-fields.ts'

export interface PreparedImport {
  /** In the order of import. */
  readonly sections: ReadonlyMap<Section, readonly JsonObject[]>
  readonly options: ImportOptions
  readonly warnings: readonly string[]
  /** The first of the warnings that is about a misspelt name. */
  readonly misspelling: string | undefined
}

/** An import into one vhost skips these sections, as in RabbitMQ. */
const CLUSTER_SECTIONS: readonly Section[] = [
  'users',
  'vhosts',
  'permissions',
  'topic_permissions',
  'global_parameters',
]

/** The fields with which an export describes its origin. */
const ORIGIN_FIELD =
  /^(?:rabbit(?:mq)?_version$|rabbitmq_definition_format$|product_(?:name|version)$|original_|explanation$)/
/** Errors and warnings name at most this many vhosts or fields. */
const NAMES_MAX = 5
const NAME_LENGTH_MAX = 255
/** The internal exchanges that a federation link creates on its upstream. rabbitmqctl exports only their bindings. */
const LINK_EXCHANGE = /^federation: (?=.* -> ).* [AB]$/s

/** Fails with the reason if the file has no definitions, or none for the vhost of the import. */
export function prepareImport(
  metadata: Metadata,
  given: JsonObject,
  options: ImportOptions,
): Result<PreparedImport, string> {
  const unknown = unknownFieldWarnings(given)
  const misspelling = unknown.find(({ isMisspelling }) => isMisspelling)?.text
  const unrelated = unrelatedText(given)
  if (unrelated !== undefined) return fail(withMisspelling(unrelated, misspelling))

  const part = options.vhost === undefined ? ok({ document: given, warnings: [] }) : partFor(options.vhost, given)
  if (!part.ok) return part
  const { document } = part.value
  const warnings = [...unknown.map(({ text }) => text), ...part.value.warnings]
  const sections = new Map(SECTIONS.map((section) => [section, sectionOf(document, section)]))
  const version = rabbitmqVersionOf(document)
  for (const section of ['policies', 'parameters'] as const) {
    const items = sectionOf(document, section).map((item, index) => {
      const { item: imported, changes } = withOrigin(metadata, version, section, item)
      for (const change of changes) warnings.push(`${definitionLabel(section, item, index)}: ${change}`)
      return imported
    })
    sections.set(section, items)
  }
  if (version !== undefined) warnings.push(...skipLinkExchanges(sections))
  if (isByRabbitmqctl(document)) {
    // rabbitmqctl writes an object as a list of pairs. In any other file, such a list is meant as one.
    const withValue = (item: JsonObject) =>
      item['value'] === undefined ? item : { ...item, value: withObjects(item['value']) }
    sections.set('global_parameters', sectionOf(document, 'global_parameters').map(withValue))
  }
  const isCopy = options.isCopy === true || document['product_name'] === PRODUCT_NAME
  const isOtherName = ({ name, value }: JsonObject) => name === 'cluster_name' && value !== metadata.clusterName
  const origin = {
    isCopy,
    isExport: version !== undefined || document['product_name'] === PRODUCT_NAME,
    renamesCluster: options.isByOperator === true && sectionOf(document, 'global_parameters').some(isOtherName),
    isFromRabbitmq: version !== undefined,
    predatesStrictPriorities: predatesStrictPriorities(document),
  }
  return ok({ sections, misspelling, options: { ...options, ...origin }, warnings })
}

/** Removes the exchanges of federation links, whose type Warren lacks, and their bindings. Returns the warnings. */
function skipLinkExchanges(sections: Map<Section, readonly JsonObject[]>): readonly string[] {
  const skipped = new Set<string>()
  const skip = (section: Section, exchangesOf: (item: JsonObject) => readonly (Json | undefined)[]): void => {
    const kept: JsonObject[] = []
    for (const item of sections.get(section) ?? []) {
      const name = exchangesOf(item).find(isLinkExchange)
      if (name === undefined) kept.push(item)
      else skipped.add(name)
    }
    sections.set(section, kept)
  }
  skip('exchanges', ({ name }) => [name])
  skip('bindings', ({ source, destination, destination_type: type }) =>
    type === 'exchange' ? [source, destination] : [source])
  if (skipped.size === 0) return []
  return [
    `the internal exchanges of federation links are skipped, with their bindings: ${listed([...skipped])}. Each link creates its own when it connects, and receives no earlier message`,
  ]
}

function isLinkExchange(name: Json | undefined): name is string {
  return typeof name === 'string' && LINK_EXCHANGE.test(name)
}

/** A misspelt field or section is often the cause of an error elsewhere. */
export function withMisspelling(error: string, misspelling: string | undefined): string {
  return misspelling === undefined ? error : `${error} (warning: ${misspelling})`
}

/** `{}` is a definitions file without objects, and so is one that has only comments or its origin. */
function unrelatedText(document: JsonObject): string | undefined {
  if (SECTIONS.some((section) => section in document)) return undefined
  const foreign = Object.keys(document).filter((key) => !ORIGIN_FIELD.test(key) && !isComment(key))
  if (foreign.length === 0) return undefined
  return `not a definitions file: it has ${listed(foreign)}, but no section such as "users", "queues" or "policies"`
}

/** The objects for an import into one vhost. A file about a single vhost may be imported into any other. */
function partFor(
  vhost: VhostName,
  document: JsonObject,
): Result<{ readonly document: JsonObject; readonly warnings: readonly string[] }, string> {
  const named = namedVhosts(document)
  const isOfCluster = named.size > 1
  if (isOfCluster && !named.has(vhost)) {
    return fail(
      `the file has the virtual hosts ${listed([...named])}, but not '${vhost}': import it into all virtual hosts, or export a single one`,
    )
  }

  const part: Record<string, Json> = { ...document }
  const warnings: string[] = []
  const others = new Set<string>()
  for (const section of SECTIONS) {
    const items = sectionOf(document, section)
    if (CLUSTER_SECTIONS.includes(section)) {
      if (items.length > 0) warnings.push(`"${section}" is skipped in an import into one vhost`)
      part[section] = []
    } else if (isOfCluster) {
      const ownerOf = (item: JsonObject): string => (typeof item['vhost'] === 'string' ? item['vhost'] : vhost)
      for (const item of items) others.add(ownerOf(item))
      part[section] = items.filter((item) => ownerOf(item) === vhost)
    }
  }
  others.delete(vhost)
  if (others.size > 0) warnings.push(`the objects of other virtual hosts are skipped: ${listed([...others])}`)
  return ok({ document: part, warnings })
}

/** The vhosts that the file defines, or in which it has parameters, policies, queues, exchanges or bindings. */
export function namedVhosts(document: JsonObject): ReadonlySet<VhostName> {
  const names = new Set(sectionOf(document, 'vhosts').map(({ name }) => name))
  for (const section of SECTIONS.filter((one) => !CLUSTER_SECTIONS.includes(one))) {
    for (const { vhost } of sectionOf(document, section)) names.add(vhost)
  }
  return new Set([...names].filter((name) => typeof name === 'string') as VhostName[]) // Only looked up.
}

function listed(names: readonly string[]): string {
  const shown = names.slice(0, NAMES_MAX).map((name) => `'${name.slice(0, NAME_LENGTH_MAX)}'`)
  return `${shown.join(', ')}${names.length > NAMES_MAX ? ` and ${names.length - NAMES_MAX} more` : ''}`
}

function withOrigin(
  metadata: Metadata,
  version: string | undefined,
  section: 'policies' | 'parameters',
  item: JsonObject,
): { readonly item: JsonObject; readonly changes: readonly string[] } {
  const isMember = (node: Json): boolean => [...metadata.members()].some(({ name }) => name === node)
  const isOperatorPolicy = section === 'parameters'
  const isPolicy = !isOperatorPolicy || item['component'] === OPERATOR_POLICY
  const { origin = null, ...fields } = item
  if (!isPolicy || (version === undefined && origin === null)) return { item, changes: [] }
  const rule = withObjects(isOperatorPolicy ? (item['value'] ?? null) : item)
  if (!isJsonObject(rule) || typeof item['name'] !== 'string') return { item, changes: [] }
  const { policy, changes } = importedPolicy({ ...rule, name: item['name'], origin }, { version, isMember })
  return { item: isOperatorPolicy ? operatorPolicyItem(fields, policy) : policy, changes }
}
