/**
 * The types of value that a queue setting can have. A type says which values are valid in a queue argument and in a
 * policy, and which of the two wins when both are given. The error details follow RabbitMQ 3.10.
 */
import { parseJmsSelector } from '@warren/amqp10-codec'
import { type FieldTable, type FieldValue, fieldInteger, fieldToPlain, tableLookup } from '@warren/codec'
import type { ArgumentDetail } from '../../schema/domain-error.ts'
import type { JsonValue } from '../../schema/json-value.ts'

export interface ValueType<Value> {
  /** The valid values, if they are a list of words. */
  readonly choices?: readonly string[]
  /** Returns the problem with an argument's value, if any. `all` are the queue's arguments. */
  checkArgument(value: FieldValue, all: FieldTable): ArgumentDetail | undefined
  isPolicyValue(value: JsonValue): boolean
  /** Undefined for a value that has no effect. An argument may be invalid if its feature flag was disabled. */
  readArgument(value: FieldValue): Value | undefined
  /** The effective value. At least one of the two is defined. */
  merge(argument: Value | undefined, policy: Value | undefined): Value | undefined
}

/** Ten years: RabbitMQ's bound for a timer. */
export const EXPIRY_MS_MAX = 315_360_000_000
/** A priority is one byte. */
const PRIORITY_MAX = 255

/** As a group key, this name groups messages by their routing key instead of a header. */
export const GROUPS_BY_ROUTING_KEY = 'amq.routing-key'
/** As a group key, this header is replaced by the `group-id` of an AMQP 1.0 message, and a group keeps its consumer. */
export const JMS_GROUP_HEADER = 'JMSXGroupID'

/** Any string. The argument wins. */
export const TEXT: ValueType<string> = {
  checkArgument: (value) => (value.type === 'longstr' ? undefined : { kind: 'unacceptableType', type: value.type }),
  isPolicyValue: (value) => typeof value === 'string',
  readArgument: (value) => (value.type === 'longstr' ? value.value : undefined),
  merge: (argument, policy) => argument ?? policy,
}

/** The argument wins. */
export const BOOLEAN: ValueType<boolean> = {
  checkArgument: (value) => (value.type === 'bool' ? undefined : { kind: 'unacceptableType', type: value.type }),
  isPolicyValue: (value) => typeof value === 'boolean',
  readArgument: (value) => value.type === 'bool' && value.value,
  merge: (argument, policy) => argument ?? policy,
}

/** One of `words`. The argument wins. */
export function oneOf<const Word extends string>(
  words: readonly Word[],
  invalid: (text: string) => ArgumentDetail = (value) => ({ kind: 'notOneOf', value, choices: words }),
): ValueType<Word> {
  return {
    choices: words,
    checkArgument: (value, all) =>
      value.type === 'longstr' && !words.some((word) => word === value.value)
        ? invalid(value.value)
        : TEXT.checkArgument(value, all),
    isPolicyValue: (value) => words.some((word) => word === value),
    readArgument: (value) => words.find((word) => word === TEXT.readArgument(value)),
    merge: (argument, policy) => argument ?? policy,
  }
}

/** An integer from `min` on. The smaller value wins. `check` restricts arguments further. */
function integer(min: 0 | 1, check?: (value: number | bigint) => ArgumentDetail | undefined): ValueType<number> {
  return {
    checkArgument(value) {
      const number = fieldInteger(value)
      if (number === undefined) return { kind: 'expectedInteger', type: value.type }
      if (number < 0) return { kind: 'negative', value: String(number) }
      return min === 1 && number === 0 ? { kind: 'zero' } : check?.(number)
    },
    isPolicyValue: (value) => typeof value === 'number' && Number.isInteger(value) && value >= min,
    readArgument(value) {
      const number = fieldInteger(value)
      // RabbitMQ accepts some negative values, which limit nothing.
      return number === undefined || number < 0 ? undefined : Number(number)
    },
    merge: smaller,
  }
}

export const COUNT = integer(0)
export const POSITIVE = integer(1)

/** Caps the effective value, because RabbitMQ checks the bound of timers in some arguments only, and in no policy. */
function capped(type: ValueType<number>): ValueType<number> {
  return { ...type, merge: (argument, policy) => smaller(smaller(argument, policy), EXPIRY_MS_MAX) }
}

function checkTimer(value: number | bigint): ArgumentDetail | undefined {
  return value > EXPIRY_MS_MAX ? { kind: 'tooLarge', value: String(value) } : undefined
}

export const DURATION_MS = capped(integer(0, checkTimer))
export const POSITIVE_DURATION_MS = capped(integer(1, checkTimer))
export const CAPPED_POSITIVE = capped(POSITIVE)

