/**
 * The exchanges through which shovels publish on both brokers. Each queue gets one, so that messages keep their routing
 * keys, which a shovel to a queue would replace. If the queue is deleted, an alternate exchange saves its messages in
 * the queue `migrate-unrouted`.
 */

import type { Json } from '@warren/model'
import { isJsonObject, type JsonObject, sectionOf } from '@warren/operations'

export type NamedQueue = {
  readonly vhost: string
  readonly name: string
}

export const UNROUTED = 'migrate-unrouted'
const PREFIX = 'migrate-to-'
const NAME_BYTES_MAX = 255
/** Overrides the vhost's default type, because a quorum queue cannot be deleted with if-empty. */
const CLASSIC = { 'x-queue-type': 'classic' } as const
const FANOUT = { type: 'fanout', durable: true, auto_delete: false, internal: false } as const

/** Returns undefined if the name would be too long. That queue's messages then get its name as their routing key. */
export function migrationExchange(queue: string): string | undefined {
  const name = `${PREFIX}${queue}`
  return Buffer.byteLength(name) > NAME_BYTES_MAX ? undefined : name
}

export function migrationDefinitions(carried: readonly NamedQueue[]): JsonObject {
  const vhosts = [...new Set(carried.map(({ vhost }) => vhost))]
  const ways = carried.flatMap(({ vhost, name }) => {
    const exchange = migrationExchange(name)
    return exchange === undefined ? [] : [{ vhost, name, exchange }]
  })
  const bind = (vhost: string, source: string, destination: string): JsonObject => {
    return { vhost, source, destination, destination_type: 'queue', routing_key: '', arguments: {} }
  }
  return {
    queues: vhosts.map((vhost) => ({ vhost, name: UNROUTED, durable: true, auto_delete: false, arguments: CLASSIC })),
    exchanges: [
      ...vhosts.map((vhost) => ({ vhost, name: UNROUTED, ...FANOUT, arguments: {} })),
      ...ways.map(({ vhost, exchange: name }) => {
        return { vhost, name, ...FANOUT, arguments: { 'alternate-exchange': UNROUTED } }
      }),
    ],
    bindings: [
      ...vhosts.map((vhost) => bind(vhost, UNROUTED, UNROUTED)),
      ...ways.map(({ vhost, name, exchange }) => bind(vhost, exchange, name)),
    ],
  }
}

/** Removes the migration's own exchanges, queues and bindings from the definitions. */
export function withoutMigrationObjects(document: JsonObject): JsonObject {
  const exchanges = sectionOf(document, 'exchanges')
  const own = new Set(exchanges.filter(isMigrationObject).map(({ vhost, name }) => keyOf(vhost, name)))
  return {
    ...document,
    queues: sectionOf(document, 'queues').filter(({ name }) => name !== UNROUTED),
    exchanges: exchanges.filter((exchange) => !isMigrationObject(exchange)),
    bindings: sectionOf(document, 'bindings').filter(({ vhost, source }) => !own.has(keyOf(vhost, source))),
  }
}

export function isMigrationObject({ name, arguments: given }: JsonObject): boolean {
  return name === UNROUTED || (isJsonObject(given) && given['alternate-exchange'] === UNROUTED)
}

/** Joins nested names, such as a vhost and a queue, into one map key. */
export function keyOf(...names: readonly (Json | undefined)[]): string {
  return names.join('\0')
}
