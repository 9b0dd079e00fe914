/** The steps that concern a definitions file as a whole, before its objects are imported or compared. */

import type { Json, Metadata } from '@warren/model'
import { isJsonObject, type JsonObject } from '../registry/fields.ts'
import {
  definitionLabel,
  OPERATOR_POLICY,
  PRODUCT_NAME,
  rabbitmqVersionOf,
  SECTIONS,
  type Section,
  sectionOf,
  withObjects,
} from './definition-document.ts'
import type { ImportOptions } from './import-context.ts'
import { translatePolicy } from './rabbitmq-policy.ts'

export interface PreparedImport {
  /** In the order of import. */
  readonly sections: ReadonlyMap<Section, readonly JsonObject[]>
  readonly options: ImportOptions
  readonly warnings: readonly string[]
}

/** An import into one vhost skips these sections, as in RabbitMQ. */
const CLUSTER_SECTIONS: readonly Section[] = [
  'users',
  'vhosts',
  'permissions',
  'topic_permissions',
  'global_parameters',
]
/** Lists that exports of a single vhost have beside the sections. */
const OTHER_LISTS = ['limits', 'tags']

export function prepareImport(metadata: Metadata, document: JsonObject, options: ImportOptions): PreparedImport {
  const warnings: string[] = []
  const sections = new Map(SECTIONS.map((section) => [section, sectionOf(document, section)]))
  for (const [key, value] of Object.entries(document)) {
    const isKnown = sections.has(key as Section) || OTHER_LISTS.includes(key)
    if (!isKnown && Array.isArray(value) && value.length > 0) warnings.push(`"${key}" is skipped: unknown section`)
  }
  for (const section of options.vhost === undefined ? [] : CLUSTER_SECTIONS) {
    if (sections.get(section)?.length !== 0) warnings.push(`"${section}" is skipped in an import into one vhost`)
    sections.delete(section)
  }
  const version = rabbitmqVersionOf(document)
  if (version !== undefined) {
    for (const section of ['policies', 'parameters'] as const) {
      const items = sectionOf(document, section).flatMap((item, index) => {
        const { items: translated, changes } = translate(metadata, version, section, item)
        for (const change of changes) warnings.push(`${definitionLabel(section, item, index)}: ${change}`)
        return translated
      })
      sections.set(section, items)
    }
  }
  const isCopy = options.isCopy === true || document['product_name'] === PRODUCT_NAME
  return { sections, options: { ...options, isCopy, isFromRabbitmq: version !== undefined }, warnings }
}

function translate(
  metadata: Metadata,
  version: string,
  section: 'policies' | 'parameters',
  item: JsonObject,
): { readonly items: readonly JsonObject[]; readonly changes: readonly string[] } {
  const isMember = (node: Json): boolean => [...metadata.members()].some(({ name }) => name === node)
  const isOperatorPolicy = section === 'parameters'
  const rule = withObjects(isOperatorPolicy ? (item['value'] ?? null) : item)
  const isPolicy = !isOperatorPolicy || item['component'] === OPERATOR_POLICY
  if (!isPolicy || !isJsonObject(rule) || typeof item['name'] !== 'string') return { items: [item], changes: [] }
  const { policies, changes } = translatePolicy(
    { ...rule, name: item['name'] },
    { version, isOperatorPolicy, isMember },
  )
  const items = isOperatorPolicy ? policies.map(({ name = '', ...value }) => ({ ...item, name, value })) : policies
  return { items, changes }
}
