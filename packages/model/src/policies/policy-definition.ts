/**
 * Parses and validates policy definitions, with RabbitMQ 3.10's checks in its order. `min-in-sync` is Warren's own key.
 */

import { fail, ok, present, type Result } from '@warren/kernel'
import { isPersistence } from '../arguments/exchange-arguments.ts'
import { ALL_SETTINGS } from '../arguments/setting-table.ts'
import { mustBe, mustBePositive, type PolicyKey, TARGET_GROUP_SIZE_KEY } from '../arguments/settings/setting.ts'
import { POSITIVE } from '../arguments/settings/value-types.ts'
import { compilePattern } from '../patterns/pattern.ts'
import type { PolicyProblem } from '../schema/domain-error.ts'
import type { FeatureFlag } from '../schema/feature-flags.ts'
import { isJsonList, type JsonValue, parseJson } from '../schema/json-value.ts'
import { QUEUE_TYPE_NAMES, QUEUE_TYPES } from '../schema/queue-types.ts'
import type { PolicyDefinition, QueueType } from '../schema/record.ts'

type Fields = ReadonlyMap<string, JsonValue>

const MODE = 'ha-mode'
const PARAMS = 'ha-params'
const MIN_IN_SYNC = 'min-in-sync'
/** A policy may have only one of these federation keys. */
const UPSTREAM = 'federation-upstream'
const UPSTREAM_SET = 'federation-upstream-set'
const UPSTREAM_PATTERN = 'federation-upstream-pattern'

interface KeyRule extends PolicyKey {
  readonly accepts: (value: JsonValue) => boolean
}

const isPositive = POSITIVE.isPolicyValue
const isPromotion = (value: JsonValue) => value === 'when-synced' || value === 'always'

/** The keys from `SETTINGS`, followed by those without a queue argument. */
const PLAIN_KEYS: readonly KeyRule[] = [
  ...ALL_SETTINGS.flatMap(({ policy, type, flag }) =>
    policy === undefined ? [] : { ...(flag && { flag }), ...policy, accepts: type.isPolicyValue },
  ),
  { key: 'alternate-exchange', accepts: isText, invalid: 'alternate exchange name' },
  { key: UPSTREAM, accepts: isText, invalid: 'federation upstream name' },
  { key: UPSTREAM_SET, accepts: isText, invalid: 'federation upstream set name' },
  {
    key: UPSTREAM_PATTERN,
    accepts: (value) => isText(value) && compilePattern(value).ok,
    invalid: 'federation upstream pattern name',
  },
  { key: 'x-cache-persistence', accepts: isPersistence, invalid: mustBe('"disk" or "memory"') },
  {
    key: TARGET_GROUP_SIZE_KEY,
    accepts: isPositive,
    invalid: "size of a quorum queue's group",
    operator: { merge: Math.max },
  },
]

/** These need `ha-mode`. They are checked in this order. */
const MIRRORING_KEYS: readonly KeyRule[] = [
  {
    key: 'ha-sync-mode',
    accepts: (value) => value === 'manual' || value === 'automatic',
    invalid: mustBe('"manual" or "automatic"'),
  },
  { key: 'ha-sync-batch-size', accepts: isPositive, invalid: mustBePositive },
  { key: 'ha-promote-on-shutdown', accepts: isPromotion, invalid: mustBe('"always" or "when-synced"') },
  { key: 'ha-promote-on-failure', accepts: isPromotion, invalid: mustBe('"always" or "when-synced"') },
  { key: MIN_IN_SYNC, accepts: isPositive, invalid: mustBePositive },
]

const RULES: ReadonlyMap<string, KeyRule> = new Map([...PLAIN_KEYS, ...MIRRORING_KEYS].map((rule) => [rule.key, rule]))

export const OPERATOR_POLICY_KEYS: readonly string[] = PLAIN_KEYS.flatMap(({ key, operator }) => (operator ? key : []))

const FOREIGN_KEYS = new Map(QUEUE_TYPE_NAMES.map((type) => [type, foreignKeysOf(type)]))

function foreignKeysOf(type: QueueType): readonly string[] {
  const foreign = ALL_SETTINGS.filter((setting) => setting[type] === 'foreign')
  return [...foreign.flatMap(({ policy }) => policy?.key ?? []), ...QUEUE_TYPES[type].policies.foreignKeys]
}

/** RabbitMQ's error for an invalid value, which is given as an Erlang term. */
export function invalidValueText(key: string, value: string): string {
  const invalid = RULES.get(key)?.invalid ?? `${key} value`
  return typeof invalid === 'string' ? `${value} is not a valid ${invalid}` : invalid(value, key)
}

/** A feature flag that must still be enabled before a policy can have this definition. */
export function disabledFlagOfPolicy(
  definition: PolicyDefinition,
  isOperatorPolicy: boolean,
  enabled: ReadonlySet<string>,
): FeatureFlag | undefined {
  const rules = Object.keys(definition).map((key) => RULES.get(key))
  const flags = rules.flatMap((rule) => [rule?.flag, isOperatorPolicy ? rule?.operator?.flag : undefined])
  return flags.find((flag) => flag !== undefined && !enabled.has(flag.name))
}

export function parseOperatorPolicyDefinition(text: string): Result<PolicyDefinition, PolicyProblem> {
  const fields = parseFields(text)
  if (!fields.ok) return fields
  const entries = [...fields.value]
  const foreign = entries.filter(([key]) => RULES.get(key)?.operator === undefined)
  const allowed = new Map(entries.filter(([key]) => RULES.get(key)?.operator !== undefined))
  const problem = allowed.size > 0 || foreign.length === 0 ? firstProblem(allowed) : undefined
  if (problem !== undefined) return fail(problem)
  return foreign.length === 0 ? definitionOf(fields.value) : fail({ kind: 'unknownKeys', entries: foreign })
}

