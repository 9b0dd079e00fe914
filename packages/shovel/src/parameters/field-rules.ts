/** Validates JSON objects field by field, with the texts and order of RabbitMQ's `rabbit_parameter_validation`. */
import { type Json, erlangTermOfJson as term } from '@warren/model'
import { parseBrokerAddress } from '../addresses/broker-address.ts'

export type JsonObject = { readonly [name: string]: Json }
/** Returns one message per problem. */
export type Check = (name: string, value: Json) => readonly string[]
export type Rules = Readonly<Record<string, Check | { readonly needed: Check }>>

const NAME_BYTES_MAX = 255

export function isObject(value: Json | undefined): value is JsonObject {
  return typeof value === 'object' && value !== null && !Array.isArray(value)
}

export const isNumber: Check = (name, value) =>
  typeof value === 'number' ? [] : [`${name} should be a number, actually was ${term(value)}`]

export const isText: Check = (name, value) =>
  typeof value === 'string' ? [] : [`${name} should be binary, actually was ${term(value)}`]

export const isFlag: Check = (name, value) =>
  typeof value === 'boolean' ? [] : [`${name} should be boolean, actually was ${term(value)}`]

export const isShortText: Check = (name, value) => {
  if (typeof value !== 'string') return isText(name, value)
  const bytes = Buffer.byteLength(value)
  return bytes <= NAME_BYTES_MAX ? [] : [`${name} should be less than 255 bytes, actually was ${bytes}`]
}

export function isOneOf(...choices: readonly string[]): Check {
  return (name, value) => {
    if (typeof value !== 'string') return isText(name, value)
    return choices.includes(value) ? [] : [`${name} should be one of ${term(choices)}, actually was ${term(value)}`]
  }
}

/** Accepts an address or a list of them. `mayEnter` checks access to the vhost of each local address. */
export function isAddress(mayEnter: (vhost: string) => string | undefined, vhostWithout?: string): Check {
  const check: Check = (name, value) => {
    if (Array.isArray(value)) return value.flatMap((one: Json) => check(name, one)).slice(0, 1)
    if (typeof value !== 'string') return [`${name} should be list, actually was ${term(value)}`]
    const parsed = parseBrokerAddress(value, vhostWithout)
    if (!parsed.ok) return [parsed.error]
    const refusal = parsed.value.host === undefined ? mayEnter(parsed.value.vhost) : undefined
    return refusal === undefined ? [] : [refusal]
  }
  return (name, value) => (Array.isArray(value) && value.length === 0 ? [`${name} has no address`] : check(name, value))
}

/** Checks only the `x-` prefix of queue and consumer arguments. The receiving broker validates the values. */
export const areArguments: Check = (name, value) => {
  if (Array.isArray(value) && value.length === 0) return []
  if (!isObject(value)) return [`${name} not a list ${term(value)}`]
  return unknownTerms(name, value, (key) => key.startsWith('x-'))
}

/** Reports later fields first, as RabbitMQ does. */
export function faultsOf(name: string, rules: Rules, value: Json): readonly string[] {
  if (!isObject(value)) return [`${name} not a list ${term(value)}`]
  const faults: string[] = []
  for (const [key, rule] of Object.entries(rules)) {
    const check = typeof rule === 'function' ? rule : rule.needed
    const field = value[key]
    if (field !== undefined) faults.unshift(...check(key, field))
    else if (typeof rule !== 'function') faults.unshift(`Key "${key}" not found in ${name}`)
  }
  return [...unknownTerms(name, value, (key) => Object.hasOwn(rules, key)), ...faults]
}

function unknownTerms(name: string, fields: JsonObject, isKnown: (key: string) => boolean): readonly string[] {
  const entries = Object.entries(fields).filter(([key]) => !isKnown(key))
  if (entries.length === 0) return []
  const sorted = [...entries].sort(([one], [other]) => (one < other ? -1 : 1))
  return [`Unrecognised terms [${sorted.map(([key, value]) => `{${term(key)},${term(value)}}`).join(',')}] in ${name}`]
}
