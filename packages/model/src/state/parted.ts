/**
 * Parted replicas are former members of a queue's sync set. If no member of the sync set remains in the cluster, the
 * replica that left it last has every unconsumed message of those that left earlier. The queue waits for that replica
 * instead of promoting one with fewer messages.
 *
 * A node that no longer mirrors the queue stays parted until it proposes `shrinkSyncSet` for itself. The leader may
 * have crashed unnoticed, leaving that node with the last copy, so the node first contacts the leader
 * (parted-replicas.ts in the broker).
 */
import type { NodeId } from '@warren/kernel'
import { followsOldRule } from '../formats/old-rules.ts'
import type { QueueRecord } from '../schema/record.ts'
import type { MetadataState } from './state.ts'

/**
 * Returns `queue`, which replaces `before`, with `parted` updated. `gone` is a member that is being removed from the
 * cluster.
 */
export function withParted(state: MetadataState, before: QueueRecord, queue: QueueRecord, gone?: NodeId): QueueRecord {
  if (before.syncSet === queue.syncSet && queue.parted.length === 0) return queue // The common case.
  if (!queue.durable || followsOldRule(state.featureFlags, 'successorsAreUnordered')) return queue
  const left = before.syncSet.filter((node) => !queue.syncSet.includes(node))
  const known = queue.parted.filter((node) => !left.includes(node) && !queue.syncSet.includes(node))
  const parted = [...known, ...left].filter((node) => node !== gone)
  const isSame = parted.length === queue.parted.length && parted.every((node, i) => node === queue.parted[i])
  return isSame ? queue : { ...queue, parted }
}
