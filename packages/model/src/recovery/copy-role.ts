/**
 * The role of one node's copy of a queue or stream, derived from the queue's record. development/recovery-model.md has the
 * transitions. A role does not say whether the node runs: see member-state.ts.
 *
 * Code outside this package and `recovery` uses these functions instead of the record's `parted`, `quorum` and `yielded`,
 * which mean something only in combination. `npm run check` enforces that.
 */
import type { NodeId } from '@warren/kernel'
import type { QueueRecord } from '../schema/record.ts'
import { isStandbyOf } from '../standby/standby-replicas.ts'

export type CopyRole =
  | 'leader'
  /** A mirror in the sync set. */
  | 'inSync'
  /** A mirror that has left the sync set, after which nothing could be confirmed (QUORUM-3). */
  | 'complete'
  /**
   * A mirror that was complete until it found a log that is ahead of its own, after which nothing could be confirmed. It
   * has every confirmed message unless its disk is an older copy (YIELD-3).
   */
  | 'yielded'
  /** A mirror that has left the sync set, and may lack later messages. */
  | 'outdated'
  /** A mirror that is not known to have been in sync. */
  | 'unsynced'
  /** No longer a mirror. The node keeps its copy until the leader releases it (state/parted.ts). */
  | 'parted'
  | 'standby'
  /** A standby replica that a rebalance is still copying. */
  | 'newStandby'
  | 'none'

export function copyRole(queue: QueueRecord, node: NodeId): CopyRole {
  if (queue.leader === node) return 'leader'
  if (queue.mirrors.includes(node)) {
    if (queue.syncSet.includes(node)) return 'inSync'
    if (queue.quorum.includes(node)) return 'complete'
    if (!queue.parted.includes(node)) return 'unsynced'
    return queue.yielded?.includes(node) === true ? 'yielded' : 'outdated'
  }
  if (isStandbyOf(queue, node)) return queue.extraStandbys?.movingTo === node ? 'newStandby' : 'standby'
  return queue.parted.includes(node) ? 'parted' : 'none'
}

type Question = 'isKept' | 'isReplica' | 'isComplete' | 'wasInSync' | 'awaitsRelease'

const ANSWERS: Readonly<Record<CopyRole, Readonly<Record<Question, boolean>>>> = {
  leader: { isKept: true, isReplica: true, isComplete: true, wasInSync: true, awaitsRelease: false },
  inSync: { isKept: true, isReplica: true, isComplete: true, wasInSync: true, awaitsRelease: false },
  complete: { isKept: true, isReplica: true, isComplete: true, wasInSync: true, awaitsRelease: false },
  yielded: { isKept: true, isReplica: true, isComplete: false, wasInSync: true, awaitsRelease: false },
  outdated: { isKept: true, isReplica: true, isComplete: false, wasInSync: true, awaitsRelease: false },
  unsynced: { isKept: true, isReplica: true, isComplete: false, wasInSync: false, awaitsRelease: false },
  parted: { isKept: true, isReplica: false, isComplete: false, wasInSync: true, awaitsRelease: true },
  standby: { isKept: true, isReplica: false, isComplete: false, wasInSync: false, awaitsRelease: false },
  newStandby: { isKept: true, isReplica: false, isComplete: false, wasInSync: false, awaitsRelease: false },
  none: { isKept: false, isReplica: false, isComplete: false, wasInSync: false, awaitsRelease: false },
}

/** True if the node must not delete its messages of the queue. */
export function keepsCopy(queue: QueueRecord, node: NodeId): boolean {
  return ANSWERS[copyRole(queue, node)].isKept
}

/** True for the leader and its mirrors. */
export function hostsReplica(queue: QueueRecord, node: NodeId): boolean {
  return ANSWERS[copyRole(queue, node)].isReplica
}

/** True if the node can lead without losing a confirmed message. `completeReplicas` lists those nodes. */
export function hasCompleteCopy(queue: QueueRecord, node: NodeId): boolean {
  return ANSWERS[copyRole(queue, node)].isComplete
}

/** True if confirms have depended on the node's copy, so that the cluster may fall back on it. */
export function wasInSync(queue: QueueRecord, node: NodeId): boolean {
  return ANSWERS[copyRole(queue, node)].wasInSync
}

/** True if the node keeps its copy only until the leader releases it. */
export function awaitsRelease(queue: QueueRecord, node: NodeId): boolean {
  return ANSWERS[copyRole(queue, node)].awaitsRelease
}

/** True if the node was in the sync set and is outside it now, whether or not it is still a mirror. */
export function hasLeftSyncSet(queue: QueueRecord, node: NodeId): boolean {
  return queue.parted.includes(node)
}

/** The nodes of the primary site that keep a copy: the leader, the mirrors, and then the parted replicas. */
export function primaryCopies({ leader, mirrors, parted }: QueueRecord): readonly NodeId[] {
  return [leader, ...mirrors, ...parted.filter((node) => !mirrors.includes(node))]
}

/** True if no other node of the primary site keeps a copy. */
export function isLeaderAlone({ mirrors, parted }: QueueRecord): boolean {
  return mirrors.length === 0 && parted.length === 0
}

/** True if every mirror is in sync, and no parted replica awaits its release. */
export function areAllCopiesInSync({ mirrors, syncSet, parted }: QueueRecord): boolean {
  return syncSet.length === mirrors.length + 1 && parted.length === 0
}
