/**
 * What a queue has dropped lies in another one for a while, if it is told to keep it: that one is made when there is something to keep, is
 * replicated as its queue is, and goes with it.
 */
import type { QueueName } from '@warren/kernel'
import { droppedQueueArguments } from './keep-dropped-arguments.ts'
import type { DeclareQueue } from '../schema/command.ts'
import type { QueueRecord } from '../schema/record.ts'
import { isOwnQueue, RETENTION } from '../routing/kept/own-queue.ts'

export function droppedQueueName(queue: QueueName): QueueName {
  return `${RETENTION}${queue}` as QueueName // No client declares it.
}

/** The queue that it keeps messages of; undefined for any other queue. */
export function retainedFrom(name: string): QueueName | undefined {
  return name.startsWith(RETENTION) ? (name.slice(RETENTION.length) as QueueName) : undefined
}

/** Whether the queue keeps what it drops. What has a dead-letter exchange goes there instead. */
export function isRetaining({ name, durable, settings }: Pick<QueueRecord, 'name' | 'durable' | 'settings'>): boolean {
  const { keepDropped, deadLetterExchange } = settings
  return keepDropped !== undefined && deadLetterExchange === undefined && durable && !isOwnQueue(name)
}

/** On the node that leads `queue`. Its messages count against the limits of the user who declared `queue`. */
export function declareDroppedQueue(queue: QueueRecord): DeclareQueue {
  const { vhost, name, leader, arguments: declared, declaredBy } = queue
  return {
    kind: 'declareQueue',
    vhost,
    name: droppedQueueName(name),
    durable: true,
    autoDelete: false,
    exclusive: false,
    serverNamed: true,
    leader,
    mirrors: [],
    arguments: droppedQueueArguments(name, declared),
    ...(declaredBy === undefined ? {} : { user: declaredBy }),
  }
}
