/** The properties filter and the application-properties filter (AMQP Filter Expressions 1.0 §4). */
import { fail, ok, type Result } from '@warren/kernel'
import type { Sections } from '../message/sections.ts'
import { textOf, type Value } from '../values/value.ts'
import {
  areEqual,
  headerOperand,
  type MessageFilter,
  OPAQUE,
  type Operand,
  operandAt,
  operandOf,
  PROPERTY_INDEXES,
} from './message-filter.ts'

/** RabbitMQ's limit. */
const FILTER_FIELDS_MAX = 16

type Field = (sections: Sections) => Operand

/** `filter` is the map, with or without its descriptor. */
export function parsePropertiesFilter(filter: Value): Result<MessageFilter, string> {
  return parseFields(filter, (name) => {
    const index = PROPERTY_INDEXES.get(name)
    return index === undefined ? undefined : (sections) => operandAt(sections, sections.property(index))
  })
}

export function parseApplicationPropertiesFilter(filter: Value): Result<MessageFilter, string> {
  return parseFields(filter, (name) => {
    const bytes = Buffer.from(name)
    // A property whose value is null is still present.
    return (sections) =>
      headerOperand(sections, bytes) ?? (sections.applicationProperty(bytes) < 0 ? undefined : OPAQUE)
  })
}

function parseFields(filter: Value, fieldOf: (name: string) => Field | undefined): Result<MessageFilter, string> {
  const map = filter.type === 'described' ? filter.value : filter
  if (map.type !== 'map' || map.value.length === 0 || map.value.length > FILTER_FIELDS_MAX) {
    return fail(`the filter must be a map of 1 to ${FILTER_FIELDS_MAX} fields`)
  }
  const tests: ((sections: Sections) => boolean)[] = []
  for (const [key, reference] of map.value) {
    const name = textOf(key)
    const field = name === undefined ? undefined : fieldOf(name)
    if (field === undefined) return fail(`unknown field '${name ?? key.type}'`)
    const accepts = parseReference(reference)
    if (accepts === undefined) return fail(`invalid value for the field '${name}'`)
    tests.push((sections) => accepts(field(sections)))
  }
  return ok({ passes: tests.length, matches: (sections) => tests.every((test) => test(sections)) })
}

/** Null matches any value. A string may start with `&p:` for a prefix, `&s:` for a suffix, or `&&` for `&`. */
function parseReference(reference: Value): ((operand: Operand) => boolean) | undefined {
  const expected = operandOf(reference)
  if (expected === undefined) return (operand) => operand !== undefined
  if (expected === OPAQUE) return undefined
  if (reference.type !== 'string' || typeof expected !== 'string' || !expected.startsWith('&')) {
    return (operand) => areEqual(operand, expected)
  }
  const affix = expected.slice(3)
  if (expected.startsWith('&p:')) return (operand) => typeof operand === 'string' && operand.startsWith(affix)
  if (expected.startsWith('&s:')) return (operand) => typeof operand === 'string' && operand.endsWith(affix)
  return expected.startsWith('&&') ? (operand) => operand === expected.slice(1) : undefined
}
