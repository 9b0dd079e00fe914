/**
 * Decides what a series of rounds has established (decision 0069). A series is a run of clean rounds with the same view
 * of the cluster and the same gaps on every node. In a series, each queue has had one leader, which has sent every new
 * message to the standby replica.
 *
 * SERIES-1 The changes before a round's marks are released only when the next round of the same series has ended. Such a
 * change depends only on messages that were confirmed before that next round began, which its marks cover. One round
 * is not enough: a node may mark before a result is published to it, and another after the request was acknowledged.
 * SERIES-2 A round is complete when a third round of the series has carried its release to the standby members. Only
 * then is its start reported, because notes, such as a commit's parts, are stored at their release.
 * SERIES-3 A release is announced only within its series, so that it names a mark that the node itself has made.
 */
import type { Mark } from '@warren/broker'

export interface CleanRound {
  readonly round: number
  /** Equal for the rounds of a series. */
  readonly series: string
  /** By the Raft leader's monotonic and wall clocks, before any node was asked. */
  readonly startedAtMs: number
  readonly startedAtWallMs: number
  /** No primary node had a client when it marked. */
  readonly isPaused: boolean
}

/** The complete round, the two that have completed it, and the one before it. */
const ROUNDS_KEPT = 4

export class RoundSeries {
  /** The latest rounds of the series, oldest first. */
  #rounds: readonly CleanRound[] = []

  add(round: CleanRound): void {
    const continues = this.#rounds.at(-1)?.series === round.series
    this.#rounds = continues ? [...this.#rounds, round].slice(-ROUNDS_KEPT) : [round]
  }

  /** After a round that was not clean. */
  end(): void {
    this.#rounds = []
  }

  markFor(round: number): Mark {
    // A change is released only after the next round, whose marks cover the messages on which it depends.
    const released = this.#rounds.at(-2)
    return { round, mayRelease: this.#rounds.length > 0, releasedRound: released?.round ?? 0 }
  }

  /** The latest complete round (SERIES-2). */
  get complete(): CleanRound | undefined {
    return this.#rounds.at(-3)
  }

  /**
   * Whether a round is complete that began after all clients were disconnected. It must not be the first paused round,
   * whose marks may precede the last acknowledgements that one node has forwarded to another.
   */
  get isCompleteWhilePaused(): boolean {
    return this.#rounds.length === ROUNDS_KEPT && this.#rounds.every(({ isPaused }) => isPaused)
  }
}
