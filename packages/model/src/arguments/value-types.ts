/** Whether the value of a queue argument passes: undefined, or what is wrong with it (RabbitMQ 3.10). */
import { type FieldTable, type FieldValue, fieldInteger, tableLookup } from '@warren/codec'
import type { ArgumentDetail } from '../schema/domain-error.ts'

export type ArgumentCheck = (value: FieldValue, all: FieldTable) => ArgumentDetail | undefined

export const DEAD_LETTER_EXCHANGE = 'x-dead-letter-exchange'
/** Ten years: RabbitMQ's bound for a timer. */
export const EXPIRY_MS_MAX = 315_360_000_000
const PRIORITY_MAX = 255

export function checkString(value: FieldValue): ArgumentDetail | undefined {
  return value.type === 'longstr' ? undefined : { kind: 'unacceptableType', type: value.type }
}

export function checkBool(value: FieldValue): ArgumentDetail | undefined {
  return value.type === 'bool' ? undefined : { kind: 'unacceptableType', type: value.type }
}

/** One of these; `problem` says what is wrong with another one. */
export function checkWord(words: readonly string[], problem: (text: string) => ArgumentDetail): ArgumentCheck {
  return (value) => {
    if (value.type !== 'longstr') return { kind: 'unacceptableType', type: value.type }
    return words.includes(value.value) ? undefined : problem(value.value)
  }
}

export function checkCount(value: FieldValue): ArgumentDetail | undefined {
  const integer = fieldInteger(value)
  if (integer === undefined) return { kind: 'expectedInteger', type: value.type }
  return integer < 0 ? { kind: 'negative', value: String(integer) } : undefined
}

export function checkPositive(value: FieldValue): ArgumentDetail | undefined {
  return fieldInteger(value) === 0 ? { kind: 'zero' } : checkCount(value)
}

export function checkExpiry(value: FieldValue): ArgumentDetail | undefined {
  const detail = checkCount(value)
  if (detail !== undefined) return detail
  const integer = fieldInteger(value) ?? 0
  return integer > EXPIRY_MS_MAX ? { kind: 'tooLarge', value: String(integer) } : undefined
}

/** A queue that expires at once makes no sense. */
export function checkExpires(value: FieldValue): ArgumentDetail | undefined {
  return fieldInteger(value) === 0 ? { kind: 'zero' } : checkExpiry(value)
}

export function checkPriority(value: FieldValue): ArgumentDetail | undefined {
  const detail = checkCount(value)
  if (detail !== undefined) return detail
  const integer = fieldInteger(value) ?? 0
  return integer > PRIORITY_MAX ? { kind: 'maxExceeded', value: String(integer) } : undefined
}

/** As the name of a group's header: messages belong together that have the same routing key. */
export const GROUPS_BY_ROUTING_KEY = 'amq.routing-key'

/** The name of a header. */
export function checkGroupKey(value: FieldValue, all: FieldTable): ArgumentDetail | undefined {
  const detail = checkString(value)
  if (detail !== undefined) return detail
  if (value.type === 'longstr' && value.value === '') return { kind: 'invalidGroupKey', reason: 'a header has a name' }
  const hasPriorities = tableLookup(all, 'x-max-priority') !== undefined
  return hasPriorities ? { kind: 'invalidGroupKey', reason: 'a queue has priorities or groups, not both' } : undefined
}

export function checkVersion(value: FieldValue): ArgumentDetail | undefined {
  const detail = checkCount(value)
  if (detail !== undefined) return detail
  const integer = Number(fieldInteger(value))
  return integer === 1 || integer === 2 ? undefined : { kind: 'unsupportedVersion', value: String(integer) }
}

export function checkDeadLetterRoutingKey(value: FieldValue, all: FieldTable): ArgumentDetail | undefined {
  const detail = checkString(value)
  if (detail !== undefined) return detail
  return tableLookup(all, DEAD_LETTER_EXCHANGE) === undefined ? { kind: 'routingKeyButNoDlx' } : undefined
}
