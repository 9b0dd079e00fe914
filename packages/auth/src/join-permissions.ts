/** Combines the permissions of several backends. An operation is allowed only if all of them allow it. */
import type { ExchangeName, UserName, VhostName } from '@warren/kernel'
import type { Metadata } from '@warren/model'
import type { BackendPermissions, Permission } from './principal.ts'

export function joinPermissions(all: readonly BackendPermissions[]): BackendPermissions {
  const [first, ...others] = all
  if (first === undefined) throw new RangeError('cannot join permissions: the list of backends is empty')
  if (others.length === 0) return first
  // No early exit: each backend must record the questions that it has to settle.
  const each = (allows: (permissions: BackendPermissions) => boolean): boolean => all.map(allows).every(Boolean)
  return {
    get hasExpired() {
      return all.some((permissions) => permissions.hasExpired === true)
    },
    get isUnsettled() {
      return all.some((permissions) => permissions.isUnsettled)
    },
    mayEnter: (...question) => each((permissions) => permissions.mayEnter(...question)),
    mayAccess: (...question) => each((permissions) => permissions.mayAccess(...question)),
    mayAccessTopic: (...question) => each((permissions) => permissions.mayAccessTopic(...question)),
    isRevoked: (...question) => !each((permissions) => isStillAllowed(permissions, ...question)),
    refusalReason: (...question) => all.map((permissions) => permissions.refusalReason?.(...question)).find(Boolean),
    refresh(vhost) {
      for (const permissions of all) permissions.refresh?.(vhost)
    },
    settle: (done) => whenAll(all, (permissions, settled) => permissions.settle(settled), done),
    renew(secret, done) {
      let problem: string | undefined
      const renew = (permissions: BackendPermissions, renewed: () => void): void =>
        permissions.renew(secret, (found) => {
          problem ??= found
          renewed()
        })
      whenAll(all, renew, () => done(problem))
    },
  }
}

/** The permissions in the internal database, for a user whom another backend has authenticated. */
export function metadataPermissions(
  source: { readonly current: Metadata },
  user: UserName,
  clientId?: string,
): BackendPermissions {
  return {
    isUnsettled: false,
    mayEnter: (vhost) => source.current.access.mayEnter(user, vhost),
    mayAccess: (vhost, access, _, name) => source.current.access.mayAccess(user, vhost, access, name),
    mayAccessTopic: (vhost, exchange, access, key) =>
      source.current.access.mayAccessTopic(user, vhost, exchange, access, key, clientId),
    settle: (done) => done(),
    renew: (_, done) => done(undefined),
  }
}

function isStillAllowed(permissions: BackendPermissions, vhost: VhostName, permission: Permission): boolean {
  if (permissions.isRevoked !== undefined) return !permissions.isRevoked(vhost, permission)
  if (permission.kind === 'vhost') return permissions.mayEnter(vhost)
  const { kind, name, access } = permission
  if (kind !== 'topic') return permissions.mayAccess(vhost, access, kind, name)
  return permissions.mayAccessTopic(vhost, name as ExchangeName, access, permission.routingKey) // Only looked up.
}

function whenAll<Item>(items: readonly Item[], start: (item: Item, done: () => void) => void, done: () => void): void {
  let left = items.length
  for (const item of items) {
    start(item, () => {
      left -= 1
      if (left === 0) done()
    })
  }
}
