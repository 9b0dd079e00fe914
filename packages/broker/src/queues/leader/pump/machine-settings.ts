/** Translates a queue's settings into the order and the rules of its machine. */

import {
  contentRoutingKey,
  EXTENSION_AMQP10,
  extensionKind,
  fieldToPlain,
  readContentHeaders,
  readContentProperties,
  tableLookup,
} from '@warren/codec'
import type { Position } from '@warren/kernel'
import {
  GROUPS_BY_ROUTING_KEY,
  hashText,
  isRetaining,
  JMS_GROUP_HEADER,
  QUEUE_TYPES,
  type QueueRecord,
  type QueueSettings,
  roleOf,
  servesPersistentSession,
  valuesOf,
} from '@warren/model'
import { DeliveryRate, type OrderOptions, priorityLevel, type QueueRules } from '@warren/queue'
import type { MessageLog } from '@warren/storage'

export function orderOf({ name, settings }: QueueRecord, messageLog: MessageLog): OrderOptions {
  const { groupKey, priorityMax, hasStrictPriorities = false, singleActiveConsumer, type } = settings
  const groupOf = groupKey === undefined ? undefined : groupBy(groupKey, messageLog)
  return {
    singleActiveConsumer,
    priorityMax,
    hasStrictPriorities,
    groupOf,
    hasStickyGroups: groupKey === JMS_GROUP_HEADER,
    isQuorum: QUEUE_TYPES[type].hasBuiltInPriorities && !roleOf(name).isInternal,
  }
}

/** Reads the priority that the publisher gave a message, even if the queue had no priorities then. */
export function priorityIn({ settings }: QueueRecord, messageLog: MessageLog): (position: number) => number {
  return (position) => {
    messageLog.readHead(position as Position) // The queue holds this position.
    return priorityLevel(messageLog.head.priority, settings.hasStrictPriorities === true)
  }
}

/** A message's group as a number, 0 without the header. Two keys with the same 32-bit hash form one group. */
function groupBy(header: string, messageLog: MessageLog): (position: number) => number {
  return (position) => {
    messageLog.locate(position as Position)
    const { buffer, contentStart, contentEnd } = messageLog.located
    if (header === GROUPS_BY_ROUTING_KEY) return hashText(contentRoutingKey(buffer, contentStart)) + 1
    const headers = readContentHeaders(buffer, contentStart)
    const value = headers.ok ? tableLookup(headers.value, header) : undefined
    if (value === undefined) return header === JMS_GROUP_HEADER ? groupIdOf(buffer, contentStart, contentEnd) : 0
    const plain = fieldToPlain(value)
    return hashText(typeof plain === 'object' ? JSON.stringify(plain) : String(plain)) + 1
  }
}

/** The `group-id` of an AMQP 1.0 message is stored as `app_id`. In other protocols that property is no group. */
function groupIdOf(buffer: Buffer, start: number, end: number): number {
  if (extensionKind(buffer, end) !== EXTENSION_AMQP10) return 0
  const properties = readContentProperties(buffer, start)
  const id = properties.ok ? properties.value.appId : undefined
  return id === undefined ? 0 : hashText(id) + 1
}

/** The settings that the queue machine enforces. A field of `QueueRules` with the name of a row gets that row's value. */
export function rulesOf(record: QueueRecord): QueueRules {
  const { settings } = record
  return {
    ttlMs: settings.messageTtlMs ?? Number.POSITIVE_INFINITY,
    messagesMax: settings.messagesMax ?? Number.POSITIVE_INFINITY,
    bytesMax: settings.messageBytesMax ?? Number.POSITIVE_INFINITY,
    isRefusing: settings.overflow !== 'drop-head',
    isDeadLettering: settings.deadLetterExchange !== undefined || isRetaining(record),
    returnsMax: settings.deliveryLimit ?? (isCounting(settings) ? Number.POSITIVE_INFINITY : undefined),
    retryDelays: settings.retry,
    movesFailingToBack: movesFailingToBack(record),
    ...valuesOf(settings),
  }
}

/** A limit that is new to an open queue starts with a full bucket. */
export function applyRateLimit(
  machine: { rate: DeliveryRate | undefined },
  { settings }: QueueRecord,
  nowMs: number,
): void {
  const limit = settings.deliveryRate
  if (limit === undefined) machine.rate = undefined
  else if (machine.rate === undefined) machine.rate = new DeliveryRate(limit, nowMs)
  else machine.rate.setLimit(limit, nowMs)
}

/**
 * A delivery limit removes a failing message instead. A single active consumer, message groups and MQTT sessions promise
 * an order.
 */
function movesFailingToBack(record: QueueRecord): boolean {
  const { type, deliveryLimit, singleActiveConsumer, groupKey } = record.settings
  const keepsOrder = deliveryLimit !== undefined || singleActiveConsumer || groupKey !== undefined
  return type === 'quorum' && !keepsOrder && !roleOf(record.name).isInternal && !servesPersistentSession(record)
}

function isCounting({ type, retry }: QueueSettings): boolean {
  return QUEUE_TYPES[type].countsDeliveries || retry !== undefined
}

/** Reading a message's group key takes about as long as loading this many messages without one. */
const GROUP_KEY_COST = 16

/** The most messages that enter the queue's order in one slice. */
export function loadedPerSlice({ settings }: QueueRecord, sliceMessages: number): number {
  return settings.groupKey === undefined ? sliceMessages : Math.ceil(sliceMessages / GROUP_KEY_COST)
}
