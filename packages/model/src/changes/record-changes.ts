/** Adds the changes of applied commands, and those that nodes report, to the history. */

import type { VhostName } from '@warren/kernel'
import { followsOldRule } from '../formats/old-rules.ts'
import { type RecordChanges, recordedText } from '../schema/change-entry.ts'
import type { Proposal } from '../schema/command.ts'
import type { MetadataEvent } from '../schema/metadata-event.ts'
import { change, type Decision } from '../state/decision.ts'
import type { MetadataState } from '../state/state.ts'
import { type ChangedMetadata, describeEvent } from './describe-event.ts'

/** Adds the events to the history of changes (CHANGES-1), and returns them. */
export function recordEvents(
  state: MetadataState,
  metadata: ChangedMetadata,
  proposal: Proposal | undefined,
  events: readonly MetadataEvent[],
): readonly MetadataEvent[] {
  if (proposal?.origin === undefined || followsOldRule(state.featureFlags, 'changesLackHistory')) return events
  for (let i = 0; i < events.length; i += 1) {
    const event = events[i] as MetadataEvent // Within bounds.
    for (const entry of describeEvent(event, proposal, metadata)) state.changes.add(entry, state.appliedIndex)
    if (event.kind === 'vhostDeleted') state.changes.markVhostDeleted(recordedText(event.vhost.name))
  }
  return events
}

export function decideRecordChanges(state: MetadataState, { entries }: RecordChanges): Decision {
  return change(({ index }) => {
    const deletedAtMs = state.changes.vhostDeletionTimes()
    for (const entry of entries) {
      // A report can be so late that another vhost has the name by now.
      const wasDeleted = entry.atMs < (deletedAtMs.get(entry.vhost) ?? Number.NEGATIVE_INFINITY)
      const isLate = entry.vhost !== '' && (wasDeleted || !state.vhosts.has(entry.vhost as VhostName)) // Only looked up.
      state.changes.addOnce(isLate ? { ...entry, isOfDeletedVhost: true } : entry, index)
    }
  })
}
