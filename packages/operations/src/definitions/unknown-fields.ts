/**
 * Finds the fields of a definitions file that an import ignores. RabbitMQ ignores them silently, so that a binding with
 * `routingKey` gets an empty routing key.
 */
import { nearestWord } from '@warren/kernel'
import { EXCHANGE_ARGUMENTS, type Json, PARTITION_ORDER_ARGUMENT, QUEUE_ARGUMENTS } from '@warren/model'
import { isJsonObject, type JsonObject } from '../registry/fields.ts'
import { definitionLabel, OPERATOR_POLICY, SECTIONS, type Section, sectionOf } from './definition-document.ts'

const VHOST_SETTINGS = ['description', 'tags', 'default_queue_type', 'protected_from_deletion', 'tracing']
const GRANT = ['configure', 'write', 'read']
const RULE = ['pattern', 'definition', 'apply-to', 'priority']
const DECLARATION = ['vhost', 'name', 'type', 'durable', 'auto_delete', 'arguments']

/** The fields that the import reads, followed by those that RabbitMQ exports and does not read either. */
const FIELDS: { readonly [section in Section]: readonly string[] } = {
  users: ['name', 'password', 'password_hash', 'tags', 'administrator', 'limits', 'permissions', 'hashing_algorithm'],
  vhosts: ['name', 'metadata', ...VHOST_SETTINGS, 'limits'],
  permissions: ['user', 'vhost', ...GRANT],
  topic_permissions: ['user', 'vhost', 'exchange', 'write', 'read'],
  parameters: ['vhost', 'component', 'name', 'value', 'origin', 'suspended'],
  global_parameters: ['name', 'value'],
  policies: ['vhost', 'name', ...RULE, 'origin'],
  queues: [...DECLARATION, 'former', 'default_priorities'],
  exchanges: [...DECLARATION, 'internal'],
  bindings: ['vhost', 'source', 'destination', 'destination_type', 'routing_key', 'arguments', 'properties_key'],
}
/** Exports of a single vhost have these lists beside the sections. */
const OTHER_LISTS = ['limits', 'tags']
/** Applications may use arguments of their own, so only those that are close to one of these get a warning. */
const ARGUMENTS: { readonly [section in Section]?: readonly string[] } = {
  queues: QUEUE_ARGUMENTS,
  exchanges: EXCHANGE_ARGUMENTS,
  bindings: ['x-match', PARTITION_ORDER_ARGUMENT],
}
const USER_TAGS = ['administrator', 'monitoring', 'policymaker', 'management', 'impersonator', 'protected']
const ARGUMENT_EDITS_MAX = 2
/** Bounds the time that a file with generated keys takes, and the length of a warning. */
const DISTINCT_KEYS_MAX = 1_000
const KEY_LENGTH_MAX = 64

interface FieldWarning {
  readonly text: string
  readonly isMisspelling: boolean
}

interface Ignored {
  /** Names the first object and the field. Undefined if the field gets no warning. */
  readonly warning: FieldWarning | undefined
  others: number
}

/** One warning for each field name of a section, however many objects have it. */
export function unknownFieldWarnings(document: JsonObject): FieldWarning[] {
  const warnings = Object.entries(document)
    .slice(0, DISTINCT_KEYS_MAX)
    .flatMap(([key, value]) => sectionWarning(key, value) ?? [])
  const found = new Map<string, Ignored>()
  for (const section of SECTIONS) {
    for (const [index, item] of sectionOf(document, section).entries()) {
      for (const [part, fields, known] of partsOf(section, item)) {
        for (const key of isJsonObject(fields) ? Object.keys(fields) : []) {
          if (known.includes(key)) continue
          const id = `${section} ${part} ${key}`
          const earlier = found.get(id)
          if (earlier !== undefined) earlier.others += 1
          else if (found.size < DISTINCT_KEYS_MAX) {
            const one = part === 'arguments' ? argumentWarning(section, key, known) : fieldWarning(part, key, known)
            const warning = one && { ...one, text: `${definitionLabel(section, item, index)}: ${one.text}` }
            found.set(id, { warning, others: 0 })
          }
        }
      }
    }
  }
  for (const { warning, others } of found.values()) {
    if (warning === undefined) continue
    warnings.push(others === 0 ? warning : { ...warning, text: `${warning.text} (also in ${others} more)` })
  }
  return warnings
}

