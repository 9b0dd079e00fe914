/** A binding as the HTTP API shows it, with the key that names it in paths. */
import { createHash } from 'node:crypto'
import { exactInteger, tableToPlain } from '@warren/codec'
import type { BindingRecord, Json, QueueRecord } from '@warren/model'
import type { JsonObject } from '../http/request-body.ts'

const HASH_BYTES = 4

/** `~` for an empty routing key; arguments add a hash of them, for which any one will do that stays the same. */
export function propertiesKey({
  routingKey,
  arguments: table,
}: Pick<BindingRecord, 'routingKey' | 'arguments'>): string {
  if (table.length === 0) return routingKey === '' ? '~' : quoted(routingKey)
  const json = JSON.stringify(tableToPlain(table, exactInteger))
  const hash = createHash('sha256').update(json).digest().subarray(0, HASH_BYTES).toString('base64url')
  return `${quoted(routingKey)}~${hash}`
}

/** Percent-encoded but for letters, digits, `.`, `-` and `_`; a space is a plus. */
export function quoted(text: string): string {
  return encodeURIComponent(text)
    .replace(/[!'()*~]/g, (character) => `%${character.charCodeAt(0).toString(16).toUpperCase()}`)
    .replaceAll('%20', '+')
}

/** As the last part of an address; `~`, which stands for an empty key, stays. */
export function quotedKey(key: string): string {
  return quoted(key).replaceAll('%7E', '~')
}

/** Whether a path names the binding: a key may come with its escapes or without them. */
export function isKeyOf(binding: BindingRecord, given: string): boolean {
  const key = propertiesKey(binding)
  return key === given || unquoted(key) === unquoted(given)
}

function unquoted(text: string): string {
  try {
    return decodeURIComponent(text.replaceAll('+', ' '))
  } catch {
    return text // No escapes: a percent sign as such.
  }
}

export function bindingJson(binding: BindingRecord): JsonObject {
  return {
    source: binding.source,
    vhost: binding.vhost,
    destination: binding.destination.name,
    destination_type: binding.destination.kind,
    routing_key: binding.routingKey,
    arguments: tableToPlain(binding.arguments, exactInteger) as Json,
    properties_key: propertiesKey(binding),
  }
}

/** Every queue is bound to the default exchange by its name. */
export function defaultBindingJson({ vhost, name }: QueueRecord): JsonObject {
  const routing = { routing_key: name, arguments: {}, properties_key: quoted(name) }
  return { source: '', vhost, destination: name, destination_type: 'queue', ...routing }
}
