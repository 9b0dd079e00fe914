/** What changes who has a queue's messages, and who leads it. */
import type { Epoch, NodeId, QueueUid } from '@warren/kernel'

/** Of a quorum queue, by its operators. A new replica counts once it is in step; a leader passes the queue on first. */
interface ReplicaCommand<Kind extends string> {
  readonly kind: Kind
  readonly uid: QueueUid
  readonly node: NodeId
}
export type AddReplica = ReplicaCommand<'addReplica'>
export type RemoveReplica = ReplicaCommand<'removeReplica'>

/** The queue's leader of `epoch`: `node` holds all that I do, and I confirm nothing any more that it does not hold. */
export interface GrowSyncSet {
  readonly kind: 'growSyncSet'
  readonly uid: QueueUid
  readonly epoch: Epoch
  readonly node: NodeId
  /** As it stood in the record when `node` was found to hold everything: it is about that mirror, and no later one of the node. */
  readonly mirrorsChangedAt: number
}

/**
 * The queue's leader of `epoch`: I go on without `node`, whatever I have proposed of it or of another mirror before. Or `node` itself, which mirrors
 * the queue no more: I let go what I have of it.
 */
export interface ShrinkSyncSet {
  readonly kind: 'shrinkSyncSet'
  readonly uid: QueueUid
  readonly epoch: Epoch
  readonly node: NodeId
}

/** To a member of the sync set. The leader before it becomes a mirror that is not in step. */
export interface TransferLeader {
  readonly kind: 'transferLeader'
  readonly uid: QueueUid
  readonly to: NodeId
  /** It has messages that are damaged at the leader: it leads although it is drained. Needs `rescued_messages`. */
  readonly isRescue?: true
}
