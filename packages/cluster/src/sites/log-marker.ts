import { hasCapability, isExemptFromMarkers } from '@warren/model'
import { markerData } from '../consensus/log-history.ts'
import type { ClusterHost } from '../host/cluster-host.ts'

/** Appends an entry without a command to the leader's Raft log (DIVERGENCE-5). Returns false if that is impossible now. */
export function appendLogMarker(host: ClusterHost): boolean {
  const { node, metadata, isDiskFull, wake } = host
  // A node with a full disk could not store the entry.
  if (node.role !== 'leader' || [...metadata.members()].some(({ id }) => isDiskFull(id))) return false

  const storedIndex = hasCapability(metadata.featureFlags, 'comparesLogs') ? indexStoredByRunning(host) : 0
  const proposed = node.propose(markerData(node, storedIndex))
  wake()
  return proposed.ok
}

/** MARKER-1. An index that every running member with a Raft log on disk has stored, or 0 if none is known. */
function indexStoredByRunning({ node, metadata, self, detector, canReach, isStoreBehind }: ClusterHost): number {
  let index = metadata.appliedIndex
  for (const member of metadata.members()) {
    const { id, incarnation, running, role, firstNode } = member
    const storesLog = role === 'disc' || firstNode !== undefined
    if (!running || !storesLog) continue
    if (isExemptFromMarkers(metadata, member)) continue // MARKER-4
    if (isStoreBehind(id)) return 0 // DRIVER-7
    if (id === self.id) continue

    // A member that has failed may have lost entries that it had acknowledged without storing them.
    if (!canReach(id) || detector.incarnation(id) > incarnation) return 0
    index = Math.min(index, node.progress(id)?.matchIndex ?? 0)
  }
  return index
}
