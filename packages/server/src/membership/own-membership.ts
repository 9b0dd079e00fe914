/**
 * Changes the cluster membership and type of this node: form, join, leave and reset. The caller ensures that the
 * application is stopped meanwhile.
 */
import {
  type AskMembersError,
  askMembers,
  type JoinError,
  type Joined,
  joinCluster,
  type LeaveError,
  leaveCluster,
  type Peer,
  type PeerAddress,
} from '@warren/cluster'
import type { Config } from '@warren/config'
import { fail, type Log, type NodeId, type NodeName, ok, type Result, withoutPort } from '@warren/kernel'
import type { MemberRole } from '@warren/model'
import type {
  ChangeRoleRefusal,
  JoinRefusal,
  ResetRefusal,
  StartRefusal,
  UpdateContactsRefusal,
} from '@warren/operations'
import { resolves } from '@warren/platform'
import { findNode } from '@warren/rpc/client'
import { formCluster } from '../formation/form-cluster.ts'
import type { PeerState } from '../formation/formation-rules.ts'
import { discoverPeers } from '../formation/peer-discovery.ts'
import { type Identity, isBlank } from '../lifecycle/identity-file.ts'
import type { IdentityStore } from '../lifecycle/identity-store.ts'
import { type InterNode, localMember, newIdentity } from './identity.ts'

const RAM_DENIED = 'the deprecated feature ram_node_type is not permitted'

interface OwnMembershipOptions {
  readonly config: Config
  readonly interNode: InterNode
  /** Never rejects. */
  readonly probePeer: (peer: NodeName) => Promise<PeerState>
  readonly log: Log
}

export class OwnMembership {
  readonly #options: OwnMembershipOptions
  readonly #name: NodeName
  readonly #identity: IdentityStore
  /** The identity and seeds of the last join attempt, which may have succeeded although its response was lost. */
  #joining: { readonly seeds: readonly string[]; readonly identity: Identity } | undefined = undefined

  constructor(options: OwnMembershipOptions, identity: IdentityStore) {
    this.#options = options
    this.#name = options.config.nodeName
    this.#identity = identity
  }

