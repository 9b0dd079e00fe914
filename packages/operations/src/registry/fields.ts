/** Schemas of the fields that many actions have. */
import type { ExchangeName, PolicyName, QueueUid, UserName, VhostName } from '@warren/kernel'
import type { Json } from '@warren/model'
import { z } from 'zod'

export const NO_INPUT = z.object({})

/** A name is only looked up, or the metadata validates it with the command and refuses it with RabbitMQ's text. */
function name<Name extends string>(): z.ZodType<Name, string> {
  return z.string() as unknown as z.ZodType<Name, string>
}

export const USER = name<UserName>()
export const VHOST = name<VhostName>()
export const VHOSTS = z.array(VHOST).readonly()
export const EXCHANGE = name<ExchangeName>()
export const POLICY = name<PolicyName>()
export const QUEUE_UID = z.number() as unknown as z.ZodType<QueueUid, number> // Only looked up.
export const STRINGS = z.array(z.string()).readonly()

/** A value that was parsed within the limits on JSON input. It is not copied, so a key named `__proto__` is kept. */
export const JSON_VALUE = z.custom<Json>((value) => value !== undefined)
export const JSON_OBJECT = z.custom<JsonObject>(isJsonObject, 'expected an object').meta({ type: 'object' })

export type JsonObject = { readonly [name: string]: Json }

export function isJsonObject(value: unknown): value is JsonObject {
  return typeof value === 'object' && value !== null && !Array.isArray(value)
}

/** How the text of an argument or a query parameter is converted for this field. */
export function fieldType(field: z.core.SomeType | undefined): 'boolean' | 'number' | 'other' {
  if (field instanceof z.ZodOptional || field instanceof z.ZodDefault) return fieldType(field.unwrap())
  if (field instanceof z.ZodBoolean) return 'boolean'
  return field instanceof z.ZodNumber ? 'number' : 'other'
}

/** The API and ctl name the default exchange `amq.default`. */
export function exchangeName(text: string): ExchangeName {
  return (text === 'amq.default' ? '' : text) as ExchangeName // Looked up only.
}
