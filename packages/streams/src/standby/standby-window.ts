/**
 * Limits what all streams of this node together send to one standby member.
 *
 * STANDBY-STREAM-3 The streams fill less than half of the lane's window, so they do not congest the lane and end the
 * sessions of the queues. Only the few feeds that have a turn hold read buffers. A frozen standby member therefore
 * costs a fixed amount of memory.
 * STANDBY-STREAM-8 The chunks that a replica lacked at the start of its session are its backlog. They count towards
 * `standby_sync_rate`, and have turns of their own, so that they never delay the new chunks of other streams.
 */
import type { NodeId } from '@warren/kernel'
import { ReadTurns, type TurnTaker } from '../replica/read-turns.ts'
import type { StreamNode } from '../replica/stream-node.ts'

/** The lane's window is 8 MiB. With a round trip and a sync of 100 ms, this carries 30 MB/s. */
const WINDOW_BYTES = 3_145_728

export type Traffic = 'new' | 'backlog'

export class StandbyWindow {
  readonly #node: Pick<StreamNode, 'standbySyncRate' | 'timers'>
  readonly #member: NodeId
  readonly #turns = { new: new ReadTurns(), backlog: new ReadTurns() }
  #unacknowledgedBytes = 0
  #isResumeScheduled = false

  constructor(node: Pick<StreamNode, 'standbySyncRate' | 'timers'>, member: NodeId) {
    this.#node = node
    this.#member = member
  }

  /** Whether the feed may send now. If not, it is pumped when it may. It keeps its turn until `release`. */
  take(feed: TurnTaker, traffic: Traffic): boolean {
    if (!this.#turns[traffic].take(feed) || this.#isFull) return false
    if (traffic === 'new') return true

    const delayMs = this.#node.standbySyncRate.delayMs(this.#member)
    if (delayMs > 0) this.#resumeAfter(delayMs)
    return delayMs <= 0
  }

  hasTurn(feed: TurnTaker, traffic: Traffic): boolean {
    return this.#turns[traffic].has(feed)
  }

  hasWaiting(traffic: Traffic): boolean {
    return this.#turns[traffic].hasWaiting
  }

  release(feed: TurnTaker, traffic: Traffic): void {
    this.#turns[traffic].release(feed)
  }

  sent(bytes: number, traffic: Traffic): void {
    this.#unacknowledgedBytes += bytes
    if (traffic === 'backlog') this.#node.standbySyncRate.sent(this.#member, bytes)
  }

  /** The standby member has synced the bytes, or their session has ended. */
  settled(bytes: number): void {
    const wasFull = this.#isFull
    this.#unacknowledgedBytes -= bytes
    if (!wasFull || this.#isFull) return

    this.#turns.new.pumpActive()
    this.#turns.backlog.pumpActive()
  }

  get #isFull(): boolean {
    return this.#unacknowledgedBytes >= WINDOW_BYTES
  }

  #resumeAfter(delayMs: number): void {
    if (this.#isResumeScheduled) return
    this.#isResumeScheduled = true
    this.#node.timers.after(Math.ceil(delayMs), () => {
      this.#isResumeScheduled = false
      this.#turns.backlog.pumpActive()
    })
  }
}
