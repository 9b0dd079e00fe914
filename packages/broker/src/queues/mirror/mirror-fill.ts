/**
 * Synchronises a mirror: sends the messages that it lacks in slices, while new messages are replicated as usual.
 *
 * A mirror that confirms wait for is synchronised as fast as its lane allows. `PacedFill` limits all others.
 */
import type { LogIndex, Position } from '@warren/kernel'
import { needsMajority } from '@warren/model'
import type { MirrorProgress } from '@warren/queue'
import type { MessageLog } from '@warren/storage'
import {
  MIRROR_FILL,
  type MirrorHeader,
  writeMirrorMessage,
  writeMirrorSliceEnd,
} from '../records/wire/mirror-codec.ts'
import { isBackedUp, type MirroredQueue, type MirrorLane, type MirrorLeaderHost } from './mirrored-queue.ts'
import type { CatchUpWindow, WindowUser } from './slow-peers/catch-up-window.ts'

/** The most for one turn: about a millisecond of work on either node. */
const SLICE_BYTES = 262_144
/** The cost, in bytes of the slice, of finding that a missing message has been settled. */
const GONE_BYTES = 32
/** Half of a lane's window, because a congested lane ends the session. */
const PACED_BYTES_MAX = 4_194_304
/** Spreads a limited rate evenly. */
const SLICES_PER_SECOND = 10

interface SyncSource extends MirrorHeader {
  positionOf(index: LogIndex): Position | undefined
}

interface Filled {
  readonly sentBytes: number
  /** `blocked`: the fill continues when the lane is writable, or with `arrived`. `limit`: `bytesMax` is reached. */
  readonly stop: 'complete' | 'endOfTurn' | 'blocked' | 'limit'
}

/** Sends the missing messages of one turn. `arrived` is called when a paged-out message that stopped them has been read. */
export function fillSlice(
  queue: SyncSource,
  progress: MirrorProgress,
  lane: MirrorLane,
  messageLog: MessageLog,
  arrived: () => void,
  bytesMax = Number.POSITIVE_INFINITY,
): Filled {
  const { writer } = lane
  let left = SLICE_BYTES
  let sentBytes = 0
  while (left > 0 && !lane.isCongested) {
    const index = progress.nextMissing() as LogIndex | undefined
    if (index === undefined) {
      progress.allSent()
      writeMirrorSliceEnd(writer, queue, true)
      return { sentBytes, stop: 'complete' }
    }
    const position = queue.positionOf(index)
    if (position === undefined) {
      left -= GONE_BYTES
      continue
    }
    if (sentBytes >= bytesMax || isBackedUp(lane)) {
      progress.undoNextMissing()
      return { sentBytes, stop: sentBytes >= bytesMax ? 'limit' : 'blocked' }
    }
    if (!messageLog.isInMemory(position)) {
      progress.undoNextMissing()
      messageLog.fetch(position, arrived)
      return { sentBytes, stop: 'blocked' }
    }
    messageLog.locate(position)
    const { buffer, recordStart, contentEnd } = messageLog.located
    writeMirrorMessage(writer, queue, index, MIRROR_FILL, buffer, recordStart, contentEnd)
    left -= contentEnd - recordStart
    sentBytes += contentEnd - recordStart
  }
  return { sentBytes, stop: lane.isCongested ? 'blocked' : 'endOfTurn' }
}

/**
 * Synchronises a mirror that no confirm waits for, within the window of its node. A mirror acknowledges only the latest
 * slice, so one slice is under way at a time. It is written over several turns, until the window is full.
 */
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
    this.#host.scheduleFlush()
  }

  /** Sends this turn's part of the slice. A copy that `isPaused` sends no message, but completes if none is missing. */
  send(progress: MirrorProgress, lane: MirrorLane, isPaused: boolean): void {
    const { messageLog, clock, scheduleFlush, syncBytesPerSecond } = this.#host
    const rate = (needsMajority(this.#queue.record) ? undefined : syncBytesPerSecond) ?? Number.POSITIVE_INFINITY
    const leftInSlice = Math.min(PACED_BYTES_MAX, rate / SLICES_PER_SECOND) - this.#bytes
    const bytesMax = isPaused ? 0 : Math.min(leftInSlice, this.#window.capacityFor(this))
    const { sentBytes, stop } = fillSlice(this.#queue, progress, lane, messageLog, scheduleFlush, bytesMax)
    this.#bytes += sentBytes
    this.#sentAtMs = clock.nowMs()
    this.#window.sent(this, sentBytes)

    if (stop === 'endOfTurn') scheduleFlush()
    if (stop !== 'limit') return
    if (this.#bytes === 0) {
      if (isPaused) progress.pauseCopy()
      else this.#window.wait(this)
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
