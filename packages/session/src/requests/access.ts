/** Opens the queue that a grant names. Each function throws a `Refusal`. */
import type { QueueError, QueueHandle } from '@warren/broker'
import { assertNever, type QueueName } from '@warren/kernel'
import { entityText, type QueueRecord, SELECTOR_ARGUMENT } from '@warren/model'
import { Refusal } from '../node/session-error.ts'
import type { ChannelScope } from './channel-scope.ts'
import type { QueueGrant } from './grants.ts'

export type InspectedQueue = Pick<QueueHandle, 'record' | 'declared'>

/** Refuses a queue that does not exist, is exclusive to another connection, or whose leader is down. */
export function openQueue(scope: ChannelScope, { name }: QueueGrant<'read' | 'write'>): QueueHandle {
  return existingQueue(scope, name)
}

/** Like `openQueue`, but returns undefined for a queue that does not exist. */
export function queueToDelete(
  scope: ChannelScope,
  { name }: QueueGrant<'configure'>,
): Pick<QueueHandle, 'record' | 'delete'> | undefined {
  return lookUpQueue(scope, name)
}

/** A passive declaration needs no permission, as in RabbitMQ. */
export function inspectQueue(scope: ChannelScope, name: string, isOfAnyOwner = false): InspectedQueue {
  return existingQueue(scope, name, isOfAnyOwner)
}

function existingQueue(scope: ChannelScope, name: string, isOfAnyOwner = false): QueueHandle {
  const handle = lookUpQueue(scope, name, isOfAnyOwner)
  if (handle === undefined) throw new Refusal({ kind: 'notFound', entity: 'queue', name, vhost: scope.host.vhost })
  return handle
}

function lookUpQueue(scope: ChannelScope, name: string, isOfAnyOwner = false): QueueHandle | undefined {
  const { host, broker } = scope
  const record = broker.metadata.metadata.queue(host.vhost, name as QueueName) // Only looked up.
  if (record === undefined) return undefined
  if (!isOfAnyOwner && record.exclusiveOwner !== undefined && record.exclusiveOwner !== host.ownerId) {
    throw new Refusal({ kind: 'resourceLocked', queue: name, vhost: host.vhost })
  }
  const handle = broker.directory.get(record)
  if (record.state === 'down' || handle.isDown) throw queueRefusal(scope, record, { kind: 'leaderDown' })
  return handle
}

export function queueRefusal(scope: ChannelScope, queue: QueueRecord, error: QueueError): Refusal {
  const { kind } = error
  const entity = { entity: 'queue', name: queue.name, vhost: queue.vhost } as const
  switch (kind) {
    case 'leaderDown': {
      const node = scope.broker.metadata.metadata.member(queue.leader)?.name ?? queue.leader
      return new Refusal({ kind: 'leaderDown', queue, node })
    }
    case 'selectorRefused':
      return new Refusal({
        kind: 'invalidConsumerArgument',
        ...entity,
        argument: SELECTOR_ARGUMENT,
        problem: error.text,
      })
    case 'exclusiveUse':
      return new Refusal({ kind, queue })
    case 'notFound':
    case 'inUse':
    case 'notEmpty':
      return new Refusal({ kind, ...entity })
    case 'timeout':
    case 'unavailable':
      return new Refusal({ kind: 'timedOut', subject: entityText(entity) })
    default:
      return assertNever(kind)
  }
}
