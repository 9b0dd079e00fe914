/**
 * The leader's replication state and flow control for one peer.
 *
 *   probe      the peer's log is unknown: one append at a time, until the peer accepts one
 *   replicate  appends are pipelined, up to a limit in flight
 *   snapshot   the peer needs compacted entries: pieces of a snapshot are sent instead
 *
 * `matchIndex` counts towards commits. A voter has persisted all entries up to it that are not committed yet.
 */
import { assert, NumberRing } from '@warren/kernel'
import type { Snapshot } from '../protocol/message.ts'
import type { PeerProgress } from '../protocol/ready.ts'

/** `sent` and `acked` count bytes of the snapshot's state. `snapshot` is undefined until the host supplies it. */
export type SnapshotTransfer = {
  snapshot: Snapshot | undefined
  sent: number
  acked: number
  /** Ticks since the transfer last made progress. */
  idleTicks: number
  finalSent: boolean
}

export class Progress {
  state: PeerProgress['state'] = 'probe'
  matchIndex = 0
  nextIndex: number
  /** The peer has responded since the last quorum check. */
  isActive = true
  /** The newest read round that the peer has answered. */
  readRound = 0
  /** The leader's stable index as sent in the last append. */
  sentStable = 0
  transfer: SnapshotTransfer | undefined = undefined
  #probeSent = false
  /** The last index of each unanswered append, oldest first. Used in the state `replicate`. */
  readonly #inFlight = new NumberRing()
  readonly #inFlightMax: number

  constructor(nextIndex: number, inFlightMax: number) {
    this.nextIndex = nextIndex
    this.#inFlightMax = inFlightMax
  }

  /** Whether flow control forbids sending more entries. */
  get isPaused(): boolean {
    if (this.state === 'probe') return this.#probeSent
    return this.state === 'snapshot' || this.#inFlight.size >= this.#inFlightMax
  }

  /** Whether an append with entries is unanswered. */
  get hasAppendInFlight(): boolean {
    return this.#inFlight.size > 0
  }

  /** Records a sent append. `lastIndex` is the index of its last entry, or `nextIndex - 1` if it was empty. */
  sent(lastIndex: number): void {
    if (this.state === 'probe') {
      this.#probeSent = true
      return
    }
    if (lastIndex < this.nextIndex) return
    this.nextIndex = lastIndex + 1
    this.#inFlight.push(lastIndex)
  }

  /** Records that the peer has all entries up to `matchIndex`. Returns whether the match index advanced. */
  accepted(matchIndex: number): boolean {
    while (this.#inFlight.size > 0 && this.#inFlight.at(0) <= matchIndex) this.#inFlight.shift()
    if (this.nextIndex <= matchIndex) this.nextIndex = matchIndex + 1
    const isNews = matchIndex > this.matchIndex
    if (isNews) this.matchIndex = matchIndex
    if (this.state === 'probe') this.#enter('replicate')
    else if (this.state === 'snapshot' && this.matchIndex >= (this.transfer?.snapshot?.index ?? Infinity)) {
      this.#enter('replicate')
    }
    return isNews
  }

  /**
   * Records that the peer rejected an append after `rejectedIndex`. The logs can match up to `agreeIndex` at most.
   * Returns whether the leader should send again.
   */
  rejected(rejectedIndex: number, agreeIndex: number): boolean {
    if (this.state === 'snapshot') return false
    if (this.state === 'replicate') {
      if (rejectedIndex <= this.matchIndex) return false // A later acceptance has superseded this rejection.
      this.#enter('probe')
      return true
    }
    if (rejectedIndex !== this.nextIndex - 1) return false // This is the reply to an older probe.
    this.nextIndex = Math.max(Math.min(rejectedIndex, agreeIndex + 1), this.matchIndex + 1)
    this.#probeSent = false
    return true
  }

  /** Discards the match index and probes again, after a promotion or the restart of a peer that had entries only in memory. */
  forget(nextIndex: number): void {
    this.matchIndex = 0
    this.#enter('probe')
    this.nextIndex = nextIndex
  }

  /** The peer is reachable, so unanswered appends may have been lost. Allows one more to be sent. */
  heartbeatAnswered(): void {
    this.#probeSent = false
    if (this.state === 'replicate' && this.isPaused) this.#inFlight.shift()
  }

  startSnapshot(): void {
    assert(this.state !== 'snapshot', 'a transfer is under way')
    this.#enter('snapshot')
    this.transfer = { snapshot: undefined, sent: 0, acked: 0, idleTicks: 0, finalSent: false }
  }

  /** Ends a snapshot transfer. `matchIndex` is the snapshot's index, or 0 if the transfer was abandoned. */
  endSnapshot(matchIndex: number): void {
    this.matchIndex = Math.max(this.matchIndex, matchIndex)
    this.#enter('probe')
  }

  #enter(state: 'probe' | 'replicate' | 'snapshot'): void {
    this.state = state
    this.#probeSent = false
    this.#inFlight.clear()
    this.transfer = undefined
    this.sentStable = 0
    if (state === 'probe') this.nextIndex = this.matchIndex + 1
  }
}
