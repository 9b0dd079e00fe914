/** Reads message properties, field tables and flags from a request body. A value that AMQP cannot carry is refused, never wrapped or cut. */
import {
  type BasicProperties,
  decodeTable,
  exactInteger,
  type FieldTable,
  type FieldValue,
  fieldToPlain,
  plainToTable,
} from '@warren/codec'
import { stringifyJson } from '@warren/kernel'
import { type Json, tableProblem } from '@warren/model'
import { JSON_OBJECT, NUMBER_PROPERTIES, TEXT_PROPERTIES } from '@warren/operations'
import { z } from 'zod'
import { badRequest } from '../http/http-error.ts'
import { isObject, type JsonObject, textOf } from '../http/request-body.ts'

const SHORT_STRING_BYTES_MAX = 255
const NUMBER_MAX: { readonly [name in keyof typeof NUMBER_PROPERTIES]: bigint } = {
  delivery_mode: 255n,
  priority: 255n,
  timestamp: 2n ** 63n - 1n,
}

const TEXT = z.union([z.string(), z.number(), z.bigint()], 'expected a string')
const NUMBER = z.union([z.number(), z.bigint(), z.string()], 'expected a number')

/** For Warren's own routes. The API shows a message without properties as `[]`, so that is accepted too. */
export const PROPERTIES = z.preprocess(
  (value) => (Array.isArray(value) && value.length === 0 ? {} : value),
  z.strictObject({
    ...Object.fromEntries(Object.keys(TEXT_PROPERTIES).map((name) => [name, TEXT.nullish()])),
    ...Object.fromEntries(Object.keys(NUMBER_PROPERTIES).map((name) => [name, NUMBER.nullish()])),
    headers: JSON_OBJECT.nullish(),
  }),
) as unknown as z.ZodType<JsonObject> // The fields are read by `readProperties`.

/** Unknown properties are ignored, as in RabbitMQ. */
export function readProperties(json: Json | undefined): BasicProperties {
  if (!isObject(json)) return {}
  const read: Record<string, unknown> = {}
  for (const [name, field] of Object.entries(TEXT_PROPERTIES)) {
    const value = json[name]
    if (value !== undefined && value !== null) read[field] = shortString(textOf(value, name), name)
  }
  for (const [name, field] of Object.entries(NUMBER_PROPERTIES)) {
    const value = json[name]
    if (value !== undefined && value !== null) read[field] = numberProperty(value, name as keyof typeof NUMBER_MAX)
  }
  const { headers } = json
  if (isObject(headers)) read['headers'] = readTable(headers, 'headers')
  return read as BasicProperties // Each field has its type.
}

/**
 * JSON has no binary values, timestamps or integer sizes. A header that has the same JSON value as in `original`, the
 * `headers_base64` of a browsed message, gets its original type back.
 */
export function withHeaderTypes(properties: BasicProperties, original: Json | undefined): BasicProperties {
  if (original === undefined || properties.headers === undefined) return properties
  const bytes = Buffer.from(textOf(original, 'headers_base64'), 'base64')
  const table = decodeTable(bytes, 0, bytes.length)
  if (!table.ok) throw badRequest('headers_base64 must be an AMQP field table in base64')

  // JSON shows the first of several fields with the same name.
  const originals = new Map(table.value.toReversed().map((field) => [field.name, field]))
  const jsonOf = (value: FieldValue): string => stringifyJson(fieldToPlain(value, exactInteger))
  const headers = properties.headers.map((given) => {
    const typed = originals.get(given.name)
    return typed !== undefined && jsonOf(typed.value) === jsonOf(given.value) ? typed : given
  })
  return { ...properties, headers }
}

export function readTable(json: JsonObject, field: string): FieldTable {
  const table = plainToTable(json)
  const problem = tableProblem(table)
  if (problem !== undefined) throw badRequest(`${field} ${problem}`)
  return table
}

export function shortString(text: string, field: string): string {
  const bytes = Buffer.byteLength(text)
  if (bytes <= SHORT_STRING_BYTES_MAX) return text
  throw badRequest(`${field} must not be longer than ${SHORT_STRING_BYTES_MAX} bytes, but has ${bytes}`)
}

function numberProperty(value: Json, name: keyof typeof NUMBER_MAX): number | bigint {
  const digits = typeof value === 'object' ? '' : String(value)
  if (!/^\d{1,20}$/.test(digits))
    throw badRequest(['not_int', name]).explained({ field: name, text: `${name} must be a whole number.` })
  const exact = BigInt(digits)
  if (exact > NUMBER_MAX[name]) throw badRequest(`${name} must be an integer from 0 to ${NUMBER_MAX[name]}`)
  return exact > Number.MAX_SAFE_INTEGER ? exact : Number(exact)
}

/** Accepts a boolean or its text, as RabbitMQ does. */
export function flag(body: JsonObject, name: string): boolean {
  const value = body[name]
  if (value === undefined || value === null || value === false || value === 'false') return false
  if (value === true || value === 'true') return true
  throw badRequest(['not_boolean', value])
}

export function tableOf(body: JsonObject): FieldTable {
  const { arguments: table } = body
  return isObject(table) ? readTable(table, 'arguments') : []
}

/** Accepts a list, or names separated by commas. */
export function tagList(tags: Json | undefined): readonly string[] {
  const given: readonly Json[] = Array.isArray(tags) ? (tags as readonly Json[]) : textOf(tags, 'tags').split(',')
  return given.map((tag) => textOf(tag, 'tags').trim()).filter((tag) => tag !== '')
}