/** The field of `item` that may have been meant as the missing `key`. */
export function misspellingOf(key: string, item: JsonObject): string | undefined {
  const known = Object.values(FIELDS).flat()
  const keys = Object.keys(item).slice(0, DISTINCT_KEYS_MAX)
  return keys.find((each) => !known.includes(each) && intended(each, [key]) !== undefined)
}

/** Applications may use tags of their own, so only one that differs from a known tag in its spelling gets a warning. */
export function userTagWarning(tag: string): string | undefined {
  const meant = tag
    .normalize('NFKC')
    .toLowerCase()
    .replace(/[\p{P}\s]/gu, '')
  return meant !== tag && USER_TAGS.includes(meant)
    ? warningOf(`the tag ${shown(tag)} has no effect`, meant).text
    : undefined
}

/** JSON has no other way to write a comment than a field. */
export function isComment(key: string): boolean {
  return /^(?:[_#/$]*comments?|[#/]+)(?![a-z])/i.test(key)
}

type Part = readonly [name: string, fields: Json, known: readonly string[]]

function partsOf(section: Section, item: JsonObject): readonly Part[] {
  const parts: Part[] = [['', item, FIELDS[section]]]
  const { metadata = null, value = null, arguments: table = null } = item
  const knownArguments = ARGUMENTS[section]
  if (knownArguments !== undefined) parts.push(['arguments', table, knownArguments])
  if (section === 'vhosts') parts.push(['metadata', metadata, VHOST_SETTINGS])
  if (section === 'parameters' && item['component'] === OPERATOR_POLICY)
    parts.push(['value', value, ['vhost', 'name', ...RULE]])
  return parts
}

/** Exports have further texts and objects that describe their origin. */
function sectionWarning(key: string, value: Json): FieldWarning | undefined {
  const isKnown = SECTIONS.includes(key as Section) || OTHER_LISTS.includes(key)
  if (isKnown || typeof value !== 'object' || value === null || Object.keys(value).length === 0) return undefined
  const meant = intended(key, SECTIONS)
  if (meant === undefined && !Array.isArray(value)) return undefined
  return warningOf(`${shown(key)} is skipped: unknown section`, meant)
}

function fieldWarning(part: string, key: string, known: readonly string[]): FieldWarning | undefined {
  if (isComment(key)) return undefined
  return warningOf(`unknown field ${shown(key)}${part && ` in "${part}"`} is ignored`, intended(key, known))
}

/** The other arguments of a binding are the names of headers, so one without `x-` may well be meant. */
function argumentWarning(section: Section, key: string, known: readonly string[]): FieldWarning | undefined {
  const isBinding = section === 'bindings'
  if (isBinding && !/^x[-_]?m|^x[-_]?s/i.test(key)) return undefined
  const editsMax = isBinding ? 1 : ARGUMENT_EDITS_MAX
  const meant =
    intended(key, known, editsMax) ?? intended(`x-${key}`, known, 0) ?? intended(key.replace(/^x-/, ''), known, 0)
  return meant === undefined ? undefined : warningOf(`unknown argument ${shown(key)} has no effect`, meant)
}

/** Case and separators are ignored. */
function intended(key: string, known: readonly string[], editsMax?: number): string | undefined {
  const plain = (word: string): string => word.toLowerCase().replace(/[-_\s]/g, '')
  const candidates = known.map(plain)
  const nearest = key.length > KEY_LENGTH_MAX ? undefined : nearestWord(plain(key), candidates, editsMax)
  return nearest && known[candidates.indexOf(nearest)]
}

function warningOf(problem: string, meant: string | undefined): FieldWarning {
  return {
    text: meant === undefined ? problem : `${problem}. Did you mean "${meant}"?`,
    isMisspelling: meant !== undefined,
  }
}

function shown(key: string): string {
  return JSON.stringify(key.length > KEY_LENGTH_MAX ? `${key.slice(0, KEY_LENGTH_MAX)}...` : key)
}
