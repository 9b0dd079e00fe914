/** Exchange types and the validation of their arguments. */

import { type FieldTable, type FieldValue, fieldInteger, tableLookup } from '@warren/codec'
import { type ExchangeName, fail, ok, type PolicyName, type Result } from '@warren/kernel'
import type { CacheArgumentProblem } from '../schema/domain-error.ts'
import { DEFAULT_EXCHANGE } from '../schema/names.ts'
import type { ExchangeRecord, ExchangeType, PolicyDefinition } from '../schema/record.ts'
import { deduplicationSettings } from './queue-settings.ts'

/** The message properties that an exchange can route by. */
export type MessageProperty = 'correlation_id' | 'message_id' | 'timestamp'

const EXCHANGE_TYPES: ReadonlySet<string> = new Set<ExchangeType>(['direct', 'fanout', 'topic', 'headers'])
/** RabbitMQ provides these types as plugins. */
const PLUGIN_TYPES: ReadonlySet<string> = new Set<ExchangeType>([
  'x-consistent-hash',
  'x-modulus-hash',
  'x-random',
  'x-local-random',
  'x-recent-history',
  'x-delayed-message',
  'x-message-deduplication',
  'x-transactional',
])
/** The argument that names the routing type of an `x-delayed-message` exchange. */
const DELAYED_TYPE = 'x-delayed-type'
const TRANSACTIONAL_TYPE = 'x-transactional-type'
/** The first three have an internal queue already. The others route by the original publish, which a delay hides. */
const UNDELAYABLE_TYPES: ReadonlySet<string> = new Set<ExchangeType>([
  'x-delayed-message',
  'x-transactional',
  'x-recent-history',
  'x-local-random',
  'x-message-deduplication',
])
/** The arguments that have an effect on an exchange of some type. */
export const EXCHANGE_ARGUMENTS: readonly string[] = [
  ...['alternate-exchange', 'hash-header', 'hash-property', 'x-super-stream', DELAYED_TYPE],
  ...['x-recent-history-length', 'x-cache-size', 'x-cache-ttl', 'x-cache-persistence'],
  ...[TRANSACTIONAL_TYPE, 'x-check-queue', 'x-check-after', 'x-check-interval', 'x-check-limit'],
  ...['x-decision-ttl', 'x-decision-limit', 'x-dead-letter-exchange', 'x-dead-letter-routing-key'],
]
const HASH_PROPERTIES: readonly string[] = ['correlation_id', 'message_id', 'timestamp'] satisfies MessageProperty[]

/** The exchange types that have a routing algorithm of their own. */
type RoutingType = Exclude<ExchangeType, 'x-delayed-message' | 'x-transactional'>

type ExchangeArgumentProblem =
  | { readonly kind: 'invalidArgumentType'; readonly argument: string; readonly type: string }
  | { readonly kind: 'twoHashArguments' }
  | { readonly kind: 'invalidHashProperty'; readonly property: string }
  | { readonly kind: 'invalidHistoryLength'; readonly value: FieldValue }
  /** `type` is a type that cannot be delayed, or undefined if the argument is missing. */
  | { readonly kind: 'invalidDelayedType'; readonly type: string | undefined }
  | { readonly kind: 'unknownExchangeType'; readonly type: string }
  | { readonly kind: 'invalidTransactionalExchange'; readonly problem: string }
  | CacheArgumentProblem

export function isExchangeType(type: string): type is ExchangeType {
  return EXCHANGE_TYPES.has(type) || PLUGIN_TYPES.has(type)
}

/** True if the type needs the feature flag `exchange_types`. */
export function isPluginType(type: string): boolean {
  return PLUGIN_TYPES.has(type)
}

/** Validates the arguments that are specific to the exchange type. */
export function checkTypeArguments(type: ExchangeType, declared: FieldTable): ExchangeArgumentProblem | undefined {
  if (type === 'x-recent-history') {
    const value = tableLookup(declared, 'x-recent-history-length')
    const isFit = value === undefined || (fieldInteger(value) ?? 0) > 0
    return isFit ? undefined : { kind: 'invalidHistoryLength', value }
  }
  if (type === 'x-delayed-message') return checkDelayedType(declared)
  if (type === 'x-transactional') return checkTransactionalType(declared)
  if (type === 'x-message-deduplication') return checkCacheArguments(declared)
  if (type !== 'x-consistent-hash') return undefined
  const header = tableLookup(declared, 'hash-header')
  const property = tableLookup(declared, 'hash-property')
  if (header !== undefined && property !== undefined) return { kind: 'twoHashArguments' }
  const wrong = [header, property].find((value) => value !== undefined && value.type !== 'longstr')
  if (wrong !== undefined) {
    return {
      kind: 'invalidArgumentType',
      argument: wrong === header ? 'hash-header' : 'hash-property',
      type: wrong.type,
    }
  }
  return property?.type !== 'longstr' || HASH_PROPERTIES.includes(property.value)
    ? undefined
    : { kind: 'invalidHashProperty', property: property.value }
}

