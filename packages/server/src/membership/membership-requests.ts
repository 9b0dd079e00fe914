/** The requests of a stopped node to leave or join a cluster, as promises. */
import {
  type AskMembersError,
  askMembers,
  type ControlLanes,
  type JoinError,
  type Joined,
  joinCluster,
  type LeaveError,
  type LocalMember,
  leaveCluster,
  type Peer,
  type PeerAddress,
} from '@warren/cluster'
import { fail, type NodeId, type NodeName, ok, type Result } from '@warren/kernel'
import type { JoinRefusal, ResetRefusal, UpdateContactsRefusal } from '@warren/operations'
import { findNode } from '@warren/rpc/client'
import { type Identity, newIdentity } from './identity.ts'
import type { IdentityStore } from './identity-store.ts'

type Lanes = Pick<ControlLanes, 'ask'>

/** Asks the other members to remove this node. Succeeds at once if there are none. */
export async function leave(lanes: Lanes, identity: Identity): Promise<Result<void, ResetRefusal>> {
  const { id, contacts, isOnlyDisc } = identity
  if (contacts.length === 0) return ok(undefined)
  if (isOnlyDisc) return fail({ kind: 'onlyDiscNode' })
  const left = await new Promise<Result<undefined, LeaveError>>((resolve) => {
    leaveCluster({ lanes, id, contacts }, resolve)
  })
  if (left.ok) return ok(undefined)
  if (left.error.kind === 'noRunningClusterNodes') return fail({ kind: 'noRunningClusterNodes' })
  return left.error.refusal.kind === 'onlyDiscNode' ? fail({ kind: 'onlyDiscNode' }) : ok(undefined)
}

/** Replaces the stored contacts with the members that `seed` lists. */
export async function updateContacts(
  lanes: Lanes,
  identity: IdentityStore,
  seed: NodeName,
): Promise<Result<void, UpdateContactsRefusal>> {
  const location = await findNode(seed)
  if (!location.ok) return fail({ kind: 'seedNotRunning' })
  const address = { host: location.value.host, clusterPort: location.value.port }
  const { id } = identity.now
  const members = await new Promise<Result<readonly Peer[], AskMembersError>>((resolve) => {
    askMembers({ lanes, id, seed: address }, resolve)
  })
  if (!members.ok) {
    if (members.error.kind === 'notMember') return fail({ kind: 'notMember' })
    const refusal = joinRefusal(members.error, address)
    return fail(refusal.kind === 'unreachable' ? refusal : { kind: 'seedNotRunning' })
  }
  await identity.keep({ ...identity.now, contacts: members.value.filter((member) => member.id !== id) })
  return ok(undefined)
}

/** Returns the cluster's response unchanged. */
export function askToJoin(
  lanes: Lanes,
  self: LocalMember,
  formerId: NodeId,
  seed: PeerAddress,
): Promise<Result<Joined, JoinError>> {
  return new Promise((resolve) => joinCluster({ lanes, self, formerId, seed }, resolve))
}

/** Returns the identity to adopt after joining as `self`, or undefined if the node was already a member. */
export async function join(
  lanes: Lanes,
  self: LocalMember,
  formerId: NodeId,
  seed: PeerAddress,
): Promise<Result<Identity | undefined, JoinRefusal>> {
  const joined = await askToJoin(lanes, self, formerId, seed)
  if (!joined.ok) return fail(joinRefusal(joined.error, seed))
  // If `self` is already a member, an earlier request succeeded and its response was lost.
  const isSelf = joined.value.members.some(({ id }) => id === self.id)
  if (joined.value.kind === 'alreadyMember' && !isSelf) return ok(undefined)
  const contacts = joined.value.members.filter(({ id }) => id !== self.id)
  const { lineage } = joined.value
  return ok({ ...newIdentity(self.name, self.role, contacts), id: self.id, lineage, lacksMetadata: true })
}

/** Like `join`, through the first contact that accepts the node. */
export async function joinAny(
  lanes: Lanes,
  self: LocalMember,
  formerId: NodeId,
  contacts: readonly Peer[],
): Promise<Result<Identity | undefined, JoinRefusal>> {
  let last: Result<Identity | undefined, JoinRefusal> = fail({ kind: 'unavailable', text: 'no other member is known' })
  for (const contact of contacts) {
    last = await join(lanes, self, formerId, contact)
    if (last.ok) return last
  }
  return last
}

function joinRefusal(error: JoinError, address: PeerAddress): JoinRefusal {
  const where = { host: address.host, port: address.clusterPort }
  switch (error.kind) {
    case 'unreachable':
      return { kind: 'unreachable', ...where, reason: 'refused' }
    case 'timeout':
      return { kind: 'unreachable', ...where, reason: 'noAnswer' }
    case 'cookieMismatch':
      return { kind: 'unreachable', ...where, reason: 'cookieMismatch' }
    case 'notRunning':
      return { kind: 'remoteNotRunning' }
    case 'versionMismatch':
    case 'refused':
      return { kind: 'incompatible', text: error.text }
    case 'joinRefused':
      return error.refusal
    case 'unavailable':
      return { kind: 'unavailable', text: error.text }
  }
}
