/** Rules for the names of queues and exchanges. */
import type { ExchangeName } from '@warren/kernel'

/** A short string's length is one octet (AMQP 0-9-1 §4.2.5.3). */
export const NAME_BYTES_MAX = 255
export const RESERVED_PREFIX = 'amq.'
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
