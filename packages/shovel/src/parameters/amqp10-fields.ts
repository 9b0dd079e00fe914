/** Validates and reads the keys of a shovel that only an AMQP 1.0 destination has. */
import { type MapEntry, NULL_VALUE, Property, stringValue, symbolValue, type Value } from '@warren/amqp10-codec'
import type { Json } from '@warren/model'
import { type Check, fault, faultsOf, isObject, isText, type JsonObject, wrongValue } from './field-rules.ts'

/** An AMQP 1.0 destination: its address, and what the shovel sets in each message. */
export interface Amqp10Target {
  readonly address: string
  /** By the index of the field. */
  readonly properties: ReadonlyMap<number, Value>
  readonly applicationProperties: readonly MapEntry[]
  readonly annotations: readonly MapEntry[]
}

const ADDRESS_BYTES_MAX = 4_096
const UINT_MAX = 0xffffffff

const PROPERTIES: Readonly<Record<string, readonly [field: number, type: Value['type']]>> = {
  message_id: [Property.messageId, 'string'],
  user_id: [Property.userId, 'binary'],
  to: [Property.to, 'string'],
  subject: [Property.subject, 'string'],
  reply_to: [Property.replyTo, 'string'],
  correlation_id: [Property.correlationId, 'string'],
  content_type: [Property.contentType, 'symbol'],
  content_encoding: [Property.contentEncoding, 'symbol'],
  absolute_expiry_time: [Property.absoluteExpiryTime, 'timestamp'],
  creation_time: [Property.creationTime, 'timestamp'],
  group_id: [Property.groupId, 'string'],
  group_sequence: [Property.groupSequence, 'uint'],
  reply_to_group_id: [Property.replyToGroupId, 'string'],
}

function isCountUpTo(max: number): Check {
  return (name, value) =>
    typeof value === 'number' && Number.isInteger(value) && value >= 0 && value <= max
      ? []
      : [wrongValue(name, value, `an integer from 0 to ${max}`)]
}

const PROPERTY_RULES = Object.fromEntries(
  Object.entries(PROPERTIES).map(([name, [, type]]) => {
    if (type === 'uint') return [name, isCountUpTo(UINT_MAX)]
    return [name, type === 'timestamp' ? isCountUpTo(Number.MAX_SAFE_INTEGER) : isText]
  }),
)

/** RabbitMQ exports an empty map as an empty list. */
function isEmptyList(value: Json): boolean {
  return Array.isArray(value) && value.length === 0
}

export const isLinkAddress: Check = (name, value) => {
  if (typeof value !== 'string') return isText(name, value)
  const bytes = Buffer.byteLength(value)
  return bytes > 0 && bytes <= ADDRESS_BYTES_MAX
    ? []
    : [fault(name, `${name} should have 1 to ${ADDRESS_BYTES_MAX} bytes`)]
}

export const areAmqp10Properties: Check = (name, value) =>
  isEmptyList(value) ? [] : faultsOf(name, PROPERTY_RULES, value)

export const areSimpleValues: Check = (name, value) => {
  if (isEmptyList(value)) return []
  if (!isObject(value)) return [wrongValue(name, value, 'a JSON object', 'a map')]
  return Object.entries(value)
    .filter(([, item]) => typeof item === 'object' && item !== null)
    .map(([key]) => fault(name, `${key} in ${name} should be a string, a number or a boolean`))
}

/** `shovel` must have passed the checks above. */
export function readAmqp10Target(shovel: JsonObject): Amqp10Target {
  const entriesOf = (key: string): readonly [string, Json][] => {
    const value = shovel[key]
    return isObject(value) ? Object.entries(value) : []
  }
  const properties = new Map<number, Value>()
  for (const [name, value] of entriesOf('dest-properties')) {
    const [field, type] = PROPERTIES[name] ?? []
    if (field === undefined) continue
    if (type === 'uint' || type === 'timestamp') properties.set(field, { type, value: Number(value) })
    else if (type === 'binary') properties.set(field, { type, value: Buffer.from(String(value)) })
    else properties.set(field, (type === 'symbol' ? symbolValue : stringValue)(String(value)))
  }
  return {
    address: String(shovel['dest-address']),
    properties,
    applicationProperties: entriesOf('dest-application-properties').map(([key, value]) => [
      stringValue(key),
      simpleValue(value),
    ]),
    annotations: entriesOf('dest-message-annotations').map(([key, value]) => [symbolValue(key), simpleValue(value)]),
  }
}

function simpleValue(value: Json): Value {
  if (typeof value === 'string') return stringValue(value)
  if (typeof value === 'boolean') return { type: 'boolean', value }
  if (typeof value !== 'number') return NULL_VALUE
  return { type: Number.isSafeInteger(value) ? 'long' : 'double', value }
}
