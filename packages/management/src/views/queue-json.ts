/** The JSON of a queue. */
import { countersListedAs } from '@warren/broker'
import { exactInteger, tableToPlain } from '@warren/codec'
import type { MemberRecord, QueueRecord } from '@warren/model'
import {
  byGroup,
  consumerCapacity,
  contentPlaces,
  idleSeconds,
  isMirrored,
  messagesIn,
  movingTo,
  nodeFields,
  type QueueView,
  queueMemoryBytes,
  queueState,
  quorumMembers,
  type StatisticsJson,
  shownNode,
  shownNodes,
  synchronisedMirrors,
} from '@warren/operations'
import type { Queue } from '@warren/operations/types'
import type { JsonObject } from '../http/request-body.ts'
import type { Counters, GrowthOf } from './rates.ts'

const COUNTER_FIELDS = countersListedAs('field')

/** The fields that come from the metadata. */
function queueBasics({ record, members }: Pick<QueueView, 'record' | 'members'>): Queue & JsonObject {
  const leader = members.get(record.leader)
  return {
    arguments: tableToPlain(record.arguments, exactInteger) as JsonObject,
    auto_delete: record.autoDelete,
    durable: record.durable,
    exclusive: record.exclusiveOwner !== undefined,
    internal: false,
    internal_owner: false,
    name: record.name,
    ...(leader === undefined ? { node: record.leader } : nodeFields(leader)),
    type: record.settings.type,
    vhost: record.vhost,
    ...memberFields(record, members),
    ...maintenanceFields({ record, members }),
  }
}

/** Specific to Warren. A field is absent unless the queue is paused or moving. */
function maintenanceFields(view: Pick<QueueView, 'record' | 'members'>): Partial<Queue> {
  const { pausedAtMs } = view.record
  const target = movingTo(view)
  return {
    ...(pausedAtMs === undefined ? {} : { paused: true, paused_since: pausedAtMs }),
    ...(target === undefined ? {} : { moving_to: target }),
  }
}

/** Only quorum queues have these fields. */
function memberFields(record: QueueRecord, members: QueueView['members']): Partial<Queue> & JsonObject {
  const replicas = quorumMembers(record)
  if (replicas === undefined) return {}
  const online = replicas.filter((node) => members.get(node)?.running === true)
  return {
    leader: shownNode(members, record.leader),
    members: shownNodes(members, replicas),
    online: shownNodes(members, online),
  }
}

/** With `disable_stats=true`. */
export function queueWithoutStatistics(view: QueueView): Queue {
  return { ...queueBasics(view), ...policyFields(view), state: view.isDown ? 'down' : 'live' }
}

function policyFields({ record, definition }: QueueView): Partial<Queue> {
  return {
    effective_policy_definition: (definition ?? {}) as JsonObject, // Parsed from JSON.
    operator_policy: record.operatorPolicy ?? null,
    policy: record.policy ?? null,
  }
}

export function queueJson(view: QueueView, growthOf: GrowthOf): Queue & JsonObject {
  const basics = queueBasics(view)
  const { record, statistics } = view
  const state = queueState(view)
  if (state === 'down') return { ...basics, state }
  return {
    ...basics,
    ...policyFields(view),
    exclusive_consumer_tag: null,
    recoverable_slaves: null,
    single_active_consumer_tag: null,
    state: typeof state === 'string' ? state : 'syncing',
    ...mirrorFields(view),
    ...deliveryLimitField(view),
    ...(record.former === undefined || record.former.names.length === 0 ? {} : { former_names: record.former.names }),
    ...(statistics === undefined ? {} : numbers(record, statistics, growthOf)),
    ...streamFields(view),
  }
}

/**
 * As in RabbitMQ 4, but absent unless an argument or a policy sets it, as in version 3. NServiceBus compares the field
 * with its own idea of no limit, and cannot correct a difference on a broker that reports version 3.
 */
function deliveryLimitField({ record: { settings }, definition }: QueueView): Partial<Queue> {
  if (settings.type !== 'quorum') return {}
  if (settings.deliveryLimit !== undefined) return { delivery_limit: settings.deliveryLimit }
  return definition?.['delivery-limit'] === undefined ? {} : { delivery_limit: 'unlimited' }
}

function streamFields({ statistics, members }: QueueView): JsonObject {
  if (statistics?.stream === undefined) return {}
  const { segments, readers, diskBytes, firstOffset, endOffset } = statistics.stream
  const groups = byGroup(members.values(), (member) => member)
  const readersOf = (group: readonly MemberRecord[]): number =>
    group.reduce((sum, { id }) => sum + (readers[id] ?? 0), 0)
  return {
    segments,
    readers: Object.fromEntries(Array.from(groups, ([name, group]) => [name, readersOf(group)])),
    // Specific to Warren.
    disk_bytes: diskBytes,
    first_offset: firstOffset,
    committed_offset: endOffset - 1,
  }
}

