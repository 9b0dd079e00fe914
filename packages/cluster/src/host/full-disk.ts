import type { NodeId, NodeName } from '@warren/kernel'
import type { Message } from '@warren/raft'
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
  return withSpace.length * 2 > voters.length ? undefined : metadata.member(full)?.name
}

/** Whether the message acknowledges entries that may not be stored (DRIVER-7). */
export function acknowledgesUnstored({ node }: ClusterHost, message: Message): boolean {
  if (!node.isWriteBehind) return false
  if (message.kind === 'installSnapshotReply') return message.installed
  return message.kind === 'appendEntriesReply' && message.accepted
}
