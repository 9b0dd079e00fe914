/**
 * The only source of grants. An operation takes the grant for its resource as an argument, so it cannot run before its
 * permission check (decision 0050).
 */
import {
  disclosure,
  hasPermission,
  isRevoked,
  missingPermission,
  type Permission,
  type Principal,
  permissionsToApply,
  type RequiredPermission,
  type ResourceKind,
  type TopologyCommand,
} from '@warren/auth'
import { bool, type FieldValue, longstr } from '@warren/codec'
import { type Brand, fail, ok, type Result, type VhostName } from '@warren/kernel'
import {
  type Access,
  type Command,
  DEFAULT_EXCHANGE_RESOURCE,
  declareScheduleExchange,
  JMS_GROUP_HEADER,
  type Metadata,
  type QueueRecord,
} from '@warren/model'
import { Refusal, type SessionError } from '../node/session-error.ts'

/** A permission that the session's user had when it was checked. */
export type Grant<Granted extends Permission = Permission> = Brand<Granted, 'Grant'>
export type QueueGrant<Allowed extends Access> = Grant<{ access: Allowed; kind: 'queue'; name: string }>
/** A command for which the session's user has all permissions. */
export type GrantedCommand = Brand<Command, 'GrantedCommand'>

export interface GrantOwner {
  readonly principal: Principal
  readonly vhost: VhostName
}

interface Held {
  readonly grants: Iterable<Grant>
  revoked(error: SessionError): void
}

const VHOST: Permission = { kind: 'vhost' }

function withArgument(queue: QueueRecord, name: string, value: FieldValue): Command {
  const table = [...queue.arguments.filter((entry) => entry.name !== name), { name, value }]
  return { kind: 'changeQueue', uid: queue.uid, name: queue.name, arguments: table, forgets: false }
}

/** Checks the permissions of one session, and rechecks those that its long-lived operations hold. */
export class Grants {
  readonly #source: { readonly current: Metadata }
  readonly #owner: GrantOwner
  #held: Map<unknown, Held> | undefined = undefined
  /** The state of the internal database at the last recheck. Undefined if a grant has been added since. */
  #checked: { readonly access: Metadata['access']; readonly generation: number } | undefined = undefined

  constructor(source: { readonly current: Metadata }, owner: GrantOwner) {
    this.#source = source
    this.#owner = owner
  }

  /** For a decision that allows no operation, such as whether a name is visible. */
  has(permission: Permission): boolean {
    return hasPermission(this.#source.current, this.#owner.principal, this.#owner.vhost, permission)
  }

  /** A backend refuses what it has not been asked about yet: see `whenSettled`. */
  check<const Required extends Permission>(
    required: readonly Required[],
  ): Result<readonly Grant<Required>[], SessionError> {
    const missing = missingPermission(this.#source.current, this.#owner.principal, this.#owner.vhost, required)
    return missing === undefined ? ok(required as readonly Grant<Required>[]) : fail(this.#refusalOf(missing))
  }

  /** Like `check`, but throws a `Refusal`, as do the next two methods. */
  authorizeAll<const Required extends Permission>(required: readonly Required[]): readonly Grant<Required>[] {
    const grants = this.check(required)
    if (!grants.ok) throw new Refusal(grants.error)
    return grants.value
  }

  authorize<Allowed extends Access, Kind extends ResourceKind>(
    access: Allowed,
    kind: Kind,
    name: string,
  ): Grant<{ access: Allowed; kind: Kind; name: string }> {
    const permission = { access, kind, name }
    this.authorizeAll<RequiredPermission>([permission])
    return permission as Grant<typeof permission>
  }

  authorizeCommand(command: TopologyCommand): GrantedCommand {
    this.authorizeAll(permissionsToApply(this.#source.current, command))
    return command as GrantedCommand
  }

  /** Needs no permission: the exchange is internal, and a scheduled message is checked against its own address. */
  scheduleDeclaration(): GrantedCommand {
    return declareScheduleExchange(this.#owner.vhost) as GrantedCommand
  }

  /** Needs no further permission than the publish, unless the queue has priorities: see `mayGetGroups` (decision 0060). */
  groupsChange(queue: QueueRecord): GrantedCommand {
    return withArgument(queue, 'x-message-group-key', longstr(JMS_GROUP_HEADER)) as GrantedCommand
  }

  singleActiveConsumerChange(queue: QueueRecord): GrantedCommand {
    this.authorize('configure', 'queue', queue.name)
    return withArgument(queue, 'x-single-active-consumer', bool(true)) as GrantedCommand
  }

  /**
   * Rechecks the grants and the access to the vhost until `release`, and calls `revoked` once if one of them ends. It
   * replaces what `holder` held before. A grant that `check` has just returned may be added to `grants` later.
   */
  hold(holder: unknown, grants: Iterable<Grant>, revoked: (error: SessionError) => void): void {
    this.#held ??= new Map()
    this.#held.set(holder, { grants, revoked })
    this.#checked = undefined
  }

  release(holder: unknown): void {
    this.#held?.delete(holder)
  }

  /** Rechecks one holder at once. Returns its grants, or calls its `revoked` and returns undefined. */
  renew(holder: unknown): Iterable<Grant> | undefined {
    const held = this.#held?.get(holder)
    if (held === undefined) return undefined // An earlier check has called `revoked`.
    const { grants, revoked } = held
    const error = this.revocationOf([...grants, VHOST])
    if (error === undefined) return grants

    this.release(holder)
    revoked(error)
    return undefined
  }

  /** Deliveries check nothing, so `ConnectionTimer` calls this every few seconds. O(held grants). */
  recheck(): void {
    const { current: metadata } = this.#source
    const { principal, vhost } = this.#owner
    const { access } = metadata
    principal.permissions?.refresh?.(vhost)
    if (this.#held === undefined) return
    if (principal.permissions === undefined) {
      if (this.#checked?.access === access && this.#checked.generation === access.generation) return
      this.#checked = { access, generation: access.generation }
    }
    const isVhostLost = isRevoked(metadata, principal, vhost, VHOST)
    for (const [holder, { grants, revoked }] of this.#held) {
      // No early exit: a backend is asked about all old answers in the same round.
      const [lost] = [...grants].filter((grant) => isRevoked(metadata, principal, vhost, grant))
      if (lost === undefined && !isVhostLost) continue
      this.#held.delete(holder)
      revoked({ kind: 'accessRevoked', permission: lost ?? VHOST, vhost, user: principal.name })
    }
  }

  /** Rechecks permissions at once. Unlike `check`, it refuses none because a backend's answer has left the cache. */
  revocationOf(permissions: Iterable<Permission>): SessionError | undefined {
    const { principal, vhost } = this.#owner
    for (const permission of permissions) {
      if (isRevoked(this.#source.current, principal, vhost, permission))
        return { kind: 'accessRevoked', permission, vhost, user: principal.name }
    }
    return undefined
  }

  #refusalOf(missing: Permission): SessionError {
    const { vhost, principal } = this.#owner
    const facts = { vhost, user: principal.name, ...disclosure(principal, vhost, missing) }
    if (missing.kind === 'vhost') return { kind: 'vhostAccessRefused', ...facts }
    const { kind, name } = missing
    if (kind === 'topic')
      return { kind: 'topicAccessRefused', routingKey: missing.routingKey, exchange: name, ...facts }
    const shown = kind === 'exchange' && name === '' ? DEFAULT_EXCHANGE_RESOURCE : name
    return { kind: 'accessRefused', access: missing.access, entity: kind, name: shown, ...facts }
  }
}
