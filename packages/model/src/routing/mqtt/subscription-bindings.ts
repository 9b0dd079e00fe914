/**
 * The bindings that stand for MQTT subscriptions. Their key has one word for each level of the filter, because dots and
 * slashes change places. That is RabbitMQ's key unless a level contains a dot.
 */
import { tableLookup, topicToKey, truncateKey } from '@warren/codec'
import type { RoutingKey } from '@warren/kernel'
import { MQTT_QUEUE_PREFIX, NAME_BYTES_MAX } from '../../schema/names.ts'
import type { BindingRecord, QueueRecord } from '../../schema/record.ts'

export const MQTT_SESSION_PREFIX = 'mqtt-subscription-'
/** `GROUP/FILTER` follows. */
export const MQTT_GROUP_PREFIX = 'mqtt-shared-'
/** The queue of a node's clean sessions. */
export const MQTT_NODE_PREFIX: string = `${MQTT_QUEUE_PREFIX}node.`
export const MQTT_OPTIONS_ARGUMENT = 'x-mqtt-subscription-opts'
/** The filter, if the key and the queue do not identify it. */
export const MQTT_FILTER_ARGUMENT = 'x-mqtt-filter'
/** Warren declares the queue of a session with this argument, and RabbitMQ does not. */
const OWN_QUEUE_ARGUMENT = 'x-quorum-target-group-size'

/** Whether MQTT clients consume the queue: it belongs to a session, a shared subscription or a node's clean sessions. */
export function isMqttSubscriberQueue({ name, former }: Pick<QueueRecord, 'name' | 'former'>): boolean {
  const isOfSession = (each: string): boolean => each.startsWith(MQTT_SESSION_PREFIX)
  if (isOfSession(name) || former?.names.some(isOfSession) === true) return true
  return name.startsWith(MQTT_GROUP_PREFIX) || name.startsWith(MQTT_NODE_PREFIX)
}

/** The bindings of a session that RabbitMQ created do not show which separators were dots. */
export function isImportedSession(queue: QueueRecord): boolean {
  return tableLookup(queue.arguments, OWN_QUEUE_ARGUMENT) === undefined
}

/** A topic or filter as it is matched. With `isSparkplug`, the dot of a namespace is `___`, as in routing keys. */
export function mqttLevels(text: string, isSparkplug: boolean): string {
  return isSparkplug && topicToKey(text, true).length > text.length ? text.replace('.', '___') : text
}

/** The key of a long filter is its first levels and `#`, so that it matches at least what the filter matches. */
export function keyOfLevels(levels: string): RoutingKey {
  const key = swapSeparators(levels).replaceAll('+', '*')
  if (Buffer.byteLength(key) <= NAME_BYTES_MAX) return key as RoutingKey
  const head = truncateKey(`#${key}`).slice(1) // Leaves one byte for the wildcard.
  return `${head.slice(0, head.lastIndexOf('.') + 1)}#` as RoutingKey
}

/** The inverse of `keyOfLevels`, unless a level is a literal `*` or the filter is long. */
export function levelsOfKey(key: string): string {
  const levels = swapSeparators(key)
  return levels.includes('*') ? levels.replace(/(?<=^|\/)\*(?=\/|$)/g, '+') : levels
}

/** Whether the binding matches by MQTT's rules. Any other binding of a session matches by its key, as in RabbitMQ. */
export function isExactSubscription(binding: BindingRecord, queue: QueueRecord): boolean {
  if (!isMqttSubscriberQueue(queue)) return false
  if (namedLevels(binding) !== undefined || binding.routingKey.startsWith('$share.')) return true
  const hasOptions = tableLookup(binding.arguments, MQTT_OPTIONS_ARGUMENT) !== undefined
  const isOwn = !isImportedSession(queue) || binding.routingKey.includes('/') // RabbitMQ's keys have no slashes.
  return hasOptions && isOwn && isFilterKey(binding.routingKey)
}

/** The filter of a binding for which `isExactSubscription` holds. */
export function subscribedLevels(binding: BindingRecord): string {
  return namedLevels(binding) ?? levelsOfKey(binding.routingKey)
}

/** The filter that the argument or the name of a group's queue states. It cannot contradict the key. */
function namedLevels({ routingKey, arguments: table, destination: { name } }: BindingRecord): string | undefined {
  const argument = tableLookup(table, MQTT_FILTER_ARGUMENT)
  const ofGroup = name.startsWith(MQTT_GROUP_PREFIX) ? name.slice(name.indexOf('/') + 1) : undefined
  const filter = argument?.type === 'longstr' ? argument.value : ofGroup
  if (filter === undefined || !isFilterKey(routingKey) || !isFilter(filter)) return undefined
  return [filter, mqttLevels(filter, true)].find((levels) => keyOfLevels(levels) === routingKey)
}

/** A `+`, or a `#` before the end, would match more as a filter than the key that permissions were checked for. */
function isFilterKey(key: string): boolean {
  return !/\+|#./s.test(key)
}

/** The key does not show the end of a long filter, which any protocol can put into the argument. */
function isFilter(text: string): boolean {
  return text.length <= NAME_BYTES_MAX || (text.length < 2 ** 16 && text.split(/[./]/, 257).length <= 256)
}

function swapSeparators(text: string): string {
  if (!text.includes('.')) return text.replace(/\//g, '.')
  if (!text.includes('/')) return text.replace(/\./g, '/')
  return text.replace(/[./]/g, (separator) => (separator === '.' ? '/' : '.'))
}
