/**
 * Estimates of the memory that each kind of definition takes on every node: its record, its entries in the indexes, and
 * its encoded copy in the Raft log or snapshot (decision 0065). An estimate reads only fields that stay the same until
 * the definition is replaced, so that a removal subtracts exactly what the creation added.
 */
import { parseJmsSelector, selectorBytes } from '@warren/amqp10-codec'
import { type FieldTable, type FieldValue, tableLookup } from '@warren/codec'
import { compiledPatternBytes } from '../patterns/pattern.ts'
import { MQTT_OPTIONS_ARGUMENT, MQTT_SESSION_PREFIX } from '../routing/mqtt/subscription-bindings.ts'
import { SELECTOR_ARGUMENT } from '../schema/argument-names.ts'
import type {
  BindingRecord,
  ExchangeRecord,
  FormerQueue,
  ParameterRecord,
  PermissionRecord,
  PolicyRecord,
  QueueRecord,
  TopicPermissionRecord,
  UserRecord,
  VhostRecord,
} from '../schema/record.ts'

/** A character takes one or two bytes in its string, and more in the encoded copy. */
const CHARACTER_BYTES = 3
/** A string or number of a list or object, without its characters. */
const VALUE_BYTES = 40
/** A field of a table: the entry, its value and the name's string. */
const FIELD_BYTES = 120
/** A byte array has a view and a buffer. */
const BYTE_ARRAY_BYTES = 200
/** `#` is a node of its own in a topic exchange's trie, and so are the words after it. */
const HASH_WORD_BYTES = 360

/** The record, the row of a dormant queue, and the settings of a queue that shares them with no other. */
const QUEUE_BYTES = 1_000
/** The queues of all MQTT sessions share one table of about this size. */
const SESSION_ARGUMENT_BYTES = 900
/** The record, the node of the routing graph and an empty matcher. */
const EXCHANGE_BYTES = 1_200
/** The record, the edge of the routing graph and up to two nodes of a matcher. */
const BINDING_BYTES = 750
/** The bindings of MQTT subscriptions share most of their options. */
const SUBSCRIPTION_OPTION_BYTES = 900
/** The topology and the broker's tables for the vhost, without the predeclared exchanges. */
const VHOST_BYTES = 4_000
const POLICY_BYTES = 1_000
/** A record that is only stored in a map. */
const PLAIN_RECORD_BYTES = 300

export function queueBytes(
  queue: Pick<QueueRecord, 'name' | 'arguments' | 'former'> & { readonly declaredBy: string | undefined },
): number {
  const { name, declaredBy = '', former } = queue
  const sharedBytes = name.startsWith(MQTT_SESSION_PREFIX) ? SESSION_ARGUMENT_BYTES : 0
  const argumentBytes = Math.max(0, tableBytes(queue.arguments) - sharedBytes)
  return (
    QUEUE_BYTES +
    textBytes(name, declaredBy) +
    argumentBytes +
    compiledSelectorBytes(queue.arguments) +
    formerBytes(former)
  )
}

/** The queue's leader compiles the selector when the queue opens, and any node may become the leader. */
function compiledSelectorBytes(table: FieldTable): number {
  const selector = tableLookup(table, SELECTOR_ARGUMENT)
  if (selector?.type !== 'longstr') return 0
  const filter = parseJmsSelector(selector.value)
  return filter.ok ? selectorBytes(selector.value, filter.value) : 0
}

function formerBytes(former: FormerQueue | undefined): number {
  if (former === undefined) return 0
  const { names, declarations, original } = former
  return jsonBytes(names) + declarations.reduce((bytes, table) => bytes + tableBytes(table), tableBytes(original))
}

export function exchangeBytes(exchange: Pick<ExchangeRecord, 'name' | 'arguments'>): number {
  return EXCHANGE_BYTES + textBytes(exchange.name) + tableBytes(exchange.arguments)
}

/** The binding's identity repeats its source, key and arguments, and a matcher repeats its key. */
export function bindingBytes({ source, routingKey, arguments: table }: BindingRecord): number {
  let hashWords = 0
  for (let at = routingKey.indexOf('#'); at >= 0; at = routingKey.indexOf('#', at + 1)) hashWords += 1

  const keyBytes = 2 * textBytes(routingKey) + hashWords * HASH_WORD_BYTES
  const sharedBytes = table.some(({ name }) => name === MQTT_OPTIONS_ARGUMENT) ? SUBSCRIPTION_OPTION_BYTES : 0
  return BINDING_BYTES + textBytes(source) + keyBytes + Math.max(0, tableBytes(table) - sharedBytes)
}

export function policyBytes({
  name,
  pattern,
  definition,
}: Pick<PolicyRecord, 'name' | 'pattern' | 'definition'>): number {
  return POLICY_BYTES + textBytes(name, pattern) + compiledPatternBytes(pattern) + jsonBytes(definition)
}

export function parameterBytes({ component, vhost, name, value }: ParameterRecord): number {
  return PLAIN_RECORD_BYTES + 2 * textBytes(component, vhost, name) + textBytes(value)
}

export function vhostBytes({ name, description, tags }: VhostRecord): number {
  return VHOST_BYTES + textBytes(name, description) + jsonBytes(tags)
}

export function userBytes({ name, passwordHash, tags, oldPassword }: UserRecord): number {
  const oldBytes = oldPassword === undefined ? 0 : PLAIN_RECORD_BYTES + textBytes(oldPassword.hash)
  return PLAIN_RECORD_BYTES + textBytes(name, passwordHash) + jsonBytes(tags) + oldBytes
}

/** The compiled patterns are not included, because a cache of limited size holds them. */
export function permissionBytes({ user, vhost, configure, write, read }: PermissionRecord): number {
  return PLAIN_RECORD_BYTES + 2 * textBytes(user, vhost) + textBytes(configure, write, read)
}

export function topicPermissionBytes({ user, vhost, exchange, write, read }: TopicPermissionRecord): number {
  return PLAIN_RECORD_BYTES + 2 * textBytes(user, vhost, exchange) + textBytes(write, read)
}

function textBytes(first: string, second = '', third = ''): number {
  return CHARACTER_BYTES * (first.length + second.length + third.length)
}

function tableBytes(table: FieldTable): number {
  let bytes = 0
  for (const { name, value } of table) bytes += FIELD_BYTES + textBytes(name) + fieldContentBytes(value)
  return bytes
}

function fieldContentBytes(field: FieldValue): number {
  if (field.type === 'table') return FIELD_BYTES + tableBytes(field.value)
  if (field.type === 'binary') return byteArrayBytes(field.value)
  if (field.type === 'longstr') return textBytes(field.value) + byteArrayBytes(field.bytes)
  if (field.type !== 'array') return 0
  return field.value.reduce((bytes, item) => bytes + 2 * VALUE_BYTES + fieldContentBytes(item), FIELD_BYTES)
}

function byteArrayBytes(array: Uint8Array | undefined): number {
  return array === undefined ? 0 : BYTE_ARRAY_BYTES + CHARACTER_BYTES * array.length
}

function jsonBytes(value: unknown): number {
  if (typeof value === 'string') return VALUE_BYTES + textBytes(value)
  if (typeof value !== 'object' || value === null) return VALUE_BYTES

  let bytes = 2 * VALUE_BYTES
  if (Array.isArray(value)) for (const item of value) bytes += jsonBytes(item)
  else for (const [key, item] of Object.entries(value)) bytes += jsonBytes(key) + jsonBytes(item)
  return bytes
}
