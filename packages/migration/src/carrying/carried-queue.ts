/**
 * The shovel of a queue that exists on both brokers. It moves messages in one direction at a time, so that none can
 * loop: towards the broker with more consumers. Its own consumer has the lowest priority, so clients on the source
 * broker are still served first.
 */
import { tableToPlain } from '@warren/codec'
import { ok, type Result, type VhostName } from '@warren/kernel'
import { isStream, type Json, type Metadata, type QueueRecord, roleOf } from '@warren/model'
import {
  gatherRows,
  isOwnConsumer,
  type JsonObject,
  MIGRATION_CONSUMER_PRIORITY,
  MIGRATION_SHOVEL_PREFIX,
  migrationShovel,
  type Place,
} from '@warren/operations'
import { KEEP_PROTOCOL, ON_DEMAND, SPARE_DELIVERIES } from '@warren/shovel'
import type { RabbitmqApi } from '../rabbitmq/rabbitmq-api.ts'
import { isMigrationObject, keyOf, migrationExchange } from '../state/migration-exchanges.ts'
import type { MigrationRecord, Side } from '../state/migration-record.ts'

export interface CarriedQueue {
  readonly vhost: VhostName
  readonly name: string
  /** The broker to which the shovel currently moves messages. */
  readonly to: Side
}

const RECONNECT_SECONDS = 2
/** RabbitMQ 4's default for quorum queues. */
const DELIVERY_LIMIT = 20
/** All idle shovels together poll each broker at most this often, and each at most once per second. */
const POLLS_PER_SECOND_MAX = 1_000

export function shovelName(queue: string): string {
  return `${MIGRATION_SHOVEL_PREFIX}${queue}`
}

/** Returns undefined if the shovel does not belong to a migration. */
export function queueOfShovel(name: string): string | undefined {
  return name.startsWith(MIGRATION_SHOVEL_PREFIX) ? name.slice(MIGRATION_SHOVEL_PREFIX.length) : undefined
}

/** Whether the `arguments` of a list_consumers row identify a migration's own consumer. */
export function isOwnRow(typed: Json | undefined): boolean {
  const entries = Array.isArray(typed) ? (typed as readonly Json[]) : []
  return entries.some((entry) => Array.isArray(entry) && entry[0] === 'x-priority' && isOwnConsumer(entry[2]))
}

/** The queues that have a migration shovel. O(parameters). */
export function carriedQueues(metadata: Metadata): readonly CarriedQueue[] {
  const found: CarriedQueue[] = []
  for (const parameter of metadata.parameters()) {
    const { vhost, name } = parameter
    const shovel = name.startsWith(MIGRATION_SHOVEL_PREFIX) ? migrationShovel(parameter) : undefined
    if (shovel === undefined) continue
    const to = shovel['src-uri'] === innerAddress(vhost) ? 'there' : 'here'
    found.push({ vhost: vhost as VhostName, name: name.slice(MIGRATION_SHOVEL_PREFIX.length), to })
  }
  return found
}

/** Without consumers, such a queue delays messages: they expire and are dead-lettered. */
export function isWaitQueue({ settings }: QueueRecord): boolean {
  return settings.messageTtlMs !== undefined && settings.deadLetterExchange !== undefined
}

/** The settings that only a migration's shovels have. `shovels` is their number. */
export function ownSettings(queue: QueueRecord, to: Side, record: MigrationRecord, shovels: number): JsonObject {
  const { messageTtlMs, messageBytesMax } = queue.settings
  const demand = {
    'poll-ms': 1_000 * Math.max(1, Math.ceil(shovels / POLLS_PER_SECOND_MAX)),
    'needs-consumers': isWaitQueue(queue) && record.restartsTtl !== true,
    'may-expire': messageTtlMs !== undefined || messageBytesMax !== undefined,
  }
  const protocol = protocolSetting(queue, to, record)
  return { [ON_DEMAND]: demand, ...(protocol === undefined ? {} : { [KEEP_PROTOCOL]: protocol }) }
}

/**
 * Whether RabbitMQ can deliver the queue's messages a second time, with basic.get. The settings of the two brokers' queues
 * are the same.
 */
export function mayBeReadTwice(queue: {
  readonly isQuorum: boolean
  readonly hasSingleActiveConsumer: boolean
  readonly deliveryLimit: number | undefined
}): boolean {
  const { isQuorum, hasSingleActiveConsumer, deliveryLimit = DELIVERY_LIMIT } = queue
  return !isQuorum || (!hasSingleActiveConsumer && (deliveryLimit < 0 || deliveryLimit >= SPARE_DELIVERIES))
}

