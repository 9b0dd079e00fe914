import { skippedEntryData } from '../consensus/log-history.ts'
import type { ClusterHost } from '../host/cluster-host.ts'

/** Appends an entry without effect to the leader's Raft log (DIVERGENCE-5). Returns false if that is impossible now. */
export function appendLogMarker({ node, metadata, isDiskFull, wake }: ClusterHost): boolean {
  // A node with a full disk could not store the entry.
  if (node.role !== 'leader' || [...metadata.members()].some(({ id }) => isDiskFull(id))) return false

  const proposed = node.propose(skippedEntryData(node))
  wake()
  return proposed.ok
}
