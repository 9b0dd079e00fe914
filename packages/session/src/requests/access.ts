/** Opens the queue that a grant names. Each function throws a `Refusal`. */
import type { QueueError, QueueHandle } from '@warren/broker'
import { assertNever, type QueueName, type VhostName } from '@warren/kernel'
import {
  awaitsReturn,
  entityText,
  isReplaceable,
  type Metadata,
  type QueueRecord,
  SELECTOR_ARGUMENT,
} from '@warren/model'
import { Refusal } from '../node/session-error.ts'
import type { ChannelScope } from './channel-scope.ts'
import type { QueueGrant } from './grants.ts'

export type InspectedQueue = Pick<QueueHandle, 'record' | 'declared'>

/** For clients, a queue that they may replace does not exist, so that they declare it again (ABSENCE-4). */
export function declaredQueue(metadata: Metadata, vhost: VhostName, name: string): QueueRecord | undefined {
  const record = metadata.queue(vhost, name as QueueName) // Only looked up.
  return record === undefined || isReplaceable(record, metadata.featureFlags) ? undefined : record
}

/** Whether another queue has taken the name of this transient one (ABSENCE-4). */
export function isReplaced(metadata: Metadata, { vhost, name, uid, durable }: QueueRecord): boolean {
  const current = metadata.queue(vhost, name)
  return !durable && current !== undefined && current.uid !== uid
}

/** Refuses a queue that does not exist, is exclusive to another connection, or whose leader is down. */
export function openQueue(scope: ChannelScope, { name }: QueueGrant<'read' | 'write'>): QueueHandle {
  return existingQueue(scope, name)
}

/** Like `openQueue`, but returns undefined for a queue that does not exist, or that is transient and down. */
export function queueToDelete(
  scope: ChannelScope,
  { name }: QueueGrant<'configure'>,
): Pick<QueueHandle, 'record' | 'delete'> | undefined {
  const record = declaredQueue(scope.broker.metadata.current, scope.host.vhost, name)
  return record?.durable === false && record.state === 'down' ? undefined : lookUpQueue(scope, name)
}

/** Whether the queue is transient, and will either return with its unreachable node or be deleted (ABSENCE-3). */
export function isStalledQueue({ broker, host }: ChannelScope, name: string): boolean {
  const { current: metadata } = broker.metadata
  const record = declaredQueue(metadata, host.vhost, name)
  if (record?.durable !== false || record.state !== 'down') return false
  // The command that deletes the queues of a node that is gone may take several turns.
  return awaitsReturn(metadata, record) || metadata.unfinished !== undefined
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
  const record = declaredQueue(broker.metadata.current, host.vhost, name)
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
      const node = scope.broker.metadata.current.member(queue.leader)?.name ?? queue.leader
      return new Refusal({ kind: 'leaderDown', queue, node })
    }
    case 'selectorRefused':
      return new Refusal({
        kind: 'invalidConsumerArgument',
        ...entity,
        argument: error.argument ?? SELECTOR_ARGUMENT,
        problem: error.text,
      })
    case 'exclusiveUse':
      return new Refusal({ kind, queue })
    case 'notFound':
    case 'inUse':
    case 'notEmpty':
      return new Refusal({ kind, ...entity })
    case 'timeout':
      return new Refusal({ kind: 'timedOut', subject: entityText(entity) })
    case 'unavailable':
      return new Refusal(error.memory ?? { kind: 'timedOut', subject: entityText(entity) })
    default:
      return assertNever(kind)
  }
}
