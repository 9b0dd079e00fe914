/** Sets the simulated cluster up for workloads in which members change and sides continue alone. */
import { DEFAULT_CLUSTER_SETTINGS } from '@warren/cluster'
import type { ClusterSafety } from '../checkers/cluster-safety.ts'
import { SimCluster } from '../cluster/sim-cluster.ts'
import type { World } from '../world/world.ts'
import type { MetadataNode } from './metadata-node.ts'
import type { RunPlan } from './run-plan.ts'

/** A small limit lets many events happen between the turns of one batch. */
const TURN_CHANGES_MAX = 2
/** The workload hardly uses the data lanes, and polling them more often would take much of a run. */
const RECONNECT_MS = 300

/** `safety` sees the Raft messages of `nodes`, which the caller adds to. */
export function changingCluster(
  world: World,
  { handling, snapshotLogBytes }: Pick<RunPlan, 'handling' | 'snapshotLogBytes'>,
  safety: ClusterSafety,
  nodes: readonly MetadataNode[],
): SimCluster {
  const cluster = new SimCluster(world, {
    partitionHandling: handling,
    mayMixPartitionHandling: true,
    heartbeatMs: DEFAULT_CLUSTER_SETTINGS.heartbeatMs,
    hasOneHistory: false,
    cluster: { snapshotLogBytes, turnChangesMax: TURN_CHANGES_MAX },
  })
  cluster.fabric.reconnectMs = RECONNECT_MS
  cluster.control.onSend = (from, _to, message) => {
    const sender = nodes.find(({ id }) => id === from)
    if (sender === undefined) return
    if (message.kind === 'raft') safety.sent(sender, message.lineage, message.message)
    else if (message.kind === 'heartbeat') safety.follows(sender, message.lineage)
  }
  cluster.control.onArrive = (from, to, message) => {
    if (message.kind !== 'heartbeat') world.note(to, '<-', from, message)
  }
  return cluster
}
