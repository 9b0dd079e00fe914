/**
 * Notices that this node is cut off before the others can declare it down, so that it can give up what must not have two
 * holders. The others wait for four missed heartbeats, which is at least three heartbeat intervals after the cut; this
 * waits for two. An ended lease alone is not enough, because every node loses its lease during an election.
 * The unreachable nodes must be able to continue by themselves: a majority of the voters, or in a pair the tie-breaker,
 * or the other voter with the witness.
 */

import type { NodeId } from '@warren/kernel'
import { subscribe, type Unsubscribe } from '../interfaces/subscription.ts'
import type { FailureDetector } from '../peers/failure-detector.ts'
import type { PeerSettings } from '../peers/peer-settings.ts'

const MISSED_HEARTBEATS = 2
/** After a long turn the timer runs before the waiting heartbeats are read, so one tick proves nothing. */
const CONFIRMING_TICKS = 2

export class IsolationDetector {
  readonly #self: NodeId
  readonly #detector: FailureDetector
  readonly #settings: PeerSettings
  readonly #listeners = new Set<() => void>()
  #isolatedTicks = 0

  constructor(self: NodeId, detector: FailureDetector, settings: PeerSettings) {
    this.#self = self
    this.#detector = detector
    this.#settings = settings
  }

  listen(listener: () => void): Unsubscribe {
    return subscribe(this.#listeners, listener)
  }

  tick(nowMs: number, deciders: readonly NodeId[], hasLease: boolean): void {
    const detector = this.#detector
    const others = deciders.filter((node) => node !== this.#self)
    const isMajority = (nodes: readonly NodeId[]): boolean => nodes.length * 2 > deciders.length
    // A node whose process has ended has to restart before it votes, so the full failure detection time applies.
    const late = others.filter(
      (node) =>
        !detector.hasHeartbeatSince(node, nowMs - MISSED_HEARTBEATS * this.#settings.expectedMs(node)) &&
        !detector.isGone(node, 0) &&
        !detector.isSupervised(node),
    )
    const suspected = others.filter((node) => detector.isSuspected(node))
    const isIsolated = !hasLease && (isMajority(late) || isMajority(suspected))
    this.#isolatedTicks = isIsolated ? this.#isolatedTicks + 1 : 0
    if (this.#isolatedTicks === CONFIRMING_TICKS) for (const listener of this.#listeners) listener()
  }
}
