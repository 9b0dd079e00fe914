/** The properties that a message can be routed by, by the names that `hash-property` has for them. */
import { type BasicProperties, type FieldTable, longstr } from '@warren/codec'
import type { MessageProperty } from './graph/node.ts'

export function routingProperties({ correlationId, messageId, timestamp }: BasicProperties): FieldTable {
  const known: readonly (readonly [MessageProperty, string | number | bigint | undefined])[] = [
    ['correlation_id', correlationId],
    ['message_id', messageId],
    ['timestamp', timestamp],
  ]
  return known.flatMap(([name, value]) => (value === undefined ? [] : [{ name, value: longstr(String(value)) }]))
}
