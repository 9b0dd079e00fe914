/**
 * Changes the cluster membership and type of this node: join, leave and reset. The caller ensures that the application
 * is stopped meanwhile.
 */
import type { PeerAddress } from '@warren/cluster'
import type { Config } from '@warren/config'
import { fail, type Log, type NodeId, type NodeName, ok, type Result, withoutPort } from '@warren/kernel'
import type { MemberRole } from '@warren/model'
import type { ChangeRoleRefusal, JoinRefusal, ResetRefusal, UpdateContactsRefusal } from '@warren/operations'
import { resolves } from '@warren/platform'
import { findNode } from '@warren/rpc/client'
import { type Identity, newIdentity } from './identity.ts'
import type { IdentityStore } from './identity-store.ts'
import { type InterNode, localMember } from './inter-node.ts'
import { join, joinAny, leave, updateContacts } from './membership-requests.ts'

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
