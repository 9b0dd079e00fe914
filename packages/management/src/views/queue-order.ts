/** Sorts queues by one field without building the JSON of each, because only one page of thousands is returned. */

import { countersListedAs } from '@warren/broker'
import { ITEM_US } from '@warren/kernel'
import type { QueueRecord } from '@warren/model'
import {
  idleSeconds,
  inSlices,
  isQueueDown,
  type Members,
  messagesIn,
  nextSlice,
  type QueueNumbers,
  queueMemoryBytes,
  queueState,
  type StatisticsJson,
  shownNode,
} from '@warren/operations'

type Key = string | number | undefined

export interface QueueOrder {
  /** Whether the key needs statistics from the queue leaders. */
  readonly needsNumbers: boolean
  /** Returns undefined if the queue has no such field. These queues sort first. */
  readonly keyOf: (record: QueueRecord, members: Members, numbers: StatisticsJson | undefined) => Key
}

const ofRecord = (keyOf: (record: QueueRecord, members: Members) => Key): QueueOrder => ({
  needsNumbers: false,
  keyOf,
})
const ofNumbers = (keyOf: (numbers: StatisticsJson) => Key): QueueOrder => ({
  needsNumbers: true,
  keyOf: (_record, _members, numbers) => (numbers === undefined ? undefined : keyOf(numbers)),
})

/** By JSON field name. */
const ORDERS: ReadonlyMap<string, QueueOrder> = new Map([
  ['name', ofRecord(({ name }) => name)],
  ['vhost', ofRecord(({ vhost }) => vhost)],
  ['durable', ofRecord(({ durable }) => Number(durable))],
  ['auto_delete', ofRecord(({ autoDelete }) => Number(autoDelete))],
  ['exclusive', ofRecord(({ exclusiveOwner }) => Number(exclusiveOwner !== undefined))],
  ['node', ofRecord(({ leader }, members) => shownNode(members, leader))],
  ['type', ofRecord(({ settings }) => settings.type)],
  ['policy', ofRecord(({ policy }) => policy)],
  ['state', { needsNumbers: true, keyOf: stateOf }],
  ['messages', ofNumbers(messagesIn)],
  ['messages_ready', ofNumbers((one) => one.messagesReady)],
  ['messages_unacknowledged', ofNumbers((one) => one.messagesUnacknowledged)],
  ['messages_delayed', ofNumbers(({ messagesDelayed = 0 }) => messagesDelayed)],
  ['message_groups', ofNumbers(({ messageGroups }) => messageGroups)],
  ...countersListedAs('field').map(({ name, read }) => [name, ofNumbers(read)] as const),
  ['message_bytes', ofNumbers((one) => one.messageBytesReady + one.messageBytesUnacknowledged)],
  ['message_bytes_ready', ofNumbers((one) => one.messageBytesReady)],
  ['message_bytes_unacknowledged', ofNumbers((one) => one.messageBytesUnacknowledged)],
  ['consumers', ofNumbers((one) => one.consumers)],
  ['memory', ofNumbers(queueMemoryBytes)],
  ['oldest_message_age_seconds', ofNumbers(({ oldestWaitMs }) => oldestWaitMs)],
  ['last_publish_at', ofNumbers(({ activity }) => activity.lastPublishAt ?? undefined)],
  ['last_delivery_at', ofNumbers(({ activity }) => activity.lastDeliveryAt ?? undefined)],
  ['idle_seconds', ofNumbers(idleSeconds)],
  ['message_stats.publish_details.rate', ofNumbers(({ recent }) => recent?.publish ?? 0)],
  ['message_stats.deliver_get_details.rate', ofNumbers(({ recent }) => recent?.deliver_get ?? 0)],
  ['message_stats.ack_details.rate', ofNumbers(({ recent }) => recent?.ack ?? 0)],
])

function stateOf(record: QueueRecord, members: Members, statistics: StatisticsJson | undefined): Key {
  const isDown = isQueueDown(record, members)
  const state = queueState({ isDown, members, record, statistics, definition: undefined })
  return typeof state === 'string' ? state : 'syncing'
}

/** Returns undefined if sorting by the field needs the whole JSON. */
export function queueOrder(field: string): QueueOrder | undefined {
  return ORDERS.get(field)
}

export interface Ordered {
  readonly records: readonly QueueRecord[]
  readonly members: Members
  readonly numbers: QueueNumbers
  readonly isReversed: boolean
}

/** The sort is stable, and reversing also reverses ties (RabbitMQ). */
export async function inOrder(order: QueueOrder, { records, members, numbers, isReversed }: Ordered) {
  const values = await inSlices().map(records, ITEM_US.queueAnalysis, (record) =>
    order.keyOf(record, members, numbers.get(record.uid)),
  )
  await nextSlice()
  const ranks = ranksOf(values)
  await nextSlice()
  const indexes = Uint32Array.from(records, (_, index) => index).sort((left, right) => {
    const difference = (ranks[left] ?? 0) - (ranks[right] ?? 0)
    return difference === 0 ? left - right : difference
  })
  if (isReversed) indexes.reverse()
  return Array.from(indexes, (index) => records[index] as QueueRecord) // Within bounds.
}

/** Maps keys to numbers in the same order: a string becomes its rank among all the strings. */
function ranksOf(values: readonly Key[]): Float64Array {
  const words = new Set<string>()
  for (const value of values) if (typeof value === 'string') words.add(value)
  const ranks = new Map([...words].sort((left, right) => (left < right ? -1 : 1)).map((word, rank) => [word, rank]))
  return Float64Array.from(values, (value) =>
    value === undefined ? -Number.MAX_VALUE : typeof value === 'string' ? (ranks.get(value) ?? 0) : value,
  )
}
