/** JSON values, and their formatting in RabbitMQ's error texts. */
import { erlangBinary } from '@warren/codec'

export type JsonValue = null | boolean | number | string | readonly JsonValue[] | { readonly [key: string]: JsonValue }

/** Formats a value as Erlang's `~p` prints RabbitMQ's decoded JSON. */
export function jsonTerm(value: JsonValue): string {
  if (typeof value === 'string') return binaryTerm(value)
  if (typeof value === 'number') return numberTerm(value)
  if (value === null || typeof value !== 'object') return String(value) // A request body may hold a bigint.
  if (isJsonList(value)) return `[${value.map(jsonTerm).join(',')}]`
  const pairs = Object.entries(value).map(([key, inner]) => `${binaryTerm(key)} => ${jsonTerm(inner)}`)
  return `#{${pairs.sort().join(',')}}`
}

export function isJsonList(value: JsonValue): value is readonly JsonValue[] {
  return Array.isArray(value)
}

export function binaryTerm(text: string): string {
  return erlangBinary(Buffer.from(text))
}

/** An Erlang float always has a decimal point, even before an exponent: `1.0e-7`. */
function numberTerm(value: number): string {
  const text = String(value).replace('e+', 'e')
  return text.includes('e') && !text.includes('.') ? text.replace('e', '.0e') : text
}

/** Undefined if the text is not JSON. */
export function parseJson(text: string): JsonValue | undefined {
  try {
    return JSON.parse(text) as JsonValue
  } catch {
    return undefined
  }
}
