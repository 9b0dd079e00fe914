/**
 * This node's role for each queue that is in use on it. `RoleTransitions` has the changes between the roles.
 *
 * ROLE-1 A queue has at most one entry, so a node never has two copies of a queue.
 *
 * An entry is the object that has the role, and not a record that refers to it, because a node may have a million
 * dormant queues. For the same reason, the details that few entries have are in maps of their own.
 */
import { assert, type QueueUid } from '@warren/kernel'
import type { QueueChangeCause, QueueRecord } from '@warren/model'
import type { DormantQueue } from '../../leader/dormant-queue.ts'
import type { LocalHandle, OpenQueue } from '../../leader/local-handle.ts'
import type { DormantReplica } from '../../mirror/replica/dormant-replica.ts'
import type { Replica } from '../../mirror/replica/replica.ts'
import type { RemoteUse } from '../../remote/remote-queue.ts'

/** The log has recovered messages of the queue, which `UnclaimedMessages` has. */
export const UNCLAIMED = { role: 'unclaimed', isDormant: false } as const

/** An entry with messages on this node. */
type Copy = typeof UNCLAIMED | Replica | DormantReplica | LocalHandle
export type RoleEntry = Copy | RemoteUse

export class RoleTable {
  /** The leaders that are open. Periodic work visits only these. */
  readonly openQueues = new Map<QueueUid, OpenQueue>()
  /** The changes that wait for their slice (`QueueRoles`), oldest first. */
  readonly pending = new Map<QueueUid, { readonly record: QueueRecord; readonly cause: QueueChangeCause }[]>()
  /** The queues that this node's clients use on other nodes. The role is `remote` only if this node has no copy. */
  readonly remotes = new Map<QueueUid, RemoteUse>()
  /** As `QueueDirectory.generation`. */
  generation = 1
  readonly #entries = new Map<QueueUid, RoleEntry>()

  /** Hot. The entry as it is. Clients and peers use `QueueRoles.find`, which applies a pending change first. */
  get(uid: QueueUid): RoleEntry | undefined {
    return this.#entries.get(uid)
  }

  leader(uid: QueueUid): LocalHandle | undefined {
    const entry = this.#entries.get(uid)
    return entry?.role === 'leader' ? entry : undefined
  }

  replica(uid: QueueUid): Replica | DormantReplica | undefined {
    const entry = this.#entries.get(uid)
    return entry?.role === 'replica' ? entry : undefined
  }

  /** The messages of a leader or a replica. Nothing is woken. */
  messagesOf(uid: QueueUid): OpenQueue | DormantQueue | Replica | DormantReplica | undefined {
    const entry = this.#entries.get(uid)
    if (entry?.role === 'leader') return entry.queue ?? entry.dormant
    return entry?.role === 'replica' ? entry : undefined
  }

  /** O(entries). */
  *dormantLeaders(): Iterable<LocalHandle> {
    for (const entry of this.#entries.values()) if (entry.role === 'leader' && entry.isDormant) yield entry
  }

  /** O(entries). */
  *dormantReplicas(): Iterable<DormantReplica> {
    for (const entry of this.#entries.values()) if (entry.role === 'replica' && entry.isDormant) yield entry
  }

  add(uid: QueueUid, copy: Copy): void {
    const before = this.#entries.get(uid)
    assert(before === undefined || before.role === 'remote', 'ROLE-1: a node has at most one copy of a queue')
    if (before !== undefined) this.#entries.delete(uid) // Entries stay in the order of their last change.
    this.#entries.set(uid, copy)
  }

  remove(uid: QueueUid, copy: Copy): void {
    assert(this.#entries.get(uid) === copy, 'ROLE-1: only the current copy of a queue is removed')
    const remote = this.remotes.get(uid)
    if (remote === undefined) this.#entries.delete(uid)
    else this.#entries.set(uid, remote)
  }

  addRemote(uid: QueueUid, use: RemoteUse): void {
    this.remotes.set(uid, use)
    this.#entries.getOrInsert(uid, use)
  }

  removeRemote(uid: QueueUid): void {
    this.remotes.delete(uid)
    if (this.#entries.get(uid)?.role === 'remote') this.#entries.delete(uid)
  }

  /** Handles may be outdated. */
  changed(): void {
    this.generation += 1
  }
}
