/**
 * Decides how many standby replicas a queue keeps (decision 0074).
 *
 * SITE-7 A switchover leaves no queue on fewer disks, counting both sites. All its complete replicas become standby
 * replicas, also in a vhost that is not covered. One is dropped only for a replica of the new site that is in sync, or
 * because the queue's policy asks for fewer.
 */
import type { NodeId } from '@warren/kernel'
import type { ExtraStandbys, QueueRecord } from '../schema/record.ts'
import type { SitesRecord } from '../schema/sites/site.ts'
import { settledStandbysOf } from './standby-replicas.ts'

type MetadataState = { readonly sites: SitesRecord }

/** Whether the operator has selected the queue's vhost for the standby site. */
export function isSelected({ sites }: MetadataState, { vhost }: Pick<QueueRecord, 'vhost'>): boolean {
  return sites.vhosts === undefined || sites.vhosts.includes(vhost)
}

/** Whether the standby site copies the queue. A switchover covers every vhost, so that it loses nothing. */
export function isCovered(state: MetadataState, queue: Pick<QueueRecord, 'vhost' | 'durable'>): boolean {
  return queue.durable && (state.sites.switchover !== undefined || isSelected(state, queue))
}

/** Gives the queue these standby replicas. `nodes` does not include `movingTo`. */
export function withStandbys(
  queue: QueueRecord,
  nodes: readonly NodeId[],
  { diskCount = 0, movingTo }: Partial<Omit<ExtraStandbys, 'nodes'>> = {},
): QueueRecord {
  const [standby, ...others] = nodes
  const extra = movingTo === undefined ? others : [...others, movingTo]
  const hasExtra = standby !== undefined && (extra.length > 0 || diskCount > 0)
  return { ...queue, standby, extraStandbys: hasExtra ? { nodes: extra, diskCount, movingTo } : undefined }
}

/** SITE-7. Returns the queue without the standby replicas that it no longer needs, or else the same object. */
export function withoutSurplusStandbys(state: MetadataState, queue: QueueRecord): QueueRecord {
  const { diskCount = 0, movingTo } = queue.extraStandbys ?? {}
  if (diskCount === 0 || queue.isRestoring === true) return queue // The common case.

  const nodes = settledStandbysOf(queue)
  const usualCount = Number(isSelected(state, queue))
  const neededCount = Math.min(diskCount, replicasAllowed(queue) + usualCount) - queue.syncSet.length
  if (neededCount <= usualCount)
    return withStandbys(queue, nodes.slice(0, Number(isCovered(state, queue))), { movingTo })
  return neededCount < nodes.length ? withStandbys(queue, nodes.slice(0, neededCount), { diskCount, movingTo }) : queue
}

/** The most replicas that the queue's settings ask for in a site of any size. */
function replicasAllowed({ settings: { mirroring } }: QueueRecord): number {
  if (mirroring === undefined) return 1
  if (mirroring.mode === 'nodes') return mirroring.nodes.length
  return mirroring.mode === 'exactly' ? mirroring.count : Number.POSITIVE_INFINITY
}
