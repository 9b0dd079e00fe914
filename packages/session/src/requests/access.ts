/** Authorization and queue lookup for a request. Each function throws a `Refusal`. */
import { mayAccess, mayAccessTopic, type QueueError, type QueueHandle, type RequiredPermission } from '@warren/broker'
import { assertNever, type ExchangeName, type QueueName } from '@warren/kernel'
import { type Access, entityText, type QueueRecord } from '@warren/model'
import { Refusal } from '../node/session-error.ts'
import type { ChannelScope } from './channel-scope.ts'

/** RabbitMQ's name for the default exchange in permissions. */
export const DEFAULT_EXCHANGE_RESOURCE = 'amq.default'

export function checkAccess(scope: ChannelScope, access: Access, kind: RequiredPermission['kind'], name: string): void {
  const { user, vhost, principal } = scope.host
  if (mayAccess(scope.broker.metadata.metadata, principal, { vhost, kind, name }, access)) return
  const shown = kind === 'exchange' && name === '' ? DEFAULT_EXCHANGE_RESOURCE : name
  throw new Refusal({ kind: 'accessRefused', entity: kind, name: shown, vhost, user })
}

/** Reading from a topic exchange also needs the topic permission for the binding key. */
export function checkTopicRead(scope: ChannelScope, exchange: ExchangeName, routingKey: string): void {
  const { user, vhost, principal } = scope.host
  const { metadata } = scope.broker.metadata
  if (metadata.exchange(vhost, exchange)?.type !== 'topic') return
  if (mayAccessTopic(metadata, principal, { vhost, name: exchange }, 'read', routingKey)) return
  throw new Refusal({ kind: 'topicAccessRefused', routingKey, exchange, vhost, user })
}

/** Refuses a queue that does not exist, is exclusive to another connection, or whose leader is down. */
export function openQueue(scope: ChannelScope, name: string): QueueHandle {
  const handle = lookUpQueue(scope, name)
  if (handle === undefined) throw new Refusal({ kind: 'notFound', entity: 'queue', name, vhost: scope.host.vhost })
  return handle
}

/** Like `openQueue`, but returns undefined for a queue that does not exist. */
export function lookUpQueue(scope: ChannelScope, name: string): QueueHandle | undefined {
  const { host, broker } = scope
  const record = broker.metadata.metadata.queue(host.vhost, name as QueueName) // Only looked up.
  if (record === undefined) return undefined
  if (record.exclusiveOwner !== undefined && record.exclusiveOwner !== host.ownerId) {
    throw new Refusal({ kind: 'resourceLocked', queue: name, vhost: host.vhost })
  }
  const handle = broker.directory.get(record)
  if (record.state === 'down' || handle.isDown) throw queueRefusal(scope, record, { kind: 'leaderDown' })
  return handle
}

export function queueRefusal(scope: ChannelScope, queue: QueueRecord, { kind }: QueueError): Refusal {
  const entity = { entity: 'queue', name: queue.name, vhost: queue.vhost } as const
  switch (kind) {
    case 'leaderDown': {
      const node = scope.broker.metadata.metadata.member(queue.leader)?.name ?? queue.leader
      return new Refusal({ kind: 'leaderDown', queue, node })
    }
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
