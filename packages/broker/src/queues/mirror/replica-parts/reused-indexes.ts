/**
 * Protects a mirror from leaders of versions before 0.6.0 (decision 0080). Such a leader continues after the last index
 * that it knows, so it can assign again the indexes that its predecessor has used beyond the ranges of its epoch.
 *
 * REUSE-1 When a later epoch may have reassigned the indexes of a mirror's messages, the mirror reports them as missing.
 * It keeps each message until the leader's copy replaces it, because it may be the next leader.
 * REUSE-2 Until all are replaced, the mirror's log entries name the earlier epoch, so that REUSE-1 survives a restart.
 * REUSE-3 A mirror that trusts none of its messages reports the index 0, which no message has. Leaders of all versions take
 * a mirror that reports nothing for a new one, which `ha-sync-mode: manual` leaves unsynchronised.
 */
import { endOfEpoch, type MemberRecord, type QueueRecord, supportsCapability } from '@warren/model'
import { IndexRuns } from '@warren/queue'

/** The leader that opens a replication session. */
export interface SessionLeader {
  readonly epoch: number
  readonly member: MemberRecord | undefined
}

export class ReusedIndexes {
  readonly #first: number
  readonly #last: number

  private constructor(first: number, last: number) {
    this.#first = first
    this.#last = last
  }

  /** For a replica whose messages up to `lastIndex` came from the leader of `epoch`. Undefined if all are valid. */
  static of(record: QueueRecord, epoch: number, lastIndex: number, leader: SessionLeader): ReusedIndexes | undefined {
    if (leader.epoch <= epoch) return undefined
    const first = endOfEpoch(record, epoch).max
    if (lastIndex < first) return undefined

    const keepsGap = supportsCapability(leader.member, 'reservesIndexes') // RESERVE-5
    return keepsGap && leader.epoch === epoch + 1 ? undefined : new ReusedIndexes(first, lastIndex)
  }

  has(index: number): boolean {
    return index >= this.#first && index <= this.#last
  }

  /** REUSE-1. The indexes to report to the leader. */
  removeFrom(runs: IndexRuns): IndexRuns {
    const reused = new IndexRuns(Float64Array.of(this.#first), Float64Array.of(this.#last - this.#first + 1))
    const trusted = runs.without(reused)
    return trusted.total === 0 && runs.total > 0 ? IndexRuns.of([0]) : trusted // REUSE-3
  }
}
