/** Compares this node's wall clock with those in its peers' heartbeats, for monitoring. */
import { type Clock, ClockOffset, type NodeId } from '@warren/kernel'
import type { Heartbeat } from '../interfaces/control.ts'

export class PeerClocks {
  readonly #clock: Clock
  readonly #offsets = new Map<NodeId, ClockOffset>()

  constructor(clock: Clock) {
    this.#clock = clock
  }

  record(node: NodeId, reading: Heartbeat['clock']): void {
    const offset = this.#offsets.get(node) ?? new ClockOffset()
    this.#offsets.set(node, offset)
    offset.sample(reading.wallMs, reading.nowMs, this.#clock.wallMs(), this.#clock.nowMs())
  }

  forget(node: NodeId): void {
    this.#offsets.delete(node)
  }

  /**
   * How far this node's clock is ahead of the median of these peers' clocks, or 0 without any. Of two middle values the
   * nearer one counts, so that one wrong clock of three does not make the other two look wrong.
   */
  aheadMs(peers: readonly NodeId[]): number {
    const offsets = peers.flatMap((node) => this.#offsets.get(node)?.aheadMs ?? []).sort((a, b) => a - b)
    const lower = offsets[(offsets.length - 1) >> 1] ?? 0
    const upper = offsets[offsets.length >> 1] ?? 0
    return Math.round(Math.abs(lower) < Math.abs(upper) ? lower : upper)
  }
}
