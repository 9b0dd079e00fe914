/** The steps that concern a definitions file as a whole, before its objects are imported or compared. */

import type { Json, Metadata } from '@warren/model'
import { importedPolicy, operatorPolicyItem } from '../imported-policies/imported-policy.ts'
import { isJsonObject, type JsonObject } from '../registry/fields.ts'
import {
  definitionLabel,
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
import { unknownFieldWarnings } from './unknown-fields.ts'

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

export function prepareImport(metadata: Metadata, document: JsonObject, options: ImportOptions): PreparedImport {
  const unknown = unknownFieldWarnings(document)
  const warnings = unknown.map(({ text }) => text)
  const misspelling = unknown.find(({ isMisspelling }) => isMisspelling)?.text
  const sections = new Map(SECTIONS.map((section) => [section, sectionOf(document, section)]))
  for (const section of options.vhost === undefined ? [] : CLUSTER_SECTIONS) {
    if (sections.get(section)?.length !== 0) warnings.push(`"${section}" is skipped in an import into one vhost`)
    sections.delete(section)
  }
  const version = rabbitmqVersionOf(document)
  for (const section of ['policies', 'parameters'] as const) {
    const items = sectionOf(document, section).map((item, index) => {
      const { item: imported, changes } = withOrigin(metadata, version, section, item)
      for (const change of changes) warnings.push(`${definitionLabel(section, item, index)}: ${change}`)
      return imported
    })
    sections.set(section, items)
  }
  const isCopy = options.isCopy === true || document['product_name'] === PRODUCT_NAME
  const origin = {
    isCopy,
    isFromRabbitmq: version !== undefined,
    predatesStrictPriorities: predatesStrictPriorities(document),
  }
  return { sections, misspelling, options: { ...options, ...origin }, warnings }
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
