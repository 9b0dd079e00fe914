/** Checks on the address, size and properties of a published message. */

import { disclosure, type Principal } from '@warren/auth'
import type { Route } from '@warren/broker'
import {
  type BasicProperties,
  erlangBinary,
  type FieldTable,
  type FieldValue,
  TABLE_DEPTH_MAX,
  tableLookup,
} from '@warren/codec'
import type { UserName } from '@warren/kernel'
import { DEFAULT_EXCHANGE_RESOURCE, REPLY_QUEUE } from '@warren/model'
import type { Account } from '@warren/resources'
import type { BrokerContext } from '../node/broker-context.ts'
import { Refusal, type SessionError, sessionErrorOf } from '../node/session-error.ts'
import type { ChannelScope } from '../requests/channel-scope.ts'

const TTL_MS_MAX = 315_360_000_000 // RabbitMQ's ?MAX_EXPIRY_TIMER: ten years.
const LEADING_INTEGER = /^[+-]?\d+/

type SizeError = Extract<SessionError, { kind: 'messageTooLarge' }>

/** Hot. The error for a body that exceeds `max_message_size`, or that can never fit the node's memory. */
export function sizeError(
  { config, account }: Pick<BrokerContext, 'config' | 'account'>,
  bytes: number,
): SizeError | undefined {
  if (bytes > config.messageBytesMax) return { kind: 'messageTooLarge', bytes, max: config.messageBytesMax }
  return fitError(account, bytes)
}

/** Hot. The error for a message that can never fit the node's memory. */
export function fitError(account: Account, bytes: number): SizeError | undefined {
  const max = account.node.messageBytesMax
  return bytes > max ? { kind: 'messageTooLarge', bytes, max, exceedsMemory: true } : undefined
}

/** The error for these properties on a channel without a direct reply-to consumer; undefined if it is accepted. */
export function contentError(
  user: Principal,
  { userId, expiration, headers, replyTo }: BasicProperties,
): SessionError | undefined {
  if (replyTo === REPLY_QUEUE) return { kind: 'noReplyConsumer' }
  if (headers?.some(({ value }) => isTooDeep(value, 1)))
    return { kind: 'malformedContent', error: { kind: 'tooDeep', depthMax: TABLE_DEPTH_MAX } }
  try {
    if (userId !== undefined) checkUserId(userId, user.name, user.tags)
    if (expiration !== undefined) checkExpiration(expiration)
    if (headers !== undefined) senderSelectedKeys(headers)
    return undefined
  } catch (thrown) {
    return sessionErrorOf(thrown)
  }
}

/** The property user_id must name the publisher, unless that user has the impersonator tag. */
export function checkUserId(userId: string, user: UserName, tags: readonly string[] | undefined): void {
  if (userId === user || tags?.includes('impersonator') === true) return
  throw new Refusal({ kind: 'userIdMismatch', userId, user })
}

/** The property expiration is a number of milliseconds. */
export function checkExpiration(expiration: string): void {
  const problem = expirationFault(expiration)
  if (problem !== undefined) throw new Refusal({ kind: 'invalidExpiration', expiration, problem })
}

/** The additional routing keys in the headers CC and BCC. */
export function senderSelectedKeys(headers: FieldTable): readonly string[] {
  return [...keysIn(headers, 'CC'), ...keysIn(headers, 'BCC')]
}

export function keysIn(headers: FieldTable, name: 'CC' | 'BCC'): readonly string[] {
  const value = tableLookup(headers, name)
  if (value === undefined) return []
  if (value.type !== 'array') throw new Refusal({ kind: 'invalidKeyHeader', header: name, type: value.type })
  return value.value.flatMap((item) => (item.type === 'longstr' ? [item.value] : []))
}

function isTooDeep(field: FieldValue, depth: number): boolean {
  if (field.type !== 'array' && field.type !== 'table') return false
  const items = field.type === 'array' ? field.value : field.value.map(({ value }) => value)
  return depth === TABLE_DEPTH_MAX || items.some((item) => isTooDeep(item, depth + 1))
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

export type RefusedRoute = Pick<Route, 'exchange' | 'outcome'> & { readonly routingKey: string }

export function routeError(
  { exchange, routingKey, outcome }: RefusedRoute,
  { vhost, user, principal }: Pick<ChannelScope['host'], 'vhost' | 'user' | 'principal'>,
): SessionError {
  const kind = outcome === 'topicAccessRefused' ? 'topic' : 'exchange'
  const facts = { vhost, user, ...disclosure(principal, vhost, { kind, name: exchange, access: 'write', routingKey }) }
  switch (outcome) {
    case 'accessRefused':
      return {
        kind: 'accessRefused',
        access: 'write',
        entity: 'exchange',
        name: exchange || DEFAULT_EXCHANGE_RESOURCE,
        ...facts,
      }
    case 'topicAccessRefused':
      return { kind: 'topicAccessRefused', exchange, routingKey, ...facts }
    case 'internal':
      return { kind: 'internalExchange', exchange, vhost }
    default:
      return { kind: 'notFound', entity: 'exchange', name: exchange, vhost }
  }
}
