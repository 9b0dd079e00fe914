/**
 * SIM-SETTINGS-1 Without faults, no node takes another member for unreachable, whatever their settings are.
 */
import type { SimCluster } from '../cluster/sim-cluster.ts'
import type { World } from '../world/world.ts'

/** Longer than the `net_ticktime` of every workload. */
const WATCH_MS = 2_500

export async function checkHeartbeats(world: World, cluster: SimCluster): Promise<void> {
  if (cluster.mixedSettings.counts.changedSettings === 0) return
  const subscriptions = cluster.hosts.map(({ id, service }) =>
    service.onReachable((peer, isReachable) => {
      // A node that has started with an outdated list of members dials a removed one for a minute (`PeerBook`).
      const isMember = cluster.newestMetadata.member(peer) !== undefined
      if (!isReachable && isMember) world.abort(`SIM-SETTINGS-1: ${id} takes the healthy node ${peer} for unreachable`)
    }),
  )
  await cluster.pass(WATCH_MS)
  for (const unsubscribe of subscriptions) unsubscribe()
}
