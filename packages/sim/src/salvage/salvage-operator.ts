/** The operator of a cluster whose partition has ended: republishes kept messages, and removes a failed node. */
import type { SimCluster } from '../cluster/sim-cluster.ts'
import type { SimNode } from '../cluster/sim-node.ts'
import { queuesOnlyOn } from '../losses/sole-replicas.ts'
import type { World } from '../world/world.ts'

const COMMAND_GAP_MS_MAX = 1_000
const FORGET_MS_MAX = 60_000

/** For the mode `keep`. The command is repeated, because it covers only the messages that are saved by then. */
export function keepRepublishing(world: World, cluster: SimCluster): void {
  const republish = async (): Promise<void> => {
    const saved = world.pick(cluster.hosts)?.savedMessages
    const dryRun = await saved?.republish({}, { isDryRun: true })
    if (dryRun === undefined || !dryRun.entries.some(({ state }) => state === 'kept')) return
    world.note('republish', dryRun)
    await saved?.republish({})
  }
  world.repeat(
    COMMAND_GAP_MS_MAX,
    () => false,
    () => void republish().catch((error: unknown) => world.abort(error)),
  )
}

/** The nodes whose confirmed messages are all on another node of the same side too. */
export function redundantNodes(side: readonly SimNode[]): readonly SimNode[] {
  return side.filter((node) => side.length > 1 && queuesOnlyOn(node, side).length === 0)
}

/** The node fails for good, and is removed as with `forget_cluster_node`. */
export async function removeNode(cluster: SimCluster, node: SimNode): Promise<void> {
  node.break()
  cluster.forget(node, () => {})
  await cluster.poll(`${node.id} is removed`, FORGET_MS_MAX, () => !cluster.nodes.has(node.id))
}
