/** Finds shovels and federation upstreams in definitions, and the hosts in their addresses. */
import { decodeText, type ExactJson, fail, ok, parseJson, type Result } from '@warren/kernel'

export type JsonObject = { readonly [name: string]: ExactJson }

/** The scheme and the user, the host, and the remainder. A password may contain an unescaped `@`. */
const URI = /^(amqps?:\/\/(?:[^/?#]*@)?)(\[[^\]]*\]|[^:/?#]*)(.*)$/is
const URI_FIELDS = ['src-uri', 'dest-uri', 'uri']

export function isObject(value: ExactJson | undefined): value is JsonObject {
  return typeof value === 'object' && value !== null && !Array.isArray(value)
}

export function parseDocument(bytes: Uint8Array): Result<JsonObject, string> {
  const text = decodeText(bytes)
  const parsed = text.ok ? parseJson(text.value) : text
  if (!parsed.ok) return fail(parsed.error.message)
  return isObject(parsed.value) ? ok(parsed.value) : fail('definitions must be a JSON object')
}

/** The import reports a section or an entry of another type. */
export function sectionOf(document: JsonObject, name: string): readonly JsonObject[] {
  const section = document[name]
  return Array.isArray(section) ? section.filter(isObject) : []
}

export function linksOf(document: JsonObject): readonly JsonObject[] {
  return sectionOf(document, 'parameters').filter(
    ({ component }) => component === 'shovel' || component === 'federation-upstream',
  )
}

/** The node names of a policy with `ha-mode: nodes`. */
export function mirrorNodesOf({ definition }: JsonObject): readonly string[] {
  const nodes = isObject(definition) && definition['ha-mode'] === 'nodes' ? definition['ha-params'] : undefined
  return Array.isArray(nodes) ? nodes.map(String) : []
}

/** Returns the link with each of its addresses replaced. */
export function withUris(link: JsonObject, replace: (uri: string) => string): JsonObject {
  const { value } = link
  if (!isObject(value)) return link
  const replaced = (uri: ExactJson): ExactJson =>
    typeof uri === 'string' ? replace(uri) : Array.isArray(uri) ? uri.map(replaced) : uri
  const fields = Object.entries(value).map(([name, item]) => [name, URI_FIELDS.includes(name) ? replaced(item) : item])
  return { ...link, value: Object.fromEntries(fields) }
}

export function urisOf({ value }: JsonObject): readonly string[] {
  return isObject(value) ? URI_FIELDS.flatMap((name) => value[name] ?? []).map(String) : []
}

/** Undefined for text that is no address of a broker, or whose host may be a part of a password. */
export function splitUri(uri: string): { before: string; host: string; after: string } | undefined {
  const [, before, host = '', after = ''] = URI.exec(uri) ?? []
  return before === undefined || after.includes('@') ? undefined : { before, host: host.replace(/^\[|\]$/g, ''), after }
}
