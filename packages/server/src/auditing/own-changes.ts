import type { MetadataAccess } from '@warren/cluster'
import { type ChangeEntry, describeEvent } from '@warren/model'

/**
 * Passes on the changes that this incarnation has proposed, as they are applied. So each change is in the audit log of
 * one node, and a start that replays the Raft log repeats none.
 */
export function watchOwnChanges(metadata: MetadataAccess, proposer: string, note: (entry: ChangeEntry) => void): void {
  metadata.onEvents((events, _index, proposal) => {
    if (proposal?.proposer !== proposer) return
    for (const event of events) for (const entry of describeEvent(event, proposal, metadata.current)) note(entry)
  })
}
