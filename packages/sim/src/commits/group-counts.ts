/** Counts the groups that concurrent commits form on all nodes, so that a test can require them of a workload. */
import { ALONE_MAX, type GroupCounts } from '@warren/transactions'
import type { SimCluster } from '../cluster/sim-cluster.ts'

/** If this many workers commit at the same moment on the same queues, the last four form a group (GROUPED-1). */
export const CROWD_SIZE = ALONE_MAX + 4

/** Call it before the cluster forms. The returned function gives the totals, which include the nodes that have ended. */
export function countGroups(cluster: SimCluster): () => GroupCounts {
  const ofBrokers: Readonly<GroupCounts>[] = []
  cluster.brokerWatchers.push(({ broker }) => ofBrokers.push(broker.commitGroups))
  const total = (name: keyof GroupCounts): number => ofBrokers.reduce((sum, counts) => sum + counts[name], 0)
  return () => ({
    commitGroups: total('commitGroups'),
    groupedCommits: total('groupedCommits'),
    dissolvedGroups: total('dissolvedGroups'),
  })
}
