/**
 * Decides which queues this incarnation of the node leads. Until the incarnation is announced in the metadata, any
 * leadership there belongs to the previous one. That one may have lost unsynced messages, so continuing its epoch would
 * reuse indexes. The announcement starts a new epoch; it first marks the queues as down if the previous incarnation
 * still counted as running.
 */
import type { MetadataAccess } from '@warren/cluster'
import type { NodeId, QueueUid } from '@warren/kernel'
import type { QueueRecord } from '@warren/model'

export class OwnLeadership {
  readonly #nodeId: NodeId
  readonly #incarnation: number | undefined
  readonly #metadata: MetadataAccess

  /** `incarnation` is that of this process, or undefined if it is known to be announced. */
  constructor(nodeId: NodeId, incarnation: number | undefined, metadata: MetadataAccess) {
    this.#nodeId = nodeId
    this.#incarnation = incarnation
    this.#metadata = metadata
  }

  covers({ leader, state, mirrorsChangedAt }: QueueRecord): boolean {
    const { unfinished } = this.#metadata.current
    // A starting node leads a queue only in its new epoch.
    const awaitsEpoch = unfinished?.startingNode === leader && mirrorsChangedAt !== unfinished.index
    return leader === this.#nodeId && state !== 'down' && !awaitsEpoch && this.#isRecorded
  }

  /** As `LedQueues.epochState`. */
  epochState(uid: QueueUid, epoch: number): 'toCome' | 'over' | 'deleted' {
    const { current: metadata } = this.#metadata
    if (metadata.mayBeDeclaredLater(uid)) return 'toCome'
    const record = metadata.queueByUid(uid)
    if (record === undefined) return 'deleted'
    // When one command gives this node several queues, their events arrive one at a time.
    return record.epoch < epoch || (record.epoch === epoch && this.covers(record)) ? 'toCome' : 'over'
  }

  /** Whether this incarnation's announcement has been applied to all queues. */
  get isAnnounced(): boolean {
    return this.#isRecorded && this.#metadata.current.unfinished?.startingNode !== this.#nodeId
  }

  get #isRecorded(): boolean {
    return (
      this.#incarnation === undefined || this.#metadata.current.member(this.#nodeId)?.incarnation === this.#incarnation
    )
  }
}
