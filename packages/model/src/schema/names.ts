/** Rules for the names of queues and exchanges, and the names of internal queues, which serve an exchange or a queue. */
import type { ExchangeName, QueueName } from '@warren/kernel'
import type { ExchangeRecord, ExchangeType } from './record.ts'

/** A short string's length is one byte (AMQP 0-9-1 §4.2.5.3). */
export const NAME_BYTES_MAX = 255
const RESERVED_PREFIX = 'amq.'
export const DEFAULT_EXCHANGE = '' as ExchangeName

/** RabbitMQ drops carriage returns and line feeds from names on declare, delete and bind. */
export function stripLineBreaks(name: string): string {
  return name.includes('\n') || name.includes('\r') ? name.replace(/[\r\n]/g, '') : name
}

/** The prefix `amq.` is reserved for predeclared exchanges and server-generated names. */
export function isReservedName(name: string): boolean {
  return name.startsWith(RESERVED_PREFIX)
}

/** Receives broker events while it is enabled. */
export const EVENT_EXCHANGE = 'amq.rabbitmq.event' as ExchangeName
/** The component and the name of the parameter that enables the event exchange in a vhost. */
export const EVENT_EXCHANGE_PARAMETER = 'event-exchange'

/** The prefix of the queue in which an `x-recent-history` exchange keeps messages for future bindings. */
const HISTORY = 'amq.recent-history.'
/** The prefix of the queue in which an `x-delayed-message` exchange keeps messages until they are due. */
const DELAYED = 'amq.delayed.'
/** The prefix of the queue in which an `x-transactional` exchange keeps messages and decisions. */
const TRANSACTIONS = 'amq.transactions.'
/** The prefix of the queue that stores another queue's dropped messages (dropped-queue.ts). */
const DROPPED_PREFIX = 'amq.dropped.'
/** The prefix of the queues with a vhost's retained MQTT messages, and with the messages for a node's MQTT clients. */
export const MQTT_QUEUE_PREFIX = 'amq.mqtt.'
export const MQTT_RETAINED_QUEUE = `${MQTT_QUEUE_PREFIX}retained` as QueueName
const PREFIXES: { readonly [type in ExchangeType]?: string } = {
  'x-recent-history': HISTORY,
  'x-delayed-message': DELAYED,
  'x-transactional': TRANSACTIONS,
}

export function historyQueueName(exchange: ExchangeName): QueueName {
  return `${HISTORY}${exchange}` as QueueName
}

export function delayQueueName(exchange: ExchangeName): QueueName {
  return `${DELAYED}${exchange}` as QueueName
}

/**
 * The delayed-message exchange that holds messages with a delivery time for any other exchange. A due message is routed
 * by the exchange to which it was published.
 */
export const SCHEDULE_EXCHANGE = 'warren.scheduled' as ExchangeName
export const SCHEDULE_QUEUE: QueueName = delayQueueName(SCHEDULE_EXCHANGE)

/**
 * Whether a name is that of `SCHEDULE_EXCHANGE` or of one of its queues. They hold the messages of all users, so only an
 * administrator may use them.
 */
export function isScheduleName(name: string): boolean {
  return name === SCHEDULE_EXCHANGE || (retainedFrom(name) ?? name) === SCHEDULE_QUEUE
}

export function isHistoryQueue(name: string): boolean {
  return name.startsWith(HISTORY)
}

export function isDelayQueue(name: string): boolean {
  return name.startsWith(DELAYED)
}

export function transactionQueueName(exchange: ExchangeName): QueueName {
  return `${TRANSACTIONS}${exchange}` as QueueName
}

export function isTransactionQueue(name: string): boolean {
  return name.startsWith(TRANSACTIONS)
}

/** True for the queue in which an exchange holds messages back. It has no policy, and is deleted only with its exchange. */
export function isHoldingQueue(name: string): boolean {
  return isDelayQueue(name) || isTransactionQueue(name)
}

export function isMqttQueue(name: string): boolean {
  return name.startsWith(MQTT_QUEUE_PREFIX)
}

/** True for an internal queue, which the broker declares for an exchange, for dropped messages or for MQTT. */
export function isInternalQueue(name: string): boolean {
  return isHistoryQueue(name) || isHoldingQueue(name) || name.startsWith(DROPPED_PREFIX) || isMqttQueue(name)
}

/** The exchange or queue that an internal queue serves, and whose permissions it takes. Undefined for other queues. */
export function servedResource(
  name: string,
): { readonly kind: 'queue' | 'exchange'; readonly name: string } | undefined {
  if (name.startsWith(DROPPED_PREFIX)) return { kind: 'queue', name: name.slice(DROPPED_PREFIX.length) }
  if (isDelayQueue(name)) return { kind: 'exchange', name: name.slice(DELAYED.length) }
  if (isTransactionQueue(name)) return { kind: 'exchange', name: name.slice(TRANSACTIONS.length) }
  return isHistoryQueue(name) ? { kind: 'exchange', name: name.slice(HISTORY.length) } : undefined
}

/** Returns the name of the exchange's internal queue, or undefined if its type has none. */
export function internalQueueName({ type, name }: Pick<ExchangeRecord, 'type' | 'name'>): QueueName | undefined {
  const prefix = PREFIXES[type]
  return prefix === undefined ? undefined : (`${prefix}${name}` as QueueName)
}

export function droppedQueueName(queue: QueueName): QueueName {
  return `${DROPPED_PREFIX}${queue}` as QueueName
}

/** Returns the source queue of a queue of dropped messages, and undefined for any other queue. */
export function retainedFrom(name: string): QueueName | undefined {
  return name.startsWith(DROPPED_PREFIX) ? (name.slice(DROPPED_PREFIX.length) as QueueName) : undefined
}
