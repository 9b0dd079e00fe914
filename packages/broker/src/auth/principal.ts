/**
 * An authenticated user, and the source of its permissions: the metadata or an external backend. An operation for which
 * a backend's answer is not cached is refused at first. The caller then calls `settle`, which asks the backend, and
 * tries the operation once more.
 */
import type { ExchangeName, UserName, VhostName } from '@warren/kernel'
import { type Access, isMqttQueue, isScheduleName, type Metadata, servedResource } from '@warren/model'

export type ResourceKind = 'queue' | 'exchange'

export interface Principal {
  readonly name: UserName
  readonly tags: readonly string[]
  /** Undefined if the permissions in the metadata apply. */
  readonly permissions?: BackendPermissions
  /** The value of `{client_id}` in topic permissions; only for an MQTT connection. */
  readonly clientId?: string
}

export interface BackendPermissions {
  mayEnter(vhost: VhostName): boolean
  /** The default exchange is passed as `amq.default`. */
  mayAccess(vhost: VhostName, access: Access, kind: ResourceKind, name: string): boolean
  mayAccessTopic(vhost: VhostName, exchange: ExchangeName, access: 'write' | 'read', routingKey: string): boolean
  /**
   * For a consumer that is already subscribed: whether its access to the vhost, or its permission to read `source`, is
   * known to have ended. It never waits, and an unreachable backend revokes nothing. Absent if consumers are not checked.
   */
  isRevoked?(vhost: VhostName, source?: { readonly kind: ResourceKind; readonly name: string }): boolean
  /** Whether an operation was refused only because the backend has not answered yet. */
  readonly isUnsettled: boolean
  /** Asks the backend the open questions. `done` is called once, possibly before this returns. */
  settle(done: () => void): void
  /** Replaces the secret that the user logged in with. `done` receives the reason if the new secret is refused. */
  renew(secret: string, done: (problem: string | undefined) => void): void
}

export function mayEnter(metadata: Metadata, { name, permissions }: Principal, vhost: VhostName): boolean {
  return permissions === undefined ? metadata.access.mayEnter(name, vhost) : permissions.mayEnter(vhost)
}

/**
 * An internal queue (`amq.delayed.X`, `amq.dropped.X`) has the permissions of the exchange or queue that it serves. No user
 * has access to `amq.mqtt.X`, which would bypass topic permissions.
 */
export function mayAccess(
  metadata: Metadata,
  { name: user, tags, permissions }: Principal,
  resource: { readonly vhost: VhostName; readonly kind: ResourceKind; readonly name: string },
  access: Access,
): boolean {
  const { vhost } = resource
  if (resource.kind === 'queue' && isMqttQueue(resource.name)) return false
  if (isScheduleName(resource.name) && !tags.includes('administrator')) return false
  const { kind, name } = (resource.kind === 'queue' ? servedResource(resource.name) : undefined) ?? resource
  if (permissions === undefined) return metadata.access.mayAccess(user, vhost, access, name)
  return permissions.mayAccess(vhost, access, kind, name === '' ? 'amq.default' : name)
}

/** Whether a subscribed consumer of the queue has lost the permission that `mayAccess` gave it. */
export function isReadRevoked({ permissions }: Principal, vhost: VhostName, queue: string): boolean {
  const { kind, name } = servedResource(queue) ?? { kind: 'queue', name: queue }
  return permissions?.isRevoked?.(vhost, { kind, name: name === '' ? 'amq.default' : name }) === true
}

export function mayAccessTopic(
  metadata: Metadata,
  { name: user, permissions, clientId }: Principal,
  { vhost, name }: { readonly vhost: VhostName; readonly name: ExchangeName },
  access: 'write' | 'read',
  routingKey: string,
): boolean {
  if (permissions === undefined) return metadata.access.mayAccessTopic(user, vhost, name, access, routingKey, clientId)
  return permissions.mayAccessTopic(vhost, name, access, routingKey)
}
