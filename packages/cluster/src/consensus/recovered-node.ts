/** Derives a node's initial state from the contents of its Raft store. */
import type { Lineage, NodeId, Random } from '@warren/kernel'
import { decodeProposal, FOUNDING_LINEAGE, Metadata } from '@warren/model'
import { RaftNode } from '@warren/raft'
import type { Peer } from '../interfaces/control.ts'
import type { RaftRecovery } from '../interfaces/raft-store.ts'
import { electedTermData } from './log-history.ts'

/** Creates the Raft node from the snapshot and the entries after it. */
export function raftNodeOf(id: NodeId, recovery: RaftRecovery, random: Random): RaftNode {
  const { snapshot, hardState, entries } = recovery
  const snapshotIndex = snapshot?.index ?? 0
  const covered = Math.max(0, snapshotIndex + 1 - (entries[0]?.index ?? 0)) // Entries have no gaps.
  const node: RaftNode = new RaftNode({
    id,
    configuration: snapshot?.configuration ?? { voters: [], learners: [] },
    hardState,
    entries: entries.slice(covered),
    snapshotIndex,
    snapshotTerm: snapshot?.term ?? 0,
    appliedIndex: snapshotIndex,
    random,
    firstEntryData: () => electedTermData(node, random),
  })
  return node
}

/** Whether the store is empty. */
export function isBlank({ snapshot, entries }: RaftRecovery): boolean {
  return snapshot === undefined && entries.length === 0
}

/** The lineages that the log passes through, oldest first, including those of entries that are not applied yet. */
export function lineagesOf({ entries }: RaftRecovery, metadata: Metadata): readonly Lineage[] {
  const lineages: Lineage[] = [FOUNDING_LINEAGE, ...metadata.lineages.map(({ lineage }) => lineage)]
  for (const entry of entries.filter(({ kind, data }) => kind === 'configuration' && data.length > 0)) {
    const proposal = decodeProposal(entry.data)
    if (proposal.ok && proposal.value.command.kind === 'startLineage') lineages.push(proposal.value.command.lineage)
  }
  return lineages
}

/** The ids of the contacts that no stored configuration lists. */
export function newContactsOf({ snapshot, entries }: RaftRecovery, contacts: readonly Peer[]): ReadonlySet<string> {
  const ids = new Set<string>(contacts.map(({ id }) => id))
  const configurations = entries.flatMap(({ configuration }) => configuration ?? [])
  if (snapshot !== undefined) configurations.push(snapshot.configuration)
  for (const { voters, learners } of configurations) for (const id of [...voters, ...learners]) ids.delete(id)
  return ids
}

/** Why a start cannot be forced (force_boot, forget_cluster_node --offline), or undefined if it can. */
export function whyNotForced(self: NodeId, hasMetadata: boolean, recovery: RaftRecovery): string | undefined {
  if (!hasMetadata) return 'this node has no metadata to start from'
  const { snapshot } = recovery
  // A forced start commits the whole log.
  const restored = snapshot === undefined ? new Metadata() : Metadata.restore(snapshot.state)
  const metadata = endOfHistory(restored, snapshot?.index ?? 0, recovery)
  return metadata.member(self)?.isStandby === true
    ? 'this node is a standby member: promote its site instead'
    : undefined
}

/**
 * Applies the log after `appliedIndex` to `metadata`, committed or not; the caller must own `metadata`. A node confirms
 * a message only after its log holds the entry that allowed it, so the result covers everything the node confirmed.
 * The exception is an entry that waited for disk space (DRIVER-7), during which the disk alarm blocks publishers.
 */
export function endOfHistory(metadata: Metadata, appliedIndex: number, recovery: RaftRecovery): Metadata {
  const begunIndex = metadata.unfinished?.index ?? appliedIndex
  metadata.applySlice(Number.POSITIVE_INFINITY)
  for (const { index, data } of recovery.entries) {
    if (index <= begunIndex || data.length === 0) continue
    const proposal = decodeProposal(data)
    if (!proposal.ok) break // Written by a newer version, so the later entries cannot be applied either.
    metadata.apply(index, proposal.value)
  }
  return metadata
}