export const PRIORITY = integer(0, (value) =>
  value > PRIORITY_MAX ? { kind: 'maxExceeded', value: String(value) } : undefined,
)

/** An offset is a safe integer, and most of that range must remain for the gaps after promotions and restores. */
const INITIAL_OFFSET_MAX = 10 ** 15
const OFFSET = integer(0, (value) =>
  value > INITIAL_OFFSET_MAX ? { kind: 'tooLarge', value: String(value) } : undefined,
)

/** A stored queue may have any value, from before the argument was validated. */
export const INITIAL_OFFSET: ValueType<number> = {
  ...OFFSET,
  readArgument: (value) => (OFFSET.checkArgument(value, []) === undefined ? OFFSET.readArgument(value) : undefined),
}

export const QUORUM_PRIORITIES = integer(0, (value) =>
  Number(value) === 2 || Number(value) === 32 ? undefined : { kind: 'unsupportedPriorities', value: String(value) },
)

export const QUEUE_VERSION: ValueType<number> = {
  ...integer(0, (value) =>
    value < 1 || value > 2 ? { kind: 'unsupportedVersion', value: String(Number(value)) } : undefined,
  ),
  isPolicyValue: (value) => value === 1 || value === 2,
}

/** In a policy, a negative limit means no limit (RabbitMQ 4). */
export const DELIVERY_LIMIT: ValueType<number> = {
  ...COUNT,
  isPolicyValue: Number.isInteger,
  merge: (argument, policy) => (policy !== undefined && policy < 0 ? argument : smaller(argument, policy)),
}

/** As in RabbitMQ's deduplication plugin, an argument may give the number as a string. */
export const POSITIVE_OR_DIGITS: ValueType<number> = {
  ...POSITIVE,
  checkArgument: (value, all) =>
    positiveInteger(value) === undefined ? POSITIVE.checkArgument(value, all) : undefined,
  readArgument: positiveInteger,
}

/** A number from 0 to 1. The smaller value wins. */
export const SAMPLING_RATE: ValueType<number> = {
  checkArgument: (value) => (isRate(fieldToPlain(value)) ? undefined : { kind: 'invalidTraceRate', type: value.type }),
  isPolicyValue: isRate,
  readArgument: (value) => [fieldToPlain(value)].find(isRate),
  merge: smaller,
}

/** The lowest rate is less than one message a day, and the highest more than a node can deliver. */
const PER_SECOND_MIN = 0.00001
const PER_SECOND_MAX = 10_000_000
/** Celery's notation for a rate limit. Some clients cannot send a fraction in any other form. */
const RATE_TEXT = /^(\d{1,12}(?:\.\d{1,12})?)(?:\/([smh]))?$/
const RATE_UNIT_SECONDS: Readonly<Record<string, number>> = { s: 1, m: 60, h: 3_600 }

export const DELIVERY_RATE_FORMS: string = `${PER_SECOND_MIN} to ${PER_SECOND_MAX} messages per second, as a number or as a string such as 5/s, 10/m or 100/h`

/** Converts a delivery rate to messages per second. Undefined for an invalid value. */
export function perSecondOf(value: unknown): number | undefined {
  const [, count, unit = 's'] = (typeof value === 'string' && RATE_TEXT.exec(value)) || []
  const perSecond = typeof value === 'number' ? value : Number(count) / (RATE_UNIT_SECONDS[unit] ?? 1)
  return perSecond >= PER_SECOND_MIN && perSecond <= PER_SECOND_MAX ? perSecond : undefined
}

/** A value for `perSecondOf`. The lower rate wins. */
export const DELIVERY_RATE: ValueType<number | string> = {
  checkArgument: (value) => (rateIn(value) === undefined ? { kind: 'invalidDeliveryRate' } : undefined),
  isPolicyValue: (value) => perSecondOf(value) !== undefined,
  readArgument: rateIn,
  merge: (argument, policy) => smaller(perSecondOf(argument), perSecondOf(policy)),
}

function rateIn(value: FieldValue): number | undefined {
  if (value.type === 'decimal') return perSecondOf(value.value / 10 ** value.scale)
  return value.type === 'timestamp' ? undefined : perSecondOf(fieldToPlain(value))
}

export const DEAD_LETTER_ROUTING_KEY: ValueType<string> = {
  ...TEXT,
  checkArgument: (value, all) =>
    TEXT.checkArgument(value, all) ??
    (tableLookup(all, 'x-dead-letter-exchange') === undefined ? { kind: 'routingKeyButNoDlx' } : undefined),
}

