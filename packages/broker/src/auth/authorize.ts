/**
 * The permissions that each action requires. Every entry point that acts for a user (AMQP, the HTTP API, move jobs) asks
 * here, so that none of them allows what another refuses.
 */
import { type FieldTable, tableLookup } from '@warren/codec'
import type { ExchangeName, VhostName } from '@warren/kernel'
import type { Access, Metadata, QueueRecord } from '@warren/model'
import { mayAccess, mayAccessTopic, type Principal, type ResourceKind } from './principal.ts'

export interface RequiredPermission {
  readonly access: Access
  readonly kind: ResourceKind
  readonly name: string
}

type PublishRefusal = 'accessRefused' | 'noExchange' | 'internal' | 'topicAccessRefused'

/** The first of `required` that the user lacks. */
export function missingPermission(
  metadata: Metadata,
  user: Principal,
  vhost: VhostName,
  required: readonly RequiredPermission[],
): RequiredPermission | undefined {
  // No early exit: an authentication backend then looks up all unknown permissions in one round.
  return required.filter(({ access, kind, name }) => !mayAccess(metadata, user, { vhost, kind, name }, access))[0]
}

/** The dead-letter exchange is checked only for a new queue, as in RabbitMQ. */
export function permissionsToDeclareQueue(
  name: string,
  queueArguments: FieldTable,
  isNew: boolean,
): readonly RequiredPermission[] {
  const configure = { access: 'configure', kind: 'queue', name } as const
  const exchange = tableLookup(queueArguments, 'x-dead-letter-exchange')
  // The metadata refuses an argument of another type.
  if (!isNew || exchange?.type !== 'longstr') return [configure]
  // Dead-lettering reads the queue and publishes to the exchange on behalf of the user who declared the queue.
  return [
    configure,
    { access: 'read', kind: 'queue', name },
    { access: 'write', kind: 'exchange', name: exchange.value },
  ]
}

/**
 * A change in place requires what declaring the changed queue would. A renamed queue is reachable under both names, so
 * a rename requires every permission on both: otherwise it would grant those that the user has on only one.
 */
export function permissionsToChangeQueue(
  queue: QueueRecord,
  name: string,
  changedArguments: FieldTable,
): readonly RequiredPermission[] {
  // The first of two arguments with the same name counts; a removed argument has the type `void`.
  const toDeclare = permissionsToDeclareQueue(name, [...changedArguments, ...queue.arguments], true)
  if (name === queue.name) return toDeclare
  const onBothNames = [queue.name, name].flatMap((each) =>
    (['configure', 'write', 'read'] as const).map((access) => ({ access, kind: 'queue' as const, name: each })),
  )
  return [...onBothNames, ...toDeclare]
}

/** Why the user cannot publish to the exchange. Without a routing key, topic permissions are not checked. */
export function publishRefusal(
  metadata: Metadata,
  user: Principal,
  { vhost, name }: { readonly vhost: VhostName; readonly name: ExchangeName },
  routingKey: string | undefined,
): PublishRefusal | undefined {
  const resource = { vhost, kind: 'exchange', name } as const
  if (!mayAccess(metadata, user, resource, 'write')) return 'accessRefused'
  const record = metadata.exchange(vhost, name)
  if (record === undefined) return 'noExchange'
  if (record.internal) return 'internal'
  if (record.type !== 'topic' || routingKey === undefined) return undefined
  return mayAccessTopic(metadata, user, resource, 'write', routingKey) ? undefined : 'topicAccessRefused'
}