function mirrorFields({ record, members }: QueueView): Partial<Queue> {
  if (!isMirrored(record)) return {}
  const names = (nodes: QueueRecord['mirrors']) =>
    shownNodes(
      members,
      nodes.filter((node) => members.get(node)?.running === true),
    )
  return { slave_nodes: names(record.mirrors), synchronised_slave_nodes: names(synchronisedMirrors(record)) }
}

function numbers(record: QueueRecord, statistics: StatisticsJson, growthOf: GrowthOf): Partial<Queue> & JsonObject {
  const { messagesReady, messageBytesReady, messageBytesUnacknowledged } = statistics

  const messageBytes = messageBytesReady + messageBytesUnacknowledged
  const totals = queueLengths(statistics)
  const counters = queueCounters(statistics)
  const growth = growthOf(queueKey(record), { ...totals, ...counters })
  const capacity = consumerCapacity(statistics)
  return {
    ...growth.details(totals, 'lengths'),
    backing_queue_status: { len: messagesReady, mode: record.settings.lazy ? 'lazy' : 'default', version: 1 },
    consumer_capacity: capacity,
    consumer_utilisation: capacity,
    consumers: statistics.consumers,
    head_message_timestamp: statistics.headTimestamp ?? null,
    memory: queueMemoryBytes(statistics),
    message_bytes: messageBytes,
    message_bytes_ready: messageBytesReady,
    message_bytes_unacknowledged: messageBytesUnacknowledged,
    // RabbitMQ 4.3 has this field for quorum queues.
    ...(record.settings.retry === undefined ? {} : { messages_delayed: statistics.messagesDelayed ?? 0 }),
    ...(statistics.messagesDeadLettered === undefined ? {} : { messages_dlx: statistics.messagesDeadLettered }),
    ...(statistics.messageGroups === undefined ? {} : { message_groups: statistics.messageGroups }),
    storage_version: 2,
    ...contentPlaces(statistics),
    ...contents(statistics),
    // Specific to Warren.
    oldest_message_age_seconds: statistics.oldestWaitMs === undefined ? null : statistics.oldestWaitMs / 1000,
    ...activityFields(statistics),
    ...counterFields(statistics),
    ...(statistics.deaths && {
      messages_dropped: statistics.deaths.dropped,
      messages_dead_lettered: statistics.deaths.deadLettered,
    }),
    ...(statistics.idsRemembered === undefined ? {} : { deduplication_ids: statistics.idsRemembered }),
    ...(hasActivity(counters) ? { message_stats: growth.details(counters, 'msg_rates', statistics.recent) } : {}),
  }
}

function activityFields(statistics: StatisticsJson): Partial<Queue> {
  const { activity } = statistics
  return {
    last_publish_at: activity.lastPublishAt,
    last_delivery_at: activity.lastDeliveryAt,
    activity_known_since: activity.knownSince,
    idle_seconds: idleSeconds(statistics),
  }
}

function counterFields(statistics: StatisticsJson): Counters {
  const fields: Record<string, number> = {}
  for (const { name, read } of COUNTER_FIELDS) {
    const count = read(statistics)
    if (count !== undefined) fields[name] = count
  }
  return fields
}

function contents({ messagesPersistent, messageBytesPersistent }: StatisticsJson): Partial<Queue> {
  if (messagesPersistent === undefined || messageBytesPersistent === undefined) return {}
  return { messages_persistent: messagesPersistent, message_bytes_persistent: messageBytesPersistent }
}

/** The key of a queue in `Rates`. */
export function queueKey({ uid }: Pick<QueueRecord, 'uid'>): string {
  return `queue ${uid}`
}

export function queueLengths(statistics: StatisticsJson): Counters {
  const { messagesReady, messagesUnacknowledged } = statistics
  return {
    messages: messagesIn(statistics),
    messages_ready: messagesReady,
    messages_unacknowledged: messagesUnacknowledged,
  }
}

export function queueCounters(statistics: StatisticsJson): Counters {
  const { delivered, got, deliveredNoAck = 0, gotNoAck = 0, getsEmpty = 0 } = statistics
  return {
    ack: statistics.acknowledged - gotNoAck,
    deliver: delivered - deliveredNoAck,
    deliver_get: delivered + got,
    deliver_no_ack: deliveredNoAck,
    get: got - gotNoAck,
    get_empty: getsEmpty,
    get_no_ack: gotNoAck,
    publish: statistics.published,
    redeliver: statistics.redelivered,
    refuse: statistics.refused ?? 0, // Specific to Warren.
  }
}

export function hasActivity(counters: Counters): boolean {
  return Object.values(counters).some((count) => count > 0)
}
