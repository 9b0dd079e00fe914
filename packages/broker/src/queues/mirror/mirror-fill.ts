/**
 * Synchronises a mirror: sends the messages that it lacks in slices, while new messages are replicated as usual.
 *
 * A mirror that confirms wait for is synchronised as fast as its lane allows. Any other mirror gets the next slice only
 * after it has synced the previous one, and after a pause of three times as long as that took. So synchronisation
 * delays a new message by one slice at most, and leaves the disks free most of the time.
 */
import type { LogIndex, Position } from '@warren/kernel'
import type { QueueRecord } from '@warren/model'
import type { MirrorProgress } from '@warren/queue'
import type { MessageLog } from '@warren/storage'
import type { BatchWriter } from '../wire/batch-writer.ts'
import { MIRROR_FILL, type MirrorHeader, writeMirrorMessage, writeMirrorSliceEnd } from '../wire/mirror-codec.ts'

/** The slice for a mirror that confirms wait for: about a millisecond of work on either node. */
const SLICE_BYTES = 262_144
/** The cost, in bytes of the slice, of finding that a missing message has been settled. */
const GONE_BYTES = 32

interface SyncSource extends MirrorHeader {
  positionOf(index: LogIndex): Position | undefined
}

/**
 * Sends one slice, and returns whether another may follow in the next turn. `arrived` is called when a paged-out
 * message that stopped the slice has been read. `bytesPerSecond` does not apply to a mirror that confirms wait for.
 */
export function fillSlice(
  queue: SyncSource,
  progress: MirrorProgress,
  lane: { readonly writer: BatchWriter; readonly isCongested: boolean },
  messageLog: MessageLog,
  isAwaited: boolean,
  nowMs: number,
  arrived: () => void,
  bytesPerSecond = Number.POSITIVE_INFINITY,
): boolean {
  const { writer } = lane
  const bytes = isAwaited ? SLICE_BYTES : progress.sliceBytes
  let left = bytes
  let sentBytes = 0
  let isInMemory = true
  while (left > 0 && !lane.isCongested) {
    const index = progress.nextMissing() as LogIndex | undefined
    if (index === undefined) {
      progress.allSent()
      writeMirrorSliceEnd(writer, queue, true)
      return false
    }
    const position = queue.positionOf(index)
    if (position === undefined) {
      left -= GONE_BYTES
      continue
    }
    isInMemory = messageLog.isInMemory(position)
    if (!isInMemory) {
      progress.undoNextMissing()
      messageLog.fetch(position, arrived)
      break
    }
    messageLog.locate(position)
    const { buffer, recordStart, contentEnd } = messageLog.located
    writeMirrorMessage(writer, queue, index, MIRROR_FILL, buffer, recordStart, contentEnd)
    left -= contentEnd - recordStart
    sentBytes += contentEnd - recordStart
  }
  if (isAwaited) return isInMemory && !lane.isCongested // A congested lane resumes it when writable.
  if (left === bytes) return false
  progress.sliceSent(nowMs, (1000 * sentBytes) / bytesPerSecond)
  writeMirrorSliceEnd(writer, queue, false)
  return false
}

/** Whether new mirrors are synchronised without an operator's command. A move would otherwise never end. */
export function isSyncedAutomatically({ settings, move }: QueueRecord): boolean {
  return settings.mirroring?.syncMode === 'automatic' || move !== undefined
}
