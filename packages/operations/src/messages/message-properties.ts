/** The properties of a message in JSON, under RabbitMQ's names. */
import { type BasicProperties, exactInteger, type FieldTable, tableLookup, tableToPlain } from '@warren/codec'
import type { Json } from '@warren/model'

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
