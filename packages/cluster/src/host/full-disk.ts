import type { NodeId, NodeName } from '@warren/kernel'
import { FULL_DISK_TOLERANCE } from '@warren/model'
import type { ClusterHost } from './cluster-host.ts'

/**
 * Returns a voter whose Raft log has used up its spare space, if the other reachable voters are no majority. The
 * metadata may then not grow, so that the remaining space is left for elections, deletions and failovers.
 */
export function fullDisk({ self, node, metadata, canReach, isDiskFull }: ClusterHost): NodeName | undefined {
  const voters = node.configuration.voters as readonly NodeId[]
  const full = voters.find(isDiskFull)
  if (full === undefined) return undefined
  const withSpace = voters.filter((id) => (id === self.id || canReach(id)) && !isDiskFull(id))
  const isTolerated = withSpace.length * 2 > voters.length && metadata.featureFlags.has(FULL_DISK_TOLERANCE.name)
  return isTolerated ? undefined : metadata.member(full)?.name
}
