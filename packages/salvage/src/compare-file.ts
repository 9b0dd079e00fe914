/** Finds the messages of a salvaged file that its queue has, or has had since a promotion. Republishing skips them. */
import { commonIndexEnd, type History, type QueueRecord } from '@warren/model'
import { type Runs, runsBelow, runsWithout, unionOf } from './copies/runs.ts'
import type { SalvageFileFacts } from './files/salvage-file-facts.ts'
import { firstUnknownToNewSite } from './history/promotion-plan.ts'
import { askPromotedIndexes, askStored, type SalvagePeers } from './salvage-question.ts'

/** The messages that have yet to be compared with `queue`, which is a record of the history `lineage`. */
export function uncomparedRuns(facts: SalvageFileFacts, queue: QueueRecord, lineage: number): Runs {
  const { compared, comparedIn, uid, held, lost } = facts
  if (held !== undefined || queue.uid !== uid) return []
  if (comparedIn === lineage) return compared

  // The runs were chosen for an earlier history. An index names the same message only up to the common epoch.
  return lost === undefined ? [] : runsBelow(compared, commonIndexEnd(lost, queue))
}

/**
 * Undefined if the queue's leader does not answer. Messages that the queue has already delivered and removed are missed,
 * and so duplicated, unless the promoted index covers them.
 */
export async function findStored(
  peers: SalvagePeers,
  facts: SalvageFileFacts,
  queue: QueueRecord,
  lineage: number,
  winner: History,
): Promise<Runs | undefined> {
  const { uid, lost, promotion, promotions = 0 } = facts
  const runs = uncomparedRuns(facts, queue, lineage)

  // PLAN-4. The leader may have been unavailable when the file was saved.
  let had: Runs = []
  if (promotion !== undefined) {
    const reported = await askPromotedIndexes(peers, queue.leader, { lineage, promotions, uids: [uid] })
    const promoted = reported.get(uid)
    if (promoted === undefined) return undefined
    const covered = runsBelow(runs, firstUnknownToNewSite(lost, queue, promoted.index, winner))
    had = runsWithout(covered, promoted.damaged) // The new site has lost its damaged messages.
  }

  const held = await askStored(peers, queue.leader, { lineage, uid, runs: runsWithout(runs, had) })
  return held && unionOf(had, held)
}
