/**
 * Arguments and policy keys of deduplication, as RabbitMQ's plugin of that name has them: a number may be written as text, and
 * `x-cache-persistence` changes nothing, for ids are kept as their queue's messages are.
 */
import { type FieldTable, type FieldValue, fieldInteger, tableLookup } from '@warren/codec'
import type { DeduplicationSettings, PolicyDefinition } from '../schema/record.ts'
import { type ArgumentCheck, checkBool, checkPositive } from './value-types.ts'

/** The type of an exchange, and the argument of a queue. */
export const MESSAGE_DEDUPLICATION = 'x-message-deduplication'
export const CACHE_SIZE = 'x-cache-size'
export const CACHE_TTL = 'x-cache-ttl'
export const CACHE_PERSISTENCE = 'x-cache-persistence'

export type CacheArgumentProblem = {
  readonly kind: 'invalidCacheArgument'
  readonly argument: typeof CACHE_SIZE | typeof CACHE_TTL | typeof CACHE_PERSISTENCE
}

/** Of a queue. A re-declare may name others, or none (RabbitMQ, which knows nothing of them). */
export const DEDUPLICATION_CHECKS: ReadonlyMap<string, ArgumentCheck> = new Map<string, ArgumentCheck>([
  [MESSAGE_DEDUPLICATION, checkBool],
  [CACHE_SIZE, checkPositiveNumber],
  [CACHE_TTL, checkPositiveNumber],
])

/** Of an exchange, which has to say how many ids it remembers. */
export function checkCacheArguments(declared: FieldTable): CacheArgumentProblem | undefined {
  const kind = 'invalidCacheArgument'
  if (positiveIn(declared, CACHE_SIZE) === undefined) return { kind, argument: CACHE_SIZE }
  if (tableLookup(declared, CACHE_TTL) !== undefined && positiveIn(declared, CACHE_TTL) === undefined) {
    return { kind, argument: CACHE_TTL }
  }
  const persistence = tableLookup(declared, CACHE_PERSISTENCE)
  const isFit = persistence === undefined || (persistence.type === 'longstr' && isPersistence(persistence.value))
  return isFit ? undefined : { kind, argument: CACHE_PERSISTENCE }
}

export function isPersistence(value: unknown): boolean {
  return value === 'disk' || value === 'memory'
}

/** Arguments and policy together: the smaller number holds. */
export function deduplicationSettings(
  declared: FieldTable,
  policy: PolicyDefinition | undefined,
): DeduplicationSettings {
  return {
    idsMax: smaller(positiveIn(declared, CACHE_SIZE), policy?.[CACHE_SIZE]),
    ttlMs: smaller(positiveIn(declared, CACHE_TTL), policy?.[CACHE_TTL]),
  }
}

/** An integer above 0, as a number or as text. */
export function positiveInteger(value: FieldValue): number | undefined {
  const integer = value.type === 'longstr' && /^\d{1,15}$/.test(value.value) ? Number(value.value) : fieldInteger(value)
  return integer === undefined || integer <= 0 ? undefined : Number(integer)
}

function checkPositiveNumber(value: FieldValue): ReturnType<ArgumentCheck> {
  return positiveInteger(value) === undefined ? checkPositive(value) : undefined
}

function positiveIn(declared: FieldTable, name: string): number | undefined {
  const value = tableLookup(declared, name)
  return value === undefined ? undefined : positiveInteger(value)
}

function smaller(own: number | undefined, policy: number | undefined): number | undefined {
  return own === undefined || policy === undefined ? (own ?? policy) : Math.min(own, policy)
}
