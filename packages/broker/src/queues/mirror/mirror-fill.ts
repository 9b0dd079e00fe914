/**
 * Synchronises a mirror: sends the messages that it lacks in slices, while new messages are replicated as usual.
 *
 * A mirror that confirms wait for is synchronised as fast as its lane allows. `PacedFill` limits all others.
 */
import type { LogIndex, Position } from '@warren/kernel'
import type { QueueRecord } from '@warren/model'
import type { MirrorProgress } from '@warren/queue'
import type { MessageLog } from '@warren/storage'
import { MIRROR_FILL, type MirrorHeader, writeMirrorMessage, writeMirrorSliceEnd } from '../wire/mirror-codec.ts'
import { isBackedUp, type MirrorLane } from './mirrored-queue.ts'

/** The most for one turn: about a millisecond of work on either node. */
const SLICE_BYTES = 262_144
/** The cost, in bytes of the slice, of finding that a missing message has been settled. */
const GONE_BYTES = 32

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

/** Whether new mirrors are synchronised without an operator's command. A move would otherwise never end. */
export function isSyncedAutomatically({ settings, move }: QueueRecord): boolean {
  return settings.mirroring?.syncMode === 'automatic' || move !== undefined
}
