/** The interface between the rounds of a standby site and the data that a primary node copies to it (decision 0069). */

import type { NodeId } from '@warren/kernel'
import type { QueueRecord } from '@warren/model'
import type { LogVerification } from '@warren/storage'

export interface Mark {
  /** Ascends within a lineage, also from one Raft leader to the next. */
  readonly round: number
  /** True if the previous round was clean, so that this round can release the changes before the previous marks. */
  readonly mayRelease: boolean
  /** The changes before this node's mark of that round are released. 0 if the Raft leader has released none. */
  readonly releasedRound: number
}

export interface MarkReport {
  /**
   * True if the standby members have on disk everything that this node had confirmed when it was asked, and have applied
   * the released changes.
   */
  readonly isClean: boolean
  /** Increases whenever a queue falls behind, and whenever this node begins or ceases to lead a covered queue. */
  readonly gaps: number
  /** The queues whose standby replicas may lack something. */
  readonly behindCount: number
  /** An estimate of the bytes that the standby members lack. */
  readonly pendingBytes: number
}

/** The queues of a node are one source, and its streams another. */
export interface StandbySource {
  /** Increases when a covered queue or stream gets a message. */
  readonly writeCount: number
  /** Calls `done` at most once. A source that still waits for a standby member drops the call at its next mark. */
  mark(mark: Mark, done: (report: MarkReport) => void): void
  /** The report of a round that cannot be awaited any longer. It is never clean. */
  reportNow(): MarkReport
}

/** The standby replicas of queues on a standby member are one store, and those of streams another. */
export interface StandbyStore {
  /** A pass also starts the repair of the damage that it finds, and returns false until that repair is complete. */
  verification(): LogVerification
  /**
   * On the leader of a restoring queue (RESORT-2): adds the messages of the standby replicas on `sources` to its own.
   * Resolves once they are on disk, and at once for a queue of the other store. Rejects if it must be tried again.
   */
  restore(record: QueueRecord, sources: readonly NodeId[]): Promise<void>
}
