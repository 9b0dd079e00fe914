/**
 * Protects a mirror whose log was written before 0.6.0 (decision 0080). A leader then continued after the last index that it
 * knew, so it could assign again the indexes that its predecessor had used beyond the ranges of its epoch.
 *
 * REUSE-1 When a later epoch may have reassigned the indexes of a mirror's messages, the mirror reports them as missing.
 * It keeps each message until the leader's copy replaces it, because it may be the next leader.
 * REUSE-2 Until all are replaced, the mirror's log entries name the earlier epoch, so that REUSE-1 survives a restart.
 * REUSE-3 A mirror that trusts none of its messages reports the index 0, which no message has. A leader takes
 * a mirror that reports nothing for a new one, which `ha-sync-mode: manual` leaves unsynchronised.
 */
import { endOfEpoch, type QueueRecord } from '@warren/model'
import { IndexRuns } from '@warren/queue'

export class ReusedIndexes {
  readonly #first: number
  readonly #last: number

  private constructor(first: number, last: number) {
    this.#first = first
    this.#last = last
  }

  /** For a replica whose messages up to `lastIndex` came from the leader of `epoch`. Undefined if all are valid. */
  static of(record: QueueRecord, epoch: number, lastIndex: number, leaderEpoch: number): ReusedIndexes | undefined {
    if (leaderEpoch <= epoch + 1) return undefined // The current leader has kept its distance (RESERVE-5).
    const first = endOfEpoch(record, epoch).max
    return lastIndex < first ? undefined : new ReusedIndexes(first, lastIndex)
  }

  has(index: number): boolean {
    return index >= this.#first && index <= this.#last
  }

  /** REUSE-1. The indexes to report to the leader. */
  removeFrom(runs: IndexRuns): IndexRuns {
    const reused = new IndexRuns(Float64Array.of(this.#first), Float64Array.of(this.#last - this.#first + 1))
    const trusted = runs.without(reused)
    // A leader would take a mirror that reports nothing for a new one. No message has the index 0.
    return trusted.total === 0 && runs.total > 0 ? IndexRuns.of([0]) : trusted
  }
}
