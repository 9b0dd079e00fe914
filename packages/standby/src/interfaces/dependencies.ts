import type { MetadataAccess, MetadataService } from '@warren/cluster'
import type { Clock, Incarnation, Log, NodeId, Timers } from '@warren/kernel'

/** The services that all parts of this package use. */
export interface Dependencies {
  readonly self: NodeId
  readonly incarnation: Incarnation
  readonly cluster: MetadataAccess & Pick<MetadataService, 'markLog' | 'mismatch' | 'vitals'>
  readonly clock: Clock
  readonly timers: Timers
  readonly log: Log
}
