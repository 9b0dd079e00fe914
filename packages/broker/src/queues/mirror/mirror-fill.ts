/**
 * Sends a mirror what it lacks, a slice at a time, while new messages are streamed to it. Who is waited for gets all of it as fast as
 * the lane takes it. To any other the next slice goes when it has written and synced the one before, and a while after: so what is
 * filled in takes the lane, both logs and both threads only for a slice between two messages of the replication session, and leaves them the disks
 * for three times as long as it had them.
 */
import type { LogIndex, Position } from '@warren/kernel'
import type { QueueRecord } from '@warren/model'
import type { MirrorProgress } from '@warren/queue'
import type { MessageLog } from '@warren/storage'
import type { BatchWriter } from '../wire/batch-writer.ts'
import { MIRROR_FILL, type MirrorHeader, writeMirrorFilled, writeMirrorMessage } from '../wire/mirror-codec.ts'

/** To who is waited for: about a millisecond of either thread. */
const SLICE_BYTES = 262_144
/** What it costs to find out that a message has been settled meanwhile. */
const GONE_BYTES = 32

interface FilledQueue extends MirrorHeader {
  positionOf(index: LogIndex): Position | undefined
}

/** Whether the next slice may go in the next turn. `arrived`: what it waits for has come from the disk. */
export function fillSlice(
  queue: FilledQueue,
  progress: MirrorProgress,
  lane: { readonly writer: BatchWriter; readonly isCongested: boolean },
  messageLog: MessageLog,
  isAwaited: boolean,
  nowMs: number,
  arrived: () => void,
): boolean {
  const { writer } = lane
  const bytes = isAwaited ? SLICE_BYTES : progress.sliceBytes
  let left = bytes
  let isHere = true
  while (left > 0 && !lane.isCongested) {
    const index = progress.nextMissing() as LogIndex | undefined
    if (index === undefined) {
      progress.filled()
      writeMirrorFilled(writer, queue, true)
      return false
    }
    const position = queue.positionOf(index)
    if (position === undefined) {
      left -= GONE_BYTES
      continue
    }
    isHere = messageLog.isHere(position)
    if (!isHere) {
      progress.missesStill()
      messageLog.fetch(position, arrived)
      break
    }
    messageLog.locate(position)
    const { buffer, recordStart, contentEnd } = messageLog.located
    writeMirrorMessage(writer, queue, index, MIRROR_FILL, buffer, recordStart, contentEnd)
    left -= contentEnd - recordStart
  }
  if (isAwaited) return isHere && !lane.isCongested // Else once it has room.
  if (left === bytes) return false
  progress.sliceSent(nowMs)
  writeMirrorFilled(writer, queue, false)
  return false
}

/** Mirrors that come late are filled without being told to. */
export function isSyncedByItself({ settings }: QueueRecord): boolean {
  return settings.mirroring?.syncMode === 'automatic'
}
