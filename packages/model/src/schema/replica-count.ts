/** The numbers of replicas that a queue has and should have. Findings, metrics and repairs all use these. */
import type { QueueRecord, ReplicaMove } from './record.ts'

/** A stream without a size starts on all nodes. It need not follow a growing cluster, but should survive a failure. */
const STREAM_REPLICAS_MIN = 3

/** True if the move has added a replica, and will remove another. */
export function isReplacing(move: ReplicaMove | undefined): move is ReplicaMove {
  return move !== undefined && move.from !== move.to
}

/** Includes the leader, and replicas that are down or out of sync. A replica that is moving counts once. */
export function replicaCount({ mirrors, move }: QueueRecord): number {
  return 1 + mirrors.length - (isReplacing(move) ? 1 : 0)
}

/** The replicas, including the leader, with which a quorum queue or stream was declared. 0 for other queues. */
export function declaredGroupSize({ settings: { mirroring } }: QueueRecord): number {
  if (mirroring?.mode !== 'group') return 0
  return mirroring.size === Number.MAX_SAFE_INTEGER ? STREAM_REPLICAS_MIN : mirroring.size
}

/**
 * The replicas, including the leader, that the queue should have in a cluster with `memberCount` nodes. A quorum queue
 * or stream should have as many as it was declared with, or had before a node was removed.
 */
export function replicasWanted(queue: QueueRecord, memberCount: number): number {
  const { mirroring } = queue.settings
  if (mirroring === undefined) return 1
  if (mirroring.mode === 'exactly') return Math.min(mirroring.count, memberCount)
  if (mirroring.mode !== 'group') return replicaCount(queue)
  const declared = declaredGroupSize(queue)
  return Math.min(Math.max(declared, mirroring.target, queue.formerGroupSize ?? 0, replicaCount(queue)), memberCount)
}
