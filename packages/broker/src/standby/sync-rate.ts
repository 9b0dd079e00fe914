/** Paces what this node sends to catch up each standby member. Queues and streams share the rate (decision 0069). */
import type { Clock, NodeId } from '@warren/kernel'

/** A late timer does not lower the rate, unless it is later than this. */
const SLACK_MS = 20

export class StandbySyncRate {
  readonly #clock: Clock
  readonly #bytesPerSecond: number
  readonly #resumeAtMs = new Map<NodeId, number>()

  constructor(clock: Clock, bytesPerSecond = Number.POSITIVE_INFINITY) {
    this.#clock = clock
    this.#bytesPerSecond = bytesPerSecond
  }

  /** The time until more may be sent to the member. It is 0 or less if that is allowed now. */
  delayMs(member: NodeId): number {
    return (this.#resumeAtMs.get(member) ?? Number.NEGATIVE_INFINITY) - this.#clock.nowMs()
  }

  sent(member: NodeId, bytes: number): void {
    const startMs = this.#clock.nowMs() + Math.max(this.delayMs(member), -SLACK_MS)
    this.#resumeAtMs.set(member, startMs + (1000 * bytes) / this.#bytesPerSecond)
  }
}
