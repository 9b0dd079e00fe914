/** Validates and reads federation upstreams and upstream sets (RabbitMQ: Federation Plugin). */
import { compilePattern, type Json, UPSTREAM } from '@warren/model'
import {
  type Check,
  type Fault,
  fault,
  faultsOf,
  isAddress,
  isFlag,
  isNumber,
  isObject,
  isOneOf,
  isText,
  type JsonObject,
  type Rules,
} from '../parameters/field-rules.ts'
import { ACK_MODES, type AckMode, addressesOf } from '../parameters/shovel-parameter.ts'

export { UPSTREAM }
export const UPSTREAM_SET = 'federation-upstream-set'
/** A policy key only; there is no such parameter. */
export const UPSTREAM_PATTERN = 'federation-upstream-pattern'

/** An upstream's settings, with the overrides of its set applied. */
export interface Upstream {
  readonly name: string
  readonly addresses: readonly string[]
  /** Undefined means the same name as the local exchange. */
  readonly exchange: string | undefined
  readonly queue: string | undefined
  readonly consumerTag: string
  readonly prefetch: number
  readonly reconnectMs: number
  readonly maxHops: number
  /** These three settings apply to the upstream queue that buffers messages while the link is down. */
  readonly expiresMs: number | undefined
  readonly messageTtlMs: number | undefined
  readonly queueType: string | undefined
  readonly trustsUserId: boolean
  readonly ackMode: AckMode
}

const PREFETCH = 1000
const RECONNECT_SECONDS = 5

const SHARED: Rules = {
  exchange: isText,
  queue: isText,
  'consumer-tag': isText,
  'prefetch-count': isNumber,
  'reconnect-delay': isNumber,
  'max-hops': isNumber,
  expires: isNumber,
  'message-ttl': isNumber,
  'trust-user-id': isFlag,
  'ack-mode': isOneOf(...ACK_MODES),
  'resource-cleanup-mode': isOneOf('default', 'never'),
  'ha-policy': isText,
  'bind-nowait': isFlag,
  'queue-type': isOneOf('classic', 'quorum'),
  'channel-use-mode': isOneOf('multiple', 'single'),
}

export function upstreamFaults(
  name: string,
  value: Json,
  mayEnter: (vhost: string) => string | undefined,
  vhost: string,
): readonly Fault[] {
  return faultsOf(name, { uri: { needed: isAddress(mayEnter, vhost) }, ...SHARED }, value)
}

export function upstreamSetFaults(name: string, value: Json): readonly Fault[] {
  if (!Array.isArray(value)) return [fault('value', `${name} must be a list of objects that each name an upstream`)]
  const isMember: Check = (set, member) => faultsOf(set, { upstream: { needed: isText }, ...SHARED }, member)
  return value.flatMap((member: Json) => isMember(name, member))
}

/** `own` is a valid upstream parameter, and `asked` holds the overrides of a set. */
function readUpstream(name: string, own: JsonObject, asked: JsonObject = {}): Upstream {
  const value = (key: string): Json | undefined => asked[key] ?? own[key]
  const text = (key: string): string | undefined => {
    const field = value(key)
    return typeof field === 'string' ? field : undefined
  }
  const number = (key: string): number | undefined => {
    const field = value(key)
    return typeof field === 'number' && field >= 0 ? Math.floor(field) : undefined
  }
  return {
    name,
    addresses: addressesOf(own['uri']),
    exchange: text('exchange'),
    queue: text('queue'),
    consumerTag: text('consumer-tag') ?? `federation-link-${name}`,
    queueType: text('queue-type'),
    prefetch: Math.min(65_535, number('prefetch-count') ?? PREFETCH),
    maxHops: number('max-hops') ?? 1,
    reconnectMs: Math.max(1, Number(value('reconnect-delay') ?? RECONNECT_SECONDS) * 1000),
    expiresMs: number('expires'),
    messageTtlMs: number('message-ttl'),
    trustsUserId: value('trust-user-id') === true,
    ackMode: ACK_MODES.find((mode) => mode === value('ack-mode')) ?? 'on-confirm',
  }
}

/** Unless it is defined explicitly, the set `all` contains every upstream of the vhost. */
const ALL = 'all'

/** The upstreams that a policy selects. `parameters` returns the vhost's parsed parameters of a component by name. */
export function upstreamsOf(
  definition: { readonly [key: string]: unknown },
  parameters: (component: string) => ReadonlyMap<string, Json>,
): readonly Upstream[] {
  const known = parameters(UPSTREAM)
  const found = (name: string, asked?: JsonObject): readonly Upstream[] => {
    const own = known.get(name)
    return isObject(own) ? [readUpstream(name, own, asked)] : []
  }
  const single = definition[UPSTREAM]
  if (typeof single === 'string') return found(single)
  const patternText = definition[UPSTREAM_PATTERN]
  const pattern = typeof patternText === 'string' ? compilePattern(patternText) : undefined
  if (pattern?.ok) return [...known.keys()].filter((name) => pattern.value.matches(name)).flatMap((name) => found(name))
  const setName = definition[UPSTREAM_SET]
  if (typeof setName !== 'string') return []
  const set = parameters(UPSTREAM_SET).get(setName)
  if (setName === ALL && set === undefined) return [...known.keys()].flatMap((name) => found(name))
  const members = Array.isArray(set) ? (set as readonly Json[]).filter(isObject) : []
  return members.flatMap((member) => found(String(member['upstream']), member))
}
