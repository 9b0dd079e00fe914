/**
 * Changes the cluster membership and type of this node: form, join, leave and reset. The caller ensures that the
 * application is stopped meanwhile.
 *
 * IMAGE-1 Standalone nodes from one machine image have the same id. Such a node is a member already only if the member
 * with its id also has its name, and no other process runs as that member.
 */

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
  type PeerIdentity,
} from '@warren/cluster'
import { fail, type Log, type NodeId, type NodeName, ok, type Result, withoutPort } from '@warren/kernel'
import type { MemberRole } from '@warren/model'
import type {
  ChangeRoleRefusal,
  JoinOutcome,
  JoinRefusal,
  ResetRefusal,
  StartRefusal,
  UpdateContactsRefusal,
} from '@warren/operations'
import { currentActor } from '@warren/operations'
import { type Identity, isBlank } from './identity-file.ts'
import type { IdentityStore } from './identity-store.ts'

const RAM_DENIED = 'the deprecated feature ram_node_type is not permitted'

export interface MembershipPorts {
  readonly allowsRamNode: boolean
  readonly lanes: Pick<ControlLanes, 'ask'>
  readonly log: Log
  /** Creates an identity with this node's name and a new id. */
  newIdentity(role?: MemberRole, contacts?: readonly Peer[]): Identity
  /** This node's description for the cluster, under the given identity. */
  describe(identity: Identity): LocalMember
  /** Presents the node to the others under a new identity. */
  identify(self: PeerIdentity): void
  locate(node: NodeName): Promise<Result<PeerAddress, { readonly text: string }>>
  /** Whether the host name has an address. */
  resolves(host: string): Promise<boolean>
}

/** Decides whether a blank node founds a cluster, or uses `join` to join one. */
type Formation = (
  join: (member: PeerAddress) => Promise<Result<Joined, JoinError>>,
) => Promise<
  Result<
    (Joined | { readonly kind: 'founder' }) & Pick<Identity, 'formedAtMs' | 'awaitsPeer' | 'founding'>,
    StartRefusal
  >
>

/** The identity to adopt after a join, or undefined if the node was already a member. */
type JoinAttempt = Result<{ readonly identity: Identity; readonly isStandby: boolean } | undefined, JoinRefusal>

export class OwnMembership {
  readonly #ports: MembershipPorts
  readonly #identity: IdentityStore
  /** The identity and seeds of the last join attempt, which may have succeeded although its response was lost. */
  #joining: { readonly seeds: readonly string[]; readonly identity: Identity } | undefined = undefined

  constructor(ports: MembershipPorts, identity: IdentityStore) {
    this.#ports = ports
    this.#identity = identity
  }

  /** A blank node with peer discovery configured forms or joins a cluster before it starts. */
  async form(role: MemberRole, formation: Formation): Promise<Result<void, StartRefusal>> {
    const { now } = this.#identity
    if (!isBlank(now)) return ok(undefined)
    const identity: Identity = { ...now, role: this.#permittedRole(role) }
    const formed = await formation((member) => this.#askToJoin(identity, now.id, member))
    if (!formed.ok) return formed
    const { founding } = formed.value
    if (formed.value.kind === 'founder') {
      const { formedAtMs, awaitsPeer } = formed.value
      await this.#identity.keep({ ...now, formedAtMs, awaitsPeer, founding })
      return ok(undefined)
    }
    const { members, lineage, isStandby = false } = formed.value
    const contacts = members.filter(({ id }) => id !== now.id)
    await this.#identity.keep({ ...identity, contacts, isOnlyDisc: false, lineage, lacksMetadata: true, founding })
    this.#ports.log.info(joinedText(isStandby), { node: this.#name, id: now.id, role: identity.role })
    return ok(undefined)
  }

  async reset(): Promise<Result<void, ResetRefusal>> {
    const left = await this.#leave()
    if (!left.ok) return left
    await this.#become(this.#ports.newIdentity())
    this.#ports.log.info('node was reset', { node: this.#name, id: this.#id })
    return ok(undefined)
  }

  async forceReset(): Promise<void> {
    await this.#become(this.#ports.newIdentity())
    this.#ports.log.warn('node was force-reset without notifying its cluster', {
      node: this.#name,
      id: this.#id,
    })
  }

