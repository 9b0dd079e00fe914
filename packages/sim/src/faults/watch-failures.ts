/** Derives the conditions of a `FailureHistory` from a cluster. It draws no random number, and changes no node. */
import type { QueueUid } from '@warren/kernel'
import { type Condition, FailureHistory } from '../checkers/failure-history.ts'
import type { SimCluster } from '../cluster/sim-cluster.ts'
import type { World } from '../world/world.ts'

/** Call it before the cluster forms. Leader changes are recorded only in a cluster with one history. */
export function watchFailures(world: World, cluster: SimCluster): FailureHistory {
  const { metadata, faults, fabric, network, nodes } = cluster
  const epochs = new Map<QueueUid, number>()
  let leaderChangeIndex = 0
  metadata.onCommitted(() => {
    for (const { uid, epoch } of metadata.committed.queues()) {
      if (epoch !== (epochs.get(uid) ?? epoch)) leaderChangeIndex = metadata.committed.appliedIndex
      epochs.set(uid, epoch)
    }
    history.observe()
  })

  let [brokenCount, jumpedMs] = [0, 0]
  const sample = (): readonly Condition[] => {
    const conditions: Condition[] = faults.lastingCount > 0 || faults.degraded.isActive ? ['delay'] : []
    if (network.hasFaults || fabric.lanes.brokenCount > brokenCount || faults.jumpedMs > jumpedMs)
      conditions.push('failure')
    brokenCount = fabric.lanes.brokenCount
    jumpedMs = faults.jumpedMs

    const newest = cluster.newestMetadata
    for (const { id, isServing, isHealthy, isDiskFull, application, metadata: applied } of nodes.values()) {
      if (!isServing || newest.member(id)?.running !== true) conditions.push(`down ${id}`, 'failure')
      if (!isHealthy) conditions.push('failure')
      if (isDiskFull || application?.messageLog.isDiskFull === true) conditions.push('fullDisk', 'failure')
      if (applied !== undefined && applied.appliedIndex < leaderChangeIndex) conditions.push('leaderChange')
    }
    return conditions
  }

  const history = new FailureHistory(world, sample)
  world.onEvent = () => history.observe()
  return history
}
