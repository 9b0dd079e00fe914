/**
 * Which queues this start of the node leads. Until it is announced, what it is said to lead was given to the one before, which may have
 * lost what it had in memory: to go on in that epoch would be to give its indexes out again. The announcement begins a new one; what the
 * metadata says on the way there, if nobody knew yet that the start before is over, is that its queues are down.
 */
import type { MetadataAccess } from '@warren/cluster'
import type { NodeId, QueueUid } from '@warren/kernel'
import type { QueueRecord } from '@warren/model'

export class OwnLeadership {
  readonly #nodeId: NodeId
  readonly #incarnation: number | undefined
  readonly #metadata: MetadataAccess

  /** `incarnation`: this start's; undefined when it has been announced. */
  constructor(nodeId: NodeId, incarnation: number | undefined, metadata: MetadataAccess) {
    this.#nodeId = nodeId
    this.#incarnation = incarnation
    this.#metadata = metadata
  }

  covers({ leader, state }: QueueRecord): boolean {
    return leader === this.#nodeId && state !== 'down' && this.isAnnounced
  }

  /** As `LedQueues` has it. */
  turnOf(uid: QueueUid, epoch: number): 'toCome' | 'over' | 'deleted' {
    const { metadata } = this.#metadata
    if (metadata.mayComeYet(uid)) return 'toCome'
    const record = metadata.queueByUid(uid)
    if (record === undefined) return 'deleted'
    // Of several queues that one command gave to this node, it hears one after the other.
    return record.epoch < epoch || (record.epoch === epoch && this.covers(record)) ? 'toCome' : 'over'
  }

  get isAnnounced(): boolean {
    return (
      this.#incarnation === undefined || this.#metadata.metadata.member(this.#nodeId)?.incarnation === this.#incarnation
    )
  }
}
