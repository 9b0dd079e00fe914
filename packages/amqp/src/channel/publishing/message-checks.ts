/** What a publish is checked for beyond its address (RabbitMQ 3.10's texts). Called only when the property is there. */
import { AmqpError, erlangBinary, type FieldTable, type FieldValue, ReplyCode, tableLookup } from '@warren/codec'
import type { UserName } from '@warren/kernel'

const TTL_MS_MAX = 315_360_000_000 // RabbitMQ's ?MAX_EXPIRY_TIMER: ten years.
const LEADING_INTEGER = /^[+-]?\d+/

/** The property user_id names who publishes, unless the user may impersonate others. */
export function checkUserId(userId: string, user: UserName, tags: readonly string[] | undefined): void {
  if (userId === user || tags?.includes('impersonator') === true) return
  throw new AmqpError(
    ReplyCode.preconditionFailed,
    `user_id property set to '${userId}' but authenticated user was '${user}'`,
  )
}

/** The property expiration is a number of milliseconds. */
export function checkExpiration(expiration: string): void {
  const reason = expirationFault(expiration)
  if (reason === undefined) return
  throw new AmqpError(ReplyCode.preconditionFailed, `invalid expiration '${expiration}': ${reason}`)
}

export function checkBodySize(bodyBytes: number, bytesMax: number): void {
  if (bodyBytes <= bytesMax) return
  throw new AmqpError(
    ReplyCode.preconditionFailed,
    `message size ${bodyBytes} is larger than configured max size ${bytesMax}`,
  )
}

/** The additional routing keys in the headers CC and BCC. */
export function senderSelectedKeys(headers: FieldTable): readonly string[] {
  return [...keysIn(headers, 'CC'), ...keysIn(headers, 'BCC')]
}

export function keysIn(headers: FieldTable, name: 'CC' | 'BCC'): readonly string[] {
  const value = tableLookup(headers, name)
  if (value === undefined) return []
  if (value.type !== 'array') throw unacceptableHeader(name, value)
  return value.value.flatMap((item) => (item.type === 'longstr' ? [item.value] : []))
}

function unacceptableHeader(name: string, value: FieldValue): AmqpError {
  const fault = `{unacceptable_type_in_header,"${name}",${value.type}}`
  return new AmqpError(ReplyCode.preconditionFailed, `invalid message: ${fault}`)
}

function expirationFault(text: string): string | undefined {
  const number = LEADING_INTEGER.exec(text)?.[0]
  if (number === undefined) return 'no_integer'
  if (number.length < text.length) return `{leftover_string,${erlangString(text.slice(number.length))}}`
  const value = BigInt(number.startsWith('+') ? number.slice(1) : number)
  if (value < 0n) return `{value_negative,${value}}`
  if (value > TTL_MS_MAX) return `{value_too_large,${value}}`
  return undefined
}

/** A list of characters as Erlang's `~p` prints it: quoted, or numbers when not all are printable. */
function erlangString(text: string): string {
  const shown = erlangBinary(Buffer.from(text)).slice(2, -2)
  return shown.startsWith('"') ? shown : `[${shown}]`
}
