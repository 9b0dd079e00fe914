import type { MetadataService } from '@warren/cluster'
import type { NodeId } from '@warren/kernel'
import type { SimDisk } from '../../disk/sim-disk.ts'

interface ObservedNode {
  readonly id: NodeId
  readonly disk: SimDisk
  readonly service: MetadataService | undefined
}

/** DRIVER-7: a fault has delayed the node's disk, and its heartbeats say that it has not stored all its entries. */
export function isBehindSlowDisk({ id, disk, service }: ObservedNode): boolean {
  return disk.wasDelayed && service?.vitals(id)?.isWriteBehind === true
}
