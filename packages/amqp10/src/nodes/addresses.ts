/** RabbitMQ's two address formats, the bare names of JMS, and ActiveMQ's prefixes. */
import { DEFAULT_EXCHANGE_RESOURCE } from '@warren/model'
import { type PrefixedName, type Session, splitPrefix, topicAmbiguity, unsupportedName } from '@warren/session'
import { LinkError } from '../frames/errors.ts'

export const TOPIC_EXCHANGE = 'amq.topic'
/** Names and routing keys are AMQP 0-9-1 short strings. */
const NAME_BYTES_MAX = 255

export interface Address {
  /** Empty for a queue, whose name is then the routing key. */
  readonly exchange: string
  /** Undefined if each message's subject is the key. */
  readonly routingKey: string | undefined
  /** The queue is declared if it does not exist. */
  readonly isDeclared: boolean
  /** The old format, in which an exchange can also be a source. */
  readonly isLegacy: boolean
  /** Set for the forms that ActiveMQ also has: `queue://NAME`, `topic://NAME`, and a bare name. */
  readonly form?: 'queue' | 'topic' | 'bare'
}

type KnownNames = Pick<Session, 'hasQueue'>

/** `isTopic` makes a bare name a routing key of `amq.topic`, and not a queue. */
export function parseAddress(text: string, isTopic: boolean, known: KnownNames): Address {
  const address = text.startsWith('/') ? parsePath(text) : parseName(text, isTopic, known)
  if (address === undefined || ((address.exchange === '' || address.form === 'topic') && !address.routingKey)) {
    throw new LinkError('invalid-field', `invalid address '${text}': use /queues/QUEUE or /exchanges/EXCHANGE/KEY`)
  }
  checkName(address.exchange)
  checkName(address.routingKey ?? '')
  return address
}

/** As `parseAddress`. In the old format, each message's subject can also name the queue, or replace an empty key. */
export function parseTarget(text: string, isTopic: boolean, known: KnownNames): Address {
  if (text === '/queue') return legacy('', undefined)
  const address = parseAddress(text, isTopic, known)
  return address.isLegacy && address.routingKey === '' ? legacy(address.exchange, undefined) : address
}

/** Enforces `deprecated_features.permit.amqp_address_v1`. */
export function checkAddressFormat(text: string, config: { readonly allowsAddressesV1: boolean }): void {
  if (config.allowsAddressesV1 || text.startsWith('/queues/') || text.startsWith('/exchanges/')) return
  throw new LinkError(
    'invalid-field',
    `the address '${text}' needs the deprecated feature amqp_address_v1, which is not permitted: use /queues/QUEUE or /exchanges/EXCHANGE/KEY`,
  )
}

export function checkName(name: string): string {
  if (Buffer.byteLength(name) <= NAME_BYTES_MAX) return name
  throw new LinkError('invalid-field', `a name or routing key is longer than ${NAME_BYTES_MAX} bytes`)
}

export function queueAddress(name: string): string {
  return `/queues/${encodeURIComponent(name)}`
}

export function percentDecoded(part: string): string {
  try {
    return decodeURIComponent(part)
  } catch (cause) {
    throw new LinkError('invalid-field', `'${part}' is not percent-encoded correctly: ${String(cause)}`)
  }
}

/** A prefix takes precedence over the capability of the terminus. */
function parseName(text: string, isTopic: boolean, known: KnownNames): Address {
  const bare: PrefixedName = isTopic ? { kind: 'topic', name: text } : { kind: 'queue', name: unescaped(text) }
  // An existing queue keeps its literal name, so that its clients and messages stay together.
  const prefixed = !isTopic && known.hasQueue(bare.name) ? undefined : splitPrefix(text)
  const named = prefixed ?? bare

  // RabbitMQ has no bare names for topics, so a list can only be meant as one.
  const ambiguity = named.kind === 'topic' ? topicAmbiguity(named.name) : undefined
  const reason = ambiguity?.isList === true ? ambiguity.reason : unsupportedName(named, prefixed !== undefined, known)
  if (reason !== undefined) throw new LinkError('not-implemented', `the address '${text}' is refused: ${reason}`)

  const address = named.kind === 'topic' ? legacy(TOPIC_EXCHANGE, named.name) : declared(named.name)
  return { ...address, form: prefixed?.kind ?? 'bare' }
}

function parsePath(text: string): Address | undefined {
  const [kind, ...parts] = text.slice(1).split('/')
  if (kind === 'queues' || kind === 'exchanges') return parseCurrent(kind, parts.map(percentDecoded))
  const [first, second, third] = parts.map(unescaped)
  if (first === undefined || third !== undefined) return undefined
  if (kind === 'exchange') return legacy(first === DEFAULT_EXCHANGE_RESOURCE ? '' : first, second)
  if (kind === 'amq' && first === 'queue') return legacy('', second)
  if (second !== undefined) return undefined
  if (kind === 'topic') return legacy(TOPIC_EXCHANGE, first)
  return kind === 'queue' ? declared(first) : undefined
}

function parseCurrent(kind: 'queues' | 'exchanges', parts: readonly string[]): Address | undefined {
  const [name = '', routingKey = ''] = parts
  const flags = { isDeclared: false, isLegacy: false }
  if (kind === 'queues') return parts.length === 1 ? { exchange: '', routingKey: name, ...flags } : undefined
  return parts.length > 2 || name === '' || name === DEFAULT_EXCHANGE_RESOURCE
    ? undefined
    : { exchange: name, routingKey, ...flags }
}

/** The old format escapes only the slash. */
function unescaped(part: string): string {
  return part.replaceAll('%2F', '/')
}

function legacy(exchange: string, routingKey: string | undefined): Address {
  return { exchange, routingKey, isDeclared: false, isLegacy: true }
}

function declared(queue: string): Address {
  return { exchange: '', routingKey: queue, isDeclared: true, isLegacy: true }
}