/** Returns the definition with sorted keys, or its first problem. */
export function parsePolicyDefinition(text: string): Result<PolicyDefinition, PolicyProblem> {
  const fields = parseFields(text)
  if (!fields.ok) return fields
  const problem = firstProblem(fields.value)
  return problem === undefined ? definitionOf(fields.value) : fail(problem)
}

function definitionOf(fields: Fields): Result<PolicyDefinition, never> {
  return ok(Object.fromEntries(fields) as PolicyDefinition) // Checked key by key.
}

function parseFields(text: string): Result<Fields, PolicyProblem> {
  const value = parseJson(text)
  if (value === undefined) return fail({ kind: 'invalidJson' })
  if (value === null || typeof value !== 'object' || isJsonList(value)) return fail({ kind: 'noObject', value })
  return ok(new Map(Object.entries(value).sort(([left], [right]) => (left < right ? -1 : 1))))
}

/** Returns the form in which a definition is listed and stored. */
export function policyDefinitionText(definition: PolicyDefinition): string {
  return JSON.stringify(definition)
}

export function isForQueueType(type: QueueType, definition: PolicyDefinition): boolean {
  return present(FOREIGN_KEYS.get(type)).every((key) => definition[key] === undefined)
}

function firstProblem(fields: Fields): PolicyProblem | undefined {
  if (fields.size === 0) return { kind: 'emptyDefinition' }
  if ([UPSTREAM, UPSTREAM_SET, UPSTREAM_PATTERN].filter((key) => fields.has(key)).length > 1)
    return { kind: 'upstreamsTwice' }
  const problem =
    // RabbitMQ checks the locator first, and then the other keys by name.
    wrongValue(fields, ['queue-master-locator', ...fields.keys()], PLAIN_KEYS) ??
    retryProblem(fields) ??
    mirroringProblem(fields)
  if (problem !== undefined) return problem
  const unknown = [...fields].filter(([key]) => !RULES.has(key) && key !== MODE && key !== PARAMS)
  return unknown.length === 0 ? undefined : { kind: 'unknownKeys', entries: unknown }
}

function wrongValue(fields: Fields, keys: readonly string[], rules: readonly KeyRule[]): PolicyProblem | undefined {
  for (const key of keys) {
    const value = fields.get(key)
    const rule = rules.find((each) => each.key === key)
    if (value !== undefined && rule?.accepts(value) === false) return { kind: 'invalidValue', key, value }
  }
  return undefined
}

function retryProblem(fields: Fields): PolicyProblem | undefined {
  const type = fields.get('delayed-retry-type')
  const [min, max] = [fields.get('delayed-retry-min'), fields.get('delayed-retry-max')]
  if (typeof type === 'string' && type !== 'disabled' && min === undefined) return { kind: 'retryMinMissing', type }
  return typeof min === 'number' && typeof max === 'number' && max < min
    ? { kind: 'retryMaxTooSmall', min, max }
    : undefined
}

function mirroringProblem(fields: Fields): PolicyProblem | undefined {
  const keys = MIRRORING_KEYS.map(({ key }) => key)
  const mode = fields.get(MODE)
  if (mode === undefined) {
    const orphan = [...keys, PARAMS].find((key) => fields.has(key))
    return orphan === undefined ? undefined : { kind: 'modeMissing', key: orphan }
  }
  if (mode !== 'all' && mode !== 'exactly' && mode !== 'nodes') return { kind: 'invalidValue', key: MODE, value: mode }
  const params = fields.get(PARAMS)
  if (!fitsMode(mode, params)) return { kind: 'invalidParams', mode, value: params }
  const problem = wrongValue(fields, keys, MIRRORING_KEYS)
  if (problem !== undefined) return problem
  const minInSync = fields.get(MIN_IN_SYNC)
  const replicas = replicasMax(params)
  return typeof minInSync === 'number' && minInSync > replicas
    ? { kind: 'tooManyInSync', minInSync, replicas }
    : undefined
}

function fitsMode(mode: 'all' | 'exactly' | 'nodes', params: JsonValue | undefined): boolean {
  if (mode === 'all') return params === undefined
  if (params === undefined) return false
  if (mode === 'exactly') return isPositive(params)
  return isJsonList(params) && params.length > 0 && params.every(isText)
}

function replicasMax(params: JsonValue | undefined): number {
  if (typeof params === 'number') return params
  return params !== undefined && params !== null && typeof params === 'object' && isJsonList(params)
    ? new Set(params).size
    : Number.POSITIVE_INFINITY
}

function isText(value: JsonValue): value is string {
  return typeof value === 'string'
}

/**
 * Merges a policy with an operator policy. The operator's value wins, except that numbers use the key's `merge` rule,
 * by default the minimum.
 */
export function mergedDefinition(
  own: PolicyDefinition | undefined,
  operator: PolicyDefinition | undefined,
): PolicyDefinition | undefined {
  if (own === undefined || operator === undefined) return own ?? operator
  const merged: Record<string, unknown> = { ...own }
  for (const [key, value] of Object.entries(operator)) {
    const other = own[key]
    const { merge = Math.min, numberOf } = RULES.get(key)?.operator ?? {}
    const isOwnSmaller = (numberOf?.(other) ?? Number.POSITIVE_INFINITY) < (numberOf?.(value) ?? 0)
    if (typeof other === 'number' && typeof value === 'number') merged[key] = merge(other, value)
    else merged[key] = isOwnSmaller ? other : value
  }
  return Object.fromEntries(Object.entries(merged).sort(([left], [right]) => (left < right ? -1 : 1)))
}
