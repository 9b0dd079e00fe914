/** A workload can leave members demoted or drained, and the cluster would then place a probe's queues on other nodes. */
import type { SimCluster } from '../../cluster/sim-cluster.ts'

/** Longer than a demotion lasts after any number of relapses. */
const DEMOTION_MS_MAX = 600_000

/** Resolves when every running member accepts leaders and replicas. */
export async function freePlacement(cluster: SimCluster): Promise<void> {
  await cluster.poll('HEALTH-4: no member is demoted', DEMOTION_MS_MAX, () =>
    [...cluster.newestMetadata.members()].every(({ demotion }) => demotion === undefined),
  )
  const drained = [...cluster.newestMetadata.members()].filter(({ isDraining }) => isDraining)
  for (const { id, incarnation } of drained)
    await cluster.commit([{ kind: 'setDraining', node: id, incarnation, isDraining: false }])
}
