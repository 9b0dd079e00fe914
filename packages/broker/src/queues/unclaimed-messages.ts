/**
 * What the message log held when the node started, by queue, until the queue is opened here, or leads elsewhere and is not mirrored here, and
 * nobody counts on this node for it (parted-replicas.ts).
 * That it is so holds only once this start is announced: before, the metadata may have yet to say that this node is in step. And only
 * once that leader is connected: on each side of a partition a node that starts anew is told that the one on the other side leads.
 */
import type { MetadataAccess } from '@warren/cluster'
import type { Epoch, LogIndex, NodeId, QueueUid } from '@warren/kernel'
import type { Metadata, QueueRecord } from '@warren/model'
import { IndexRuns, readProducerNote } from '@warren/queue'
import type { MessageLog, RecoveredQueue, RecoveredQueues } from '@warren/storage'

export class UnclaimedMessages {
  readonly #messageLog: MessageLog
  readonly #queues: RecoveredQueues
  readonly #metadata: Pick<MetadataAccess, 'metadata'>
  readonly #isConnected: (node: NodeId) => boolean

  constructor(
    recovered: RecoveredQueues,
    messageLog: MessageLog,
    metadata: Pick<MetadataAccess, 'metadata'>,
    isConnected: (node: NodeId) => boolean,
  ) {
    this.#queues = recovered
    this.#messageLog = messageLog
    this.#metadata = metadata
    this.#isConnected = isConnected
  }

  /** A copy. */
  uids(): readonly QueueUid[] {
    return [...this.#queues.keys()]
  }

  find(uid: QueueUid): RecoveredQueue | undefined {
    return this.#queues.get(uid)
  }

  /** They are the queue's from now on. */
  claim(uid: QueueUid): RecoveredQueue | undefined {
    const recovered = this.#queues.get(uid)
    this.#queues.delete(uid)
    if (recovered === undefined) return undefined
    const notes = new Map(recovered.notes)
    for (const [key, text] of recovered.notes) {
      if (!this.#isOfThePast(key, text)) continue
      notes.delete(key)
      this.#forget(uid, key)
    }
    return { ...recovered, notes }
  }

  /** The queue may come back to this node: what is let go now may not come back from the log then. */
  releaseIfStray({ uid, leader, mirrors, parted }: QueueRecord, nodeId: NodeId): void {
    const recovered = this.#queues.get(uid)
    if (recovered === undefined || leader === nodeId || mirrors.includes(nodeId) || parted.includes(nodeId)) return
    if (!this.#isConnected(leader)) return
    for (const key of recovered.notes.keys()) this.#forget(uid, key) // They tell of what goes now.
    const { firsts, counts, size } = IndexRuns.of(recovered.indexes)
    if (size > 0) this.#messageLog.appendSettle(uid, recovered.lastEpoch, recovered.lastIndex, firsts, counts, size)
    this.release(uid)
    this.#messageLog.flush() // A mirror is in step once all that was appended before is durable.
  }

  releaseStrays(metadata: Metadata, nodeId: NodeId): void {
    for (const uid of this.uids()) {
      const record = metadata.queueByUid(uid)
      if (record !== undefined) this.releaseIfStray(record, nodeId)
    }
  }

  /** Nobody will want them. */
  release(uid: QueueUid): void {
    const recovered = this.claim(uid)
    if (recovered !== undefined) this.#messageLog.releaseQueue(uid, recovered)
  }

  #forget(uid: QueueUid, key: string): void {
    this.#messageLog.appendNote(uid, 0 as Epoch, 0 as LogIndex, key, '')
  }

  /** Of a producer that will never be heard of again. */
  #isOfThePast(key: string, text: string): boolean {
    const producer = readProducerNote(key, text)
    if (producer === undefined) return false
    const member = this.#metadata.metadata.member(producer.node as NodeId) // It was one when the note was written.
    return member === undefined || producer.incarnation < member.incarnation
  }
}
