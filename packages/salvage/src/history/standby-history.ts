/**
 * Reconstructs the lost history of a standby member that has no metadata left, such as a ram node that has restarted. The
 * member has led nothing, and has only copied the leaders of its lineage. The winning history records their epochs up to
 * the fork, so the member keeps those messages, and only later epochs leave its log (PLAN-3).
 */
import type { Epoch, NodeId, QueueUid } from '@warren/kernel'
import { FOUNDING_LINEAGE, type Metadata, placeOfQueue } from '@warren/model'
import type { LostHistory, LostQueue } from './lost-history.ts'

/** The queues of the lost history, with those that can be reconstructed from `winner`. */
export function lostQueuesOf(history: LostHistory, winner: Metadata, self: NodeId): readonly LostQueue[] {
  if (history.isComplete || history.wasStandby !== true) return history.queues

  const lineages = [FOUNDING_LINEAGE, ...winner.lineages.map(({ lineage }) => lineage)]
  const shared = lineages.slice(0, lineages.indexOf(history.lineage) + 1)
  if (shared.length === 0) return history.queues // The two histories have forked at an unknown place.

  const queues: LostQueue[] = []
  for (const record of winner.queues()) {
    const { uid, vhost, name } = record
    if (![record.leader, ...record.mirrors, record.standby].includes(self)) continue

    // An epoch's beginning is encoded like a uid. The record lists no first epoch, which both histories share.
    const epochs = record.epochs.filter(({ begunAt }) => shared.includes(placeOfQueue(begunAt as QueueUid).lineage))
    const { epoch = 1 as Epoch, leader = record.leader } = epochs.at(-1) ?? {}
    queues.push({ uid, vhost, name, leader, epoch, epochs, syncSet: record.syncSet, parted: [] })
  }
  return queues
}
