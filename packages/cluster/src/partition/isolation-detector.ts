/**
 * Notices that this node is cut off before the others can declare it down, so that it can give up what must not have two
 * holders. The others wait for four missed heartbeats, which is at least three heartbeat intervals after the cut; this
 * waits for two. An ended lease alone is not enough, because every node loses its lease during an election.
 */
import type { NodeId } from '@warren/kernel'
import { subscribe, type Unsubscribe } from '../interfaces/subscription.ts'
import type { FailureDetector } from '../peers/failure-detector.ts'

const SILENT_HEARTBEATS = 2
/** After a long turn the timer runs before the waiting heartbeats are read, so one tick proves nothing. */
const CONFIRMING_TICKS = 2

export class IsolationDetector {
  readonly #self: NodeId
  readonly #detector: FailureDetector
  readonly #silentMs: number
  readonly #listeners = new Set<() => void>()
  #isolatedTicks = 0

  constructor(self: NodeId, detector: FailureDetector, heartbeatMs: number) {
    this.#self = self
    this.#detector = detector
    this.#silentMs = heartbeatMs * SILENT_HEARTBEATS
  }

  listen(listener: () => void): Unsubscribe {
    return subscribe(this.#listeners, listener)
  }

  tick(nowMs: number, voters: readonly NodeId[], hasLease: boolean): void {
    const isHeard = (node: NodeId): boolean =>
      node === this.#self || this.#detector.heardSince(node, nowMs - this.#silentMs)
    const isIsolated = !hasLease && voters.filter(isHeard).length * 2 <= voters.length
    this.#isolatedTicks = isIsolated ? this.#isolatedTicks + 1 : 0
    if (this.#isolatedTicks === CONFIRMING_TICKS) for (const listener of this.#listeners) listener()
  }
}
