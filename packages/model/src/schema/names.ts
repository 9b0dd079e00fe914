/** Rules for the names of queues and exchanges, and the names of internal queues, which serve an exchange or a queue. */
import type { ExchangeName, QueueName } from '@warren/kernel'
import type { ExchangeRecord, ExchangeType } from './record.ts'

/** A short string's length is one octet (AMQP 0-9-1 §4.2.5.3). */
export const NAME_BYTES_MAX = 255
const RESERVED_PREFIX = 'amq.'
export const DEFAULT_EXCHANGE = '' as ExchangeName

/** RabbitMQ drops carriage returns and line feeds from names on declare, delete and bind. */
export function stripLineBreaks(name: string): string {
  return name.includes('\n') || name.includes('\r') ? name.replace(/[\r\n]/g, '') : name
}

/** `amq.` is for the server's own exchanges and for the names it makes up. */
export function isReservedName(name: string): boolean {
  return name.startsWith(RESERVED_PREFIX)
}

/** Receives broker events while it is enabled. */
export const EVENT_EXCHANGE = 'amq.rabbitmq.event' as ExchangeName
/** The component and the name of the parameter that enables the event exchange in a vhost. */
export const EVENT_EXCHANGE_PARAMETER = 'event-exchange'

/** What an exchange of type `x-recent-history` has kept for bindings to come. */
const HISTORY = 'amq.recent-history.'
/** What an exchange of type `x-delayed-message` has yet to send. */
const DELAYED = 'amq.delayed.'
/** What a queue has dropped (dropped-queue.ts). */
const RETENTION = 'amq.dropped.'
const PREFIXES: { readonly [type in ExchangeType]?: string } = {
  'x-recent-history': HISTORY,
  'x-delayed-message': DELAYED,
}

export function historyQueueName(exchange: ExchangeName): QueueName {
  return `${HISTORY}${exchange}` as QueueName // No client declares it.
}

export function delayQueueName(exchange: ExchangeName): QueueName {
  return `${DELAYED}${exchange}` as QueueName // As above.
}

export function isHistoryQueue(name: string): boolean {
  return name.startsWith(HISTORY)
}

export function isDelayQueue(name: string): boolean {
  return name.startsWith(DELAYED)
}

/** Of an exchange, or one that keeps what another queue has dropped: it is made when it is needed. */
export function isOwnQueue(name: string): boolean {
  return isHistoryQueue(name) || isDelayQueue(name) || name.startsWith(RETENTION)
}

/** The exchange or queue that an internal queue serves, and whose permissions it takes. Undefined for other queues. */
export function servedResource(
  name: string,
): { readonly kind: 'queue' | 'exchange'; readonly name: string } | undefined {
  if (name.startsWith(RETENTION)) return { kind: 'queue', name: name.slice(RETENTION.length) }
  if (isDelayQueue(name)) return { kind: 'exchange', name: name.slice(DELAYED.length) }
  return isHistoryQueue(name) ? { kind: 'exchange', name: name.slice(HISTORY.length) } : undefined
}

/** Undefined for an exchange of a type that has none. */
export function ownQueueName({ type, name }: Pick<ExchangeRecord, 'type' | 'name'>): QueueName | undefined {
  const prefix = PREFIXES[type]
  return prefix === undefined ? undefined : (`${prefix}${name}` as QueueName) // As above.
}

export function droppedQueueName(queue: QueueName): QueueName {
  return `${RETENTION}${queue}` as QueueName // No client declares it.
}

/** The queue that it keeps messages of; undefined for any other queue. */
export function retainedFrom(name: string): QueueName | undefined {
  return name.startsWith(RETENTION) ? (name.slice(RETENTION.length) as QueueName) : undefined
}
