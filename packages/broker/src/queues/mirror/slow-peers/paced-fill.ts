/**
 * Synchronises a mirror that no confirm waits for, within the window of its node. A mirror acknowledges only the latest
 * slice, so one slice is under way at a time. It is written over several turns, until the window is full.
 */
import { needsMajority } from '@warren/model'
import type { MirrorProgress } from '@warren/queue'
import { writeMirrorSliceEnd } from '../../wire/mirror-codec.ts'
import { fillSlice } from '../mirror-fill.ts'
import type { MirroredQueue, MirrorLane, MirrorLeaderHost } from '../mirrored-queue.ts'
import type { CatchUpWindow, WindowUser } from './catch-up-window.ts'

/** Half of a lane's window, because a congested lane ends the session. */
const SLICE_BYTES_MAX = 4_194_304
/** Spreads a limited rate evenly. */
const SLICES_PER_SECOND = 10

export class PacedFill implements WindowUser {
  readonly #queue: MirroredQueue
  readonly #host: MirrorLeaderHost
  readonly #window: CatchUpWindow
  /** The bytes of the current slice, and when the last of them were written. */
  #bytes = 0
  #sentAtMs = 0

  constructor(queue: MirroredQueue, host: MirrorLeaderHost, window: CatchUpWindow) {
    this.#queue = queue
    this.#host = host
    this.#window = window
  }

  pumpLater(): void {
    this.#host.mark()
  }

  /** Sends this turn's part of the slice. */
  send(progress: MirrorProgress, lane: MirrorLane): void {
    const { messageLog, clock, mark, syncBytesPerSecond } = this.#host
    const rate = (needsMajority(this.#queue.record) ? undefined : syncBytesPerSecond) ?? Number.POSITIVE_INFINITY
    const leftInSlice = Math.min(SLICE_BYTES_MAX, rate / SLICES_PER_SECOND) - this.#bytes
    const bytesMax = Math.min(leftInSlice, this.#window.capacityFor(this))
    const { sentBytes, stop } = fillSlice(this.#queue, progress, lane, messageLog, mark, bytesMax)
    this.#bytes += sentBytes
    this.#sentAtMs = clock.nowMs()
    this.#window.sent(this, sentBytes)

    if (stop === 'endOfTurn') mark()
    if (stop !== 'limit') return
    if (this.#bytes === 0) {
      this.#window.wait(this)
      return
    }

    progress.sliceSent(this.#sentAtMs, (1000 * this.#bytes) / rate)
    writeMirrorSliceEnd(lane.writer, this.#queue, false)
  }

  /** The mirror has synced the slice. */
  acknowledged(): void {
    this.#window.synced(this, this.#bytes, this.#sentAtMs)
    this.#bytes = 0
  }

  end(): void {
    this.#window.release(this)
  }
}
