/**
 * Creates this node's replicas of the queues that other nodes lead, and lets them fall asleep and wake. An open replica
 * is charged to its vhost (OPENING-6).
 */

import { present, type QueueUid, WORK } from '@warren/kernel'
import type { QueueRecord } from '@warren/model'
import type { Account, Lease } from '@warren/resources'
import type { DormantReplica } from './dormant-replica.ts'
import { Replica, type ReplicaHost } from './replica.ts'

/** The heap memory of an open replica without messages, beyond that of a dormant one. */
export const OPEN_REPLICA_BYTES = 5_120

/** The replicas' part of `RoleTable`. */
interface ReplicaEntries {
  replica(uid: QueueUid): Replica | DormantReplica | undefined
  dormantReplicas(): Iterable<DormantReplica>
  add(uid: QueueUid, replica: Replica | DormantReplica): void
  remove(uid: QueueUid, replica: Replica | DormantReplica): void
}

export class ReplicaTable {
  /** How often a replica has fallen asleep, and has woken. */
  readonly counts = { sleeps: 0, wakes: 0 }
  dormantCount = 0
  readonly #host: ReplicaHost
  readonly #account: Account
  readonly #table: ReplicaEntries
  /** The replicas that are open. Periodic work visits only these. */
  readonly #open = new Map<QueueUid, Replica>()
  /** One for each open replica. */
  readonly #leases = new Map<QueueUid, Lease>()
  #dormantIdBytes = 0

  constructor(host: ReplicaHost, account: Account, table: ReplicaEntries) {
    this.#host = host
    this.#account = account
    this.#table = table
  }

  /** The memory of the replicas' deduplication ids. O(open replicas). */
  get idBytes(): number {
    let bytes = this.#dormantIdBytes
    for (const { notes } of this.#open.values()) bytes += notes.idBytes
    return bytes
  }

  /** The last index of each replica that has deduplication ids. */
  *lastIndexesWithIds(): Iterable<readonly [QueueUid, number]> {
    for (const [uid, { notes, lastIndex }] of this.#open) if (notes.idBytes > 0) yield [uid, lastIndex]
    for (const { uid, idBytes, lastIndex } of this.#table.dormantReplicas()) if (idBytes > 0) yield [uid, lastIndex]
  }

  /** Hot. */
  findOpen(uid: QueueUid): Replica | undefined {
    return this.#open.get(uid)
  }

  allOpen(): Iterable<Replica> {
    return this.#open.values()
  }

  *uids(): Iterable<QueueUid> {
    yield* this.#open.keys()
    for (const { uid } of this.#table.dormantReplicas()) yield uid
  }

  /** Adds an empty, open replica. `isBlank` is as in `Replica`. */
  create(record: QueueRecord, isBlank = false): Replica {
    const replica = new Replica(record, this.#host, isBlank)
    this.#table.add(record.uid, replica)
    this.#open.set(record.uid, replica)

    // The leader has admitted the open queue, and its confirms wait for this replica.
    const lease = this.#account.ofVhost(record.vhost).lease('replica')
    lease.resizeAdmitted(OPEN_REPLICA_BYTES)
    this.#leases.set(record.uid, lease)
    return replica
  }

  /** Finds the replica, and wakes it if it is dormant. */
  awake(uid: QueueUid): Replica | undefined {
    const dormant = this.#table.replica(uid)
    if (dormant?.isDormant !== true) return dormant

    this.remove(uid)
    const replica = this.create(dormant.record)
    replica.wake(dormant)
    this.counts.wakes += 1
    this.#host.turn.scheduler.charge(WORK.dormantQueue + dormant.size)
    return replica
  }

  sleep(replica: Replica, record: QueueRecord): void {
    this.remove(replica.uid)
    this.addDormant(replica.fallAsleep(record))
    this.counts.sleeps += 1
  }

  addDormant(dormant: DormantReplica): void {
    this.#table.add(dormant.uid, dormant)
    this.dormantCount += 1
    this.#dormantIdBytes += dormant.idBytes
    this.#host.turn.scheduler.charge(WORK.dormantQueue + dormant.size)
  }

  /** Removes the replica without releasing its messages. */
  remove(uid: QueueUid): void {
    const replica = present(this.#table.replica(uid))
    this.#table.remove(uid, replica)
    if (replica.isDormant) {
      this.dormantCount -= 1
      this.#dormantIdBytes -= replica.idBytes
    }
    this.#open.delete(uid)
    this.#leases.get(uid)?.release()
    this.#leases.delete(uid)
  }
}
