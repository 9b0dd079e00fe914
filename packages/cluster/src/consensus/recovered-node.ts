/** What a node begins with from what its store has: its Raft server, and the histories that its log goes through. */
import type { Lineage, NodeId, Random } from '@warren/kernel'
import { decodeProposal, FOUNDING_LINEAGE, type Metadata } from '@warren/model'
import { RaftNode } from '@warren/raft'
import type { RaftRecovery } from '../interfaces/raft-store.ts'

/** Its Raft server, with what the store has behind the snapshot. */
export function raftNodeOf(id: NodeId, recovery: RaftRecovery, random: Random): RaftNode {
  const { snapshot, hardState, entries } = recovery
  const snapshotIndex = snapshot?.index ?? 0
  const covered = Math.max(0, snapshotIndex + 1 - (entries[0]?.index ?? 0)) // They follow on one another.
  return new RaftNode({
    id,
    configuration: snapshot?.configuration ?? { voters: [], learners: [] },
    hardState,
    entries: entries.slice(covered),
    snapshotIndex,
    snapshotTerm: snapshot?.term ?? 0,
    appliedIndex: snapshotIndex,
    random,
  })
}

/** The store is as new. */
export function isBlank({ snapshot, entries }: RaftRecovery): boolean {
  return snapshot === undefined && entries.length === 0
}

/** That the log goes through, oldest first. What an applied entry did to the metadata an unapplied one may still do. */
export function lineagesOf({ entries }: RaftRecovery, metadata: Metadata): readonly Lineage[] {
  const lineages: Lineage[] = [FOUNDING_LINEAGE, ...metadata.lineages.map(({ lineage }) => lineage)]
  for (const entry of entries.filter(({ kind, data }) => kind === 'configuration' && data.length > 0)) {
    const proposal = decodeProposal(entry.data)
    if (proposal.ok && proposal.value.command.kind === 'startLineage') lineages.push(proposal.value.command.lineage)
  }
  return lineages
}
