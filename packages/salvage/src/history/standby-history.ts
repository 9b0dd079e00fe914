/**
 * Reconstructs the lost history of a member that has no metadata left, such as a ram node that has restarted. The winning
 * history records the epochs up to the fork, so the member keeps those messages, and only later epochs leave its log
 * (PLAN-3).
 */
import type { Epoch, Lineage, NodeId } from '@warren/kernel'
import { FOUNDING_LINEAGE, historyPointOf, type Metadata, type QueueRecord, standbysOf } from '@warren/model'
import type { LostEnd } from './lost-end.ts'
import type { LostHistory, LostQueue } from './lost-history.ts'

/**
 * The queues of the lost history, with those that can be reconstructed from `winner`. A standby member has led nothing,
 * and has only copied the leaders of its lineage.
 */
export function lostQueuesOf(history: LostHistory, winner: Metadata, self: NodeId): readonly LostQueue[] {
  if (history.isComplete || history.wasStandby !== true) return history.queues

  const { shared, next } = forkOf(history, winner)
  if (shared.length === 0) return history.queues // The two histories have forked at an unknown index.

  const queues: LostQueue[] = []
  for (const record of winner.queues()) {
    const { uid, vhost, name } = record
    if (![record.leader, ...record.mirrors, ...standbysOf(record)].includes(self)) continue

    const epochs = epochsIn(winner, shared, record)
    const { epoch = 1 as Epoch, leader = record.leader } = epochs.at(-1) ?? {}
    const extraRanges = extraRangesAtFork(record, epochs, winner, next)
    queues.push({ uid, vhost, name, leader, epoch, epochs, extraRanges, syncSet: record.syncSet, parted: [] })
  }
  return queues
}

/**
 * The epochs of `found` that a node of the old site shares, so that the promoted index applies to its messages (PLAN-4).
 * The node may have led the queue since, so it answers for its own copy. Undefined unless the promotion was the fork.
 */
export function endAtPromotion(
  history: LostHistory,
  winner: Metadata,
  found: QueueRecord,
  self: NodeId,
): LostEnd | undefined {
  const { lastChange } = winner.sites
  if (history.isComplete || lastChange?.isPromoted !== true) return undefined
  const { shared, next } = forkOf(history, winner)
  if (shared.length === 0 || next !== historyPointOf(winner, lastChange.begunAt).lineage) return undefined

  const epochs = epochsIn(winner, shared, found)
  const { epoch = 1 as Epoch } = epochs.at(-1) ?? {}
  const extraRanges = extraRangesAtFork(found, epochs, winner, next)
  return {
    leader: self,
    epoch,
    epochs,
    extraRanges,
    syncSet: [],
    parted: [],
    lineage: history.lineage,
    appliedIndex: 0,
  }
}

/**
 * The extra ranges that both histories have reserved. A promotion ends the last of the `shared` epochs at the fork. After
 * any other fork, its leader may have reserved more in the winning history alone.
 */
function extraRangesAtFork(
  { epochs }: QueueRecord,
  shared: QueueRecord['epochs'],
  winner: Metadata,
  nextLineage: Lineage | undefined,
): number | undefined {
  const { lastChange } = winner.sites
  const last = shared.at(-1)
  const following = epochs.find(({ epoch }) => epoch === (last?.epoch ?? 1) + 1)
  const isForkedByPromotion =
    lastChange?.isPromoted === true && historyPointOf(winner, lastChange.begunAt).lineage === nextLineage
  return isForkedByPromotion && following?.begunAt === lastChange.begunAt ? following.extraRanges : last?.extraRanges
}

/** The winner's lineages up to the lost one, and the one that follows them. */
function forkOf(history: LostHistory, winner: Metadata): { shared: readonly Lineage[]; next: Lineage | undefined } {
  const lineages = [FOUNDING_LINEAGE, ...winner.lineages.map(({ lineage }) => lineage)]
  const sharedCount = lineages.indexOf(history.lineage) + 1
  return { shared: lineages.slice(0, sharedCount), next: lineages[sharedCount] }
}

/** The record lists no first epoch, which both histories share. */
function epochsIn(winner: Metadata, lineages: readonly Lineage[], { epochs }: QueueRecord): QueueRecord['epochs'] {
  return epochs.filter(({ begunAt }) => lineages.includes(historyPointOf(winner, begunAt).lineage))
}
