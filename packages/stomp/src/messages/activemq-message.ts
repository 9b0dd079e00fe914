/** ActiveMQ's headers of a SEND frame: scheduled delivery, expiry and message groups. */
import { type BasicProperties, longstr } from '@warren/codec'
import { JMS_GROUP_HEADER, PUBLISHER_HEADER, type PublishMode } from '@warren/session'
import { type Headers, integerHeader, parseInteger, quoted, StompError } from '../frames/frame.ts'

const DELAY = 'AMQ_SCHEDULED_DELAY'
const REPEATING = ['AMQ_SCHEDULED_PERIOD', 'AMQ_SCHEDULED_REPEAT', 'AMQ_SCHEDULED_CRON']
/** ActiveMQ adds this header to a message that it has delivered, and does not schedule such a message again. */
const JOB_ID = 'scheduledJobId'
const DELIVER_AT = 'x-deliver-at'
/** September 2001. A smaller `expires` is an application's own header, such as a time in seconds, as in RabbitMQ. */
const EXPIRES_MS_MIN = 1e12
/** The session refuses a TTL of more than ten years. */
const TTL_MS_MAX = 315_360_000_000

export interface ActiveMqOptions {
  readonly delayMs: number
  readonly expiresAtMs: number | undefined
  readonly isGrouped: boolean
}

/** Hot path. Undefined if the frame has none of these headers. Throws for a header that Warren cannot honour. */
export function activeMqOptions(headers: Headers): ActiveMqOptions | undefined {
  refuseTransformation(headers)
  const isDelivered = headers.has(JOB_ID)
  for (const name of REPEATING) {
    const value = headers.get(name)
    if (value === undefined || isDelivered || value === '' || parseInteger(value) === 0) continue
    throw unsupportedHeader(name, 'a message can be delayed, but not repeated')
  }

  const delayMs = isDelivered ? 0 : (integerHeader(headers, DELAY) ?? 0)
  const expires = headers.get('expires')
  const timeMs = expires === undefined ? 0 : (parseInteger(expires) ?? 0)
  const expiresAtMs = timeMs >= EXPIRES_MS_MIN ? timeMs : undefined
  const isGrouped = headers.has(JMS_GROUP_HEADER)
  return delayMs > 0 || expiresAtMs !== undefined || isGrouped ? { delayMs, expiresAtMs, isGrouped } : undefined
}

/** As in ActiveMQ, the time that a scheduled message has left begins when it is due. */
export function applyOptions(
  properties: BasicProperties,
  { delayMs, expiresAtMs, isGrouped }: ActiveMqOptions,
  nowMs: number,
): { readonly properties: BasicProperties; readonly mode: PublishMode } {
  let { headers, expiration } = properties
  if (delayMs > 0) {
    // A client that sends a received message on must not delay it again, and the expiry time no longer holds.
    const replaced = expiresAtMs === undefined ? [DELAY, DELIVER_AT] : [DELAY, DELIVER_AT, 'expires']
    const dueMs = Math.min(nowMs + delayMs, Number.MAX_SAFE_INTEGER)
    const others = (headers ?? []).filter(({ name }) => !replaced.includes(name))
    headers = [...others, { name: DELIVER_AT, value: { type: 'long', value: dueMs } }]
  }

  const ttlMs = expiresAtMs === undefined ? undefined : Math.min(Math.max(0, expiresAtMs - nowMs), TTL_MS_MAX)
  // An invalid `expiration` stays, so that the session refuses it.
  if (ttlMs !== undefined && (expiration === undefined || ttlMs < Number(expiration))) expiration = String(ttlMs)

  const isExpired = ttlMs === 0
  const mode = { isScheduling: delayMs > 0 && !isExpired, isGrouping: isGrouped, isExpired }
  return { properties: { ...properties, headers, expiration }, mode }
}

/** Marks a message, so that the publisher's own subscriptions with `activemq.noLocal` exclude it. */
export function withPublisher(properties: BasicProperties, id: string): BasicProperties {
  const others = (properties.headers ?? []).filter(({ name }) => name !== PUBLISHER_HEADER)
  return { ...properties, headers: [...others, { name: PUBLISHER_HEADER, value: longstr(id) }] }
}

/** `jms-byte` leaves the body as it is, and a value that ActiveMQ does not know is an application's own. */
export function refuseTransformation(headers: Headers): void {
  const value = headers.get('transformation')
  if (value === undefined || !value.startsWith('jms-') || value === 'jms-byte') return
  throw unsupportedHeader('transformation', `a body cannot be converted to or from ${quoted(value)}`)
}

export function unsupportedHeader(name: string, reason: string): StompError {
  return new StompError('Unsupported header', `${name} is not supported: ${reason}`)
}
