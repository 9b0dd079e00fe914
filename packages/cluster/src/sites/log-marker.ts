import { isExemptFromMarkers, type MemberRecord, type Metadata } from '@warren/model'
import { markerData } from '../consensus/log-history.ts'
import { hasPlainMarkers } from '../formats/disabled-flags.ts'
import type { ClusterHost } from '../host/cluster-host.ts'

/** Appends an entry without a command to the leader's Raft log (DIVERGENCE-5). Returns false if that is impossible now. */
export function appendLogMarker(host: ClusterHost): boolean {
  const { node, metadata, isDiskFull, wake } = host
  // A node with a full disk could not store the entry.
  if (node.role !== 'leader' || metadata.members().some(({ id }) => isDiskFull(id))) return false

  const members = markedMembers(metadata)
  const storedIndex = hasPlainMarkers(metadata) ? 0 : indexStoredBy(host, members)
  const markedNodes = storedIndex === 0 ? [] : members.map(({ id }) => id)
  const proposed = node.propose(markerData(node, storedIndex, markedNodes))
  wake()
  return proposed.ok
}

/** The running members with a Raft log on disk, except those that are exempt (MARKER-4). */
function markedMembers(metadata: Metadata): readonly MemberRecord[] {
  return metadata.members().filter((member) => {
    const storesLog = member.role === 'disc' || member.firstNode !== undefined
    return member.running && storesLog && !isExemptFromMarkers(metadata, member)
  })
}

/** MARKER-1. An index that all the members have stored, or 0 if none is known. */
function indexStoredBy(host: ClusterHost, members: readonly MemberRecord[]): number {
  const { node, metadata, self, detector, canReach, isStoreBehind } = host
  let index = metadata.appliedIndex
  for (const { id, incarnation } of members) {
    if (isStoreBehind(id)) return 0 // Its restart could lose the marker.
    if (id === self.id) continue

    // A member that has failed may have lost entries that it had acknowledged without storing them.
    if (!canReach(id) || detector.incarnation(id) > incarnation) return 0
    index = Math.min(index, node.progress(id)?.matchIndex ?? 0)
  }
  return index
}
