/**
 * The plan of salvage-plan.ts for a history that has lost to a forced promotion (decision 0069). The promoted replica was in
 * no sync set, so its *promoted index* says what it had: every message of its history up to that index.
 *
 * PLAN-4 Messages up to the promoted index are not saved, whatever the new site has done with them since. Without that
 * index, the new site may lack any message.
 * PLAN-5 A promoted index of an epoch that the lost history lacks describes a later leader's messages. It covers only what
 * the leaders up to that epoch had (PLAN-1).
 * PLAN-6 A promoted index holds only for the promotion that ended the lost history. After a later change of the primary
 * site it describes the messages of another site.
 * PLAN-7 A promoted index does not cover the messages that the new site has recorded as lost to disk damage.
 */
import { EPOCH_INDEXES, type NodeId } from '@warren/kernel'
import {
  COMMIT_QUEUE,
  commonEpoch,
  commonIndexEnd,
  endOfEpoch,
  epochOfIndex,
  type History,
  historyPointOf,
  type QueueRecord,
} from '@warren/model'
import { firstLackedBy, type LostEnd } from './lost-end.ts'
import { isOnlyHere, type SalvagePlan } from './salvage-plan.ts'

export function planAfterPromotion(
  lost: LostEnd | undefined,
  found: QueueRecord,
  promotedIndex: number | undefined,
  self: NodeId,
  winner: History,
): SalvagePlan {
  const sharedEnd = sharedEndOf(lost, found, sharedEpochOf(lost, found, winner, promotedIndex))
  const keepFrom = isOnlyHere(found, self) ? sharedEnd : firstUnknownToNewSite(lost, found, promotedIndex, winner)
  return { keepFrom, dropFrom: sharedEnd, comparedBelow: sharedEnd }
}

/** The first index of a message that the new site may never have had. */
export function firstUnknownToNewSite(
  lost: LostEnd | undefined,
  found: QueueRecord,
  promotedIndex: number | undefined,
  winner: History,
): number {
  if (promotedIndex === undefined) return 0 // Without that index, the new site may lack any message.
  const sharedEpoch = sharedEpochOf(lost, found, winner, promotedIndex)
  const promotedEpoch = epochOfIndex(found, promotedIndex)
  const sharedEnd = sharedEndOf(lost, found, sharedEpoch)
  if (promotedEpoch <= sharedEpoch) return Math.min(promotedIndex + 1, sharedEnd)

  // An index of an epoch that the lost history lacks covers only what the earlier leaders had.
  const later = found.epochs.filter(({ epoch }) => epoch > sharedEpoch && epoch <= promotedEpoch)
  if (lost === undefined || later.length < promotedEpoch - sharedEpoch) return 0
  return Math.min(sharedEnd, ...later.map(({ leader }) => firstLackedBy(leader, lost)))
}

/**
 * The new site rolls back the staged messages of a commit whose decision it lacks. So a saved decision needs all staged
 * messages with it, including those that the new site has had.
 */
export function isSavedWhole({ name }: Pick<QueueRecord, 'name'>): boolean {
  return name === COMMIT_QUEUE
}

/** The first index that may name different messages in the two histories. */
function sharedEndOf(lost: LostEnd | undefined, found: QueueRecord, sharedEpoch: number): number {
  if (lost === undefined) return 2 * EPOCH_INDEXES
  const isForgotten = sharedEpoch > commonEpoch(lost, found).epoch
  return isForgotten ? endOfEpoch(found, sharedEpoch).min : commonIndexEnd(lost, found)
}

/**
 * The lost history may have forgotten the common epoch. It still shares the epoch of the promoted index if it has applied
 * the entry that began it: the standby had messages of that epoch, so the entry was committed.
 */
function sharedEpochOf(lost: LostEnd | undefined, found: QueueRecord, winner: History, promotedIndex = 0): number {
  if (lost === undefined) return 1
  const known = commonEpoch(lost, found).epoch
  const promotedEpoch = epochOfIndex(found, promotedIndex)
  const promoted = found.epochs.find(({ epoch }) => epoch === promotedEpoch)
  if (promoted === undefined) return known

  const { lineage, index } = historyPointOf(winner, promoted.begunAt)
  const wasApplied = lineage === lost.lineage && index <= lost.appliedIndex && promoted.epoch <= lost.epoch
  return wasApplied ? Math.max(known, promoted.epoch) : known
}
