/** Validates JSON objects field by field, with the texts and order of RabbitMQ's `rabbit_parameter_validation`. */
import { type Json, type Problem, sentence, erlangTermOfJson as term } from '@warren/model'
import { addressProblem, parseBrokerAddress } from '../addresses/broker-address.ts'

export type JsonObject = { readonly [name: string]: Json }

/** One problem, with RabbitMQ's `reason` for programs and its explanation for people. */
export interface Fault {
  readonly reason: string
  readonly problems: readonly Problem[]
}
export type Check = (name: string, value: Json) => readonly Fault[]
export type Rules = Readonly<Record<string, Check | { readonly needed: Check }>>

const NAME_BYTES_MAX = 255

/** `text` is needed if `reason` is not plain English. */
export function fault(field: string, reason: string, text = reason): Fault {
  return { reason, problems: [{ field, text: sentence(text) }] }
}

/** `erlangType` is RabbitMQ's wording of `expected`. */
export function wrongValue(name: string, value: Json, expected: string, erlangType = expected): Fault {
  return fault(
    name,
    `${name} should be ${erlangType}, actually was ${term(value)}`,
    `The value of ${name} must be ${expected}`,
  )
}

export function isObject(value: Json | undefined): value is JsonObject {
  return typeof value === 'object' && value !== null && !Array.isArray(value)
}

export const isNumber: Check = (name, value) => (typeof value === 'number' ? [] : [wrongValue(name, value, 'a number')])

export const isText: Check = (name, value) =>
  typeof value === 'string' ? [] : [wrongValue(name, value, 'a string', 'binary')]

export const isFlag: Check = (name, value) =>
  typeof value === 'boolean' ? [] : [wrongValue(name, value, 'true or false', 'boolean')]

export const isShortText: Check = (name, value) => {
  if (typeof value !== 'string') return isText(name, value)
  const bytes = Buffer.byteLength(value)
  return bytes <= NAME_BYTES_MAX ? [] : [wrongValue(name, bytes, 'at most 255 bytes long', 'less than 255 bytes')]
}

export function isOneOf(...choices: readonly string[]): Check {
  return (name, value) => {
    if (typeof value !== 'string') return isText(name, value)
    if (choices.includes(value)) return []
    return [wrongValue(name, value, `one of ${choices.join(', ')}`, `one of ${term(choices)}`)]
  }
}

/** Accepts an address or a list of them. `mayEnter` checks access to the vhost of each local address. */
export function isAddress(mayEnter: (vhost: string) => string | undefined, vhostWithout?: string): Check {
  const check: Check = (name, value) => {
    if (Array.isArray(value)) return value.flatMap((one: Json) => check(name, one)).slice(0, 1)
    if (typeof value !== 'string') return [wrongValue(name, value, 'a URI or a list of URIs', 'list')]
    const parsed = parseBrokerAddress(value, vhostWithout)
    if (!parsed.ok) return [fault(name, parsed.error, addressProblem(value))]
    const { host, vhost } = parsed.value
    const refusal = host === undefined ? mayEnter(vhost) : undefined
    if (refusal === undefined) return []
    return [fault(name, refusal, `The virtual host '${vhost}' does not exist, or you have no permissions in it`)]
  }
  return (name, value) =>
    Array.isArray(value) && value.length === 0 ? [fault(name, `${name} has no address`)] : check(name, value)
}

/** Checks only the `x-` prefix of queue and consumer arguments. The receiving broker validates the values. */
export const areArguments: Check = (name, value) => {
  if (Array.isArray(value) && value.length === 0) return []
  if (!isObject(value)) return [notAnObject(name, value)]
  return unknownTerms(name, value, (key) => key.startsWith('x-'))
}

/** Reports later fields first, as RabbitMQ does. */
export function faultsOf(name: string, rules: Rules, value: Json): readonly Fault[] {
  if (!isObject(value)) return [notAnObject(name, value)]
  const faults: Fault[] = []
  for (const [key, rule] of Object.entries(rules)) {
    const check = typeof rule === 'function' ? rule : rule.needed
    const field = value[key]
    if (field !== undefined) faults.unshift(...check(key, field).map((one) => locatedAt(key, one)))
    else if (typeof rule !== 'function')
      faults.unshift(fault(key, `Key "${key}" not found in ${name}`, `The key ${key} is required`))
  }
  return [...unknownTerms(name, value, (key) => Object.hasOwn(rules, key)), ...faults]
}

/** A problem inside a nested object belongs to the field that holds the object. */
function locatedAt(field: string, { reason, problems }: Fault): Fault {
  return { reason, problems: problems.map(({ text }) => ({ field, text })) }
}

function notAnObject(name: string, value: Json): Fault {
  return fault(name, `${name} not a list ${term(value)}`, `The value of ${name} must be a JSON object`)
}

function unknownTerms(name: string, fields: JsonObject, isKnown: (key: string) => boolean): readonly Fault[] {
  const entries = Object.entries(fields).filter(([key]) => !isKnown(key))
  if (entries.length === 0) return []
  const sorted = [...entries].sort(([one], [other]) => (one < other ? -1 : 1))
  const terms = sorted.map(([key, value]) => `{${term(key)},${term(value)}}`)
  const problems = sorted.map(([field]) => ({ field, text: `The key ${field} is not supported here.` }))
  return [{ reason: `Unrecognised terms [${terms.join(',')}] in ${name}`, problems }]
}