/** A string that a stream refuses. A value type refuses nothing until its flag is enabled. */
export const QUEUE_TEXT: ValueType<string> = {
  ...TEXT,
  checkArgument(value, all) {
    const isStream = all.some(
      ({ name, value: type }) => name === 'x-queue-type' && type.type === 'longstr' && type.value === 'stream',
    )
    return isStream
      ? { kind: 'invalidFilter', reason: 'a stream cannot filter publishes' }
      : TEXT.checkArgument(value, all)
  },
}

/** A JMS message selector. */
export const SELECTOR: ValueType<string> = {
  ...TEXT,
  checkArgument(value, all) {
    const parsed = value.type === 'longstr' ? parseJmsSelector(value.value) : undefined
    return parsed?.ok === false ? { kind: 'invalidFilter', reason: parsed.error } : QUEUE_TEXT.checkArgument(value, all)
  },
}

/** The name of a header is a short string. */
const HEADER_NAME_BYTES_MAX = 255

export const HEADER_NAME: ValueType<string> = {
  ...TEXT,
  checkArgument(value, all) {
    if (value.type !== 'longstr') return TEXT.checkArgument(value, all)
    if (value.value !== '' && Buffer.byteLength(value.value) <= HEADER_NAME_BYTES_MAX) return undefined
    return { kind: 'invalidGroupKey', reason: `the header name must have 1 to ${HEADER_NAME_BYTES_MAX} bytes` }
  },
}

/** The name of a header. */
export const GROUP_KEY: ValueType<string> = {
  ...TEXT,
  checkArgument(value, all) {
    if (value.type !== 'longstr') return TEXT.checkArgument(value, all)
    if (value.value === '') return { kind: 'invalidGroupKey', reason: 'the header name must not be empty' }
    if (tableLookup(all, 'x-max-priority') === undefined) return undefined
    return { kind: 'invalidGroupKey', reason: 'cannot be combined with x-max-priority' }
  },
  isPolicyValue: (value) => typeof value === 'string' && value !== '',
}

/** The policy wins over the argument, even if it is larger, as for all settings of a stream. */
export function policyFirst<Value>(type: ValueType<Value>): ValueType<Value> {
  return { ...type, merge: (argument, policy) => policy ?? argument }
}

export const STREAM_COUNT = policyFirst(COUNT)

/** RabbitMQ accepts 0 in a policy, but not in an argument. */
export const CLUSTER_SIZE = policyFirst({ ...POSITIVE, isPolicyValue: COUNT.isPolicyValue })

/** An integer from `min` to `max`. `outside` is the problem with any other non-negative argument. */
function bounded(min: number, max: number, outside: ArgumentDetail): ValueType<number> {
  const isWithin = (value: number | bigint): boolean => value >= min && value <= max
  return policyFirst({
    ...integer(0, (value) => (isWithin(value) ? undefined : outside)),
    isPolicyValue: (value) => typeof value === 'number' && Number.isInteger(value) && isWithin(value),
  })
}

/** The bounds of both sizes are RabbitMQ's. */
export const SEGMENT_BYTES = bounded(0, 3_000_000_000, { kind: 'segmentTooLarge' })
export const FILTER_BYTES = bounded(16, 255, { kind: 'invalidFilterSize' })

const DAY_MS = 86_400_000
const AGE_UNIT_MS: Readonly<Record<string, number>> = {
  Y: 365 * DAY_MS,
  M: 30 * DAY_MS,
  D: DAY_MS,
  h: 3_600_000,
  m: 60_000,
  s: 1_000,
}

/** Converts an age such as `7D` or `30s` to milliseconds. Undefined for any other text. */
export function parseAgeMs(text: string): number | undefined {
  const unitMs = AGE_UNIT_MS[text.slice(-1)]
  const count = text.slice(0, -1)
  return unitMs === undefined || !/^[1-9]\d*$/.test(count) ? undefined : Number(count) * unitMs
}

/** A text for `parseAgeMs`. */
export const AGE: ValueType<string> = policyFirst({
  ...TEXT,
  checkArgument: (value, all) =>
    value.type === 'longstr' && parseAgeMs(value.value) === undefined
      ? { kind: 'invalidMaxAge' }
      : TEXT.checkArgument(value, all),
  isPolicyValue: (value) => typeof value === 'string' && parseAgeMs(value) !== undefined,
})

/** An integer above 0, given as a number or as a string of digits. */
export function positiveInteger(value: FieldValue): number | undefined {
  const number = value.type === 'longstr' && /^\d{1,15}$/.test(value.value) ? Number(value.value) : fieldInteger(value)
  return number === undefined || number <= 0 ? undefined : Number(number)
}

function isRate(value: unknown): value is number {
  return typeof value === 'number' && value >= 0 && value <= 1
}

function smaller(left: number | undefined, right: number | undefined): number | undefined {
  return left === undefined || right === undefined ? (left ?? right) : Math.min(left, right)
}
