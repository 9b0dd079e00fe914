/**
 * Keeps a node from being upgraded beside members that are too old (decision 0120).
 *
 * VERSIONS-2 Until a node has once started with the required feature flags, it asks the other members for their releases
 * before it writes anything. If one is too old, the start fails, and the node's former release still starts. Afterwards that
 * release could not start anyway, so the node only refuses such a member's connections.
 */
import type { Peer } from '@warren/cluster'
import { fail, ok, type Result } from '@warren/kernel'
import { PREVIOUS_RELEASE } from '@warren/model'
import type { StartRefusal } from '@warren/operations'
import { isRemovedFromCopy, relocated } from '../lifecycle/detach/detached-copy.ts'
import { ignoreFullDisk } from '../lifecycle/history/start-index.ts'
import type { Identity } from '../lifecycle/identity-file.ts'
import type { IdentityStore } from '../lifecycle/identity-store.ts'

/** `checkMember` resolves with the reason if the member is too old. */
export async function checkMemberReleases(
  { contacts, detached, upgradedTo }: Identity,
  checkMember: (member: Peer) => Promise<string | undefined>,
): Promise<Result<void, StartRefusal>> {
  if (upgradedTo === PREVIOUS_RELEASE) return ok(undefined)

  // The stored addresses of a detached copy are those of the original cluster, which may run any release.
  const members = contacts.filter((peer) => !isRemovedFromCopy(peer, detached)).map((peer) => relocated(peer, detached))
  const reason = (await Promise.all(members.map(checkMember))).find((text) => text !== undefined)
  if (reason === undefined) return ok(undefined)
  return fail({ kind: 'bootFailed', text: `${reason}. This start has not changed the node's data` })
}

/** Must be called after a start has succeeded. With a full disk, the next start only repeats the check. */
export async function recordUpgrade(identity: IdentityStore): Promise<void> {
  if (identity.now.upgradedTo === PREVIOUS_RELEASE) return
  await identity.keep({ ...identity.now, upgradedTo: PREVIOUS_RELEASE }).catch(ignoreFullDisk)
}
