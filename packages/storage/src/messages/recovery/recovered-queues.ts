/** The recovered state of a queue, in typed arrays to avoid an object per message. */
import type { Epoch, LogIndex, QueueUid } from '@warren/kernel'
import type { Notes } from '../tables/note-table.ts'

export interface RecoveredQueue {
  /** The positions of the live messages, in the order of `indexes`. The queue owns one reference to each. */
  readonly positions: Float64Array
  /** Strictly ascending. */
  readonly indexes: Float64Array
  /** The body size of each message, or `-1 - size` if the message has its own TTL. */
  readonly bodies: Int32Array
  /** The sum of those sizes, which takes too long to compute at once for millions. Undefined if it is unknown. */
  readonly bodyBytes?: number | undefined
  /** Indexes up to this one must never be assigned again for this uid. */
  readonly lastIndex: LogIndex
  /** The epoch of the operation with `lastIndex`. */
  readonly lastEpoch: Epoch
  readonly notes: Notes
}

/** The caller deletes each queue that it takes over, because the map would otherwise retain 20 bytes per message. */
export type RecoveredQueues = Map<QueueUid, RecoveredQueue>
