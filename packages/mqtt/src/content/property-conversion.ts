/** RabbitMQ's conversion between MQTT 5.0 properties and AMQP 0-9-1 properties, through which all protocols meet. */
import {
  type BasicProperties,
  type FieldTable,
  type FieldValue,
  keyToTopic,
  longstr,
  tableLookup,
  topicToKey,
} from '@warren/codec'
import { isText } from '../codec/field-reader.ts'
import type { Properties, UserProperty } from '../codec/properties.ts'

const SHORTSTR_BYTES_MAX = 255
const FIELD_BYTES_MAX = 65_535
/** An AMQP 0-9-1 consumer closes its connection if the properties exceed one frame, by default 128 KiB. */
const HEADERS_BYTES_MAX = 98_304
/** The lengths of the name and the value, and the type. */
const HEADER_OVERHEAD_BYTES = 6
/** The longest expiration that a queue accepts: ten years. */
const EXPIRY_SECONDS_MAX = 315_360_000
const REPLY_TOPIC_HEADER = 'x-reply-to-topic'
/** The AMQP 1.0 address of an exchange and a routing key, both percent-encoded. */
const EXCHANGE_ADDRESS = /^\/exchanges\/([^/]+)\/([^/]+)$/
const CORRELATION_HEADER = 'x-correlation-id'
/** The broker's stamp is not shown to MQTT subscribers, who could not tell it from a publisher's user property. */
const CLIENT_ID_HEADER = 'x-opt-mqtt-client-id'
/** A body that is a sequence of AMQP 1.0 sections. */
const AMQP10_TYPE = 'amqp-1.0'
const AMQP10_CONTENT_TYPE = 'message/vnd.rabbitmq.amqp'
/** CC and BCC must be arrays of routing keys, and the broker sets the others for QoS 2 and retained messages. */
const RESERVED_HEADER = /^(?:B?CC$|x-deduplication-header$|x-mqtt-)/

export interface TopicExchange {
  readonly exchange: string
  readonly sparkplug: boolean
}

/** Properties that AMQP 0-9-1 cannot hold are omitted. MQTT subscribers receive the original from the extension. */
export function toBasicProperties(properties: Properties, deliveryMode: number, isSparkplug: boolean): BasicProperties {
  const { contentType, correlationData, messageExpirySeconds } = properties
  const correlationId = correlationData && shortTextOf(correlationData)
  const headers = headersOf(properties, correlationId === undefined ? correlationData : undefined, isSparkplug)
  const isAmqp10 = contentType === AMQP10_CONTENT_TYPE
  return {
    contentType: contentType !== undefined && isShort(contentType) && !isAmqp10 ? contentType : undefined,
    headers: headers.length === 0 ? undefined : headers,
    deliveryMode,
    correlationId,
    expiration:
      messageExpirySeconds === undefined ? undefined : `${Math.min(messageExpirySeconds, EXPIRY_SECONDS_MAX) * 1000}`,
    type: isAmqp10 ? AMQP10_TYPE : undefined,
  }
}

/** The properties of a message from another protocol, except its expiry, which depends on the time of delivery. */
export function fromBasicProperties(
  { contentType, correlationId, replyTo = '', headers = [], type }: BasicProperties,
  { exchange, sparkplug }: TopicExchange,
): Properties {
  const replyTopic = tableLookup(headers, REPLY_TOPIC_HEADER)
  const replyKey = replyTopic?.type === 'longstr' ? replyTopic.value : keyOfAddress(replyTo, exchange)
  return {
    contentType: type === AMQP10_TYPE ? AMQP10_CONTENT_TYPE : fitting(contentType),
    responseTopic: replyKey === undefined ? undefined : fitting(keyToTopic(replyKey, sparkplug)),
    correlationData:
      correlationId === undefined ? binaryOf(tableLookup(headers, CORRELATION_HEADER)) : Buffer.from(correlationId),
    userProperties: userPropertiesOf(headers),
  }
}

/** Undefined unless the address names the MQTT exchange, because an MQTT client can reply to no other. */
function keyOfAddress(address: string, exchange: string): string | undefined {
  const [, name, key] = EXCHANGE_ADDRESS.exec(address) ?? []
  return name !== undefined && key !== undefined && percentDecoded(name) === exchange ? percentDecoded(key) : undefined
}

function percentDecoded(text: string): string {
  return text.replace(/(?:%[\da-f]{2})+/gi, (escaped) => Buffer.from(escaped.replaceAll('%', ''), 'hex').toString())
}

function headersOf(
  { responseTopic, userProperties = [] }: Properties,
  correlation: Uint8Array | undefined,
  isSparkplug: boolean,
): FieldTable {
  const headers = new Map<string, FieldValue>()
  let freeBytes = HEADERS_BYTES_MAX
  const add = (name: string, value: FieldValue, valueBytes: number): void => {
    const bytes = Buffer.byteLength(name) + valueBytes + HEADER_OVERHEAD_BYTES
    if (bytes > freeBytes || headers.has(name)) return
    freeBytes -= bytes
    headers.set(name, value)
  }
  const addText = (name: string, text: string): void => add(name, longstr(text), Buffer.byteLength(text))
  if (responseTopic !== undefined) addText(REPLY_TOPIC_HEADER, topicToKey(responseTopic, isSparkplug))
  if (correlation !== undefined)
    add(CORRELATION_HEADER, { type: 'longstr', value: '', bytes: correlation }, correlation.length)
  for (const [name, value] of userProperties) if (isShort(name) && !RESERVED_HEADER.test(name)) addText(name, value)
  return Array.from(headers, ([name, value]) => ({ name, value }))
}

function userPropertiesOf(headers: FieldTable): readonly UserProperty[] {
  return headers.flatMap(({ name, value }): UserProperty[] => {
    const text = fitting(textOf(value))
    const isConverted = name === REPLY_TOPIC_HEADER || name === CORRELATION_HEADER
    return text === undefined || isConverted || name === CLIENT_ID_HEADER || fitting(name) === undefined
      ? []
      : [[name, text]]
  })
}

/** Undefined for a value that is not simple. */
function textOf(value: FieldValue): string | undefined {
  switch (value.type) {
    case 'array':
    case 'table':
    case 'binary':
    case 'void':
      return undefined
    case 'longstr':
      return value.bytes === undefined ? value.value : undefined
    case 'decimal':
      return `${value.value / 10 ** value.scale}`
    default:
      return `${value.value}`
  }
}

function binaryOf(value: FieldValue | undefined): Uint8Array | undefined {
  if (value?.type !== 'binary' && value?.type !== 'longstr') return undefined
  const bytes = value.type === 'binary' ? value.value : (value.bytes ?? Buffer.from(value.value))
  return bytes.length <= FIELD_BYTES_MAX ? bytes : undefined
}

/** The text, if an MQTT string can hold it. */
function fitting(text: string | undefined): string | undefined {
  return text === undefined || text.includes('\0') || Buffer.byteLength(text) > FIELD_BYTES_MAX ? undefined : text
}

function isShort(text: string): boolean {
  return Buffer.byteLength(text) <= SHORTSTR_BYTES_MAX
}

function shortTextOf(bytes: Uint8Array): string | undefined {
  return bytes.length <= SHORTSTR_BYTES_MAX && isText(bytes, 0, bytes.length)
    ? Buffer.from(bytes).toString()
    : undefined
}
