/**
 * Relates the wall clocks at the two ends of a lane, so that a replica stores the leader's times by its own clock.
 *
 * CLOCK-2 A reading of the sender's clocks from the same round precedes every replicated time. So a step of either clock
 * affects no message that is published after it, however old the replication session is.
 */
import { type Clock, ClockOffset } from '@warren/kernel'
import type { Turn, TurnTime } from '../../../turn.ts'
import type { BatchWriter } from '../../records/wire/batch-writer.ts'
import { CLOCK_BYTES, KIND_CLOCK } from '../../records/wire/peer-codec.ts'

/** A smaller change of the offset is ignored, because it may be network latency. */
const CHANGE_MS_MIN = 20
/** Readings that only confirm the offset are sampled at this interval, in which the clocks drift by less than that. */
const SAMPLE_MS = 100

export class LaneClock {
  /** How far this node's clock is ahead of the peer's. It is 0 until the session's first reading. */
  aheadMs = 0
  readonly #clock: Clock
  readonly #turn: Turn
  readonly #time: TurnTime
  readonly #offset = new ClockOffset()
  #isMeasured = false
  #sentRound = -1
  #sampledAtMs = 0

  /** `time` must be the source of the messages' arrival times. */
  constructor(clock: Clock, turn: Turn, time: TurnTime) {
    this.#clock = clock
    this.#turn = turn
    this.#time = time
  }

  /** Hot. Writes a reading of this node's clocks, once before the replicated times of each round. */
  send(writer: BatchWriter): void {
    if (this.#sentRound === this.#turn.round) return
    this.#sentRound = this.#turn.round
    writer.begin(KIND_CLOCK, CLOCK_BYTES)
    writer.buffer.writeDoubleBE(this.#time.wallMs, writer.offset)
    writer.buffer.writeDoubleBE(this.#time.nowMs, writer.offset + 8)
    writer.end()
  }

  receive(buffer: Buffer, start: number): void {
    const peerWallMs = buffer.readDoubleBE(start)
    const wallMs = this.#clock.wallMs()
    const isConfirmed = this.#isMeasured && Math.abs(wallMs - peerWallMs - this.aheadMs) < CHANGE_MS_MIN
    if (isConfirmed && Math.abs(wallMs - this.#sampledAtMs) < SAMPLE_MS) return

    this.#sampledAtMs = wallMs
    const peerNowMs = buffer.readDoubleBE(start + 8)
    if (!Number.isFinite(peerWallMs) || !Number.isFinite(peerNowMs)) return
    this.#offset.sample(peerWallMs, peerNowMs, wallMs, this.#clock.nowMs())
    this.#isMeasured = true

    const { aheadMs } = this.#offset
    if (Math.abs(aheadMs) < CHANGE_MS_MIN) this.aheadMs = 0
    else if (Math.abs(aheadMs - this.aheadMs) >= CHANGE_MS_MIN) this.aheadMs = Math.round(aheadMs)
  }

  /** Each session begins with a new reading in both directions. */
  closed(): void {
    this.aheadMs = 0
    this.#isMeasured = false
    this.#sentRound = -1
  }
}
