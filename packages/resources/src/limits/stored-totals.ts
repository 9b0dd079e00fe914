/**
 * Running totals of the bytes that each vhost and each user stores on this node. A message counts with its whole record
 * (head, routing key, properties, headers and body), once for each queue that holds it, and a stream with its size on
 * disk. A queue does not record the publisher of a message, so its messages count for the user that declared it.
 *
 * TOTALS-1 A queue's count changes only when a message enters or leaves this node (`MessageLog.countFor` and
 * `releaseFrom`). The count is stored here by uid, so it does not depend on the holder of the messages: an open or
 * closed queue, a replica, or the result of recovery.
 * TOTALS-2 The metadata decides for whom a queue counts, and whether as a leader or as a replica. A queue that is not in
 * the metadata counts for nobody.
 */
import type { NodeId, QueueUid } from '@warren/kernel'
import { isTransactionQueue, type MetadataEvent, type QueueRecord } from '@warren/model'
import type { QueueUsage } from '@warren/storage'
import type { LimitOwner } from './limit-table.ts'

/** The totals of one vhost or user. */
export interface StoredBytes extends LimitOwner {
  /**
   * In the queues and streams that this node leads, in their prepared commits, and in the backlogs of this node's MQTT
   * clients. The sum over all nodes counts against `max-length-bytes`.
   */
  readonly bytes: number
  /** The part of `bytes` that waits to enter a queue: dead-lettered, transactional and staged messages. */
  readonly inTransitBytes: number
  /** In this node's replicas of the queues and streams that other nodes lead. Not a part of `bytes`. */
  readonly replicaBytes: number
  /** The part of `bytes` that is in prepared commits and in the backlogs of MQTT clients. */
  readonly outsideQueuesBytes: number
  /** The part of `bytes` and `replicaBytes` that is in streams. Counted for vhosts only. */
  readonly streamBytes: number
  /** The messages in this node's queues and replicas, without streams. Counted for vhosts only. */
  readonly messages: number
}

/** The number and the body bytes of some messages of a queue. */
interface Messages {
  readonly count: number
  readonly bodyBytes: number
}

interface StoredTotalsOptions {
  readonly nodeId: NodeId
  recordOf(uid: QueueUid): QueueRecord | undefined
  streamSizes(): readonly (readonly [uid: QueueUid, bytes: number])[]
}

/** The total to which bytes are added. Bytes in transit are also a part of `StoredBytes.bytes`. */
type Role = 'leader' | 'inTransit' | 'replica'

export class OwnerTotals implements StoredBytes {
  readonly kind: LimitOwner['kind']
  readonly name: string
  bytes = 0
  inTransitBytes = 0
  replicaBytes = 0
  outsideQueuesBytes = 0
  streamBytes = 0
  messages = 0
  /** For the quota: the bytes that were admitted and are about to be written. The write includes them in `bytes`. */
  admittedBytes = 0
  /** The queues and quotas that refer to this object. */
  references = 0

  constructor({ kind, name }: LimitOwner) {
    this.kind = kind
    this.name = name
  }

  /** Hot. */
  add(role: Role, bytes: number): void {
    if (role === 'replica') {
      this.replicaBytes += bytes
      return
    }
    this.bytes += bytes
    if (role === 'inTransit') this.inTransitBytes += bytes
    if (bytes > 0) this.admittedBytes = 0
  }
}

/** The count of one queue or stream. */
interface Row {
  readonly uid: QueueUid
  bytes: number
  /** Either `bytes` or 0. */
  streamBytes: number
  messages: number
  /** The part of `bytes` that waits for a dead-letter target. 0 unless the role is `leader`. */
  deadLetterBytes: number
  role: Role
  vhost: OwnerTotals | undefined
  user: OwnerTotals | undefined
  /** The row is listed in `#emptied`. */
  isEmptied: boolean
}

/** Adds or subtracts the figures of the row that only vhosts have. */
function countInVhost({ vhost, streamBytes, messages }: Row, sign: 1 | -1): void {
  if (vhost === undefined) return
  vhost.streamBytes += sign * streamBytes
  vhost.messages += sign * messages
}

export class StoredTotals implements QueueUsage {
  readonly #options: StoredTotalsOptions
  readonly #owners = { vhost: new Map<string, OwnerTotals>(), user: new Map<string, OwnerTotals>() }
  /** A queue without messages has no row, except until the next `tick`. */
  readonly #rows = new Map<QueueUid, Row>()
  #emptied: Row[] = []
  #latest: Row | undefined = undefined
  #streamSizes = new Map<QueueUid, number>()

  constructor(options: StoredTotalsOptions) {
    this.#options = options
  }

  /** O(1). Undefined if the owner stores nothing on this node. Streams are measured once a second. */
  of({ kind, name }: LimitOwner): StoredBytes | undefined {
    return this.#owners[kind].get(name)
  }

  /** The vhosts or users that store something on this node. Some may have totals of 0. */
  all(kind: LimitOwner['kind']): Iterable<StoredBytes> {
    return this.#owners[kind].values()
  }

  /** The bytes of one queue or stream on this node. */
  bytesOf(uid: QueueUid): number {
    return this.#rows.get(uid)?.bytes ?? 0
  }

  /** Hot. Called only when messages enter or leave this node. */
  add(uid: QueueUid, bytes: number, messages: number): void {
    const latest = this.#latest
    const row = latest !== undefined && latest.uid === uid ? latest : this.#rowOf(uid)
    row.bytes += bytes
    row.messages += messages
    const { vhost, user, role } = row
    if (vhost !== undefined) {
      vhost.messages += messages
      vhost.add(role, bytes)
    }
    user?.add(role, bytes)
    if (row.bytes > 0 || row.isEmptied) return

    row.isEmptied = true
    this.#emptied.push(row)
  }

