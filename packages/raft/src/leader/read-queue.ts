/**
 * Holds reads until this server has confirmed that it is still the leader (ReadIndex, dissertation §6.4). All reads of
 * a turn share a round, which records the commit index. They are released when a majority has answered a heartbeat of
 * that round or a later one. No round begins before the leader has committed an entry of its own term, because its
 * commit index may lag until then.
 */
import type { PeerId } from '../protocol/configuration.ts'

type PendingRead = { readonly context: number; readonly requester: PeerId }
type ReleasedRead = PendingRead & { readonly index: number }

type Round = { readonly number: number; readonly index: number; readonly reads: readonly PendingRead[] }

export class ReadQueue {
  #waiting: PendingRead[] = []
  #rounds: Round[] = []
  #size = 0
  #lastRound = 0

  /** The newest round, which heartbeats carry. */
  get lastRound(): number {
    return this.#lastRound
  }

  get size(): number {
    return this.#size
  }

  get hasWaiting(): boolean {
    return this.#waiting.length > 0
  }

  add(read: PendingRead): void {
    this.#waiting.push(read)
    this.#size += 1
  }

  /** Begins a round for all waiting reads. The caller must send heartbeats now. */
  beginRound(commitIndex: number): void {
    this.#lastRound += 1
    this.#rounds.push({ number: this.#lastRound, index: commitIndex, reads: this.#waiting })
    this.#waiting = []
  }

  /** Returns the reads released by a majority's answer to `round`, oldest first. */
  confirm(round: number): readonly ReleasedRead[] {
    const released: ReleasedRead[] = []
    while (this.#rounds.length > 0) {
      const oldest = this.#rounds[0]
      if (oldest === undefined || oldest.number > round) break
      this.#rounds.shift()
      for (const read of oldest.reads) released.push({ ...read, index: oldest.index })
    }
    this.#size -= released.length
    return released
  }

  /** Removes and returns all pending reads. */
  drain(): readonly PendingRead[] {
    const pending = this.#rounds.flatMap((round) => round.reads).concat(this.#waiting)
    this.#rounds = []
    this.#waiting = []
    this.#size = 0
    return pending
  }
}
