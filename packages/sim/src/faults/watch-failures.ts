/** Derives the conditions of a `FailureHistory` from a cluster. It draws no random number, and changes no node. */
import type { NodeId, QueueUid } from '@warren/kernel'
import { isBelowMinimum } from '@warren/model'
import { type Condition, FailureHistory } from '../checkers/failure-history.ts'
import type { SimCluster } from '../cluster/sim-cluster.ts'
import type { SimNode } from '../cluster/sim-node.ts'
import type { World } from '../world/world.ts'

/** All checks of a workload read the same history. */
const HISTORIES = new WeakMap<SimCluster, FailureHistory>()

/** Call it before the cluster forms. Queues are watched only in the default vhost, and with one history. */
export function watchFailures(world: World, cluster: SimCluster): FailureHistory {
  const history = HISTORIES.get(cluster) ?? beginHistory(world, cluster)
  HISTORIES.set(cluster, history)
  return history
}

function beginHistory(world: World, cluster: SimCluster): FailureHistory {
  const { metadata, faults, fabric, network, nodes } = cluster
  const epochs = new Map<QueueUid, number>()
  const leaders = new Map<string, NodeId>()
  /** The Raft index of each queue's latest leader change. */
  const leaderChanges = new Map<Condition, number>()
  let minorities: Condition[] = []
  /** The conditions that have held for an instant since the last sample. */
  const instants: Condition[] = []
  metadata.onCommitted(() => {
    minorities = []
    for (const queue of metadata.committed.queues()) {
      const { uid, vhost, name, epoch, leader } = queue
      if (vhost !== '/') continue
      if (epoch !== (epochs.get(uid) ?? epoch)) {
        leaderChanges.set(`leaderChange ${name}`, metadata.committed.appliedIndex)
        instants.push(`leaderChange ${name}`)
      }
      if (isBelowMinimum(queue)) minorities.push(`minority ${name}`)
      epochs.set(uid, epoch)
      leaders.set(name, leader)
    }
    history.observe()
  })
  fabric.lanes.recordBreak = (node, peer) => instants.push(`cut ${node} ${peer}`, 'failure')

  let jumpedMs = 0
  /** A node that is still joining has not failed. */
  const joined = new Set<SimNode>()
  const sample = (): readonly Condition[] => {
    const conditions: Condition[] = faults.lastingCount > 0 || faults.degraded.isActive ? ['delay'] : []
    conditions.push(...minorities, ...instants.splice(0))
    if (network.hasFaults) conditions.push('failure', ...cutLinks(cluster))
    if (faults.jumpedMs > jumpedMs) conditions.push('clockJump', 'failure')
    jumpedMs = faults.jumpedMs

    let oldestIndex = Number.POSITIVE_INFINITY
    const newest = cluster.newestMetadata
    for (const node of nodes.values()) {
      const { id, isServing, isHealthy, isDiskFull, application, metadata: applied } = node
      if (isServing && newest.member(id)?.running === true) joined.add(node)
      else if (joined.has(node)) conditions.push(`down ${id}`, `failed ${id}`, 'failure')
      if (!isHealthy) conditions.push(`failed ${id}`, 'failure')
      if (isDiskFull || application?.messageLog.isDiskFull === true)
        conditions.push('fullDisk', `failed ${id}`, 'failure')
      oldestIndex = Math.min(oldestIndex, applied?.appliedIndex ?? oldestIndex)
    }
    for (const [change, index] of leaderChanges) if (oldestIndex < index) conditions.push(change)
    return conditions
  }

  const history = new FailureHistory(world, sample, (queue) => leaders.get(queue))
  world.eventWatchers.push(() => history.observe())
  return history
}

function cutLinks({ nodes, network }: SimCluster): readonly Condition[] {
  const cut: Condition[] = []
  for (const from of nodes.keys()) {
    for (const to of nodes.keys()) if (network.isCut(from, to)) cut.push(`cut ${from} ${to}`)
  }
  return cut
}
