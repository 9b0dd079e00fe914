import type { DeadByType, Histogram } from '@warren/broker'
import type { NodeName } from '@warren/kernel'

/** The figures that a node's metrics show in addition to its `NodeTotals`. */
export interface ScrapedFacts {
  /** The body sizes of published messages since the node started. */
  readonly messageBytes: Histogram
  /** The time from enqueue to first delivery, since the node started. */
  readonly waitsMs: Histogram
  /** The age of the oldest ready message in the queues that the node leads; 0 without one. */
  readonly oldestWaitMs: number
  /** The trace spans that a collector accepted, and those that were dropped. */
  readonly spans: { readonly sent: number; readonly lost: number }
  readonly deadLettered: DeadByType
  /** Messages that were discarded because their queue has no dead letter exchange. */
  readonly dropped: DeadByType
  /** Messages that were damaged on this node's disk and had no other replica, since the node started. */
  readonly damaged: number
  readonly connections: ConnectionSums
  readonly channels: ChannelSums
  /** This node's state of the metadata Raft group. */
  readonly raft: {
    readonly term: number
    readonly commitIndex: number
    readonly appliedIndex: number
    readonly lastIndex: number
    readonly snapshotIndex: number
    readonly commitLatencyMs: number
  }
  readonly peers: readonly { readonly name: NodeName; readonly reachable: boolean }[]
}

export interface ConnectionSums {
  /** The four counters are totals since the node started. */
  readonly receivedBytes: number
  readonly receivedCount: number
  readonly sentBytes: number
  readonly sentCount: number
  /** The current value. */
  readonly sendPending: number
}

/** Current values. */
export interface ChannelSums {
  readonly messagesUnacknowledged: number
  readonly messagesUnconfirmed: number
  readonly messagesUncommitted: number
  readonly acksUncommitted: number
  readonly prefetchCount: number
  readonly globalPrefetchCount: number
}
