/** The JSON form of a message and its properties, and the filters that select messages. */
import type { PeekedMessage } from '@warren/broker'
import {
  type BasicProperties,
  ByteWriter,
  contentBodyBytes,
  contentBodyOffset,
  contentExchange,
  contentFramesEnd,
  contentHeaderOffset,
  contentRoutingKey,
  copyBodyPart,
  encodeTable,
  exactInteger,
  type FieldTable,
  type FieldValue,
  FRAME_OVERHEAD_BYTES,
  fieldToPlain,
  readContentHeaders,
  readContentProperties,
  tableLookup,
  tableToPlain,
} from '@warren/codec'
import type { Json } from '@warren/model'
import { z } from 'zod'
import { isJsonObject } from '../registry/fields.ts'

/** The consumer that has received a message and not acknowledged it. */
export type MessageHolder = {
  readonly channel: string
  /** Empty for `basic.get`. */
  readonly consumer_tag: string
  readonly user: string
  /** The time since the delivery; up to a minute too low. */
  readonly held_ms: number
}

/** Uses RabbitMQ's field names where they exist. Times are milliseconds since 1970. */
export type MessageView = {
  /** Identifies the message in its queue, and is never reused. */
  readonly index: number
  /** `scheduled`: a delayed-message exchange holds the message until `due`. */
  readonly state: PeekedMessage['state'] | 'scheduled'
  readonly arrived: number
  readonly redelivered: boolean
  /** How often the message was requeued; null if the queue does not count that. */
  readonly delivery_count: number | null
  readonly expires: number | null
  /** When a scheduled message is routed, or a retry delay ends; null for other messages. */
  readonly due: number | null
  /** Null unless the message is unacknowledged and the node of its consumer responded. */
  readonly held_by: MessageHolder | null
  readonly exchange: string
  readonly routing_key: string
  readonly properties: Json
  /** The AMQP field table of the headers, with the types that JSON lacks. Only if base64 was requested. */
  readonly headers_base64?: string
  readonly payload_bytes: number
  /** Truncated if it is shorter than `payload_bytes`. */
  readonly payload: string
  readonly payload_encoding: 'string' | 'base64'
}

export const MESSAGE_FILTER = z.object({
  /** A substring of the exchange, routing key, properties, headers or body. */
  contains: z.string().optional(),
  routingKey: z.string().optional(),
  /** An empty value matches any value. `z.record` would drop a header named `__proto__`, and select more messages. */
  headers: z
    .custom<{ readonly [name: string]: string }>(
      (value) => isJsonObject(value) && Object.values(value).every((text) => typeof text === 'string'),
    )
    .optional(),
})
export type MessageFilter = z.output<typeof MESSAGE_FILTER>

type PayloadForm = {
  readonly bytesMax: number
  /** Encodes the payload in base64 even if it is UTF-8. */
  readonly isBase64: boolean
}

/** `contains` searches only this many bytes of a message. */
const SEARCHED_BYTES_MAX = 4 * 1024 ** 2

export function messageView(message: PeekedMessage, { bytesMax, isBase64 }: PayloadForm): MessageView {
  const { source, contentStart: start, contentEnd: end } = message
  const properties = readContentProperties(source, start)
  const bodyBytes = contentBodyBytes(source, start)
  const body = copyBodyPart(source, start, end, { from: 0, bytesMax })
  const headers = isBase64 && properties.ok ? properties.value.headers : undefined
  const text = isBase64 ? undefined : payloadText(body, body.length < bodyBytes)
  return {
    index: message.index,
    state: message.state,
    arrived: message.arrivedMs,
    redelivered: message.isRedelivered,
    delivery_count: message.returns ?? null,
    expires: message.expiresMs ?? null,
    due: message.dueMs ?? null,
    held_by: null,
    exchange: contentExchange(source, start),
    routing_key: contentRoutingKey(source, start),
    properties: properties.ok ? propertiesJson(properties.value) : [],
    ...(headers === undefined ? {} : { headers_base64: encodedTable(headers) }),
    payload_bytes: bodyBytes,
    payload: text ?? body.toString('base64'),
    payload_encoding: text === undefined ? 'base64' : 'string',
  }
}

