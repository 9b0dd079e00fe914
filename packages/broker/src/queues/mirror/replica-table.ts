/**
 * This node's replicas of the queues that other nodes lead. Each replica is either open or dormant. An open one is
 * charged to its vhost (OPENING-6).
 */

import { type QueueUid, WORK } from '@warren/kernel'
import type { QueueRecord } from '@warren/model'
import type { Account, Lease } from '@warren/resources'
import type { DormantReplica } from './dormant-replica.ts'
import { Replica, type ReplicaHost } from './replica.ts'

/** The heap memory of an open replica without messages, beyond that of a dormant one. */
export const OPEN_REPLICA_BYTES = 5_120

export class ReplicaTable {
  /** How often a replica has fallen asleep, and has woken. */
  readonly counts = { sleeps: 0, wakes: 0 }
  readonly #host: ReplicaHost
  readonly #account: Account
  readonly #open = new Map<QueueUid, Replica>()
  /** One for each open replica. */
  readonly #leases = new Map<QueueUid, Lease>()
  readonly #dormant = new Map<QueueUid, DormantReplica>()
  #dormantIdBytes = 0

  constructor(host: ReplicaHost, account: Account) {
    this.#host = host
    this.#account = account
  }

  get dormantCount(): number {
    return this.#dormant.size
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
    for (const [uid, { idBytes, lastIndex }] of this.#dormant) if (idBytes > 0) yield [uid, lastIndex]
  }

  find(uid: QueueUid): Replica | DormantReplica | undefined {
    return this.#open.get(uid) ?? this.#dormant.get(uid)
  }

  /** Hot. */
  findOpen(uid: QueueUid): Replica | undefined {
    return this.#open.get(uid)
  }

  findDormant(uid: QueueUid): DormantReplica | undefined {
    return this.#dormant.get(uid)
  }

  allOpen(): Iterable<Replica> {
    return this.#open.values()
  }

  *uids(): Iterable<QueueUid> {
    yield* this.#open.keys()
    yield* this.#dormant.keys()
  }

  /** The metadata of a queue that this node mirrors has changed. A dormant replica only takes the record. */
  follow(record: QueueRecord): void {
    this.#open.get(record.uid)?.follow(record)
    this.#dormant.get(record.uid)?.follow(record, this.#host.nodeId)
  }

  /** Adds an empty, open replica. `isBlank` is as in `Replica`. */
  create(record: QueueRecord, isBlank = false): Replica {
    const replica = new Replica(record, this.#host, isBlank)
    this.#open.set(record.uid, replica)

    // The leader has admitted the open queue, and its confirms wait for this replica.
    const lease = this.#account.ofVhost(record.vhost).lease('replica')
    lease.resizeAdmitted(OPEN_REPLICA_BYTES)
    this.#leases.set(record.uid, lease)
    return replica
  }

  /** Finds the replica, and wakes it if it is dormant. */
  awake(uid: QueueUid): Replica | undefined {
    const dormant = this.#dormant.get(uid)
    if (dormant === undefined) return this.#open.get(uid)

    this.remove(uid)
    const replica = this.create(dormant.record)
    replica.wake(dormant)
    this.counts.wakes += 1
    this.#host.turn.scheduler.charge(WORK.dormantQueue + dormant.size)
    return replica
  }

  sleep(replica: Replica, record: QueueRecord): void {
    this.#removeOpen(replica.uid)
    this.addDormant(replica.fallAsleep(record))
    this.counts.sleeps += 1
  }

  addDormant(dormant: DormantReplica): void {
    this.#dormant.set(dormant.uid, dormant)
    this.#dormantIdBytes += dormant.idBytes
    this.#host.turn.scheduler.charge(WORK.dormantQueue + dormant.size)
  }

  /** Removes the replica without releasing its messages. */
  remove(uid: QueueUid): void {
    this.#dormantIdBytes -= this.#dormant.get(uid)?.idBytes ?? 0
    this.#dormant.delete(uid)
    this.#removeOpen(uid)
  }

  #removeOpen(uid: QueueUid): void {
    this.#open.delete(uid)
    this.#leases.get(uid)?.release()
    this.#leases.delete(uid)
  }
}
