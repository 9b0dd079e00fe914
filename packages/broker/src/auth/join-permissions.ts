/** Combines the permissions of several backends. An operation is allowed only if all of them allow it. */
import type { UserName } from '@warren/kernel'
import type { Metadata } from '@warren/model'
import type { BackendPermissions } from './principal.ts'

export function joinPermissions(all: readonly BackendPermissions[]): BackendPermissions {
  const [first, ...others] = all
  if (first === undefined) throw new RangeError('cannot join permissions: the list of backends is empty')
  if (others.length === 0) return first
  // No early exit: each backend must record the questions that it has to settle.
  const each = (allows: (rights: BackendPermissions) => boolean): boolean => all.map(allows).every(Boolean)
  return {
    get isUnsettled() {
      return all.some((rights) => rights.isUnsettled)
    },
    mayEnter: (...question) => each((rights) => rights.mayEnter(...question)),
    mayAccess: (...question) => each((rights) => rights.mayAccess(...question)),
    mayAccessTopic: (...question) => each((rights) => rights.mayAccessTopic(...question)),
    isRevoked: (...question) => all.some((rights) => rights.isRevoked?.(...question) === true),
    settle: (done) => whenAll(all, (rights, settled) => rights.settle(settled), done),
    renew(secret, done) {
      let problem: string | undefined
      const renew = (rights: BackendPermissions, renewed: () => void): void =>
        rights.renew(secret, (found) => {
          problem ??= found
          renewed()
        })
      whenAll(all, renew, () => done(problem))
    },
  }
}

/** The permissions in the internal database, for a user whom another backend has authenticated. */
export function metadataPermissions(
  source: { readonly metadata: Metadata },
  user: UserName,
  clientId?: string,
): BackendPermissions {
  return {
    isUnsettled: false,
    mayEnter: (vhost) => source.metadata.access.mayEnter(user, vhost),
    mayAccess: (vhost, access, _, name) => source.metadata.access.mayAccess(user, vhost, access, name),
    mayAccessTopic: (vhost, exchange, access, key) =>
      source.metadata.access.mayAccessTopic(user, vhost, exchange, access, key, clientId),
    settle: (done) => done(),
    renew: (_, done) => done(undefined),
  }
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
