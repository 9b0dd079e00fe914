/** What recovery found of the queues: numbers in typed arrays, no object per message. */
import type { Epoch, LogIndex, QueueUid } from '@warren/kernel'
import type { Notes } from '../tables/note-table.ts'

export interface RecoveredQueue {
  /** Where the live messages lie, in the order of `indexes`. Each counts one reference: the queue releases it. */
  readonly positions: Float64Array
  /** Strictly ascending. */
  readonly indexes: Float64Array
  /** Of each its body octets; -1 less those, if it has a time to live of its own. */
  readonly bodies: Int32Array
  /** No index up to this one may be given out again in the life of this uid. */
  readonly lastIndex: LogIndex
  /** The epoch of the operation that `lastIndex` comes from. */
  readonly lastEpoch: Epoch
  /** By key, the last value of each. */
  readonly notes: Notes
}

/** Whoever takes a queue over takes it out: it has twenty octets for each message, which would stay as long as anybody knows the map. */
export type RecoveredQueues = Map<QueueUid, RecoveredQueue>
