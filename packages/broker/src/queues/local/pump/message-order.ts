/** What the order of a queue goes by: its settings, and what heads and headers of its messages say. */
import type { Position } from '@warren/kernel'
import { isOwnQueue, QUEUE_TYPES, type QueueRecord } from '@warren/model'
import type { OrderOptions } from '@warren/queue'
import type { MessageLog } from '@warren/storage'
import { groupBy } from './message-group.ts'

/** The key of the note that a quorum queue has had high-priority messages: only then are heads read when it opens. */
export const PRIORITIES_NOTE = 'priorities'

export function orderOf({ name, settings }: QueueRecord, messageLog: MessageLog): OrderOptions {
  const { groupKey, priorityMax, singleActiveConsumer, type } = settings
  const groupOf = groupKey === undefined ? undefined : groupBy(groupKey, messageLog)
  return {
    singleActiveConsumer,
    priorityMax,
    groupOf,
    isQuorum: QUEUE_TYPES[type].hasBuiltInPriorities && !isOwnQueue(name),
  }
}

/** As its publisher said, whether the queue has had priorities by then or not. */
export function priorityIn(messageLog: MessageLog): (position: number) => number {
  return (position) => {
    messageLog.readHead(position as Position) // The queue holds it.
    return messageLog.head.priority
  }
}
