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
import { type BindingRecord, NAME_BYTES_MAX } from '@warren/model'
import type { MqttOptions, MqttSubscription, Qos } from './contract.ts'

const SESSION_PREFIX = 'mqtt-subscription-'
const SHARED_PREFIX = 'mqtt-shared-'
const SHARE = '$share/'
const OPTIONS_ARGUMENT = 'x-mqtt-subscription-opts'
/** Present only if the binding key is ambiguous, which it is for a level that is a literal `*`. */
const FILTER_ARGUMENT = 'x-mqtt-filter'

/** The client id is part of a queue name. */
export const MQTT_CLIENT_ID_BYTES_MAX: number = NAME_BYTES_MAX - `${SESSION_PREFIX}qos1`.length

/** Where the MQTT messages of a vhost are published. */
export interface TopicSpace extends Pick<MqttOptions, 'isSparkplug'> {
  readonly vhost: VhostName
  readonly exchange: ExchangeName
}

/** A session's subscriptions of any QoS use the `qos1` queue. A `qos0` queue exists only if it was imported. */
export function sessionQueueName(clientId: string, qos: 0 | 1 = 1): QueueName {
  return `${SESSION_PREFIX}${clientId}qos${qos}` as QueueName
}

/** The client id of a session's `qos1` queue; undefined for any other queue. */
export function clientIdOf(queue: string): string | undefined {
  return queue.startsWith(SESSION_PREFIX) && queue.endsWith('qos1') ? queue.slice(SESSION_PREFIX.length, -4) : undefined
}

export function isShared(filter: string): boolean {
  return filter.startsWith(SHARE)
}

export function sharedQueueName(filter: string): QueueName {
  return (SHARED_PREFIX + filter.slice(SHARE.length)) as QueueName
}

/** Whether the queue belongs to a session or to a shared subscription. */
export function isSubscriberQueue(name: string): boolean {
  return name.startsWith(SESSION_PREFIX) || name.startsWith(SHARED_PREFIX)
}

/** The filter without `$share/GROUP/`. */
export function topicFilterOf(filter: string): string {
  return isShared(filter) ? filter.slice(filter.indexOf('/', SHARE.length) + 1) : filter
}

/** RabbitMQ's binding key for a filter, which topic permissions see. */
export function permissionKey(filter: string, { isSparkplug }: TopicSpace): string {
  return topicToKey(topicFilterOf(filter), isSparkplug).replaceAll('+', '*')
}

/**
 * A key with one word for each level of the topic or filter: dots and slashes change places. It is RabbitMQ's key unless
 * a level contains a dot.
 */
export function exactKey(text: string, { isSparkplug }: TopicSpace): RoutingKey {
  const hasNamespace = isSparkplug && topicToKey(text, true).length > text.length
  return swapSeparators(hasNamespace ? text.replace('.', '___') : text).replaceAll('+', '*') as RoutingKey
}

export function bindingFor(space: TopicSpace, queue: QueueName, subscription: MqttSubscription): BindingRecord {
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
    [OPTIONS_ARGUMENT]: options,
    ...(filterOf(routingKey, space) === filter ? {} : { [FILTER_ARGUMENT]: filter }),
  })
  const destination = { kind: 'queue', name: queue } as const
  return { vhost: space.vhost, source: space.exchange, destination, routingKey, arguments: table }
}

/** Accepts any binding, because other protocols and imports create them too. Its arguments cannot contradict its key. */
export function subscriptionOf(binding: BindingRecord, space: TopicSpace): MqttSubscription {
  const { routingKey, arguments: table, destination } = binding
  const filter = tableLookup(table, FILTER_ARGUMENT)
  const hasFilter = filter?.type === 'longstr' && exactKey(filter.value, space) === routingKey
  const given = tableLookup(table, OPTIONS_ARGUMENT)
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
  const filter = swapSeparators(key).replace(/(?<=^|\/)\*(?=\/|$)/g, '+')
  return isSparkplug ? restoreSparkplugDot(filter) : filter
}

function swapSeparators(text: string): string {
  return text.replace(/[./]/g, (separator) => (separator === '.' ? '/' : '.'))
}
