import type { Lineage, NodeId } from '@warren/kernel'
import { drawLineage, type Initiator } from '@warren/model'
import type { LineageStart } from '../consensus/metadata-replica.ts'
import { whyNotForced } from '../consensus/recovered-node.ts'
import type { RaftRecovery } from '../interfaces/raft-store.ts'
import type { ClusterHost } from './cluster-host.ts'

/** Carries out `force_boot` or `forget_cluster_node --offline`, or logs why that is impossible. */
export function forceStart(
  { self, node, metadata, lineage: from, random, log, isWhole }: ClusterHost,
  recovery: RaftRecovery,
  { forget: forgotten, actor }: Initiator & { readonly forget: readonly NodeId[] },
  startLineage: (lineage: Lineage, how: LineageStart, initiator: Initiator) => void,
): void {
  const to = drawLineage(random, metadata.lineages)
  const obstacle = whyNotForced(self.id, node.lastIndex > 0 && isWhole(), recovery)
  if (obstacle === undefined) {
    log.warn('forced start: continuing without the other nodes', { from, to, forgotten })
    startLineage(to, { forgotten, takesOver: true }, { actor })
  } else log.error('the start cannot be forced', { reason: obstacle })
}
