/**
 * Tracks the ram nodes that may still be serving clients alone, with the users and permissions that they had when the
 * last disc node exited (PAIR-6).
 *
 * PAIR-7 A disc node confirms no revocation of access until it has reached those nodes, or they have been forgotten. A ram
 * node follows the Raft leader's record of them. The change is applied nevertheless. A ram node stops serving alone as
 * soon as it receives a heartbeat of the new incarnation.
 */
import { fail, type NodeId } from '@warren/kernel'
import { type Command, type MemberRecord, type Metadata, unreachedRamNodes } from '@warren/model'
import type { ClusterHost } from '../../host/cluster-host.ts'
import type { ProposeDone } from '../../interfaces/metadata-access.ts'
import { POSITION } from '../../protocol/partition-messages.ts'

export class UnreachedRamNodes {
  readonly #host: ClusterHost
  readonly #reached = new Set<NodeId>()
  readonly #asked = new Set<NodeId>()
  /** A repeated revocation changes nothing, but must not be confirmed either. */
  #hasUnconfirmed = false

  constructor(host: ClusterHost) {
    this.#host = host
  }

  /** Only a response shows that a node knows of this incarnation. Its heartbeats may still describe the previous one. */
  tick(): void {
    if (this.#host.self.role !== 'disc') return
    for (const { id } of this.#candidates()) {
      if (!this.#host.canReach(id) || this.#asked.has(id)) continue
      this.#asked.add(id)
      this.#host.query(id, POSITION, undefined, (position) => {
        this.#asked.delete(id)
        if (position !== undefined) this.#reached.add(id)
      })
    }
  }

  list(): readonly MemberRecord[] {
    const { self, metadata } = this.#host
    const isDisc = self.role === 'disc'
    return this.#candidates().filter(
      ({ id, running }) => (isDisc && running) || unreachedRamNodes(metadata).includes(id),
    )
  }

  /** Returns the callback with which `command` is to be proposed. */
  guard(command: Command, done: ProposeDone): ProposeDone {
    // The list may still be empty on a ram node, whose proposal can wait for the disc node's start.
    if (!mayRevoke(command) || this.#candidates().length === 0) return done
    if (!this.#hasUnconfirmed && !revokes(this.#host.metadata, command)) return done
    return (outcome) => {
      const names = this.list().map(({ name }) => name)
      if (!outcome.ok || names.length === 0) return done(outcome)
      this.#hasUnconfirmed = true
      const text = `the change was applied, but ${names.join(' and ')} may still serve clients without it: start or reconnect each such ram node, or stop it and run forget_cluster_node`
      done(fail({ kind: 'unavailable', text }))
    }
  }

  /** An additional node of a node group does not count, because it ends with its first node. */
  #candidates(): readonly MemberRecord[] {
    const { self, metadata } = this.#host
    return metadata
      .members()
      .filter(
        ({ id, role, firstNode }) =>
          role === 'ram' && firstNode === undefined && id !== self.id && !this.#reached.has(id),
      )
  }
}

const REVOKING: ReadonlySet<Command['kind']> = new Set([
  'deleteUser',
  'changePassword',
  'endPasswordOverlap',
  'setUserTags',
  'setPermissions',
  'clearPermissions',
  'setTopicPermissions',
  'clearTopicPermissions',
  'deleteVhost',
])

function mayRevoke({ kind }: Command): boolean {
  return REVOKING.has(kind)
}

/** False for a command that changes nothing, or only grants access. */
function revokes(metadata: Metadata, command: Command): boolean {
  if (metadata.evaluate(command) !== undefined) return false
  if (command.kind === 'setPermissions') return metadata.permission(command.user, command.vhost) !== undefined
  if (command.kind !== 'setUserTags') return true
  return metadata.user(command.name)?.tags.some((tag) => !command.tags.includes(tag)) === true
}
