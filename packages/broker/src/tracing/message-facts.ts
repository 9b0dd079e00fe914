/** The span names and attributes of a message, following OpenTelemetry's conventions for messaging and RabbitMQ. */
import { contentBodyBytes, contentExchange, contentRoutingKey, readContentProperties } from '@warren/codec'
import { DEFAULT_EXCHANGE_RESOURCE, type QueueRecord } from '@warren/model'
import type { Attributes } from './span.ts'

/** `source` holds the content in wire form. `queue` is undefined for a publish. */
export function messageAttributes(
  source: Buffer,
  start: number,
  operation: 'publish' | 'wait' | 'deliver',
  queue: QueueRecord | undefined,
): Attributes {
  const [exchange, routingKey] = [contentExchange(source, start), contentRoutingKey(source, start)]
  const properties = readContentProperties(source, start)
  const { messageId, correlationId } = properties.ok ? properties.value : {}
  return {
    'messaging.system': 'rabbitmq',
    'messaging.operation.name': operation,
    'messaging.operation.type': operation === 'publish' ? 'send' : undefined,
    'messaging.destination.name': destination(exchange, routingKey, queue?.name),
    'messaging.rabbitmq.destination.routing_key': routingKey === '' ? undefined : routingKey,
    'messaging.message.id': messageId,
    'messaging.message.conversation_id': correlationId,
    'messaging.message.body.size': contentBodyBytes(source, start),
    ...(queue === undefined ? {} : { 'warren.vhost': queue.vhost, 'warren.queue': queue.name }),
  }
}

/** Span names must have low cardinality, so this uses the exchange, or the queue for the default exchange. */
export function publishName(source: Buffer, start: number, targets: readonly QueueRecord[]): string {
  const exchange = contentExchange(source, start)
  if (exchange !== '') return `publish ${exchange}`
  const [queue] = targets
  return queue === undefined ? 'publish' : queueSpanName('publish', queue)
}

/** The names of exclusive and server-named queues are omitted, because they are not useful to search for. */
export function queueSpanName(operation: 'publish' | 'wait' | 'deliver', queue: QueueRecord): string {
  const isAnonymous = queue.exclusiveOwner !== undefined || queue.name.startsWith('amq.')
  return isAnonymous ? operation : `${operation} ${queue.name}`
}

/** Joins the parts as the conventions require, omitting empty and repeated ones. */
function destination(exchange: string, routingKey: string, queue: string | undefined): string {
  const parts = [exchange, routingKey, queue === routingKey ? '' : (queue ?? '')].filter((part) => part !== '')
  return parts.length === 0 ? DEFAULT_EXCHANGE_RESOURCE : parts.join(':')
}
