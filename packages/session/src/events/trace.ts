/** Encodes a firehose trace: a copy of a message with RabbitMQ's trace headers. */

import {
  type BasicProperties,
  type ByteWriter,
  contentBodyBytes,
  contentExchange,
  contentHeaderOffset,
  contentRoutingKey,
  encodeContent,
  type FieldTable,
  type FieldValue,
  FRAME_HEAD_BYTES,
  longstr,
  readContentProperties,
  tableLookup,
  writeU64,
} from '@warren/codec'
import { TRACE_EXCHANGE } from '@warren/model'

/** The client that published or received the message. */
export interface Traced {
  readonly node: string
  readonly vhost: string
  readonly connection: string
  readonly channel: number
  readonly user: string
}

/** The traced step, which gives the routing key `publish.EXCHANGE` or `deliver.QUEUE`. */
export type TracedStep =
  | { readonly kind: 'publish'; readonly queues: readonly string[] }
  | { readonly kind: 'deliver'; readonly queue: string; readonly redelivered: boolean }

/** In a content header, the body size follows the class and the weight. */
const BODY_SIZE_OFFSET = FRAME_HEAD_BYTES + 4
const NO_BODY = Buffer.alloc(0)

/**
 * Writes the trace of the content at `start` to the empty `into`, up to its body frames, which are those of the content.
 * Returns its routing key.
 */
export function writeTraceFront(
  source: Buffer,
  start: number,
  traced: Traced,
  step: TracedStep,
  into: ByteWriter,
): string {
  const exchange = contentExchange(source, start)
  const decoded = readContentProperties(source, start)
  const properties = decoded.ok ? decoded.value : {}
  const keys = [contentRoutingKey(source, start), ...copies(properties.headers)]
  const headers: FieldTable = [
    { name: 'exchange_name', value: longstr(exchange) },
    { name: 'routing_keys', value: texts(keys) },
    { name: 'properties', value: { type: 'table', value: propertiesTable(properties) } },
    { name: 'node', value: longstr(traced.node) },
    ...(step.kind === 'deliver' ? [{ name: 'redelivered', value: integer(step.redelivered ? 1 : 0) }] : []),
    { name: 'vhost', value: longstr(traced.vhost) },
    { name: 'connection', value: longstr(traced.connection) },
    { name: 'channel', value: integer(traced.channel) },
    { name: 'user', value: longstr(traced.user) },
    ...(step.kind === 'publish' ? [{ name: 'routed_queues', value: texts(step.queues) }] : []),
  ]
  const routingKey = short(step.kind === 'publish' ? `publish.${exchange}` : `deliver.${step.queue}`)
  encodeContent({ exchange: TRACE_EXCHANGE, routingKey, properties: { headers }, body: NO_BODY }, into)
  writeU64(into.buffer, contentHeaderOffset(into.buffer, 0) + BODY_SIZE_OFFSET, contentBodyBytes(source, start))
  return routingKey
}

/** The properties under their protocol names, in reverse order as in RabbitMQ. */
function propertiesTable(properties: BasicProperties): FieldTable {
  const values: readonly (readonly [string, FieldTable | string | number | bigint | undefined])[] = [
    ['cluster_id', properties.clusterId],
    ['app_id', properties.appId],
    ['user_id', properties.userId],
    ['type', properties.type],
    ['timestamp', properties.timestamp],
    ['message_id', properties.messageId],
    ['expiration', properties.expiration],
    ['reply_to', properties.replyTo],
    ['correlation_id', properties.correlationId],
    ['priority', properties.priority],
    ['delivery_mode', properties.deliveryMode],
    ['headers', properties.headers],
    ['content_encoding', properties.contentEncoding],
    ['content_type', properties.contentType],
  ]
  return values.flatMap(([name, value]) => (value === undefined ? [] : [{ name, value: fieldOf(value) }]))
}

function fieldOf(value: FieldTable | string | number | bigint): FieldValue {
  if (typeof value === 'string') return longstr(value)
  if (typeof value === 'number') return integer(value)
  if (typeof value === 'bigint') return { type: 'long', value: BigInt.asIntN(64, value) }
  return { type: 'table', value }
}

const INTEGER_MAX = 2 ** 31 - 1

function integer(value: number): FieldValue {
  return value > INTEGER_MAX ? { type: 'long', value: BigInt(value) } : { type: 'signedint', value }
}

function texts(values: readonly string[]): FieldValue {
  return { type: 'array', value: values.map(longstr) }
}

/** The routing keys in the CC header. */
function copies(headers: FieldTable | undefined): readonly string[] {
  const cc = headers === undefined ? undefined : tableLookup(headers, 'CC')
  return cc?.type === 'array' ? cc.value.flatMap((key) => (key.type === 'longstr' ? key.value : [])) : []
}

const KEY_BYTES_MAX = 255

/** A queue name of 255 bytes is too long for a routing key once it has the prefix. */
function short(key: string): string {
  const bytes = Buffer.from(key)
  return bytes.length <= KEY_BYTES_MAX
    ? key
    : bytes.toString('latin1', 0, KEY_BYTES_MAX).replace(/[^\u0000-\u007f]/g, '?')
}
