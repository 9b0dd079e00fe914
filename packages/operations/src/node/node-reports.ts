/** A node's reports on the cluster and on the queues that it leads. */

import type {
  DeduplicationFacts,
  LostMessages,
  QueueContents,
  QueueStatistics,
  QueueTrend,
  QueueWaits,
  RecentRates,
} from '@warren/broker'
import type { QueueRecord } from '@warren/model'

/** One node's view of the cluster. */
export type NodeView = {
  /** The name of the metadata leader. */
  readonly leader: string | null
  /** The names of the reachable nodes. */
  readonly reaches: readonly string[]
  /** When each node became unreachable, in milliseconds since 1970. Absent from older nodes. */
  readonly misses_since?: Readonly<Record<string, number>>
  /** `alone`: the node serves clients without the other nodes. */
  readonly partition: 'paused' | 'alone' | null
  /** Advice for the operator while there is no metadata quorum. */
  readonly way_out: string | null
}

/** The state of a queue on its leader. */
export interface LeaderQueueState {
  readonly record: QueueRecord
  readonly numbers: QueueStatistics
  readonly trend: QueueTrend | undefined
  /** Messages wait, and no consumer has credit for one. */
  readonly isHeldUp: boolean
  /** An exclusive or single active consumer receives all messages. */
  readonly isOneServed: boolean
  /** Messages that were damaged on disk, in the order of the queue. */
  readonly lost: readonly LostMessages[]
}

/** A quorum queue's last assigned index, its last confirmed index, and the index that each replica has reached. */
export type ReplicationFacts = {
  readonly last: number
  readonly safe: number
  /** By node id. */
  readonly reached: { readonly [node: string]: number }
}

/**
 * `replication` is set for a quorum queue, and `syncing` counts the messages sent to mirrors that are synchronising. The
 * content statistics are computed only on request, and not by older nodes.
 */
export type LeaderStatistics = QueueStatistics &
  Partial<QueueContents> &
  Partial<QueueWaits> &
  DeduplicationFacts & {
    readonly syncing?: number
    readonly replication?: ReplicationFacts
    /** Absent for a queue that is not in use, and from older nodes. */
    readonly recent?: RecentRates
  }

/** The statistics are plain numbers, so nodes exchange them unchanged. */
export type StatisticsJson = { readonly [Field in keyof LeaderStatistics]: LeaderStatistics[Field] }
