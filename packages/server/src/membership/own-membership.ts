/**
 * Changes the cluster membership and type of this node: form, join, leave and reset. The caller ensures that the
 * application is stopped meanwhile.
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
import { type Identity, type InterNode, isBlank, localMember, newIdentity } from './identity.ts'
import type { IdentityStore } from './identity-store.ts'

interface OwnMembershipOptions {
  readonly config: Config
  readonly interNode: InterNode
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

  async reset(): Promise<Result<void, ResetRefusal>> {
    const left = await leave(this.#options.interNode.control, this.#identity.now)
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
    const { control } = this.#options.interNode
    if (this.#identity.now.role === role) return ok('same')
    if (contacts.length === 0) return fail({ kind: 'notClustered' })
    if (isOnlyDisc) return fail({ kind: 'onlyDiscNode' })
    const left = await leave(control, this.#identity.now)
    if (!left.ok) return left
    const next = newIdentity(this.#name, role)
    const joined = await joinAny(control, localMember(next, this.#options), this.#id, contacts)
    await this.#become(joined.ok ? (joined.value ?? next) : newIdentity(this.#name))
    if (!joined.ok) {
      this.#joining = { seeds: contacts.map(({ name }) => name), identity: next }
      return fail({ kind: 'notTakenBack', reason: joined.error.kind })
    }
    this.#options.log.info('node changed its type', { node: this.#name, id: this.#id, role })
    return ok('changed')
  }

  async join(seed: NodeName, role: MemberRole): Promise<Result<'joined' | 'alreadyMember', JoinRefusal>> {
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
    const joined = await join(this.#options.interNode.control, localMember(next, this.#options), this.#id, address)
    if (!joined.ok) {
      this.#options.log.error('node could not join a cluster', { seed, ...joined.error })
      return joined
    }
    if (joined.value === undefined) return ok('alreadyMember')
    await this.#become(joined.value)
    this.#options.log.info('node joined a cluster', { node: this.#name, id: this.#id, seed, role })
    return ok('joined')
  }

  updateContacts(seed: NodeName): Promise<Result<void, UpdateContactsRefusal>> {
    return updateContacts(this.#options.interNode.control, this.#identity, seed)
  }

  get #id(): NodeId {
    return this.#identity.now.id
  }

  async #become(identity: Identity): Promise<void> {
    this.#joining = undefined
    await this.#identity.become(identity)
    const { id, name, incarnation } = identity
    this.#options.interNode.identify({ id, name, incarnation })
  }
}

type Lanes = Pick<ControlLanes, 'ask'>

/** Asks the other members to remove this node. Succeeds at once if there are none. */
async function leave(lanes: Lanes, identity: Identity): Promise<Result<void, ResetRefusal>> {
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
async function updateContacts(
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
function askToJoin(
  lanes: Lanes,
  self: LocalMember,
  formerId: NodeId,
  seed: PeerAddress,
): Promise<Result<Joined, JoinError>> {
  return new Promise((resolve) => joinCluster({ lanes, self, formerId, seed }, resolve))
}

/** Returns the identity to adopt after joining as `self`, or undefined if the node was already a member. */
async function join(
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
async function joinAny(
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

interface FormingNode {
  readonly config: Config
  readonly identity: IdentityStore
  readonly member: (identity: Identity) => LocalMember
  readonly interNode: { readonly control: ControlLanes }
  /** Never rejects. */
  readonly probePeer: (peer: NodeName) => Promise<PeerState>
  readonly onWait: (waitsFor: string) => void
  readonly log: Log
}

/** A blank node with peer discovery configured forms or joins a cluster before it starts. */
export async function formNode(node: FormingNode, stopAsked: AbortSignal): Promise<Result<void, StartRefusal>> {
  const { config, interNode, log, probePeer, onWait } = node
  const { formation, nodeName: self } = config
  const { now } = node.identity
  if (formation === undefined || !isBlank(now)) return ok(undefined)
  const identity: Identity = { ...now, role: formation.nodeType }
  const formed = await formCluster(
    {
      self,
      config: formation,
      log: log.scope('formation'),
      onWait,
      discover: () => discoverPeers(formation, self),
      probe: probePeer,
      join: (member) => askToJoin(interNode.control, node.member(identity), now.id, member),
    },
    stopAsked,
  )
  if (!formed.ok) return formed
  if (formed.value.kind === 'founder') return ok(undefined)
  const { members, lineage } = formed.value
  const contacts = members.filter(({ id }) => id !== now.id)
  await node.identity.keep({ ...identity, contacts, isOnlyDisc: false, lineage, lacksMetadata: true })
  log.info('node joined a cluster', { node: self, id: now.id, role: identity.role })
  return ok(undefined)
}
