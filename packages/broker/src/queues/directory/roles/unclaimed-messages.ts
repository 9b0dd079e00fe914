/**
 * The messages that the log recovered at startup, by queue, until a local queue or a replica claims them.
 *
 * They are released if another node leads the queue, and this node is not its standby, a mirror or a parted replica
 * (parted-replicas.ts). That is decided only after this incarnation is announced, because the metadata may not yet say
 * that this node is in sync. The leader must also be connected: during a partition, a restarted node on either side can
 * be told that a node on the other side leads.
 */

import type { MetadataAccess } from '@warren/cluster'
import type { Epoch, LogIndex, NodeId, QueueUid } from '@warren/kernel'
import { keepsCopy, type Metadata, type QueueRecord } from '@warren/model'
import { IndexRuns, readProducerNote } from '@warren/queue'
import type { MessageLog, RecoveredQueue, RecoveredQueues } from '@warren/storage'
import type { Turn } from '../../../turn.ts'
import { asPartial } from '../../mirror/replica/log-position.ts'
import { recoveredFeed, releaseInSlices } from '../../mirror/replica/recover-messages.ts'
import { NOTES } from '../../records/notes/note-kinds.ts'
import { type RoleTable, UNCLAIMED } from './role-table.ts'

/** A node that has restarted may keep a million queues unclaimed until their leaders have synchronised them. */
const CHECKED_AT_ONCE = 2_048

interface UnclaimedDependencies {
  readonly table: RoleTable
  readonly messageLog: MessageLog
  readonly turn: Turn
  readonly metadata: Pick<MetadataAccess, 'current'>
  readonly isConnected: (node: NodeId) => boolean
}

export class UnclaimedMessages {
  readonly #queues: RecoveredQueues
  readonly #messageLog: MessageLog
  readonly #dependencies: UnclaimedDependencies
  /** The queues that `releaseStrays` has yet to check in its current round. */
  #unchecked: Iterator<QueueUid, undefined> | undefined = undefined

  constructor(recovered: RecoveredQueues, dependencies: UnclaimedDependencies) {
    this.#queues = recovered
    this.#messageLog = dependencies.messageLog
    this.#dependencies = dependencies
    for (const uid of recovered.keys()) dependencies.table.add(uid, UNCLAIMED)
    if (this.#messageLog.lag.wasSet) this.#dropWatermarks()
  }

  /** Deliveries have passed the stored watermarks while the disk was full (DELIVERY-5 in delivery-notes.ts). */
  #dropWatermarks(): void {
    for (const [uid, recovered] of this.#queues) {
      const notes = new Map(recovered.notes)
      if (!notes.delete(NOTES.delivered)) continue
      this.#forget(uid, NOTES.delivered)
      this.#queues.set(uid, { ...recovered, notes })
    }
    this.#messageLog.lag.mark(this.#messageLog.appendedSequence)
  }

  /** Returns a copy, so the caller may release queues while it iterates. */
  uids(): readonly QueueUid[] {
    return [...this.#queues.keys()]
  }

  find(uid: QueueUid): RecoveredQueue | undefined {
    return this.#queues.get(uid)
  }

  /** Passes the queue's recovered messages to the caller. */
  claim(uid: QueueUid): RecoveredQueue | undefined {
    const recovered = this.#queues.get(uid)
    if (recovered === undefined) return undefined
    this.#queues.delete(uid)
    this.#dependencies.table.remove(uid, UNCLAIMED)
    const notes = new Map(recovered.notes)
    for (const [key, text] of recovered.notes) {
      if (!this.#isOfEndedProducer(key, text)) continue
      notes.delete(key)
      this.#forget(uid, key)
    }
    return { ...recovered, notes }
  }

  /**
   * Releases the messages if this node has no role for the queue. They are settled in the log, because the queue may
   * return.
   */
  releaseIfStray(record: QueueRecord, nodeId: NodeId): void {
    const { uid, leader } = record
    const recovered = this.#queues.get(uid)
    if (recovered === undefined || keepsCopy(record, nodeId)) return
    if (!this.#dependencies.isConnected(leader)) return

    // POSITION-2. The other notes refer to the released messages.
    if (recovered.indexes.length > 0) asPartial(this.#messageLog, uid, recovered)
    for (const key of recovered.notes.keys()) if (key !== NOTES.partial) this.#forget(uid, key)
    const { firsts, counts, size } = IndexRuns.of(recovered.indexes)
    if (size > 0) this.#messageLog.appendSettle(uid, recovered.lastEpoch, recovered.lastIndex, firsts, counts, size)
    this.release(uid)
    this.#dependencies.turn.logDirty() // A new replica is in sync only once all earlier appends are durable.
  }

  /** Called periodically. Checks a limited number of queues, and continues with the others in the next call. */
  releaseStrays(metadata: Metadata, nodeId: NodeId): void {
    this.#unchecked ??= this.#queues.keys()
    for (let left = CHECKED_AT_ONCE; left > 0; left -= 1) {
      const uid = this.#unchecked.next().value
      if (uid === undefined) {
        this.#unchecked = undefined
        return
      }

      const record = metadata.queueByUid(uid)
      if (record !== undefined) this.releaseIfStray(record, nodeId)
    }
  }

  /** Releases the messages of a queue that no longer needs them. */
  release(uid: QueueUid): void {
    const recovered = this.claim(uid)
    if (recovered === undefined) return
    this.#messageLog.releaseQueue(uid)
    releaseInSlices(uid, recoveredFeed(recovered), this.#messageLog, this.#dependencies.turn)
  }

  #forget(uid: QueueUid, key: string): void {
    this.#messageLog.appendNote(uid, 0 as Epoch, 0 as LogIndex, key, '')
  }

  /** Whether the note belongs to a producer that will never resend a publish. */
  #isOfEndedProducer(key: string, text: string): boolean {
    const producer = readProducerNote(key, text)
    if (producer === undefined) return false
    const member = this.#dependencies.metadata.current.member(producer.node as NodeId) // The note was written from a node id.
    return member === undefined || producer.incarnation < member.incarnation
  }
}
