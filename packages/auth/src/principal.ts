/**
 * An authenticated user, and the source of its permissions: the metadata or an external backend. An operation for which
 * a backend's answer is not cached is refused at first. The caller then calls `settle`, which asks the backend, and
 * tries the operation once more.
 */
import type { ExchangeName, UserName, VhostName } from '@warren/kernel'
import {
  type Access,
  DEFAULT_EXCHANGE_RESOURCE,
  isScheduleName,
  type Metadata,
  roleOf,
  servedResource,
} from '@warren/model'
import type { LoginPassword } from './login-password.ts'

export type ResourceKind = 'queue' | 'exchange'

/** One permission within a vhost. The kind `vhost` is the access to the vhost itself. */
export type Permission =
  | { readonly kind: 'vhost' }
  | RequiredPermission
  | { readonly kind: 'topic'; readonly access: 'write' | 'read'; readonly name: string; readonly routingKey: string }

/** A permission on a queue or an exchange. */
export interface RequiredPermission {
  readonly access: Access
  readonly kind: ResourceKind
  readonly name: string
}

/** The most rounds of questions for one operation. A round answers all that were open, so a few are enough. */
export const SETTLE_ROUNDS_MAX = 8

export interface Principal {
  readonly name: UserName
  readonly tags: readonly string[]
  /** Undefined if the permissions in the metadata apply. */
  readonly permissions?: BackendPermissions
  /** The value of `{client_id}` in topic permissions; only for an MQTT connection. */
  readonly clientId?: string
  /** Only after a login with a password of the internal database. */
  readonly password?: LoginPassword | undefined
}

export interface BackendPermissions {
  mayEnter(vhost: VhostName): boolean
  /** The default exchange is passed as `amq.default`. */
  mayAccess(vhost: VhostName, access: Access, kind: ResourceKind, name: string): boolean
  mayAccessTopic(vhost: VhostName, exchange: ExchangeName, access: 'write' | 'read', routingKey: string): boolean
  /**
   * Whether a permission that is in use is known to have ended. It never waits, and an unreachable backend revokes
   * nothing. Absent if the methods above always know the answer.
   */
  isRevoked?(vhost: VhostName, permission: Permission): boolean
  /** The end of the client's error for a refused permission, if the backend discloses its reasons. */
  refusalReason?(vhost: VhostName, permission: Permission): string | undefined
  /** Called every few seconds while a connection is open, so that cached answers are replaced in time. */
  refresh?(vhost: VhostName): void
  /** Whether the token that the user logged in with, or renewed, has expired. */
  readonly hasExpired?: boolean
  /** Whether an operation was refused only because the backend has not answered yet. */
  readonly isUnsettled: boolean
  /** Asks the backend the open questions. `done` is called once, possibly before this returns. */
  settle(done: () => void): void
  /** Replaces the secret that the user logged in with. `done` receives the reason if the new secret is refused. */
  renew(secret: string, done: (problem: string | undefined) => void): void
}

/** For the node's own clients, whose work was authorized elsewhere. */
export const UNRESTRICTED: BackendPermissions = {
  mayEnter: () => true,
  mayAccess: () => true,
  mayAccessTopic: () => true,
  isUnsettled: false,
  settle: (done) => done(),
  renew: (_secret, done) => done(undefined),
}

/** True if the user logged in with a password that has been replaced since, or that was already the old one. */
export function usesOldPassword(metadata: Metadata, { name, password }: Principal): boolean {
  return password !== undefined && !password.matches(metadata.user(name)?.passwordHash ?? '')
}

export function mayEnter(metadata: Metadata, { name, permissions }: Principal, vhost: VhostName): boolean {
  return permissions === undefined ? metadata.access.mayEnter(name, vhost) : permissions.mayEnter(vhost)
}

/**
 * An internal queue (`amq.delayed.X`, `amq.dropped.X`) has the permissions of the exchange or queue that it serves.
 */
export function mayAccess(
  metadata: Metadata,
  { name: user, tags, permissions }: Principal,
  resource: { readonly vhost: VhostName; readonly kind: ResourceKind; readonly name: string },
  access: Access,
): boolean {
  const { vhost } = resource
  if (resource.kind === 'queue' && !roleOf(resource.name).isAccessible) return false
  if (isScheduleName(resource.name) && !tags.includes('administrator')) return false
  const { kind, name } = checkedResource(resource)
  if (permissions === undefined) return metadata.access.mayAccess(user, vhost, access, name)
  return permissions.mayAccess(vhost, access, kind, name)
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

export function hasPermission(metadata: Metadata, user: Principal, vhost: VhostName, permission: Permission): boolean {
  if (permission.kind === 'vhost') return mayEnter(metadata, user, vhost)
  const { kind, name, access } = permission
  if (kind !== 'topic') return mayAccess(metadata, user, { vhost, kind, name }, access)
  return mayAccessTopic(metadata, user, { vhost, name: name as ExchangeName }, access, permission.routingKey) // Only looked up.
}

/** Whether a permission that `hasPermission` has confirmed is known to have ended. */
export function isRevoked(metadata: Metadata, user: Principal, vhost: VhostName, permission: Permission): boolean {
  if (user.permissions?.isRevoked === undefined) return !hasPermission(metadata, user, vhost, permission)
  return user.permissions.isRevoked(vhost, checkedPermission(permission))
}

/** The fields that a backend adds to the error for a permission that it has refused. */
export function disclosure(user: Principal, vhost: VhostName, permission: Permission): { readonly reason?: string } {
  const reason = user.permissions?.refusalReason?.(vhost, checkedPermission(permission))
  return reason === undefined ? {} : { reason }
}

/** Calls `done` with the result of `check` once the user's backend has answered the questions that `check` raises. */
export function whenSettled<Outcome extends { readonly ok: boolean }>(
  { permissions }: Principal,
  check: () => Outcome,
  done: (outcome: Outcome) => void,
): void {
  const attempt = (roundsLeft: number): void => {
    const outcome = check()
    if (outcome.ok || permissions?.isUnsettled !== true || roundsLeft === 0) done(outcome)
    else permissions.settle(() => attempt(roundsLeft - 1))
  }
  attempt(SETTLE_ROUNDS_MAX)
}

function checkedPermission(permission: Permission): Permission {
  const isOnResource = permission.kind === 'queue' || permission.kind === 'exchange'
  return isOnResource ? { ...permission, ...checkedResource(permission) } : permission
}

function checkedResource(resource: Omit<RequiredPermission, 'access'>): Omit<RequiredPermission, 'access'> {
  const { kind, name } = (resource.kind === 'queue' ? servedResource(resource.name) : undefined) ?? resource
  return { kind, name: name === '' ? DEFAULT_EXCHANGE_RESOURCE : name }
}
