/** The headers that tell an `x-delayed-message` exchange how long to delay a message. */
import { type FieldTable, type FieldValue, fieldInteger, tableLookup } from '@warren/codec'
import { parseIsoTime } from './iso-time.ts'

/** Milliseconds, as a number or as text. Zero or less means no delay, as in RabbitMQ's plugin. */
export const DELAY = 'x-delay'
/** A timestamp, milliseconds since 1970 as a number or as text, or ISO 8601 text. `x-delay` takes precedence. */
export const DELIVER_AT = 'x-deliver-at'
/** Like `x-deliver-at`, for quorum queues behind any exchange (RabbitMQ 4.4). An unreadable value has no effect. */
const DELIVERY_TIME = 'x-opt-delivery-time'
export const DELIVERY_TIME_BYTES: Buffer = Buffer.from(DELIVERY_TIME)
/** Fifty years. Longer delays are capped. */
const DELAY_MS_MAX = 50 * 366 * 24 * 3_600_000
const NUMBER = /^\s*[+-]?\d+\s*$/

/** The reply text of a channel error has at most 255 bytes. */
const QUOTED_LENGTH_MAX = 32

type Lookup = (name: string) => FieldValue | undefined

/** True if the message passes through the delay queue, even with a delay of zero. Independent of node and time. */
export function isDelayed(header: Lookup): boolean {
  const delay = header(DELAY)
  return delay === undefined ? isSet(header(DELIVER_AT)) : (numberOf(delay) ?? 0) > 0
}

/**
 * Why a delayed-message exchange refuses a publish with these headers; undefined if it accepts it. `isDelayed` is true for
 * such a message, so only messages that are routed to the queue of a delayed-message exchange need this check.
 */
export function deliverAtProblem(headers: FieldTable): string | undefined {
  const value = tableLookup(headers, DELIVER_AT)
  if (!isSet(value) || tableLookup(headers, DELAY) !== undefined || timeOf(value) !== undefined) return undefined
  const shown =
    value.type === 'longstr' ? `'${value.value.slice(0, QUOTED_LENGTH_MAX).toWellFormed()}'` : `of type ${value.type}`
  return `invalid ${DELIVER_AT} ${shown}: expected a timestamp, milliseconds since 1970, or ISO 8601 with a time zone such as 2030-01-31T12:00:00Z`
}

/** Some clients write an absent value as a void field. */
function isSet(value: FieldValue | undefined): value is FieldValue {
  return value !== undefined && value.type !== 'void'
}

/** Returns the delay in milliseconds, counted from `wallMs`. */
export function delayOf(headers: FieldTable, wallMs: number): number {
  const delay = tableLookup(headers, DELAY)
  const ms = delay === undefined ? (timeOf(tableLookup(headers, DELIVER_AT)) ?? 0) - wallMs : (numberOf(delay) ?? 0)
  return Math.min(Math.max(0, Math.ceil(ms)), DELAY_MS_MAX)
}

/** The time in `x-opt-delivery-time`, if that is later than `wallMs`. */
export function futureDeliveryTime(headers: FieldTable, wallMs: number): number | undefined {
  const timeMs = timeOf(tableLookup(headers, DELIVERY_TIME)) ?? 0
  return timeMs > wallMs ? Math.ceil(Math.min(timeMs, wallMs + DELAY_MS_MAX)) : undefined
}

/** Returns the headers that consumers see. `x-delay` is negated, so that the message is delayed only once. */
export function headersAfterDelay(headers: FieldTable): FieldTable {
  return headers.map((entry) => (entry.name === DELAY ? { name: DELAY, value: negative(entry.value) } : entry))
}

/** Returns the headers by which a message is routed after its delay. */
export function routedHeaders(stored: FieldTable): FieldTable {
  return stored.filter(({ name }) => name !== DELIVER_AT)
}

function negative(value: FieldValue): FieldValue {
  const ms = numberOf(value) ?? 0
  return { type: 'long', value: -Math.min(Math.abs(Math.trunc(ms)), Number.MAX_SAFE_INTEGER) }
}

function numberOf(value: FieldValue): number | undefined {
  if (value.type === 'longstr') return NUMBER.test(value.value) ? Number(value.value) : undefined
  if (value.type === 'float' || value.type === 'double') return Number.isFinite(value.value) ? value.value : undefined
  const integer = fieldInteger(value)
  return integer === undefined ? undefined : Number(integer)
}

/** Milliseconds since 1970. */
function timeOf(value: FieldValue | undefined): number | undefined {
  if (value === undefined) return undefined
  if (value.type === 'timestamp') return Number(value.value) * 1000
  return numberOf(value) ?? (value.type === 'longstr' ? parseIsoTime(value.value) : undefined)
}