function encodedTable(table: FieldTable): string {
  const writer = new ByteWriter()
  encodeTable(table, writer)
  return writer.buffer.toString('base64', 0, writer.length)
}

/** Undefined unless the body is UTF-8. A last character that the truncation has split is omitted. */
function payloadText(body: Buffer, isTruncated: boolean): string | undefined {
  try {
    return new TextDecoder('utf-8', { fatal: true, ignoreBOM: true }).decode(body, { stream: isTruncated })
  } catch {
    return undefined
  }
}

export function matchesFilter({ source, contentStart, contentEnd }: PeekedMessage, filter: MessageFilter): boolean {
  const { contains, routingKey, headers } = filter
  if (routingKey !== undefined && contentRoutingKey(source, contentStart) !== routingKey) return false
  if (headers !== undefined && !hasHeaders(source, contentStart, headers)) return false
  return contains === undefined || containsText(source, contentStart, contentEnd, contains)
}

function hasHeaders(source: Buffer, start: number, wanted: { readonly [name: string]: string }): boolean {
  const headers = readContentHeaders(source, start)
  if (!headers.ok) return false
  return Object.entries(wanted).every(([name, text]) => headerHasText(tableLookup(headers.value, name), text))
}

/** An empty text matches any value. */
export function headerHasText(value: FieldValue | undefined, text: string): boolean {
  if (value === undefined || text === '') return value !== undefined
  const plain = fieldToPlain(value, exactInteger)
  return text === (typeof plain === 'object' ? JSON.stringify(plain) : String(plain))
}

/** Searches the wire form first. The body is copied only if it spans several frames, which could split the text. */
function containsText(source: Buffer, start: number, contentEnd: number, text: string): boolean {
  const end = contentFramesEnd(source, contentEnd)
  if (source.subarray(start, Math.min(end, start + SEARCHED_BYTES_MAX)).includes(text)) return true
  const frames = end - contentBodyOffset(source, contentHeaderOffset(source, start))
  if (frames <= contentBodyBytes(source, start) + FRAME_OVERHEAD_BYTES) return false
  return copyBodyPart(source, start, end, { from: 0, bytesMax: SEARCHED_BYTES_MAX }).includes(text)
}

export const TEXT_PROPERTIES = {
  content_type: 'contentType',
  content_encoding: 'contentEncoding',
  correlation_id: 'correlationId',
  reply_to: 'replyTo',
  expiration: 'expiration',
  message_id: 'messageId',
  type: 'type',
  user_id: 'userId',
  app_id: 'appId',
  cluster_id: 'clusterId',
} as const
export const NUMBER_PROPERTIES = {
  delivery_mode: 'deliveryMode',
  priority: 'priority',
  timestamp: 'timestamp',
} as const

/** Returns `[]` for a message without properties, as RabbitMQ does. */
export function propertiesJson(properties: BasicProperties): Json {
  const shown: Record<string, Json> = {}
  for (const [name, field] of Object.entries(TEXT_PROPERTIES)) {
    const value = properties[field]
    if (value !== undefined) shown[name] = value
  }
  for (const [name, field] of Object.entries(NUMBER_PROPERTIES)) {
    const value = properties[field]
    if (value !== undefined) shown[name] = typeof value === 'bigint' ? (exactInteger(value) as Json) : value
  }
  // Has no bigints.
  if (properties.headers !== undefined) shown['headers'] = tableToPlain(properties.headers, exactInteger) as Json
  return Object.keys(shown).length === 0 ? [] : shown
}

/** The strings of an array field such as the `CC` header; empty for any other field. */
export function stringsIn(table: FieldTable, name: string): readonly string[] {
  const value = tableLookup(table, name)
  return value?.type === 'array' ? value.value.flatMap((one) => (one.type === 'longstr' ? [one.value] : [])) : []
}