  /**
   * Counts bytes that no queue holds: an MQTT client's backlog, or a prepared commit. The caller subtracts them with a
   * negative number.
   */
  addOutsideQueues(vhost: string, user: string | undefined, bytes: number): void {
    this.#addTo({ kind: 'vhost', name: vhost }, bytes)
    if (user !== undefined) this.#addTo({ kind: 'user', name: user }, bytes)
  }

  /**
   * Sets the part of a queue that waits for a dead-letter target. The queue knows only the sizes of bodies, so the rest
   * of its bytes is divided evenly among its messages. The result is exact when no other messages are left.
   */
  setDeadLetters(uid: QueueUid, waiting: Messages, others: Messages): void {
    const row = this.#rows.get(uid)
    if (row?.role !== 'leader') return

    const otherThanBodies = row.bytes - waiting.bodyBytes - others.bodyBytes
    const share = waiting.count === 0 ? 0 : waiting.count / (waiting.count + others.count)
    this.#setDeadLetterBytes(row, Math.max(0, waiting.bodyBytes + Math.floor(otherThanBodies * share)))
  }

  /** Returns the totals of an owner, which stay current until `release`. */
  retain(owner: LimitOwner): OwnerTotals {
    const owners = this.#owners[owner.kind]
    const totals = owners.get(owner.name) ?? new OwnerTotals(owner)
    if (totals.references === 0) owners.set(owner.name, totals)
    totals.references += 1
    return totals
  }

  release(totals: OwnerTotals): void {
    totals.references -= 1
    if (totals.references === 0 && totals.bytes === 0) this.#owners[totals.kind].delete(totals.name)
  }

  /** TOTALS-2. Call after the queues have followed the events. */
  onEvents(events: readonly MetadataEvent[]): void {
    for (const event of events) {
      if (event.kind === 'vhostDeleted') this.reconcile()
      if (event.kind !== 'queueDeclared' && event.kind !== 'queueChanged' && event.kind !== 'queueDeleted') continue

      const row = this.#rows.get(event.queue.uid)
      if (row !== undefined) this.#assign(row, this.#options.recordOf(row.uid))
    }
  }

  /** TOTALS-2, for changes that have no event for each queue. O(queues with messages). */
  reconcile(): void {
    for (const row of this.#rows.values()) this.#assign(row, this.#options.recordOf(row.uid))
  }

  /** O(streams on this node). Retention and compaction change a stream's size at any time, so it is sampled. */
  measureStreams(): void {
    const sizes = new Map(this.#options.streamSizes())
    for (const [uid, bytes] of this.#streamSizes) if (!sizes.has(uid)) this.#addToStream(uid, -bytes)
    for (const [uid, bytes] of sizes) {
      const change = bytes - (this.#streamSizes.get(uid) ?? 0)
      if (change !== 0) this.#addToStream(uid, change)
    }
    this.#streamSizes = sizes
  }

  /** Called once a second. Empty rows are removed here, because a busy queue is emptied many times a second. */
  tick(): void {
    this.measureStreams()

    for (const row of this.#emptied) {
      row.isEmptied = false
      if (row.bytes !== 0 || row.messages !== 0) continue
      this.#assign(row, undefined)
      this.#rows.delete(row.uid)
    }
    this.#emptied = []
    this.#latest = undefined
  }

  #addToStream(uid: QueueUid, bytes: number): void {
    const row = this.#rowOf(uid)
    row.streamBytes += bytes
    if (row.vhost !== undefined) row.vhost.streamBytes += bytes
    this.add(uid, bytes, 0)
  }

  #addTo(owner: LimitOwner, bytes: number): void {
    const totals = this.retain(owner)
    totals.add('leader', bytes)
    totals.outsideQueuesBytes += bytes
    this.release(totals)
  }

  #rowOf(uid: QueueUid): Row {
    let row = this.#rows.get(uid)
    if (row === undefined) {
      row = {
        uid,
        bytes: 0,
        streamBytes: 0,
        messages: 0,
        deadLetterBytes: 0,
        role: 'replica',
        vhost: undefined,
        user: undefined,
        isEmptied: false,
      }
      this.#rows.set(uid, row)
      this.#assign(row, this.#options.recordOf(uid))
    }
    this.#latest = row
    return row
  }

  /** Moves the row's bytes to the owners and the role that `record` gives them. */
  #assign(row: Row, record: QueueRecord | undefined): void {
    const role = this.#roleFor(record)
    if (role === row.role && record?.vhost === row.vhost?.name && record?.declaredBy === row.user?.name) return

    this.#setDeadLetterBytes(row, 0)
    countInVhost(row, -1)
    for (const totals of [row.vhost, row.user]) {
      if (totals === undefined) continue
      totals.add(row.role, -row.bytes)
      this.release(totals)
    }

    row.role = role
    row.vhost = record && this.retain({ kind: 'vhost', name: record.vhost })
    row.user = record?.declaredBy === undefined ? undefined : this.retain({ kind: 'user', name: record.declaredBy })
    row.vhost?.add(role, row.bytes)
    row.user?.add(role, row.bytes)
    countInVhost(row, 1)
  }

  #roleFor(record: QueueRecord | undefined): Role {
    if (record?.leader !== this.#options.nodeId) return 'replica'
    return isTransactionQueue(record.name) ? 'inTransit' : 'leader'
  }

  #setDeadLetterBytes(row: Row, bytes: number): void {
    const change = bytes - row.deadLetterBytes
    row.deadLetterBytes = bytes
    if (row.vhost !== undefined) row.vhost.inTransitBytes += change
    if (row.user !== undefined) row.user.inTransitBytes += change
  }
}
