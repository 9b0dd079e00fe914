/** The facts in the metadata on which a round depends. Each function is O(members). */
import type { MetadataAccess } from '@warren/cluster'
import { isMemberAbsent, type Metadata, possibleSplits } from '@warren/model'
import type { Obstacle } from '../interfaces/status.ts'

/** Changes with every change after which earlier marks say nothing about the present nodes and replicas. */
export function viewOf(metadata: Metadata): string {
  const { assignedAt, rebalanceBegunAt, switchover } = metadata.sites
  const members = [...metadata.allMembers()]
    .filter((member) => !isMemberAbsent(member))
    .map(({ id, incarnation, returns }) => [id, incarnation, returns])
  return JSON.stringify([
    metadata.lineage,
    assignedAt,
    rebalanceBegunAt,
    switchover,
    members,
    possibleSplits(metadata).version,
  ])
}

/** Finds a reason why confirmed messages may exist that no running node answers for. */
export function uncoveredMessages(cluster: MetadataAccess): Obstacle | undefined {
  const queues = cluster.current.coveredDownCount
  return queues > 0 ? { kind: 'queuesDown', queues } : possiblePartition(cluster)
}

export function possiblePartition({ current: metadata, suspectsSplit }: MetadataAccess): Obstacle | undefined {
  const mayBeSplit = metadata.apart.length > 0 || possibleSplits(metadata).isOngoing || suspectsSplit
  return mayBeSplit ? { kind: 'partition' } : undefined
}

export function unreachableStandbys(cluster: MetadataAccess): Obstacle | undefined {
  const nodes = [...cluster.current.standbyMembers()].filter(({ id }) => !cluster.reachable(id)).map(({ name }) => name)
  return nodes.length === 0 ? undefined : { kind: 'standbyUnreachable', nodes }
}