  async changeRole(role: MemberRole): Promise<Result<'changed' | 'same', ChangeRoleRefusal>> {
    const { contacts, isOnlyDisc } = this.#identity.now
    if (this.#identity.now.role === role) return ok('same')
    if (role === 'ram' && !this.#ports.allowsRamNode) return fail({ kind: 'unavailable', text: RAM_DENIED })
    if (contacts.length === 0) return fail({ kind: 'notClustered' })
    if (isOnlyDisc) return fail({ kind: 'onlyDiscNode' })
    const left = await this.#leave({ willRejoin: true })
    if (!left.ok) return left
    const next = this.#ports.newIdentity(role)
    const joined = await this.#joinAny(next, contacts)
    await this.#become(joined.ok ? (joined.value?.identity ?? next) : this.#ports.newIdentity())
    if (!joined.ok) {
      this.#joining = { seeds: contacts.map(({ name }) => name), identity: next }
      return fail({ kind: 'notTakenBack', reason: joined.error.kind })
    }
    this.#ports.log.info('node changed its type', { node: this.#name, id: this.#id, role })
    return ok('changed')
  }

  /**
   * Entry scripts repeat this at every start, when the cluster may have no majority without this node. So a node that
   * knows the seed as a member stays as it is, unless its own cluster reports that it has been removed. In particular,
   * it does not discard its data to follow a seed that has lost its disk.
   */
  async join(seed: NodeName, requested: MemberRole): Promise<Result<JoinOutcome, JoinRefusal>> {
    const known = this.#identity.now.contacts.find(({ name }) => name === withoutPort(seed))
    if (known !== undefined && this.#identity.now.seed !== known.name) {
      // This is only a hint, so a full disk must not fail the command. The next write of the file includes it.
      await this.#identity.keep({ ...this.#identity.now, seed: known.name }).catch(() => this.#identity.written())
    }
    const joined = await this.#join(seed, requested, known?.id)
    if (joined.ok) return joined
    if (known === undefined || !isTransient(joined.error)) return joined

    this.#ports.log.warn('join skipped: the seed node is a known member, but is unavailable or was reset', { seed })
    return ok('alreadyMember')
  }

  /** With `seedId`, no other node may answer at the seed's address. */
  async #join(seed: NodeName, requested: MemberRole, seedId?: NodeId): Promise<Result<JoinOutcome, JoinRefusal>> {
    const role = this.#permittedRole(requested)
    const location = await this.#ports.locate(seed)
    if (!location.ok) return fail({ kind: 'incompatible', text: location.error.text })
    const address = { ...location.value, ...(seedId !== undefined && { id: seedId }) }
    if (this.#identity.now.contacts.length > 0 && this.#identity.now.isOnlyDisc) return fail({ kind: 'onlyDiscNode' })
    if (!(await this.#ports.resolves(address.host))) {
      return fail({ kind: 'unreachable', host: address.host, port: address.clusterPort, reason: 'unknownHost' })
    }
    const before = this.#joining
    const isAgain = before?.seeds.includes(withoutPort(seed)) === true && before.identity.role === role
    const next = isAgain ? before.identity : this.#ports.newIdentity(role)
    this.#joining = { seeds: [withoutPort(seed)], identity: next }
    const joined = await this.#joinThrough(next, address)
    if (!joined.ok) return joined
    if (joined.value === undefined) return ok('alreadyMember')
    const { identity, isStandby } = joined.value
    await this.#become({ ...identity, seed: withoutPort(seed) })
    this.#ports.log.info(joinedText(isStandby), { node: this.#name, id: this.#id, seed, role })
    return ok(isStandby ? 'joinedAsStandby' : 'joined')
  }

  /** WIPED-5. Joins with the present id and data. A failure is the reason, for the operator. */
  async rejoin(through: readonly Peer[], signal: AbortSignal): Promise<Result<void, string>> {
    let reason = 'no member responds'
    for (const member of through) {
      if (signal.aborted) break
      const joined = await this.#askToJoin(this.#identity.now, this.#id, member)
      if (joined.ok) {
        const contacts = joined.value.members.filter(({ id }) => id !== this.#id)
        await this.#identity.keep({ ...this.#identity.now, contacts })
        return ok(undefined)
      }
      const refusal = joinRefusal(joined.error, member)
      if (refusal.kind === 'inconsistentCluster') reason = refusal.advice ?? refusal.kind
      else if (refusal.kind === 'featureFlagsMissing') reason = `unknown feature flags: ${refusal.missing.join(', ')}`
      else if ('text' in refusal) reason = refusal.text
    }
    return fail(reason)
  }

  /** Replaces the stored contacts with the members that `seed` lists. */
  async updateContacts(seed: NodeName): Promise<Result<void, UpdateContactsRefusal>> {
    const location = await this.#ports.locate(seed)
    if (!location.ok) return fail({ kind: 'seedNotRunning' })
    const address = location.value
    const { id } = this.#identity.now
    const members = await new Promise<Result<readonly Peer[], AskMembersError>>((resolve) => {
      askMembers({ lanes: this.#ports.lanes, id, seed: address }, resolve)
    })
    if (!members.ok) {
      if (members.error.kind === 'notMember' || members.error.kind === 'duplicate') return fail({ kind: 'notMember' })
      const refusal = joinRefusal(members.error, address)
      return fail(refusal.kind === 'unreachable' ? refusal : { kind: 'seedNotRunning' })
    }
    await this.#identity.keep({ ...this.#identity.now, contacts: members.value.filter((member) => member.id !== id) })
    return ok(undefined)
  }

  get #name(): NodeName {
    return this.#identity.now.name
  }

  get #id(): NodeId {
    return this.#identity.now.id
  }

  #permittedRole(role: MemberRole): MemberRole {
    if (role === 'disc' || this.#ports.allowsRamNode) return role
    this.#ports.log.warn('node type ram ignored: the node joins as a disc node', { reason: RAM_DENIED })
    return 'disc'
  }

  /** Asks the other members to remove this node. Succeeds at once if there are none. */
  async #leave(intent: { readonly willRejoin?: true } = {}): Promise<Result<void, ResetRefusal>> {
    const { id, contacts, isOnlyDisc } = this.#identity.now
    if (contacts.length === 0) return ok(undefined)
    if (isOnlyDisc) return fail({ kind: 'onlyDiscNode' })
    const left = await new Promise<Result<undefined, LeaveError>>((resolve) => {
      leaveCluster({ lanes: this.#ports.lanes, id, contacts, actor: currentActor(), ...intent }, resolve)
    })
    if (left.ok) return ok(undefined)
    if (left.error.kind === 'noRunningClusterNodes') return fail({ kind: 'noRunningClusterNodes' })
    if (left.error.kind === 'lastCopy' || left.error.kind === 'duplicate')
      return fail({ kind: 'unavailable', text: left.error.text })
    return left.error.refusal.kind === 'onlyDiscNode' ? fail({ kind: 'onlyDiscNode' }) : ok(undefined)
  }

  #askToJoin(next: Identity, formerId: NodeId, seed: PeerAddress, asId?: NodeId): Promise<Result<Joined, JoinError>> {
    const self = this.#ports.describe(next)
    return new Promise((resolve) =>
      joinCluster({ lanes: this.#ports.lanes, self, formerId, seed, asId, actor: currentActor() }, resolve),
    )
  }

  /** IMAGE-1. The first request is made under the new id, because the seed may have the present one. */
  async #askAsStandalone(next: Identity, seed: PeerAddress): Promise<Result<Joined, JoinError>> {
    const joined = await this.#askToJoin(next, this.#id, seed, next.id)
    if (!joined.ok || joined.value.members.some(({ id }) => id === next.id) || joined.value.kind === 'joined')
      return joined

    // A replaced member is listed only by its name (WIPED-5).
    const { members } = joined.value
    const member = members.find(({ id }) => id === this.#id) ?? members.find(({ name }) => name === this.#name)
    const formerId = member?.name === this.#name ? this.#id : next.id
    return this.#askToJoin(next, formerId, seed, formerId)
  }

  async #joinThrough(next: Identity, seed: PeerAddress): Promise<JoinAttempt> {
    const isStandalone = this.#identity.now.contacts.length === 0
    const joined = await (isStandalone ? this.#askAsStandalone(next, seed) : this.#askToJoin(next, this.#id, seed))
    if (!joined.ok) return fail(joinRefusal(joined.error, seed))
    // If `next` is already a member, an earlier request succeeded and its response was lost.
    const isSelf = joined.value.members.some(({ id }) => id === next.id)
    if (joined.value.kind === 'alreadyMember' && !isSelf) return ok(undefined)
    const contacts = joined.value.members.filter(({ id }) => id !== next.id)
    const { lineage, isStandby = false } = joined.value
    const identity = { ...this.#ports.newIdentity(next.role, contacts), id: next.id, lineage, lacksMetadata: true }
    return ok({ identity, isStandby })
  }

  /** Joins through the first contact that accepts the node. */
  async #joinAny(next: Identity, contacts: readonly Peer[]): Promise<JoinAttempt> {
    let last: JoinAttempt = fail({
      kind: 'unavailable',
      text: 'no other member is known',
    })
    for (const contact of contacts) {
      last = await this.#joinThrough(next, contact)
      if (last.ok) return last
    }
    return last
  }

  async #become(identity: Identity): Promise<void> {
    this.#joining = undefined
    await this.#identity.become(identity)
    const { id, name, incarnation } = identity
    this.#ports.identify({ id, name, incarnation })
  }
}

/** Whether the join may succeed once the seed and its cluster have started. */
export function isTransient(refusal: JoinRefusal): boolean {
  if (refusal.kind === 'unreachable') return refusal.reason !== 'cookieMismatch'
  return refusal.kind === 'remoteNotRunning' || refusal.kind === 'unavailable'
}

function joinedText(isStandby: boolean): string {
  return isStandby ? 'node joined a cluster as a standby node: it will serve no clients' : 'node joined a cluster'
}

function joinRefusal(error: JoinError, address: PeerAddress): JoinRefusal {
  const where = { host: address.host, port: address.clusterPort }
  switch (error.kind) {
    case 'unreachable':
      return { kind: 'unreachable', ...where, reason: 'refused' }
    case 'timeout':
      return { kind: 'unreachable', ...where, reason: 'noAnswer' }
    case 'cookieMismatch':
    case 'otherNode':
      return { kind: 'unreachable', ...where, reason: error.kind }
    case 'notRunning':
      return { kind: 'remoteNotRunning' }
    case 'versionMismatch':
    case 'refused':
      return { kind: 'incompatible', text: error.text }
    case 'duplicate':
      return { kind: error.isCertain ? 'incompatible' : 'unavailable', text: error.text }
    case 'joinRefused':
      return error.refusal
    case 'unavailable':
      return { kind: 'unavailable', text: error.text }
  }
}
