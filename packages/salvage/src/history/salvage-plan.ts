/**
 * Decides which of a queue's messages are saved to a file, and which leave the log, when this node adopts the winning
 * side's history. Up to the last epoch that both histories share, an index names the same message in both (decision
 * 0011).
 *
 * PLAN-1 A later leader on the winning side has every message that was confirmed while it was in the sync set. So
 * nothing is saved if the lost history still has it in the sync set; otherwise the messages after its removal are
 * saved. The winning side may or may not have those.
 * PLAN-2 The winning side declares the other nodes down one by one, and may promote one of them that never really
 * leads. So all later leaders are considered. A node that left the sync set and then followed the lost history has only
 * what that history left it. If the winning side's leader is on the losing side or has crashed, it returns without its
 * unsynced messages, and any other member of its sync set, or of a quorum queue's last majority, may be promoted first.
 * PLAN-3 Messages of later epochs exist only on the losing side, and their indexes may name other messages on the
 * winning side. They must leave the log.
 * PLAN-8 After a divergence, a member of the sync set may have forgotten messages, so PLAN-1 does not hold. The leader's
 * log says which messages the queue has never had (POSITION-4).
 * PLAN-9 If only one node of a pair has continued, the other returns like any member that was down. It saves nothing, or
 * consumed messages would come again, unless a policy has promoted a mirror that was not in sync, or an empty node has
 * replaced it (WIPED-5).
 */

import { restartIndexOf } from '@warren/broker'
import { EPOCH_INDEXES, type NodeId } from '@warren/kernel'
import {
  commonEpoch,
  commonIndexEnd,
  completeReplicas,
  endOfEpoch,
  hasOtherCopy,
  type QueueRecord,
} from '@warren/model'
import type { LogPosition } from '@warren/recovery'
import { firstLackedBy } from './lost-end.ts'
import type { LostHistory, LostQueue } from './lost-history.ts'
import { promotesAnyMirror } from './lost-history.ts'

export interface SalvagePlan {
  /** Messages from this index on are saved to a file. */
  readonly keepFrom: number
  /** Messages from this index on leave the log. */
  readonly dropFrom: number
  /** Below this index, the surviving queue may have the same message under the same index. */
  readonly comparedBelow: number
}

const NOTHING = Number.POSITIVE_INFINITY
const NO_SALVAGE: SalvagePlan = { keepFrom: NOTHING, dropFrom: NOTHING, comparedBelow: 0 }

/** What is known of the two sides. */
export interface Sides extends Pick<LostHistory, 'isComplete' | 'running'> {
  /** Whether the node is reachable, in the incarnation that the winning side's metadata lists as running. */
  readonly isThere: (node: NodeId) => boolean
}

/**
 * `lost` is the queue in the lost history: undefined if it was deleted there, or that history is incomplete. `found` is
 * the queue on the winning side.
 */
export function planSalvage(
  { isComplete, running, isThere }: Sides,
  lost: LostQueue | undefined,
  found: QueueRecord | undefined,
  self: NodeId,
): SalvagePlan {
  // The winning side has none of the messages, because it lacks the queue.
  if (found === undefined) return { keepFrom: 0, dropFrom: 0, comparedBelow: 0 }

  // The queue stays on this node. No other node has its messages, unless one led it meanwhile.
  const { leader, epochs } = found
  const eligible = completeReplicas(found)
  const staysHere = isOnlyHere(found, self)
  const { epoch: sharedEpoch, successor } = commonEpoch(lost ?? found, found)
  const wasOnlyLedHere = epochs.every((begun) => begun.epoch <= sharedEpoch || begun.leader === self)
  if (staysHere && wasOnlyLedHere && (lost === undefined || lost.leader === self)) return NO_SALVAGE

  if (lost === undefined) {
    // The losing side has deleted the queue, so it has confirmed nothing that must be kept.
    if (isComplete) return leader === self ? NO_SALVAGE : { keepFrom: NOTHING, dropFrom: 0, comparedBelow: 0 }
    // Without the lost history, only the first range of the first epoch is known to be shared.
    return { keepFrom: 0, dropFrom: 2 * EPOCH_INDEXES, comparedBelow: 2 * EPOCH_INDEXES }
  }

  // PLAN-2. The current leader keeps its messages only if it is really running on the winning side.
  const later = epochs.filter((begun) => begun.epoch > sharedEpoch).map((begun) => begun.leader)
  const mayBeReplaced = leader === self || running.includes(leader) || !isThere(leader)
  if (mayBeReplaced) later.push(leader, ...eligible)

  // PLAN-1 saves the shared messages that any of those nodes may lack. PLAN-3 saves and drops all later ones.
  const sharedEnd = commonIndexEnd(lost, found)
  const mayLackAll = successor === 'unknown' || promotesAnyMirror(found)
  const firstLacked = mayLackAll ? 0 : Math.min(sharedEnd, ...later.map((node) => firstLackedBy(node, lost)))
  return { keepFrom: staysHere ? sharedEnd : firstLacked, dropFrom: sharedEnd, comparedBelow: sharedEnd }
}

/** PLAN-8. `position` is that of the winning side's leader, if it has answered. */
export function planAfterDivergence(
  { running }: Pick<LostHistory, 'running'>,
  lost: LostQueue,
  found: QueueRecord,
  self: NodeId,
  position: LogPosition | undefined,
): SalvagePlan {
  const { sharedEpoch = 1 } = lost
  const staysHere = isOnlyHere(found, self)
  if (staysHere && lost.leader === self && !hasOtherCopy(found)) return NO_SALVAGE

  const sharedEnd = Math.min(endOfEpoch(lost, sharedEpoch).min, endOfEpoch(found, sharedEpoch).max)
  const plan = (hadUpTo: number): SalvagePlan => {
    return { keepFrom: Math.min(sharedEnd, hadUpTo + 1), dropFrom: sharedEnd, comparedBelow: sharedEnd }
  }
  if (position === undefined) return plan(staysHere ? NOTHING : 0)
  const restartIndex = restartIndexOf(position, sharedEpoch)
  if (restartIndex !== undefined) return plan(restartIndex)

  // The queue has not restarted without this node. If this node has worked alone, it was the one with the older disk.
  const isIndexReliable = position.lastIndex < sharedEnd || running.every((node) => node === self)
  return plan(isIndexReliable ? position.lastIndex : 0)
}

/** This node is the queue's leader, and no other node can replace it. */
export function isOnlyHere(queue: QueueRecord, self: NodeId): boolean {
  if (queue.leader !== self) return false
  if (promotesAnyMirror(queue)) return queue.mirrors.length === 0
  return completeReplicas(queue).every((node) => node === self)
}
