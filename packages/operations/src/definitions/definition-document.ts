/** The format of RabbitMQ's definitions files, releases 3.x and 4.x. */

import { decodeText, type ExactJson, fail, type JsonProblem, ok, parseJson, type Result } from '@warren/kernel'
import type { Json } from '@warren/model'
import type { Converted } from '../registry/entry-points.ts'
import { isJsonObject, type JsonObject } from '../registry/fields.ts'

/** In the order in which they are imported: a section may refer to those before it. */
export const SECTIONS = [
  'users',
  'vhosts',
  'permissions',
  'topic_permissions',
  'parameters',
  'global_parameters',
  'policies',
  'queues',
  'exchanges',
  'bindings',
] as const

export type Section = (typeof SECTIONS)[number]

/** The parameter component under which a file lists operator policies. */
export const OPERATOR_POLICY = 'operator_policy'
/** The `product_name` of Warren's own exports. */
export const PRODUCT_NAME = 'Warren'

/**
 * Reads a file in UTF-8 or UTF-16. An integer beyond 2^53 becomes a `bigint`. The error names the line where there is
 * one. `parse` lets the caller apply limits of its own.
 */
export function parseDefinitions(
  content: Uint8Array | string,
  parse: (text: string) => Result<ExactJson, JsonProblem> = parseJson,
): Result<JsonObject, string> {
  const text = typeof content === 'string' ? ok(content) : decodeText(content)
  if (!text.ok) return fail(text.error.message)
  const parsed = parse(text.value)
  if (!parsed.ok) return fail(parsed.error.message)
  const document = parsed.value as Json // `Json` does not name bigint; every reader of a document handles it.
  if (!isJsonObject(document)) return fail('definitions must be a JSON object')
  for (const section of SECTIONS) {
    const items = document[section] ?? []
    if (!Array.isArray(items)) return fail(`"${section}" must be an array`)
    const at = (items as readonly Json[]).findIndex((item) => !isJsonObject(item))
    if (at >= 0) return fail(`entry ${at + 1} of "${section}" must be an object`)
  }
  return ok(document)
}

/** The objects of a section; an absent section is empty. */
export function sectionOf(document: JsonObject, name: string): readonly JsonObject[] {
  const section = document[name]
  return Array.isArray(section) ? (section as readonly Json[]).filter(isJsonObject) : []
}

/** The release of RabbitMQ that exported the document; undefined for an export of Warren or a hand-written file. */
export function rabbitmqVersionOf(document: JsonObject): string | undefined {
  const version = document['rabbitmq_version'] ?? document['rabbit_version']
  return typeof version === 'string' && document['product_name'] !== PRODUCT_NAME ? version : undefined
}

/** RabbitMQ's HTTP API names the product in its exports, and rabbitmqctl does not. */
export function isByRabbitmqctl(document: JsonObject): boolean {
  return rabbitmqVersionOf(document) !== undefined && document['product_name'] === undefined
}

/** RabbitMQ has strict priorities since 4.3. The releases of Warren that have them state them for each quorum queue. */
export function predatesStrictPriorities(document: JsonObject): boolean {
  if (document['product_name'] === PRODUCT_NAME) return true
  const [major = Number.NaN, minor = 0] = (rabbitmqVersionOf(document) ?? '')
    .split('.')
    .map((part) => Number.parseInt(part, 10))
  return major < 4 || (major === 4 && minor < 3)
}

/** `rabbitmqctl export_definitions` of RabbitMQ 3.10 writes the objects inside a parameter as lists of pairs. */
export function withObjects(value: Json): Json {
  const isPair = (one: Json): boolean => Array.isArray(one) && one.length === 2 && typeof one[0] === 'string'
  const isPairs = Array.isArray(value) && value.length > 0 && value.every(isPair)
  const object: Json = isPairs ? Object.fromEntries(value) : value
  if (!isJsonObject(object)) return value
  return Object.fromEntries(Object.entries(object).map(([key, inner]) => [key, withObjects(inner)]))
}

/** Names an object for an error or a warning: `queue 'orders' in vhost '/'`. `index` is its position in the section. */
export function definitionLabel(section: Section, item: JsonObject, index: number): string {
  const named = (...keys: readonly string[]): boolean => keys.every((key) => typeof item[key] === 'string')
  const { name, user, source, destination, component, vhost } = item
  const place = named('vhost') ? ` in vhost '${vhost}'` : ''
  if (section === 'bindings' && named('source', 'destination')) {
    return `binding from '${source}' to '${destination}'${place}`
  }
  if (section.endsWith('permissions') && named('user')) return `${section.replace('_', ' ')} of user '${user}'${place}`
  if (!named('name')) return `entry ${index + 1} of "${section}"${place}`
  if (section === 'parameters' && named('component')) return `${component} parameter '${name}'${place}`
  return `${section === 'policies' ? 'policy' : section.replace('_', ' ').slice(0, -1)} '${name}'${place}`
}

/** ctl reads the file, and sends its text. */
export function parseDefinitionsText(text: string): Converted<JsonObject> {
  const document = parseDefinitions(text)
  if (document.ok) return document
  return fail({ kind: 'rejected', text: `Failed to deserialise input (format: JSON): ${document.error}` })
}
