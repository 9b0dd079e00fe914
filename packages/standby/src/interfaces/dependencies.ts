import type { MetadataAccess } from '@warren/cluster'
import type { Clock, Incarnation, Log, NodeId, Timers } from '@warren/kernel'

/** The services that all parts of this package use. */
export interface Dependencies {
  readonly self: NodeId
  readonly incarnation: Incarnation
  readonly cluster: MetadataAccess
  readonly clock: Clock
  readonly timers: Timers
  readonly log: Log
}