  /** A blank node with peer discovery configured forms or joins a cluster before it starts. */
  async form(onWait: (waitsFor: string) => void, stopAsked: AbortSignal): Promise<Result<void, StartRefusal>> {
    const { config, log, probePeer } = this.#options
    const { formation, nodeName: self } = config
    const { now } = this.#identity
    if (formation === undefined || !isBlank(now)) return ok(undefined)
    const identity: Identity = { ...now, role: this.#permittedRole(formation.nodeType) }
    const formed = await formCluster(
      {
        self,
        config: formation,
        log: log.scope('formation'),
        onWait,
        discover: () => discoverPeers(formation, self),
        probe: probePeer,
        join: (member) => this.#askToJoin(identity, now.id, member),
      },
      stopAsked,
    )
    if (!formed.ok) return formed
    if (formed.value.kind === 'founder') return ok(undefined)
    const { members, lineage } = formed.value
    const contacts = members.filter(({ id }) => id !== now.id)
    await this.#identity.keep({ ...identity, contacts, isOnlyDisc: false, lineage, lacksMetadata: true })
    log.info('node joined a cluster', { node: self, id: now.id, role: identity.role })
    return ok(undefined)
  }

  async reset(): Promise<Result<void, ResetRefusal>> {
    const left = await this.#leave()
    if (!left.ok) return left
    await this.#become(newIdentity(this.#name))
    this.#options.log.info('node was reset', { node: this.#name, id: this.#id })
    return ok(undefined)
  }

  async forceReset(): Promise<void> {
    await this.#become(newIdentity(this.#name))
    this.#options.log.warn('node was force-reset without notifying its cluster', {
      node: this.#name,
      id: this.#id,
    })
  }

  async changeRole(role: MemberRole): Promise<Result<'changed' | 'same', ChangeRoleRefusal>> {
    const { contacts, isOnlyDisc } = this.#identity.now
    if (this.#identity.now.role === role) return ok('same')
    if (role === 'ram' && !this.#options.config.allowsRamNode) return fail({ kind: 'unavailable', text: RAM_DENIED })
    if (contacts.length === 0) return fail({ kind: 'notClustered' })
    if (isOnlyDisc) return fail({ kind: 'onlyDiscNode' })
    const left = await this.#leave()
    if (!left.ok) return left
    const next = newIdentity(this.#name, role)
    const joined = await this.#joinAny(next, contacts)
    await this.#become(joined.ok ? (joined.value ?? next) : newIdentity(this.#name))
    if (!joined.ok) {
      this.#joining = { seeds: contacts.map(({ name }) => name), identity: next }
      return fail({ kind: 'notTakenBack', reason: joined.error.kind })
    }
    this.#options.log.info('node changed its type', { node: this.#name, id: this.#id, role })
    return ok('changed')
  }

  async join(seed: NodeName, requested: MemberRole): Promise<Result<'joined' | 'alreadyMember', JoinRefusal>> {
    const role = this.#permittedRole(requested)
    const location = await findNode(seed)
    if (!location.ok) return fail({ kind: 'incompatible', text: location.error.text })
    const address: PeerAddress = { host: location.value.host, clusterPort: location.value.port }
    if (this.#identity.now.contacts.length > 0 && this.#identity.now.isOnlyDisc) return fail({ kind: 'onlyDiscNode' })
    if (!(await resolves(address.host))) {
      return fail({ kind: 'unreachable', host: address.host, port: address.clusterPort, reason: 'unknownHost' })
    }
    const before = this.#joining
    const isAgain = before?.seeds.includes(withoutPort(seed)) === true && before.identity.role === role
    const next = isAgain ? before.identity : newIdentity(this.#name, role)
    this.#joining = { seeds: [withoutPort(seed)], identity: next }
    const joined = await this.#joinThrough(next, address)
    if (!joined.ok) {
      this.#options.log.error('node could not join a cluster', { seed, ...joined.error })
      return joined
    }
    if (joined.value === undefined) return ok('alreadyMember')
    await this.#become(joined.value)
    this.#options.log.info('node joined a cluster', { node: this.#name, id: this.#id, seed, role })
    return ok('joined')
  }

  /** Replaces the stored contacts with the members that `seed` lists. */
  async updateContacts(seed: NodeName): Promise<Result<void, UpdateContactsRefusal>> {
    const location = await findNode(seed)
    if (!location.ok) return fail({ kind: 'seedNotRunning' })
    const address = { host: location.value.host, clusterPort: location.value.port }
    const { id } = this.#identity.now
    const members = await new Promise<Result<readonly Peer[], AskMembersError>>((resolve) => {
      askMembers({ lanes: this.#options.interNode.control, id, seed: address }, resolve)
    })
    if (!members.ok) {
      if (members.error.kind === 'notMember') return fail({ kind: 'notMember' })
      const refusal = joinRefusal(members.error, address)
      return fail(refusal.kind === 'unreachable' ? refusal : { kind: 'seedNotRunning' })
    }
    await this.#identity.keep({ ...this.#identity.now, contacts: members.value.filter((member) => member.id !== id) })
    return ok(undefined)
  }

  get #id(): NodeId {
    return this.#identity.now.id
  }

  #permittedRole(role: MemberRole): MemberRole {
    if (role === 'disc' || this.#options.config.allowsRamNode) return role
    this.#options.log.warn('node type ram ignored: the node joins as a disc node', { reason: RAM_DENIED })
    return 'disc'
  }

  /** Asks the other members to remove this node. Succeeds at once if there are none. */
  async #leave(): Promise<Result<void, ResetRefusal>> {
    const { id, contacts, isOnlyDisc } = this.#identity.now
    if (contacts.length === 0) return ok(undefined)
    if (isOnlyDisc) return fail({ kind: 'onlyDiscNode' })
    const left = await new Promise<Result<undefined, LeaveError>>((resolve) => {
      leaveCluster({ lanes: this.#options.interNode.control, id, contacts }, resolve)
    })
    if (left.ok) return ok(undefined)
    if (left.error.kind === 'noRunningClusterNodes') return fail({ kind: 'noRunningClusterNodes' })
    return left.error.refusal.kind === 'onlyDiscNode' ? fail({ kind: 'onlyDiscNode' }) : ok(undefined)
  }

  #askToJoin(next: Identity, formerId: NodeId, seed: PeerAddress): Promise<Result<Joined, JoinError>> {
    const self = localMember(next, this.#options)
    return new Promise((resolve) =>
      joinCluster({ lanes: this.#options.interNode.control, self, formerId, seed }, resolve),
    )
  }

  /** Returns the identity to adopt after joining as `next`, or undefined if the node was already a member. */
  async #joinThrough(next: Identity, seed: PeerAddress): Promise<Result<Identity | undefined, JoinRefusal>> {
    const joined = await this.#askToJoin(next, this.#id, seed)
    if (!joined.ok) return fail(joinRefusal(joined.error, seed))
    // If `next` is already a member, an earlier request succeeded and its response was lost.
    const isSelf = joined.value.members.some(({ id }) => id === next.id)
    if (joined.value.kind === 'alreadyMember' && !isSelf) return ok(undefined)
    const contacts = joined.value.members.filter(({ id }) => id !== next.id)
    const { lineage } = joined.value
    return ok({ ...newIdentity(this.#name, next.role, contacts), id: next.id, lineage, lacksMetadata: true })
  }

  /** Joins through the first contact that accepts the node. */
  async #joinAny(next: Identity, contacts: readonly Peer[]): Promise<Result<Identity | undefined, JoinRefusal>> {
    let last: Result<Identity | undefined, JoinRefusal> = fail({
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
    this.#options.interNode.identify({ id, name, incarnation })
  }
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
