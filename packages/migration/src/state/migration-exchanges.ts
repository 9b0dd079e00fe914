/**
 * The exchanges through which shovels publish on both brokers. Each queue gets one, so that messages keep their routing
 * keys, which a shovel to a queue would replace. If the queue is deleted, an alternate exchange saves its messages in
 * the queue `migrate-unrouted`.
 *
 * The queue of a downstream broker's federation link is different: that broker deletes it whenever its upstream is
 * changed. Its alternate exchange leads to a *fallback queue*, whose shovel delivers to the link's queue on the other
 * broker.
 */

import { createHash } from 'node:crypto'
import type { Json } from '@warren/model'
import { isJsonObject, type JsonObject, sectionOf } from '@warren/operations'

export type NamedQueue = {
  readonly vhost: string
  readonly name: string
}

export const UNROUTED = 'migrate-unrouted'
const PREFIX = 'migrate-to-'
const FALLBACK_PREFIX = 'migrate-fallback-'
/** Begins the name of the user that a migration creates on RabbitMQ. */
export const OWN_USER_PREFIX = 'warren-migration-'
/** Higher than the priorities that operators use. */
const POLICY_PRIORITY = 1_000_000
const NAME_BYTES_MAX = 255
/** Overrides the vhost's default type, because a quorum queue cannot be deleted with if-empty. */
const CLASSIC = { 'x-queue-type': 'classic' } as const
const FANOUT = { type: 'fanout', durable: true, auto_delete: false, internal: false } as const

/** Returns undefined if the name would be too long. That queue's messages then get its name as their routing key. */
export function migrationExchange(queue: string): string | undefined {
  const name = `${PREFIX}${queue}`
  return Buffer.byteLength(name) > NAME_BYTES_MAX ? undefined : name
}

/** Whether a federation link has declared the queue on its upstream. Both brokers use RabbitMQ's names. */
export function isFederationQueue(name: string): boolean {
  return name.startsWith('federation: ') && name.includes(' -> ')
}

/** The name of both the fallback queue and its exchange. A hash keeps it within the limit. */
export function fallbackOf(queue: string): string {
  return `${FALLBACK_PREFIX}${createHash('sha256').update(queue).digest('hex').slice(0, 16)}`
}

export function isFallback(name: Json | undefined): boolean {
  return String(name).startsWith(FALLBACK_PREFIX)
}

/** The fallback queues that `carried` needs. */
export function fallbackQueues<Queue extends NamedQueue>(carried: readonly Queue[]): readonly Queue[] {
  return carried.filter(({ name }) => isFederationQueue(name)).map((one) => ({ ...one, name: fallbackOf(one.name) }))
}

export function migrationDefinitions(carried: readonly NamedQueue[]): JsonObject {
  const vhosts = [...new Set(carried.map(({ vhost }) => vhost))]
  const alternates = [...vhosts.map((vhost) => ({ vhost, name: UNROUTED })), ...fallbackQueues(carried)]
  const ways = carried.flatMap(waysInto)
  const bind = (vhost: string, source: string, destination: string): JsonObject => {
    return { vhost, source, destination, destination_type: 'queue', routing_key: '', arguments: {} }
  }
  return {
    queues: alternates.map((one) => ({ ...one, durable: true, auto_delete: false, arguments: CLASSIC })),
    exchanges: [
      ...alternates.map((one) => ({ ...one, ...FANOUT, arguments: {} })),
      ...ways.map(({ vhost, exchange: name, alternate }) => {
        return { vhost, name, ...FANOUT, arguments: { 'alternate-exchange': alternate } }
      }),
    ],
    bindings: [
      ...alternates.map(({ vhost, name }) => bind(vhost, name, name)),
      ...ways.map(({ vhost, name, exchange }) => bind(vhost, exchange, name)),
    ],
  }
}

/**
 * Policies that keep the federation policies of `vhosts` off the migration's exchanges. A broad pattern would give each
 * exchange a link, with a queue on the upstream. A policy needs a key, and each exchange's own argument overrides this one.
 */
export function migrationPolicies(vhosts: readonly string[]): readonly JsonObject[] {
  const pattern = `^(${PREFIX}|${FALLBACK_PREFIX}|${UNROUTED}$)`
  const rule = { pattern, 'apply-to': 'exchanges', priority: POLICY_PRIORITY }
  return vhosts.map((vhost) => ({ vhost, name: UNROUTED, ...rule, definition: { 'alternate-exchange': UNROUTED } }))
}

/** The migration's exchanges that are bound to a queue, each with its alternate exchange. */
export function waysInto({
  vhost,
  name,
}: NamedQueue): readonly (NamedQueue & { readonly exchange: string; readonly alternate: string })[] {
  const exchange = migrationExchange(name)
  if (exchange === undefined) return []
  if (!isFederationQueue(name)) return [{ vhost, name, exchange, alternate: UNROUTED }]
  const fallback = fallbackOf(name)
  return [
    { vhost, name, exchange, alternate: fallback },
    { vhost, name, exchange: `${PREFIX}${fallback}`, alternate: UNROUTED },
  ]
}

/** Removes the migration's own user, policies, exchanges, queues and bindings from the definitions. */
export function withoutMigrationObjects(document: JsonObject): JsonObject {
  const isOwnUser = (name: Json | undefined): boolean => String(name).startsWith(OWN_USER_PREFIX)
  return {
    ...withoutObjects(document, { queues: isMigrationObject, exchanges: isMigrationObject }),
    policies: sectionOf(document, 'policies').filter((policy) => !isMigrationObject(policy)),
    users: sectionOf(document, 'users').filter(({ name }) => !isOwnUser(name)),
    permissions: sectionOf(document, 'permissions').filter(({ user }) => !isOwnUser(user)),
  }
}

/** Removes the chosen queues and exchanges from the definitions, with their bindings. */
export function withoutObjects(
  document: JsonObject,
  isChosen: Readonly<Record<'queues' | 'exchanges', (item: JsonObject) => boolean>>,
): JsonObject {
  const [queues, exchanges] = [sectionOf(document, 'queues'), sectionOf(document, 'exchanges')]
  const removed = new Set([
    ...queues.filter(isChosen.queues).map(({ vhost, name }) => keyOf('queue', vhost, name)),
    ...exchanges.filter(isChosen.exchanges).map(({ vhost, name }) => keyOf('exchange', vhost, name)),
  ])
  const remains = ({ vhost, source, destination, destination_type: type }: JsonObject): boolean =>
    !removed.has(keyOf('exchange', vhost, source)) && !removed.has(keyOf(type, vhost, destination))
  return {
    ...document,
    queues: queues.filter((queue) => !isChosen.queues(queue)),
    exchanges: exchanges.filter((exchange) => !isChosen.exchanges(exchange)),
    bindings: sectionOf(document, 'bindings').filter(remains),
  }
}

export function isMigrationObject({ name, arguments: given }: JsonObject): boolean {
  const names = [name, isJsonObject(given) ? given['alternate-exchange'] : undefined]
  return names.some((one) => one === UNROUTED || isFallback(one))
}

/** Joins nested names, such as a vhost and a queue, into one map key. */
export function keyOf(...names: readonly (Json | undefined)[]): string {
  return names.join('\0')
}
