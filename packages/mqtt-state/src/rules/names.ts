/** The queues, routing keys and bindings that stand for MQTT sessions and subscriptions. They follow RabbitMQ's. */
import {
  type FieldTable,
  plainToTable,
  restoreSparkplugDot,
  tableLookup,
  tableToPlain,
  topicToKey,
} from '@warren/codec'
import type { ExchangeName, QueueName, RoutingKey, VhostName } from '@warren/kernel'
import {
  type BindingRecord,
  isImportedSession,
  keyOfLevels,
  levelsOfKey,
  MQTT_FILTER_ARGUMENT,
  MQTT_GROUP_PREFIX,
  MQTT_OPTIONS_ARGUMENT,
  MQTT_SESSION_PREFIX,
  mqttLevels,
  NAME_BYTES_MAX,
  type QueueRecord,
} from '@warren/model'
import type { MqttOptions, MqttSubscription, Qos } from './contract.ts'

const SHARE = '$share/'

/** The client id is part of a queue name. */
export const MQTT_CLIENT_ID_BYTES_MAX: number = NAME_BYTES_MAX - `${MQTT_SESSION_PREFIX}qos1`.length

/** Where the MQTT messages of a vhost are published. */
export interface TopicSpace extends Pick<MqttOptions, 'isSparkplug'>, Partial<Pick<MqttOptions, 'discardsRetained'>> {
  readonly vhost: VhostName
  readonly exchange: ExchangeName
}

/** A session's subscriptions of any QoS use the `qos1` queue. A `qos0` queue exists only if it was imported. */
export function sessionQueueName(clientId: string, qos: 0 | 1 = 1): QueueName {
  return `${MQTT_SESSION_PREFIX}${clientId}qos${qos}` as QueueName
}

/** The client id of a session's `qos1` queue; undefined for any other queue. */
export function clientIdOf(queue: string): string | undefined {
  return queue.startsWith(MQTT_SESSION_PREFIX) && queue.endsWith('qos1')
    ? queue.slice(MQTT_SESSION_PREFIX.length, -4)
    : undefined
}

export function isShared(filter: string): boolean {
  return filter.startsWith(SHARE)
}

export function sharedQueueName(filter: string): QueueName {
  return (MQTT_GROUP_PREFIX + filter.slice(SHARE.length)) as QueueName
}

/** The inverse of `sharedQueueName`. */
export function sharedFilterOf(queue: string): string {
  return SHARE + queue.slice(MQTT_GROUP_PREFIX.length)
}

/** The filter without `$share/GROUP/`. */
export function topicFilterOf(filter: string): string {
  return isShared(filter) ? filter.slice(filter.indexOf('/', SHARE.length) + 1) : filter
}

/** Whether the filter is too long for the key of a binding. */
export function isLongFilter(filter: string, { isSparkplug }: TopicSpace): boolean {
  return Buffer.byteLength(mqttLevels(filter, isSparkplug)) > NAME_BYTES_MAX
}

/** RabbitMQ's binding key for a filter, which topic permissions see. */
export function permissionKey(filter: string, { isSparkplug }: TopicSpace): string {
  return topicToKey(topicFilterOf(filter), isSparkplug).replaceAll('+', '*')
}

/** The key of a subscription's binding, with one word for each level of the filter. */
export function exactKey(filter: string, { isSparkplug }: TopicSpace): RoutingKey {
  return keyOfLevels(mqttLevels(filter, isSparkplug))
}

/** `filter` is in the form of `mqttLevels`. */
export function hubBindingFor(space: TopicSpace, queue: QueueName, filter: string, serial: number): BindingRecord {
  return {
    vhost: space.vhost,
    source: space.exchange,
    destination: { kind: 'queue', name: queue },
    routingKey: keyOfLevels(filter),
    arguments: plainToTable({ 'x-mqtt-serial': serial, [MQTT_FILTER_ARGUMENT]: filter }),
  }
}

export function bindingFor(space: TopicSpace, queue: QueueRecord, subscription: MqttSubscription): BindingRecord {
  const { filter, qos, noLocal, retainAsPublished, retainHandling, id } = subscription
  const routingKey = exactKey(filter, space)
  const options = {
    qos,
    'no-local': noLocal,
    'retain-as-published': retainAsPublished,
    'retain-handling': retainHandling,
    ...(id === 0 ? {} : { id }),
  }
  const table = plainToTable({
    'x-binding-key': routingKey,
    [MQTT_OPTIONS_ARGUMENT]: options,
    ...(filterOf(routingKey, space) === filter && !isImportedSession(queue) ? {} : { [MQTT_FILTER_ARGUMENT]: filter }),
  })
  const destination = { kind: 'queue', name: queue.name } as const
  return { vhost: space.vhost, source: space.exchange, destination, routingKey, arguments: table }
}

/** Accepts any binding, because other protocols and imports create them too. Its arguments cannot contradict its key. */
export function subscriptionOf(binding: BindingRecord, space: TopicSpace): MqttSubscription {
  const { routingKey, arguments: table, destination } = binding
  const filter = tableLookup(table, MQTT_FILTER_ARGUMENT)
  const hasFilter = filter?.type === 'longstr' && exactKey(filter.value, space) === routingKey
  const given = tableLookup(table, MQTT_OPTIONS_ARGUMENT)
  const options = given?.type === 'table' ? tableToPlain(given.value) : {}
  const { qos, id } = options
  const isValidId = typeof id === 'number' && Number.isInteger(id) && id > 0 && id < 2 ** 28
  return {
    filter: hasFilter ? filter.value : filterOf(routingKey, space),
    qos: (qos === 0 || qos === 1 || qos === 2 ? qos : destination.name.endsWith('qos0') ? 0 : 1) as Qos,
    noLocal: options['no-local'] === true,
    retainAsPublished: options['retain-as-published'] === true,
    retainHandling: 0,
    id: isValidId ? id : 0,
  }
}

/** Makes a queue discard a QoS 2 message that its publisher sends again after a reconnect. */
export function deduplicationArguments(idsMax: number): FieldTable {
  return plainToTable({ 'x-message-deduplication': true, 'x-cache-size': idsMax })
}

function filterOf(key: string, { isSparkplug }: TopicSpace): string {
  const filter = levelsOfKey(key)
  return isSparkplug ? restoreSparkplugDot(filter) : filter
}