/**
 * Returns the type whose routing algorithm the exchange uses: `x-delayed-type` for a delayed-message exchange,
 * `x-transactional-type` for a transactional one, otherwise its own.
 */
export function routingType({ type, arguments: declared }: Pick<ExchangeRecord, 'type' | 'arguments'>): RoutingType {
  if (type !== 'x-delayed-message' && type !== 'x-transactional') return type
  const value = tableLookup(declared, type === 'x-transactional' ? TRANSACTIONAL_TYPE : DELAYED_TYPE)
  return value?.type === 'longstr' ? (value.value as RoutingType) : 'direct' // Validated on declare.
}

function checkDelayedType(declared: FieldTable): ExchangeArgumentProblem | undefined {
  const value = tableLookup(declared, DELAYED_TYPE)
  if (value?.type !== 'longstr') return { kind: 'invalidDelayedType', type: undefined }
  const type = value.value
  if (!isExchangeType(type)) return { kind: 'unknownExchangeType', type }
  if (UNDELAYABLE_TYPES.has(type)) return { kind: 'invalidDelayedType', type }
  return checkTypeArguments(type, declared)
}

function checkTransactionalType(declared: FieldTable): ExchangeArgumentProblem | undefined {
  const value = tableLookup(declared, TRANSACTIONAL_TYPE)
  const type = value?.type === 'longstr' ? value.value : ''
  if (isExchangeType(type) && !UNDELAYABLE_TYPES.has(type)) return checkTypeArguments(type, declared)
  const problem = `Missing or invalid argument, '${TRANSACTIONAL_TYPE}' must be direct, fanout, topic, headers, x-consistent-hash, x-modulus-hash or x-random`
  return { kind: 'invalidTransactionalExchange', problem }
}

/** Reads the argument `alternate-exchange`. Fails with the field's type if it is not a string. */
export function alternateExchangeOf(declared: FieldTable): Result<ExchangeName | undefined, string> {
  const value = tableLookup(declared, 'alternate-exchange')
  if (value === undefined) return ok(undefined)
  return value.type === 'longstr' ? ok(value.value as ExchangeName) : fail(value.type) // The exchange need not exist.
}

/** A deduplication exchange requires `x-cache-size`. */
function checkCacheArguments(declared: FieldTable): CacheArgumentProblem | undefined {
  const kind = 'invalidCacheArgument'
  const { idsMax, ttlMs } = deduplicationSettings(declared)
  if (idsMax === undefined) return { kind, argument: 'x-cache-size' }
  if (tableLookup(declared, 'x-cache-ttl') !== undefined && ttlMs === undefined)
    return { kind, argument: 'x-cache-ttl' }
  const persistence = tableLookup(declared, 'x-cache-persistence')
  const isValid = persistence === undefined || (persistence.type === 'longstr' && isPersistence(persistence.value))
  return isValid ? undefined : { kind, argument: 'x-cache-persistence' }
}

/** `x-cache-persistence` is accepted and has no effect: ids are stored like the messages of their queue. */
export function isPersistence(value: unknown): boolean {
  return value === 'disk' || value === 'memory'
}

export type DeclaredExchange = Omit<ExchangeRecord, 'policy' | 'alternateExchange' | 'deduplication' | 'declaredAt'>

/** Adds the settings that follow from the exchange's arguments and its policy. The arguments take precedence. */
export function exchangeRecord(
  { vhost, name, type, durable, autoDelete, internal, arguments: declared }: DeclaredExchange,
  policy: PolicyName | undefined,
  definition: PolicyDefinition | undefined,
  declaredAt: number,
): ExchangeRecord {
  const own = alternateExchangeOf(declared)
  const alternate = (own.ok ? own.value : undefined) ?? (definition?.['alternate-exchange'] as ExchangeName | undefined)
  return {
    vhost,
    name,
    type,
    durable,
    autoDelete,
    internal,
    arguments: declared,
    policy,
    // The default exchange has none, as in RabbitMQ.
    alternateExchange: name === DEFAULT_EXCHANGE ? undefined : alternate,
    deduplication: type === 'x-message-deduplication' ? deduplicationSettings(declared, definition) : undefined,
    declaredAt,
  }
}
