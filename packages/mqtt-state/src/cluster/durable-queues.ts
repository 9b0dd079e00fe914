/** Declares the quorum queues of MQTT: those of sessions, of shared subscriptions and of retained messages. */

import { type FieldTable, plainToTable } from '@warren/codec'
import type { QueueName, UserName, VhostName } from '@warren/kernel'
import { type Command, EXPIRY_MS_MAX, isMqttQueue, type QueueRecord } from '@warren/model'
import { type BrokerContext, placeQueue } from '@warren/session'
import { deduplicationArguments } from '../rules/names.ts'

/** The QoS 2 messages that may reach a queue between a publisher's interrupted publish and its repetition. */
const REMEMBERED_IDS = 10_000

/** With a target size, a queue that was created in a smaller cluster gets replicas on the nodes that join later. */
const REPLICATION = { 'x-queue-type': 'quorum', 'x-quorum-target-group-size': 3 }
const COMMON_ARGUMENTS: FieldTable = [...plainToTable(REPLICATION), ...deduplicationArguments(REMEMBERED_IDS)]

export function declareQuorumQueue(
  broker: BrokerContext,
  { vhost, name, user }: { readonly vhost: VhostName; readonly name: QueueName; readonly user?: UserName },
  given: FieldTable,
): Command {
  const table = COMMON_ARGUMENTS.concat(given)
  return {
    kind: 'declareQueue',
    vhost,
    name,
    durable: true,
    autoDelete: false,
    exclusive: false,
    serverNamed: isMqttQueue(name),
    ...(user === undefined ? {} : { user }),
    arguments: table,
    leader: placeQueue(broker, { exclusive: false, arguments: table }, vhost, name),
    mirrors: [],
  }
}

/** An interval beyond the limit of `x-expires`, ten years, counts as unlimited. */
export function expiryArguments(seconds: number): FieldTable {
  return seconds * 1000 > EXPIRY_MS_MAX ? [] : plainToTable({ 'x-expires': seconds * 1000 })
}

export function expirySecondsOf({ arguments: table }: QueueRecord): number {
  const value = table.find(({ name }) => name === 'x-expires')?.value
  return value === undefined || !('value' in value) ? Number.POSITIVE_INFINITY : Number(value.value) / 1000
}

/** The command that sets the queue's expiry and, for an imported queue, its deduplication. Undefined if it has both. */
export function changeExpiry(queue: QueueRecord, seconds: number): Command | undefined {
  const expiry = expiryArguments(seconds)
  const deduplication = queue.settings.deduplication === undefined ? deduplicationArguments(REMEMBERED_IDS) : []
  const isSame = expirySecondsOf(queue) === (expiry.length === 0 ? Number.POSITIVE_INFINITY : seconds)
  if (isSame && deduplication.length === 0) return undefined
  const replaced = ['x-expires', ...deduplication.map(({ name }) => name)]
  const table = [...queue.arguments.filter(({ name }) => !replaced.includes(name)), ...deduplication, ...expiry]
  return { kind: 'changeQueue', uid: queue.uid, name: queue.name, arguments: table, forgets: true }
}