function protocolSetting({ settings }: QueueRecord, to: Side, { amqp10 }: MigrationRecord): JsonObject | undefined {
  if (amqp10 === undefined || amqp10.choice === 'never') return undefined
  if (to === 'there') return {}
  const { type, singleActiveConsumer: hasSingleActiveConsumer, deliveryLimit } = settings
  const isQuorum = type === 'quorum'
  // With a limit of 0 the shovel returns no message, and so reads all over AMQP 1.0.
  if (!mayBeReadTwice({ isQuorum, hasSingleActiveConsumer, deliveryLimit }))
    return amqp10.choice === 'always' ? { inspects: true, 'delivery-limit': 0 } : undefined
  const limit = deliveryLimit ?? (isQuorum ? DELIVERY_LIMIT : undefined)
  return { inspects: amqp10.inspects, ...(limit === undefined ? {} : { 'delivery-limit': limit }) }
}

/** Queues that are not deleted with their clients. */
export function lastingQueues(metadata: Metadata): readonly QueueRecord[] {
  return [...metadata.queues()].filter((queue) => {
    const { name, autoDelete, exclusiveOwner } = queue
    return (
      !autoDelete &&
      exclusiveOwner === undefined &&
      !isMigrationObject({ name }) &&
      !roleOf(name).isInternal &&
      !isStream(queue)
    )
  })
}

/**
 * A tie goes to the migration's goal. A consumer that leaves the source broker then turns the shovel before it is
 * visible on the other one, which takes RabbitMQ up to five seconds, and no messages stay behind without consumers.
 */
export function directionOf(consumers: { readonly here: number; readonly there: number }, goal: Side): Side {
  if (consumers.here === consumers.there) return goal
  return consumers.here > consumers.there ? 'here' : 'there'
}

/** Builds the shovel's parameter value. An undefined `prefetch` selects the default. */
export function shovelOf(
  queue: QueueRecord,
  to: Side,
  { amqp, prefetch }: Pick<MigrationRecord, 'amqp'> & { readonly prefetch: number | undefined },
): JsonObject {
  const here = innerAddress(queue.vhost)
  const exchange = migrationExchange(queue.name)
  const there = amqp.map((address) => addressWithin(address, queue.vhost))
  const made = Object.fromEntries(
    Object.entries(tableToPlain(queue.arguments)).filter(([name]) => name.startsWith('x-')),
  ) as JsonObject // Integers beyond 2^53 become plain numbers.
  return {
    ...(prefetch === undefined ? {} : { 'src-prefetch-count': prefetch }),
    'src-uri': to === 'here' ? there : here,
    'src-queue': queue.name,
    'src-queue-args': made,
    'dest-uri': to === 'here' ? here : there,
    ...(exchange === undefined ? { 'dest-queue': queue.name, 'dest-queue-args': made } : { 'dest-exchange': exchange }),
    'src-consumer-args': { 'x-priority': MIGRATION_CONSUMER_PRIORITY },
    'reconnect-delay': RECONNECT_SECONDS,
  }
}

function innerAddress(vhost: string): string {
  return `amqp:///${encodeURIComponent(vhost)}`
}

/** Replaces the vhost of a broker address. */
export function addressWithin(address: string, vhost: string): string {
  const [, place = '', query = ''] = /^([^?]*)(\?.*)?$/s.exec(address) ?? []
  return `${place.replace(/^(amqps?:\/\/[^/]*).*$/s, '$1')}/${encodeURIComponent(vhost)}${query}`
}

/** A queue's consumers on each broker, excluding the migration's shovels. */
export type ConsumerCounts = (vhost: string, queue: string) => { readonly here: number; readonly there: number }

/** The consumer counts of one broker, by `keyOf` vhost and queue. */
export type SideConsumers = ReadonlyMap<string, number>

export async function countConsumers(place: Place, rabbitmq: RabbitmqApi): Promise<Result<ConsumerCounts, string>> {
  const there = await consumersOnRabbitmq(rabbitmq)
  return there.ok ? ok(bothSides({ here: await consumersOnWarren(place), there: there.value })) : there
}

export function bothSides(sides: { readonly here: SideConsumers; readonly there: SideConsumers }): ConsumerCounts {
  return (vhost, queue) => {
    const key = keyOf(vhost, queue)
    return { here: sides.here.get(key) ?? 0, there: sides.there.get(key) ?? 0 }
  }
}

export async function consumersOnWarren(place: Place): Promise<SideConsumers> {
  const columns = ['vhost', 'queue_name', 'arguments']
  const { rows } = await gatherRows(place, { what: 'consumers', columns })
  const clients = rows.filter((row) => !isOwnRow(row['arguments']))
  return counted(clients.map((row) => keyOf(row['vhost'], row['queue_name'])))
}

export async function consumersOnRabbitmq(rabbitmq: RabbitmqApi): Promise<Result<SideConsumers, string>> {
  const all = await rabbitmq.consumers()
  if (!all.ok) return all
  const clients = all.value.filter((consumer) => !isOwnConsumer(consumer.arguments['x-priority']))
  return ok(counted(clients.map(({ vhost, queue }) => keyOf(vhost, queue))))
}

function counted(keys: readonly string[]): SideConsumers {
  const counts = new Map<string, number>()
  for (const key of keys) counts.set(key, (counts.get(key) ?? 0) + 1)
  return counts
}
