/**
 * Models the server's steps for join_cluster, reset and change_cluster_node_type on a node whose application is
 * stopped. A crash may come between any two steps.
 */
import { joinCluster, type LocalMember, leaveCluster, type Peer } from '@warren/cluster'
import type { MemberRole } from '@warren/model'
import type { SimControlLanes } from '../../network/control-fabric.ts'
import type { SimProcess } from '../../process/sim-process.ts'
import type { World } from '../../world/world.ts'
import type { Identity, IdentityFile } from './node-identity.ts'

const AGAIN_MS = 500

/** The part of a node that these commands use. */
interface CommandedNode {
  readonly world: World
  readonly process: SimProcess
  readonly identity: IdentityFile
  /** Runs the process without its application, which must not be started before `idle`. */
  standBy(): SimControlLanes
  idle(): void
  self(as?: Identity): LocalMember
  /** Returns a new identity. */
  successor(role: MemberRole): Identity
  /** The node has left the cluster. */
  left(): void
  joined(identity: Identity): void
  /** Wipes the node's data and gives it this identity. */
  becomes(identity: Identity, isMember: boolean, done: () => void): void
  remainsMember(): void
}

export class MembershipCommands {
  readonly #node: CommandedNode
  #hasUnansweredLeave = false

  constructor(node: CommandedNode) {
    this.#node = node
  }

  /** It has asked to leave, and may have been removed without learning of it. */
  get hasUnansweredLeave(): boolean {
    return this.#hasUnansweredLeave
  }

  /** Asks one seed after another to join, and then starts. */
  join(seeds: () => readonly { readonly peer: Peer }[]): void {
    const { world, process, identity, self } = this.#node
    process.start()
    const lanes = this.#node.standBy()
    const { life } = process
    const seed = world.pick(seeds())
    const again = () => {
      if (process.life === life) process.after(AGAIN_MS, () => this.join(seeds))
    }
    if (seed === undefined) {
      again()
      return
    }
    joinCluster({ lanes, self: self(), formerId: identity.now.id, seed: seed.peer }, (joined) => {
      world.note(process.name, 'join', joined)
      if (!joined.ok) return again()
      const { members, lineage } = joined.value
      this.#node.joined({ ...identity.now, contacts: without(members, identity.now), lineage })
    })
  }

  /** Asks another member to remove this one. */
  leave(left: () => void): void {
    const { world, process, identity } = this.#node
    const lanes = this.#node.standBy()
    leaveCluster({ lanes, id: identity.now.id, contacts: identity.now.contacts }, (answer) => {
      world.note(process.name, 'leave', answer)
      this.#hasUnansweredLeave = !answer.ok && answer.error.kind === 'noRunningClusterNodes'
      if (answer.ok) {
        this.#node.left()
        left()
      } else this.#node.remainsMember()
    })
  }

  /**
   * Leaves, and rejoins as a new member through the first contact that accepts. `changed` reports whether it is a
   * member.
   */
  changeRole(role: MemberRole, changed: (isMember: boolean) => void): void {
    const { world, process, identity, self } = this.#node
    const { id: formerId, contacts } = identity.now
    const lanes = this.#node.standBy()
    const next = this.#node.successor(role)
    const become = (as: Identity, isMember: boolean): void => {
      world.note(process.name, 'changes its type', role, isMember ? 'and is a member' : 'and is not taken back')
      this.#node.becomes(as, isMember, () => {
        this.#node.idle()
        changed(isMember)
      })
    }
    const joinBy = (at: number): void => {
      const seed = contacts[at]
      if (seed === undefined) {
        become(next, false)
        return
      }
      joinCluster({ lanes, self: self(next), formerId, seed }, (joined) => {
        if (!joined.ok) return joinBy(at + 1)
        const { members, lineage } = joined.value
        become({ ...next, contacts: without(members, next), lineage }, true)
      })
    }
    leaveCluster({ lanes, id: formerId, contacts }, (answer) => {
      if (answer.ok) {
        joinBy(0)
        return
      }
      this.#node.idle()
      changed(true)
    })
  }
}

function without(members: readonly Peer[], { id }: Identity): readonly Peer[] {
  return members.filter((member) => member.id !== id)
}
